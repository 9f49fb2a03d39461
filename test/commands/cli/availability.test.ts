/** The command against the real routes, so these tests cover `/api/v1/availability` too. */
import { Writable } from 'node:stream'
import request from 'supertest'
import { expect, it } from 'vitest'
import { runAvailability } from '../../../src/commands/cli/availability.ts'
import { fleetRoutes } from '../../../src/outputs/web/fleet-routes.ts'
import { routes } from '../../../src/outputs/web/routes.ts'
import { AvailabilityWatch, watchedWinter } from '../../../testbed/scenes/availability-watch.ts'
import { fleetOf, member } from '../../../testbed/scenes/fleet-scenes.ts'
import { depsWith } from '../../../testbed/scenes/web-deps.ts'
import { serve } from '../../support/serve.ts'

const exporter = (watch = watchedWinter()): Promise<string> => serve(routes(depsWith(watch.deps)))

async function run(...argv: readonly string[]): Promise<{ code: number; text: string }> {
  let text = ''
  const out = new Writable({
    write(chunk, _, done) {
      text += String(chunk)
      done()
    },
  })
  return { code: await runAvailability(argv, { out, env: {} }), text }
}

it('prints the cluster, and then the least available topics', async () => {
  const { code, text } = await run(await exporter(), '--period=last-month', '--limit=2')
  expect(code).toBe(0)
  expect(text).toMatchInlineSnapshot(`
    "Availability for writes, 2026-12-01 to 2026-12-31 (UTC), with maintenance
    Cluster: 99.837 % of 30 days observed; no writes for 1 h 10 min; 10 min of that in maintenance; 24 h not observed

    available while observed  no writes  of that in maintenance  observed  not observed  topic
                    99.861 %        1 h               none seen   30 days          24 h  orders
                    99.976 %     10 min                  10 min   30 days          24 h  scratch
    Not listed: 1 more topic. See --offset=2, --limit or --topic.

    A topic is available while all its partitions take writes with acks=all, and the cluster while all topics do.
    A topic whose min ISR has always been above its replication factor is left out.
    Time that was not observed counts as neither up nor down.
    "
  `)
})

it('prints one topic without maintenance', async () => {
  const dates = ['--from=2026-12-10', '--to=2026-12-10']
  const { text } = await run(await exporter(), ...dates, '--topic=scratch', '--without-maintenance')
  expect(text.split('\n').slice(0, 2)).toEqual([
    'Availability for writes, 2026-12-10 (UTC), without maintenance',
    'Topic scratch: 100 % of 23 h 50 min observed; 10 min of maintenance left out',
  ])
})

it('prints the JSON of the route', async () => {
  const { text } = await run(await exporter(), '--period=2026-12', '--topic=orders', '--json')
  const december = { observedSeconds: 30 * 86_400, unobservedSeconds: 86_400 }
  expect(JSON.parse(text)).toMatchObject({
    from: '2026-12-01T00:00:00.000Z',
    until: '2027-01-01T00:00:00.000Z',
    maintenance: 'included',
    ...december,
    notKeptSeconds: 0,
    cluster: { unwritableSeconds: 4_200, maintenanceSeconds: 600, ...december },
    topics: [{ topic: 'orders', ratio: 1 - 1 / 720, unwritableSeconds: 3_600, ...december }],
  })
})

it.each([
  [['--period=2026-10'], 'Cluster: not known; 31 days not observed\n\nCounting began 2026-11-20'],
  [['--from=2026-12-31', '--to=2026-12-01'], 'Not known: The period ends on 2026-12-01'],
  [['--from=2027-01-06'], 'Not known: The period begins in the future'],
  [['--topic=order'], 'no record of this topic. Kafka lists no such topic to the exporter.'],
  [['--topic=order'], 'Did you mean orders?'],
  [['--topic='], 'Not known: --topic needs a value'],
  [['--month'], "Not known: Unknown option '--month'"],
  [['last-month'], 'Not known: give the URL of one exporter'],
])('%j exits with 3', async (flags, expected) => {
  expect(await run(await exporter(), ...flags)).toEqual({ code: 3, text: expect.stringContaining(expected) as unknown })
})

it.each(['a.b', '..', 'a/b?c=d&e#f', `"'<b>`, 'x'.repeat(249)])('finds the topic %s', async (topic) => {
  const { text } = await run(await exporter(watchedWinter([topic, 'other'])), '--period=last-month', `--topic=${topic}`)
  expect(text).toContain(`Topic ${topic}: 99.861 %`)
})

it('prints each cluster of a fleet, or the one that is named', async () => {
  const young = new AvailabilityWatch('2027-01-05T12:00Z').lists(['a'])
  const url = await serve(fleetRoutes(fleetOf([member('pay', watchedWinter().deps), member('new', young.deps)])))
  expect(await run(url, '--period=last-month', '--topic=orders')).toEqual({
    code: 3,
    text: expect.stringMatching(/topic orders\nnew: not known. There is no record.*\npay: 99.861 %.*\n$/) as unknown,
  })
  const named = await run(url, '--period=last-month', '--cluster=pay')
  expect(named).toEqual({ code: 0, text: expect.stringContaining('Cluster: 99.837 %') as unknown })
  expect(await run(`${url}/clusters/pay`, '--period=last-month')).toEqual(named)
  expect((await run(`${url}/clusters/gone`)).text).toContain('There is no such cluster')
})

it('says so if the exporter is too old to have the route', async () => {
  const url = await serve((_, response) => void response.writeHead(404).end('not found\n'))
  expect((await run(url)).text).toContain('is this an exporter of this version?')
})

it.each([
  ['period=last-month', 200],
  ['period=soon', 400],
  ['topic=gone', 404],
])('the page and the route respond to %s with %i', async (query, status) => {
  const app = request(routes(depsWith(watchedWinter().deps)))
  for (const path of ['/availability', '/api/v1/availability']) await app.get(`${path}?${query}`).expect(status)
  await request(routes(depsWith())).get('/api/v1/availability').expect(503)
})
