/** The commands against the routes of a fleet. */
import dns from 'node:dns'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { RequestListener } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import { text as textOf } from 'node:stream/consumers'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { runFailoverTest } from '../../../src/commands/cli/failover-test.ts'
import { runMayStop } from '../../../src/commands/cli/may-stop.ts'
import { runStatus } from '../../../src/commands/cli/status.ts'
import { testAlert } from '../../../src/commands/cli/test-alert.ts'
import type { Status } from '../../../src/answers/status/status-json.ts'
import type { WebDeps } from '../../../src/outputs/web/contract.ts'
import { fleetRoutes } from '../../../src/outputs/web/fleet-routes.ts'
import { routes } from '../../../src/outputs/web/routes.ts'
import { crash, Scene } from '../../answers/failover-test/scene.ts'
import { closing, serve } from '../../support/serve.ts'
import { depsWith, STATUS } from '../../../testbed/scenes/web-deps.ts'

type Level = Status['level']

/** A cluster that allows a stop only if its level is ok. */
function clusterAt(name: string | undefined, level: Level, changes: Partial<WebDeps> = {}) {
  return depsWith({
    status: () => ({ ...STATUS, level, summary: `State of ${name}.`, cluster: { name } }),
    mayStop: () => ({ answer: level === 'ok' ? 'yes' : 'no', text: `Answer of ${name}.`, reasons: [] }),
    ...changes,
  })
}

function fleetOf(levels: Readonly<Record<string, Level>>, changes: Partial<WebDeps> = {}): RequestListener {
  const clusters = new Map(
    Object.entries(levels).map(([name, level]) => [
      name,
      { ...clusterAt(name, level, changes), name, labels: () => ({ kafka_cluster: name }) },
    ]),
  )
  const process = { version: '1.2.3', externalUrl: undefined, isTls: false, reload: undefined }
  return fleetRoutes({ ...depsWith(), ...process, clusters: () => clusters })
}

const fleet = (levels: Readonly<Record<string, Level>>): Promise<string> => serve(fleetOf(levels))
const single = (name: string | undefined, level: Level = 'ok'): Promise<string> => serve(routes(clusterAt(name, level)))
const broken = (): Promise<string> => serve((_, response) => void response.writeHead(502).end())

async function status(...argv: readonly string[]) {
  let text = ''
  const out = new Writable({
    write(chunk, _, done) {
      text += String(chunk)
      done()
    },
  })
  const code = await runStatus(argv, { out, env: {} })
  return { code, text, lines: text.trimEnd().split('\n') }
}

async function mayStop(...argv: readonly string[]) {
  let [text, now] = ['', 0]
  const timer = { now: () => now, sleep: (ms: number) => Promise.resolve(void (now += ms)) }
  const code = await runMayStop(argv, { write: (more) => (text += more), env: {}, timer })
  return { code, text, now }
}

describe('status', () => {
  it('lists a fleet, the worst first, and names it in the first line', async () => {
    expect(await status(await fleet({ a: 'ok', payments: 'critical', c: 'warning' }))).toMatchObject({
      code: 2,
      lines: [
        expect.stringMatching(/^CRITICAL: 3 clusters: .* payments: State of payments\.$/),
        '',
        '  payments  CRITICAL: State of payments.',
        '  c         WARNING: State of c.',
        '  a         OK: State of a.',
      ],
    })
  })

  it.each<[Level, Level, number]>([
    ['ok', 'ok', 0],
    ['ok', 'unknown', 3],
    ['unknown', 'warning', 1],
    ['unknown', 'critical', 2],
  ])('%s and %s exit with %i, in one process or two, as text or JSON', async (a, b, code) => {
    for (const urls of [[await fleet({ a, b })], [await fleet({ a }), await single('b', b)]]) {
      expect((await status(...urls)).code).toBe(code)
      const json = await status('--json', ...urls)
      expect([json.code, JSON.parse(json.text)]).toMatchObject([code, { level: b, clusters: { length: 2 } }])
    }
  })

  it.each<[string, Status['cluster'], Status['cluster'], number]>([
    ['one ID', { id: 'x' }, { id: 'x' }, 1],
    ['one name, and an exporter that has not reached Kafka', { name: 'a', id: 'x' }, { name: 'a' }, 1],
    ['one name in two regions', { name: 'a', id: 'x' }, { name: 'a', id: 'y' }, 2],
    ['a copied ID', { name: 'a', id: 'x' }, { name: 'b', id: 'x' }, 2],
    ['neither name nor ID', {}, {}, 2],
  ])('counts the clusters of two exporters with %s', async (_, a, b, clusters) => {
    const exporter = (cluster: Status['cluster'], level: Level) =>
      serve(routes(depsWith({ status: () => ({ ...STATUS, level, cluster }) })))
    const { text } = await status('--json', await exporter(a, 'ok'), await exporter(b, 'critical'))
    const summary = clusters === 1 ? '1 cluster: 1 critical.' : '2 clusters: 1 critical and 1 OK.'
    expect(JSON.parse(text)).toMatchObject({ summary, clusters: { length: 2 } })
  })

  it("counts a fleet's replicas once, and a failed exporter as no cluster", async () => {
    const replica = () => fleet({ a: 'ok', b: 'ok' })
    const { text } = await status(await replica(), await replica(), await broken())
    expect(text).toMatch(/^UNKNOWN: No status from 1 of 3 exporters\. 2 clusters: 2 OK\./)
  })

  it('is not OK while one of several exporters fails', async () => {
    const [good, bad] = [await fleet({ a: 'ok' }), await broken()]
    const { code, text } = await status('--json', good, bad)
    const clusters = [
      { exporter: bad, level: 'unknown' },
      { exporter: good, name: 'a', path: '/clusters/a' },
    ]
    expect([code, JSON.parse(text)]).toMatchObject([3, { clusters }])
    expect((await status('--cluster=a', good, bad)).code).toBe(3)
  })

  it("suggests --cluster for a cluster's name in place of a URL", async () => {
    const [url, bad] = [await fleet({ payments: 'ok' }), await broken()]
    const lookup = vi.spyOn(dns, 'lookup').mockImplementation((...args: unknown[]) => {
      process.nextTick(args.at(-1) as () => void, new Error('no such host'))
    })
    onTestFinished(() => lookup.mockRestore())
    const text = expect.stringContaining('no such host. If payments is a cluster, write --cluster=payments') as string
    expect(await status(url, 'payments')).toMatchObject({ code: 3, text })
    expect(await status('payments')).toMatchObject({ code: 3, text })
    expect((await status(url, bad)).text).not.toContain('--cluster')
  })

  it('finds a cluster among several exporters, and lists each that has the name', async () => {
    const [eu, us] = [await fleet({ a: 'ok', b: 'warning' }), await fleet({ a: 'critical' })]
    expect((await status('--cluster=b', eu, us)).text).toMatch(/^WARNING: State of b\.\n\nNodes/)
    const { code, lines } = await status('--cluster=a', eu, us)
    expect([code, lines.slice(2)]).toEqual([
      2,
      [expect.stringContaining(`a at ${us}`), expect.stringContaining(`a at ${eu}`)],
    ])
    expect((await status('--cluster=c', eu, us)).text).toMatch(/^UNKNOWN: .*only a, b; .*only a\n$/)
  })

  it.each(['{"level":"ok","clusters":[]}', '{"level":"ok","clusters":[{"name":"../x","level":"ok"}]}'])(
    'does not believe %s',
    async (body) => {
      expect((await status(await serve((_, response) => void response.end(body)))).code).toBe(3)
    },
  )
})

describe('--cluster', () => {
  const both = () => fleet({ good: 'ok', bad: 'critical' })
  const member = async () => `${await both()}/clusters/good/`

  it.each<[why: string, url: () => Promise<string>, name: string, status: number, mayStop: number, text: RegExp]>([
    ['a healthy cluster of a fleet', both, 'good', 0, 0, /of good/],
    ['a broken cluster of a fleet', both, 'bad', 2, 1, /of bad/],
    ['a name that the fleet lacks', both, 'Good', 3, 3, /only bad, good/],
    ['a path instead of a name', both, 'bad/../good', 3, 3, /only bad, good/],
    ['an empty name', both, '', 3, 3, /name of one cluster/],
    ["the cluster's own URL", member, 'good', 0, 0, /of good/],
    ["another cluster's URL", member, 'bad', 3, 3, /names the cluster good, but .* remove \/clusters\/good/],
    ['a single cluster of that name', () => single('my cluster'), 'my cluster', 0, 0, /of my cluster/],
    ['a single cluster of another name', () => single('good'), 'bad', 3, 3, /only good/],
    ['a single cluster without a name', () => single(undefined), 'good', 3, 3, /has no name/],
  ])('%s', async (_, exporter, name, statusCode, stopCode, text) => {
    const flags = [`--url=${await exporter()}`, `--cluster=${name}`]
    expect(await status(...flags)).toMatchObject({ code: statusCode, text: expect.stringMatching(text) as string })
    expect(await mayStop('2', ...flags)).toMatchObject({ code: stopCode, text: expect.stringMatching(text) as string })
    for (const argv of [['--plan'], ['--release', '2']])
      expect((await mayStop(...argv, ...flags)).code).toBe(stopCode === 3 ? 3 : 0)
  })
})

it.each<[why: string, path: string, code: number, text: RegExp]>([
  ['a cluster named metrics', '/clusters/metrics', 0, /of metrics/],
  ['the same with a slash', '/clusters/metrics/', 0, /of metrics/],
  ['its metrics', '/clusters/metrics/metrics', 0, /of metrics/],
  ['a misspelt cluster', '/clusters/metric', 3, /watch the cluster metric\?/],
])('the URL of %s', async (_, path, code, text) => {
  const url = `--url=${await fleet({ metrics: 'ok', other: 'critical' })}${path}`
  const expected = { code, text: expect.stringMatching(text) as string }
  expect([await status(url), await mayStop('2', '--ask', url)]).toMatchObject([expected, expected])
})

describe('may-stop', () => {
  it.each([
    ['2'],
    ['2', '--ask'],
    ['2', '--force'],
    ['2', '--wait=10m'],
    ['2', '--force', '--wait=1m'],
    ['2', '--release'],
    ['--plan'],
  ])('is refused at once without --cluster, with the names: %s %s', async (...argv) => {
    const answer = await mayStop(...argv, `--url=${await fleet({ a: 'ok', b: 'ok' })}`)
    expect(answer).toMatchObject({ code: 3, text: expect.stringContaining('a, b') as string, now: 0 })
  })

  it('takes no turn if one of two exporters watches another cluster', async () => {
    let turns = 0
    const url = await serve(fleetOf({ a: 'ok' }, { takeTurn: () => Promise.reject(new Error(String(++turns))) }))
    const { code } = await mayStop('2', '--cluster=a', '--wait=1m', `--url=${url}`, `--url=${await single('b')}`)
    expect([code, turns]).toEqual([3, 0])
  })

  it('waits for an exporter that is restarting, and names the cluster in the command that releases the turn', async () => {
    const answer = { answer: 'yes', text: 'Yes.', reasons: [], turnUntil: '2025-01-02T03:09:05.000Z' } as const
    const handler = fleetOf({ a: 'ok' }, { takeTurn: () => Promise.resolve(answer) })
    let failures = 2
    const url = await serve((request, response) =>
      failures-- > 0 ? void response.writeHead(502).end() : handler(request, response),
    )
    const { code, text } = await mayStop('2', '--cluster=a', '--wait=1m', `--url=${url}`)
    expect([code, text]).toEqual([0, expect.stringMatching(/--release 2 .*--cluster=a\n/)])
  })
})

describe('failover-test', () => {
  async function run(...argv: readonly string[]) {
    const scene = new Scene()
    const url = await serve(fleetOf({ a: 'ok', b: 'ok' }, { ...scene.turns, failoverTests: scene.tests }))
    let [text, now, faults] = ['', 0, 0]
    const sleep = (ms: number): Promise<void> => {
      now += ms
      scene.pass(ms)
      return Promise.resolve()
    }
    const code = await runFailoverTest(['2', `--url=${url}`, ...argv, '--', 'fault'], {
      write: (more) => (text += more),
      warn: () => undefined,
      env: {},
      timer: { now: () => now, sleep },
      start() {
        faults++
        scene.play(crash())
        scene.incidents.unshift({ id: '20261122-120003', until: undefined })
        return () => ({ kind: 'succeeded' })
      },
    })
    return { code, text, faults }
  }

  it.each<[argv: string[], code: number, faults: number, text: RegExp]>([
    [['--cluster=b'], 0, 1, /Report: .*\/clusters\/b\/incidents\/20261122-120003/],
    [[], 3, 0, /^REFUSED.*a, b/],
    [['--cluster=c', '--wait=1m'], 3, 0, /^REFUSED.*only a, b/],
  ])('%j', async (argv, code, faults, text) => {
    expect(await run(...argv)).toEqual({ code, faults, text: expect.stringMatching(text) as string })
  })
})

describe('test-alert', () => {
  it.each<[argv: string[], code: number, sent: string[]]>([
    [[], 0, ['/all a', '/team b']],
    [['--cluster', 'b'], 0, ['/team b']],
    [['--cluster=quiet'], 2, []],
    [['--cluster=other'], 2, []],
  ])('%j', async (argv, code, sent) => {
    const received: string[] = []
    const url = await serve((request, response) => {
      void textOf(request).then((body) => {
        received.push(`${request.url} ${/"kafka_cluster":"(\w+)"/.exec(body)?.[1]}`)
        response.end()
      })
    })
    const directory = mkdtempSync(join(tmpdir(), 'fleet-'))
    closing.push(() => rmSync(directory, { recursive: true }))
    const clusters = {
      a: { kafka: { server: '127.0.0.1:1' } },
      b: { kafka: { server: '127.0.0.1:2' }, alert: { webhook: `${url}/team` } },
      quiet: { kafka: { server: '127.0.0.1:3' }, alert: { webhook: [] } },
    }
    const file = join(directory, 'c.yml')
    writeFileSync(file, JSON.stringify({ alert: { webhook: `${url}/all` }, clusters }))
    expect([await testAlert([`--config.file=${file}`, ...argv], {}, () => undefined), received]).toEqual([code, sent])
  })
})
