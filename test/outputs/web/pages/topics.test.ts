/** The pages and routes for topics, the search and the links, through the real web server. */
import { Writable } from 'node:stream'
import { describe, expect, it } from 'vitest'
import { nearestNames } from '../../../../src/answers/topics/names.ts'
import { runStatus } from '../../../../src/commands/cli/status.ts'
import { topicText } from '../../../../src/commands/cli/topic-text.ts'
import type { TopicJson, TopicListJson } from '../../../../src/outputs/web/api/topics.ts'
import type { WebDeps } from '../../../../src/outputs/web/contract.ts'
import { fleetRoutes } from '../../../../src/outputs/web/fleet-routes.ts'
import { prose } from '../../../../src/outputs/web/pages/prose.ts'
import { routes } from '../../../../src/outputs/web/routes.ts'
import { markup } from '../../../../src/model/text/html.ts'
import { fleetOf, member, throwing } from '../../../../testbed/scenes/fleet-scenes.ts'
import { depsOf } from '../../../../testbed/scenes/page-scenes.ts'
import { beforeAnything, healthy, scenes, totalOutage } from '../../../../testbed/scenes/scenes.ts'
import { awkward, awkwardNames, shop, withReaders } from '../../../../testbed/scenes/topic-scenes.ts'
import { divergedLogs } from '../../../support/replicated-log.ts'
import { totalOutage as pastOutage } from '../../../support/sample-incidents.ts'
import { serve } from '../../../support/serve.ts'

const calm = shop().deps
/** Brokers 3 and 4 are down. `audit-log` is on brokers 1 to 3, so it is only under-replicated. */
const outage = (() => {
  const { cluster, deps } = shop()
  cluster.kill(3, 4).run(30)
  return deps
})()

const urlOf = (deps: WebDeps): Promise<string> => serve(routes(deps))
const get = async (deps: WebDeps, path: string): Promise<Response> => fetch((await urlOf(deps)) + path)
const html = async (deps: WebDeps, path: string): Promise<string> => (await get(deps, path)).text()
const json = async <Body = TopicJson>(deps: WebDeps, path: string): Promise<Body> =>
  (await get(deps, path)).json() as Promise<Body>

/** The values of a query parameter in the page's links, in order. */
function linked(page: string, key: string): readonly string[] {
  const main = /<main.*<\/main>/s.exec(page)?.[0] ?? ''
  return [...main.matchAll(/href="[^"?]*(?:topics|groups)\?([^"#]*)/g)].flatMap(
    ([, query = '']) => new URLSearchParams(query.replaceAll('&amp;', '&')).get(key) ?? [],
  )
}

async function status(...argv: readonly string[]): Promise<{ code: number; text: string }> {
  let text = ''
  const out = new Writable({
    write(chunk, _, done) {
      text += String(chunk)
      done()
    },
  })
  return { code: await runStatus(argv, { out, env: {} }), text }
}

describe('/api/v1/topic', () => {
  it('has the answer, the partitions and the groups of a healthy topic', async () => {
    const topic = await json(calm, '/api/v1/topic?topic=orders')
    expect(topic).toMatchObject({ level: 'ok', writes: 'yes', reads: 'yes', toleratedFailures: 1, affected: [] })
    expect(topic).toMatchObject({ partitionCount: 6, replicationFactor: 3, minIsr: 2, toleratedFailuresForReads: 2 })
    expect(topic.partitions[0]).toMatchObject({ partition: 0, state: 'ok', leader: 2, isr: [2, 3, 4] })
    expect(topic.groups?.map(({ id, lag }) => [id, lag.records])).toEqual([
      ['billing', 45],
      ['order-mailer', 45],
    ])
  })

  it('lists the affected partitions first, and the incident', async () => {
    const topic = await json(outage, '/api/v1/topic?topic=orders')
    expect(topic).toMatchObject({ level: 'critical', writes: 'partly', reads: 'yes', toleratedFailures: -1 })
    expect(topic.partitions.map(({ partition }) => partition)).toEqual([0, 1, 4, 5, 2, 3])
    expect(topic.affected.map(({ state, partitions }) => `${state} ${partitions}`)).toEqual([
      'under_min_isr 0-1, 4-5',
      'under_replicated 2-3',
    ])
    expect(topic.incidents).toMatchObject([{ isCertain: true }])
  })

  it('has the size of the topic and of each partition', async () => {
    const store = healthy()
    const { layout } = store.state.judgement.partitions ?? expect.unreachable()
    const sizes = {
      layout,
      topicBytes: Float64Array.of(1, 4_096, 2),
      partitionBytes: Float64Array.of(1, 10, 20, 30, 1, 1),
    }
    const topic = await json(
      depsOf(store.receives('disks', { brokers: new Map(), sizes })),
      '/api/v1/topic?topic=orders',
    )
    expect([topic.sizeBytes, topic.partitions.map(({ sizeBytes }) => sizeBytes)]).toEqual([4_096, [10, 20, 30]])
  })

  it("has the topic's risks, and not those of other topics", async () => {
    const risksOf = async (name: string) =>
      (await json(depsOf(healthy()), `/api/v1/topic?topic=${name}`)).risks?.filter(({ scope }) => scope === 'topic')
    expect([await risksOf('orders'), await risksOf('pay.ments')]).toMatchObject([[{ severity: 'high' }], []])
  })

  it('says that the topic has lost records, for as long as the cluster warns of it', async () => {
    const { store } = divergedLogs().start(1).poll().elect(1).poll()
    const topic = await json(depsOf(store), '/api/v1/topic?topic=orders')
    expect([topic.level === 'ok', topic.findings.length]).toEqual([false, 2])
    expect(topic.summary).toContain('500 committed records of orders')
    expect((await json(depsOf(store.tick(3_600_000)), '/api/v1/topic?topic=orders')).findings).toEqual([])
  })

  it('marks the leaders as the last known ones in a total outage', async () => {
    const topic = await json(depsOf(totalOutage()), '/api/v1/topic?topic=orders')
    expect([topic.isMetadataCurrent, topic.recordsPerSecond, topic.risks]).toEqual([false, undefined, undefined])
  })

  it('responds to an unknown name with the nearest ones, and to none with an error', async () => {
    const response = await get(calm, '/api/v1/topic?topic=Order')
    expect([response.status, await response.json()]).toMatchObject([
      404,
      { level: 'unknown', nearest: ['orders', 'orders.retry'] },
    ])
    expect((await get(calm, '/api/v1/topic?topic=')).status).toBe(400)
  })

  it.each([beforeAnything, totalOutage])(
    'does not deny that a topic exists without current metadata',
    async (scene) => {
      expect((await json(depsOf(scene()), '/api/v1/topic?topic=new')).summary).toMatch(
        /^This topic is not known\. The exporter has no/,
      )
    },
  )
})

it.each([
  ['odrers', ['orders']],
  ['PAY', ['payments']],
  ['xyz', []],
  [' ', []],
  ['o'.repeat(5_000), []],
])('the names nearest to %.10s', (typed, expected) => {
  expect(nearestNames(['orders', 'payments', 'orderz'], typed, (name) => name !== 'orderz')).toEqual(expected)
})

describe('the list of topics', () => {
  const names = async (deps: WebDeps, query = ''): Promise<readonly string[] | undefined> =>
    (await json<TopicListJson>(deps, `/api/v1/topics${query}`)).topics?.map(({ topic }) => topic)

  it('has the affected ones first, on the page and in the JSON', async () => {
    const listed = await names(outage)
    expect([listed?.[0], listed?.at(-1)]).toEqual(['clicks', expect.stringMatching(/^(audit-log|orders.retry)$/)])
    expect(linked(await html(outage, '/topics'), 'topic')).toEqual(listed)
  })

  it('can be limited to a part of the name, to a broker and to a risk', async () => {
    expect(await names(calm, '?q=ORD')).toEqual(['orders', 'orders.retry'])
    expect([await names(calm, '?broker=3&q=audit'), await names(calm, '?broker=4&q=audit')]).toEqual([
      ['audit-log'],
      [],
    ])
    expect(await names(calm, '?broker=')).toEqual([])
    const deps = depsOf(healthy())
    const risk = (await json(deps, '/api/v1/topic?topic=orders')).risks?.find(({ scope }) => scope === 'topic')?.risk
    expect(await names(deps, `?risk=${risk}`)).toEqual(['orders'])
  })

  it('leaves out what the topic filter excludes, unless it is affected', async () => {
    const filter = { wantsTopic: (name: string) => name === 'payments' }
    expect(await names({ ...calm, ...filter })).toEqual(['payments'])
    expect(await names({ ...outage, ...filter })).toContain('orders')
    expect(linked(await html({ ...calm, ...filter }, '/search?q=order'), 'topic')).toEqual([])
    const topic = await json({ ...calm, ...filter }, '/api/v1/topic?topic=orders')
    expect([topic.level, topic.groups, topic.groupGaps]).toEqual([
      'ok',
      undefined,
      [expect.stringContaining('--topic.filter')],
    ])
  })
})

describe('a long table', () => {
  const many = (prefix: string, length: number) => Array.from({ length }, (_, index) => `${prefix}${index}`)
  const { deps } = withReaders(
    { big: 120, ...Object.fromEntries(many('small', 60).map((name) => [name, 1])) },
    Object.fromEntries(many('reader', 25).map((id) => [id, 'big'])),
  )

  it.each([
    ['/topics', 'aria-label="Topics,', 63],
    ['/topics?topic=big&refresh=off', 'aria-label="Partitions"', 120],
    ['/topics?topic=big', 'aria-label="Consumer groups,', 25],
    ['/groups?group=reader1', 'aria-label="Lag by partition"', 120],
    ['/search?q=small', 'aria-label="Topics"', 60],
    ['/search?q=reader', 'aria-label="Consumer groups"', 25],
  ])('on %s leads to all its rows, each once: %s', async (path, label, total) => {
    const rows: string[] = []
    let url: URL | undefined = new URL(path, await urlOf(deps))
    while (url !== undefined) {
      const page: string = await (await fetch(url)).text()
      const card = page.slice(page.indexOf(label)).split('</section>', 1)[0] ?? ''
      rows.push(...[...card.matchAll(/<th scope="row">(.*?)<\/th>/g)].map(([, name = '']) => name))
      const next = /href="([^"]*)">Next</.exec(card)?.[1]
      url = next === undefined ? undefined : new URL(next.replaceAll('&amp;', '&'), url)
    }
    expect([rows.length, new Set(rows).size]).toEqual([total, total])
  })

  it.each(['0', '-1', 'x', '1e99', 'Infinity', '1.5'])('has rows on page %s', async (page) => {
    expect(linked(await html(deps, `/topics?page=${page}`), 'topic').length).toBeGreaterThan(0)
  })
})

describe('the search', () => {
  it.each([
    ['ORDER', ['orders', 'orders.retry'], ['order-mailer'], []],
    [' retry ', ['orders.retry'], [], []],
    ['2', [], [], ['2']],
    ['broker 3', [], [], ['3']],
    ['Broker3', [], [], ['3']],
    ['broker-3', [], [], ['3']],
    ['broker', [], [], ['1', '2', '3', '4']],
    ['retry  orders', ['orders.retry'], [], []],
    ['order mail', [], ['order-mailer'], []],
    ['kafka4:9092', [], [], ['4']],
    ['rack-1', [], [], ['1', '4']],
    ['odrers', ['orders'], [], []],
    ['.*', [], [], []],
  ])('for "%s"', async (text, ...expected) => {
    const page = await html(calm, `/search?${new URLSearchParams({ q: text }).toString()}`)
    expect(['topic', 'group', 'broker'].map((key) => linked(page, key))).toEqual(expected)
  })

  it('covers all clusters of a fleet, and names those that it could not search', async () => {
    const url = await serve(fleetRoutes(fleetOf([member('eu', calm), member('us', outage), throwing('asia')])))
    const page = await (await fetch(`${url}/search?q=audit`)).text()
    for (const name of ['eu', 'us']) expect(page).toContain(`href="./clusters/${name}/topics?topic=audit-log"`)
    expect(page).toContain('may be incomplete in asia.')
  })
})

describe("a group's table", () => {
  const leaders = (page: string) =>
    [...page.matchAll(/data-label="Leader">(.*?)<\/td>/g)].map(([, cell = '']) => cell.replaceAll(/<.*?>/g, ''))

  it('has the leader of each partition, or none', async () => {
    const { cluster, deps } = withReaders({ a: 1, orders: 2 }, { billing: 'orders' })
    expect(leaders(await html(deps, '/groups?group=billing')).sort()).toEqual(['2', '3'])
    cluster.kill(2, 3, 4).run(14)
    expect(leaders(await html(deps, '/groups?group=billing')).sort()).toEqual(['1', 'none'])
  })
})

describe('the incidents of a topic', () => {
  const base = pastOutage()
  const impact = { isInternal: false, unwritableMs: 7_000, unreadableMs: 0, partitions: 1 }
  const of = (id: string, topic: string, moreTopics = 0) => ({
    ...base,
    id,
    topics: [{ ...impact, topic }],
    moreTopics,
  })
  const deps = { ...calm, incidents: () => [of('own', 'orders'), of('other', 'clicks'), of('cut-off', 'clicks', 5)] }

  it('are those that name it, and those whose list of topics is cut off', async () => {
    const { incidents } = await json(deps, '/api/v1/topic?topic=orders')
    expect(incidents).toMatchObject([
      { id: 'own', isCertain: true, unwritableSeconds: 7 },
      { id: 'cut-off', isCertain: false },
    ])
    expect(await json(deps, '/api/v1/incidents?topic=orders')).toMatchObject({
      incidents: [{ id: 'own' }, { id: 'cut-off' }],
    })
    const page = await html(deps, '/incidents?topic=orders')
    expect(page).toMatch(/incidents\/own.*no writes for.*incidents\/cut-off.*is not known/s)
    expect(page).not.toContain('incidents/other')
    expect(await html(deps, '/incidents')).toContain('incidents/other')
  })
})

describe('a link', () => {
  it.each([
    ['/', 'orders'],
    ['/groups?group=billing', 'orders'],
    ['/incidents', 'orders'],
    [`/incidents/${outage.incidents()[0]?.id}`, 'orders'],
    ['/availability?topic=orders', 'orders'],
  ])('leads from %s to the topic', async (path, topic) => {
    expect(linked(await html(outage, path), 'topic')).toContain(topic)
  })

  it('leads from a risk to its topics', async () => {
    expect(linked(await html(depsOf(healthy()), '/risks'), 'topic')).toContain('orders')
  })

  it.each([
    ['3 partitions of orders have no leader.', ['orders']],
    ['Partition orders-2 has only one replica.', ['orders']],
    ['Partition orders-1 is offline, but topic orders-1 is not.', ['orders', 'orders-1']],
    ['3 partitions without a leader (2 of orders, 1 of pay.ments), 1 of 2 brokers', ['orders', 'pay.ments']],
    ['No member reads pay.ments.', ['pay.ments']],
    ['Group billing and order-mailer are stalled.', ['billing', 'order-mailer']],
    ['Broker 2 takes no writes, and billing is a word.', []],
    ['Run `kafka-topics --describe --topic pay.ments`.', []],
  ])('is made of the names, and only of those, in: %s', (text, expected) => {
    const names = {
      isTopic: (name: string) => ['orders', 'orders-1', 'pay.ments', 'writes', '2'].includes(name),
      isGroup: (id: string) => ['billing', 'order-mailer'].includes(id),
    }
    const source = markup`${prose(text, { root: './', hasRunbook: true, names })}`.toString()
    expect([...source.matchAll(/href="[^=]*=([^"]*)"/g)].map(([, name]) => name)).toEqual(expected)
    expect(source.replaceAll(/<.*?>/g, '')).toBe(text.replaceAll('`', ''))
  })
})

it.each(Object.entries(scenes))('no page has a placeholder value in %s', async (_, scene) => {
  const url = await urlOf(depsOf(scene()))
  for (const path of ['/topics', '/topics?topic=orders', '/search?q=r', '/search?q=1', '/search']) {
    const main = /<main.*<\/main>/s.exec(await (await fetch(url + path)).text())?.[0]
    expect(main?.match(/<h1/g)).toHaveLength(1)
    expect(main).not.toMatch(/undefined|NaN|Infinity|\[object| style=/)
  }
})

it.each(['/topics', '/topics?topic=orders', '/search?q=o', '/api/v1/topics', '/api/v1/topic?topic=orders'])(
  '%s needs authentication',
  async (path) => {
    expect((await get({ ...calm, auth: () => Promise.resolve('denied') }, path)).status).toBe(401)
  },
)

it('/incidents says if the cluster has no such topic', async () => {
  expect(await html(calm, '/incidents?topic=ordrs')).toContain(
    'no such topic to the exporter. Did you mean <a href="incidents?topic=orders">orders</a>?',
  )
  expect(await html(calm, '/incidents?topic=orders')).not.toContain('no such topic')
})

it('/availability links the nearest names of an unknown topic, and keeps the period', async () => {
  expect(await html(calm, '/availability?period=today&topic=ordrs')).toContain(
    'Did you mean <a href="availability?period=today&amp;topic=orders">orders</a>?',
  )
})

it('an unknown group is not found, and has links to the nearest names', async () => {
  const response = await get(calm, '/groups?group=biling')
  expect([response.status, linked(await response.text(), 'group')]).toEqual([404, ['billing']])
  expect((await get(calm, '/groups?group=billing')).status).toBe(200)
})

it.each(['/topics', '/topics?topic=orders'])("%s links Kafka's terms to headings of the glossary", async (path) => {
  const terms = [...(await html(outage, path)).matchAll(/href="\.\/docs\/reference\/glossary\.md#([^"]+)"/g)]
  const anchors = new Set(terms.map(([, anchor]) => anchor))
  expect(anchors).toEqual(new Set(['acksall', 'min-isr', ...(path === '/topics' ? [] : ['isr'])]))
  const glossary = await html(outage, '/docs/reference/glossary.md')
  for (const anchor of anchors) expect(glossary).toContain(`id="${anchor}"`)
  expect(await html({ ...outage, runbook: undefined }, path)).not.toContain('glossary')
})

describe('status --topic', () => {
  it('reads the response of 2.0.0, which has no changes', async () => {
    const { lastChanges: _, ...topic } = await json(calm, '/api/v1/topic?topic=orders')
    expect(topicText(topic, '')).toMatch(/^OK: Topic orders/)
  })

  it.each([
    ['orders', calm, 0, 'OK: Topic orders: Can be written and read. Tolerates 1 broker failure.'],
    [
      'audit-log',
      outage,
      1,
      'WARNING: Topic audit-log: Can be written and read. Its only partition is under-replicated.',
    ],
    [
      'orders',
      outage,
      2,
      'CRITICAL: Topic orders: Some writes with acks=all fail. Can be read. 4 of 6 partitions are under min ISR',
    ],
    ['ordrs', calm, 3, 'UNKNOWN: Topic ordrs: Kafka lists no such topic to the exporter. Did you mean orders?'],
  ])('%s has the level of the topic', async (name, deps, code, line) => {
    const result = await status(await urlOf(deps), `--topic=${name}`)
    expect([result.code, result.text.slice(0, line.length)]).toEqual([code, line])
  })

  it('prints leaders, ISRs and groups, and where the rest is', async () => {
    const url = await urlOf(calm)
    const { text } = await status(url, '--topic=clicks')
    expect(text).toMatch(
      /\n {2}0: healthy; leader 2, replicas 2,3,4, ISR 2,3,4\n.*and 40 more\n.*search-indexer: keeping up; lag 570 records/s,
    )
    expect(text).toContain(`Page: ${url}/topics?topic=clicks\n`)
  })

  it('takes every name as it is, as do the page and the search', async () => {
    const url = await urlOf(awkward().deps)
    for (const name of awkwardNames) {
      const { code, text } = await status(url, `--topic=${name}`, '--json')
      expect([code, JSON.parse(text)]).toMatchObject([0, { topic: name, groups: [{ id: name }] }])
      const page = await (await fetch(`${url}/search?${new URLSearchParams({ q: name }).toString()}`)).text()
      expect([linked(page, 'topic')[0], linked(page, 'group')[0], page.includes('<img')]).toEqual([name, name, false])
    }
  })

  it('needs --cluster for a fleet', async () => {
    const url = await serve(fleetRoutes(fleetOf([member('eu', calm), member('us', outage)])))
    expect(await status(url, '--topic=orders')).toMatchObject({
      code: 3,
      text: expect.stringContaining('--cluster=NAME') as string,
    })
    const { code, text } = await status(url, '--topic=orders', '--cluster=us')
    expect([code, text]).toEqual([2, expect.stringContaining(`${url}/clusters/us/topics?topic=orders`)])
  })

  it('says so if the exporter is too old, or the flags are wrong', async () => {
    const old = await serve((_, response) => response.writeHead(404).end('not found\n'))
    const cases = [
      [old, '--topic=a'],
      [old, '--topic='],
      [old, '--topic=a', '--topic=b'],
      [old, `${old}/b`, '--topic=a'],
    ]
    expect(await Promise.all(cases.map((argv) => status(...argv)))).toEqual(
      [/of this version/, /name of one topic/, /name of one topic/, /URL of one exporter/].map((pattern) => ({
        code: 3,
        text: expect.stringMatching(pattern) as string,
      })),
    )
  })
})
