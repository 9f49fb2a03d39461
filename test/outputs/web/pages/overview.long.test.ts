/** What the overview says in each state of a cluster. test/suites/browser checks how it looks. */
import request from 'supertest'
import { describe, expect, it } from 'vitest'
import { type Status } from '../../../../src/answers/status/status-json.ts'
import type { WebDeps } from '../../../../src/outputs/web/contract.ts'
import { routes } from '../../../../src/outputs/web/routes.ts'
import { depsOf, hugeOutage, pageScenes, played } from '../../../../testbed/scenes/page-scenes.ts'
import { sampleIncident } from '../../../support/sample-incidents.ts'
import { scenes } from '../../../../testbed/scenes/scenes.ts'
import { ClusterScene } from '../../../../testbed/scenes/cluster-scene.ts'
import { depsWith, STATUS, statusWith } from '../../../../testbed/scenes/web-deps.ts'

const get = async (deps: WebDeps, path = '/'): Promise<string> => (await request(routes(deps)).get(path)).text
const withStatus = (changes: Partial<Status>): Promise<string> =>
  get(depsWith({ status: () => statusWith(changes), runbook: '## KafkaPartitionsLeaderless' }))

function textOf(html: string): string {
  const withoutSymbols = html.replace(/<span[^>]* aria-hidden="true">.<\/span>/g, '')
  return withoutSymbols
    .replace(/<\/a>(?=,)/g, '')
    .replace(/<[^>]+>/g, ' ')
    .replace(/\s+/g, ' ')
    .trim()
}

const cardOf = (html: string, id: string): string =>
  textOf(new RegExp(`<section[^>]* id="${id}".*?</section>`, 's').exec(html)?.[0] ?? '')

const pairs = (html: string, pattern: RegExp): Record<string, string> =>
  Object.fromEntries([...html.matchAll(pattern)].map(([, key = '', value = '']) => [textOf(key), textOf(value)]))
const counts = (html: string) => pairs(html, /<dt>(.*?)<\/dt>(<dd.*?<\/dd>)/g)
const figures = (html: string) =>
  pairs(/id="figures".*?<\/details>/s.exec(html)?.[0] ?? '', /<th scope="row">(.*?)<\/th><td>(.*?)<\/td>/g)

describe('the verdict', () => {
  it('names a high risk beside an OK, and links the risks', async () => {
    const highRisk = 'High risk: one broker failure would stall consumer groups.'
    const html = await withStatus({ level: 'ok', highRisk })
    expect(cardOf(html, 'verdict')).toContain(highRisk)
    expect(html).toMatch(/href="[^"]*risks">.*high risk<\/a>/)
    const other = await get(depsWith({ status: () => ({ ...STATUS, level: 'ok', highRisk }) }), '/incidents')
    expect(other).toMatch(/<p class="now">.*high risk<\/a>/)
    expect(cardOf(await withStatus({ level: 'ok' }), 'verdict')).not.toMatch(/high risk/i)
  })

  it.each([
    ['calm', 'ok', 'nothing is wrong'],
    ['maintenance', 'maintenance', 'a planned stop is no warning'],
    ['crash', 'warning', 'Kafka has failed over'],
    ['two-crashes', 'critical', 'partitions are under min ISR'],
    ['hung-disk', 'critical', 'a leader does not write'],
    ['total-outage', 'critical', 'no broker answers'],
    ['lost-quorum', 'critical', 'a dead leader is not replaced'],
    ['afterwards', 'ok', 'every broker is back'],
  ] as const)('%s is %s: %s', async (...[scene, level]) => {
    const deps = played(pageScenes[scene], { brokers: 3 })
    const verdict = cardOf(await get(deps), 'verdict').replaceAll('&#39;', "'")
    const { summary, nextSteps } = deps.status()
    expect(verdict.split(' ')[0]).toBe(level)
    const squeezed = (text: string): string => text.replaceAll(' ', '')
    const texts = [summary, ...nextSteps.flatMap(({ text, why }) => [text, ...why.split(/(?<=\.) /)])]
    for (const text of texts) expect(squeezed(verdict)).toContain(squeezed(text))
    expect(/(?:Incident|Maintenance) since \d\d:\d\d:\d\d UTC/.test(verdict)).toBe(level !== 'ok')
  })

  it('lists the steps in order', async () => {
    const steps = [
      { text: 'Start broker 2.', why: 'It leads. Keep its disk.' },
      { text: 'Start broker 1.', why: 'It is down.' },
    ].map((step) => ({ ...step, runbook: 'Start', runbookPath: '/runbook#start' }))
    const brief = { action: '', lead: '', steps, remark: '', also: [] }
    expect(cardOf(await withStatus({ brief }), 'verdict')).toContain(
      'Start broker 2. It leads. Keep its disk. Runbook: Start Start broker 1. It is down. Runbook: Start',
    )
  })

  it('is a warning if something else is wrong during maintenance', async () => {
    const deps = played((cluster) => cluster.stopForMaintenance(2).run(10).kill(6).run(30), { brokers: 9 })
    expect(cardOf(await get(deps), 'verdict')).toMatch(/^warning /)
  })

  it('shows the advice, the other problems and the runbook, and keeps flags on one line', async () => {
    const advice = 'Set --tls.enabled, or <b>.'
    const html = await withStatus({
      level: 'critical',
      summary: 'Partition t-1 has no leader.',
      advice,
      findings: [
        { severity: 'critical', text: 'Partition t-1 has no leader.', advice, runbook: 'KafkaPartitionsLeaderless' },
        { severity: 'warning', text: 'ZooKeeper runs with 2 of 3 servers.', advice: 'Start zk1.' },
      ],
    })
    expect(html).toContain('<title>Partition t-1 has no leader. - orders-prod</title>')
    expect(html).toContain('Set <span class="nowrap">--tls.enabled</span>, or &lt;b&gt;.')
    expect(html).toContain('href="./runbook#kafkapartitionsleaderless"')
    expect(cardOf(html, 'verdict')).toContain('warning: ZooKeeper runs with 2 of 3 servers. Start zk1.')
  })
})

describe('the figures', () => {
  it('of a healthy cluster', async () => {
    const html = await get(played(pageScenes.calm, { brokers: 3 }))
    expect(counts(html)).toEqual({
      'partitions unavailable': '0',
      'unwritable (acks=all)': '0',
      'under min ISR': '0',
      'under-replicated': '0',
      'groups blocked': '0',
      'brokers answer': '3 of 3',
      'KRaft quorum': '3 of 3',
      'broker failure tolerated': '1',
    })
    expect(figures(html)).toEqual({
      'Cluster id': 'the-cluster',
      Partitions: '98',
      'Not writable with acks=all': '0',
      Unavailable: '0',
      'Leaderless (offline)': '0',
      'Leader unreachable': '0',
      'In-sync replica unreachable': '0',
      'acks=all writes seen stalled': '0',
      'Under min ISR': '0',
      'Under-replicated': '0',
      'Broker failures tolerated by reads': '2',
      '... by acks=all writes': '1',
      'KRaft quorum': 'available, 3 of 3 serving',
    })
  })

  it('are unknown, never 0, before the first poll', async () => {
    const html = await get(depsOf(scenes['before-anything']()))
    expect(new Set(Object.values({ ...counts(html), ...figures(html) }))).toEqual(new Set(['unknown']))
  })

  it('promise no tolerance while writes fail', async () => {
    const html = await get(played(pageScenes['hung-disk'], { brokers: 3 }))
    expect(counts(html)['broker failures tolerated']).toBe('0')
    expect(figures(html)).toMatchObject({
      'Broker failures tolerated by reads': 'at most 1',
      '... by acks=all writes': '0: some writes already fail',
    })
    expect(cardOf(html, 'counts')).toContain('The replicas on degraded broker 3 may be unable to take over.')
  })

  it('count an offline partition with a small ISR once, as the sentences do', async () => {
    const deps = played((cluster) => cluster.kill(1).run(20).kill(2).run(20).kill(3).run(20), { brokers: 6 })
    const { unavailable = 0, underMinIsr = 0 } = deps.status().partitions
    const html = await get(deps)
    const rejecting = String(underMinIsr - unavailable)
    expect(unavailable).toBeGreaterThan(0)
    expect(counts(html)['under min ISR']).toBe(String(underMinIsr))
    expect(cardOf(html, 'counts')).toContain(`${unavailable} without a leader + ${rejecting} under min ISR = `)
    const sentence = deps.status().findings[1]?.text ?? ''
    const [, ofUsers, internal] = /rejected by (\d+) partitions .* and (\d+) internal/.exec(sentence) ?? []
    expect(String(Number(ofUsers) + Number(internal))).toBe(rejecting)
    expect(figures(html)['Under min ISR']).toBe(String(underMinIsr))
  })

  it('show how the unwritable partitions add up', async () => {
    const html = await get(played((cluster) => cluster.kill(2).run(4), { brokers: 3 }))
    expect(cardOf(html, 'counts')).toContain(
      'Not writable: 48 in your topics + 50 in internal topics. By cause: 33 with an unreachable leader + 65 with a failed broker still in the ISR = 98. The counts overlap, and are out of 98 partitions.',
    )
  })

  it('count every partition as not writable while a dead broker is still in its ISR', async () => {
    const html = await get(played((cluster) => cluster.kill(2).run(4), { brokers: 3 }))
    expect(counts(html)).toMatchObject({
      'unwritable (acks=all)': '98',
      'partitions unavailable': '33',
      'under min ISR': 'not current',
      'brokers answer': '2 of 3',
    })
  })
})

describe('a large cluster', () => {
  const size = { brokers: 12, topics: { a: 120, b: 12, c: 12, d: 12, e: 12 } }
  const crashed = (): Promise<string> => get(played((cluster) => cluster.kill(2).run(20), size))

  it('marks the brokers that must not stop, once the quiet minute has passed', async () => {
    const html = await get(played((cluster) => cluster.kill(2).run(80), size))
    const marked = [...html.matchAll(/stop-no" title="Broker (\d+): up, do not stop"/g)].map(([, id]) => Number(id))
    expect(marked.sort((a, b) => a - b)).toEqual([1, 3, 4, 12])
    expect(cardOf(html, 'nodes')).toContain('do not stop : 4 brokers may stop : 7 brokers')
  })

  it('says which numbers are partitions, and counts the partitions that are folded away', async () => {
    const affected = cardOf(await crashed(), 'affected')
    expect(affected).toContain('a 30 of 120 partitions 1 2 3 e.g. partition 0')
    expect(affected).toContain('b partitions 0-1, 11')
    expect(affected).toContain('20 more partitions of e and other topics')
  })

  it('names only the most awaited brokers in a change, and gives brokers that fail together one line', async () => {
    const html = await get(played((cluster) => cluster.kill(1, 2, 3, 4, 5, 6, 7, 8).run(20), size))
    expect(cardOf(html, 'changes')).toMatch(/in-sync replica: (\d+ for broker \d, ){3}others for 3 more brokers/)
    expect(cardOf(html, 'changes')).toMatch(
      /Broker 1 does not answer \(.+?\); the same for brokers 2, 3, 4, 5, 6, 7 and 1 more/,
    )
    expect(cardOf(html, 'changes')).not.toContain('Broker 2 does not answer')
  })

  it('gives its tiles to the brokers that are to start first', async () => {
    const deps = played(
      (cluster) =>
        cluster
          .kill(1)
          .run(14)
          .kill(...cluster.ids.slice(1))
          .run(14),
      size,
    )
    const tiles = [...(await get(deps)).matchAll(/class="tile critical" id="broker-(\d+)"/g)].map(([, id]) => id)
    expect(tiles).toEqual(deps.status().nextSteps[0]?.targets.slice(0, 3))
    expect(tiles).not.toContain('1')
    expect(deps.status().advice).toMatch(/start one of brokers [\d, -]+ first/i)
  })
})

describe('the history', () => {
  it('shows the last incident in place of the affected partitions once all is well', async () => {
    const deps = played(pageScenes.afterwards, { brokers: 3 })
    const html = await get(deps)
    expect(cardOf(html, 'affected')).toBe('')
    expect(cardOf(html, 'history')).toContain(`Last incident: ${deps.incidents()[0]?.title ?? 'none'}`)
  })

  it.each([
    [60, '/', 'Last 10 minutes', 'a new incident'],
    [900, '/', 'Last hour', 'the start of the incident stays in view'],
    [200_000, '/', 'Last 24 hours', 'no window is longer'],
    [900, '/?window=10m', 'Last 10 minutes', 'the reader chooses'],
    [60, '/?window=__proto__', 'Last 10 minutes', 'an unknown window is ignored'],
  ])('after %i s, %s shows the %s: %s', async (seconds, path, title) => {
    const ongoing = sampleIncident({ from: Date.parse(STATUS.time) - seconds * 1_000, until: undefined })
    expect(cardOf(await get(depsWith({ incidents: () => [ongoing] }), path), 'timeline')).toContain(title)
  })
})

it('lists stalled groups, consumer lag, changes and notes', async () => {
  const since = '2025-01-02T03:03:05.000Z'
  const html = await withStatus({
    findings: [{ severity: 'note', text: 'Topic t has one replica.', advice: '' }],
    stalledGroups: { count: 7, longest: [{ id: 'billing', since }] },
    groupsBehind: { count: 3, furthest: [{ id: 'etl', topic: 't', seconds: 7_300, text: 'reads on' }] },
    changes: [{ at: since, text: 'Broker 2 does not answer (refused)', count: 3, firstAt: '2025-01-02T03:02:35.000Z' }],
  })
  expect(cardOf(html, 'groups')).toContain(
    'billing stalled for 60 s etl lag of 2 h in t, reads on Only the worst groups are listed.',
  )
  expect(cardOf(html, 'notes')).toContain('Topic t has one replica.')
  expect(cardOf(html, 'changes')).toContain(
    '03:03:05, 60 s ago: Broker 2 does not answer (refused) (3 times; first 03:02:35, 90 s ago)',
  )
})

it('names a group once, with all that is known about it', async () => {
  const id = 'billing'
  const deps = played(pageScenes['two-crashes'], { brokers: 3, groups: [id] })
  const alert = {
    id,
    alert: 'KafkaConsumerGroupBehind',
    state: 'firing',
    severity: 'critical',
    label: 'stalled',
  } as const
  const trouble = {
    id,
    diagnosis: 'stalled',
    label: 'stalled',
    text: 'It cannot commit.',
    advice: 'Repair Kafka.',
  } as const
  const status = (): Status => ({
    ...deps.status(),
    groupAlerts: { firing: 1, pending: 0, resolving: 0, worst: [{ ...alert, isResolving: false, runbookPath: '' }] },
    groupsInTrouble: { count: 1, worst: [trouble] },
    groupsBehind: { count: 1, furthest: [{ id, topic: 'orders', seconds: 70, text: 'stalled' }] },
  })
  const html = await get({ ...deps, status })
  expect(textOf(html).match(/billing/g)).toHaveLength(1)
  expect(cardOf(html, 'groups')).toMatch(
    /billing stalled for \d+ s · lag of 70 s in orders · KafkaConsumerGroupBehind fires \(critical\) It cannot commit\. Repair Kafka\.$/,
  )
})

it('keeps the timeline of a failover', async () => {
  const html = await get(played(pageScenes.crash, { brokers: 3 }))
  expect(cardOf(html, 'history')).toMatch(/Failovers \(UTC\) .*\+\d+\.\d s/)
})

it('escapes all external text, and replaces invisible and bidirectional characters', async () => {
  const evil = `<script>alert("x")</script>'&\u202e\u0007`
  const deps = played(pageScenes['total-outage'], { brokers: 3, topics: { [evil]: 3 }, groups: [evil] })
  const html = await get({
    ...deps,
    status: () => ({
      ...deps.status(),
      summary: evil,
      adviceBesideSteps: evil,
      brief: { ...deps.status().brief, also: [{ severity: 'critical', text: evil, advice: evil, runbook: evil }] },
      version: evil,
      findings: [0, 1].map(() => ({ severity: 'critical', text: evil, advice: evil, runbook: evil })),
      cluster: { name: evil, id: evil },
      groupsBehind: { count: 1, furthest: [{ id: evil, topic: evil, seconds: 70, text: evil }] },
      changes: [{ at: evil, text: evil, count: 1, severity: 'critical' }],
    }),
  })
  const escaped = '&lt;script&gt;alert(&quot;x&quot;)&lt;/script&gt;&#39;&amp;\ufffd\ufffd'
  expect(html.match(/<script/g)).toHaveLength(1)
  expect(html).not.toContain('\u202e')
  expect(figures(html)).toMatchObject({ 'Cluster id': escaped })
  expect(cardOf(html, 'affected')).toContain(`${escaped} all 3`)
})

it('stays under 200 kB with 100 brokers and 100,000 partitions, a third of them offline', async () => {
  const html = await get(hugeOutage(2_000).deps)
  expect(counts(html)['partitions unavailable']).toMatch(/^33,\d{3}$/)
  expect(Buffer.byteLength(html)).toBeLessThan(200_000)
})

it.each(['/', '/incidents', '/groups', '/risks', '/exporter'])('%s shows one state, evaluated for it', async (path) => {
  const cluster = new ClusterScene({ brokers: 3 })
  const deps = depsOf(cluster.store)
  cluster.run(10)
  let evaluations = 0
  cluster.store.store.subscribe(() => evaluations++)
  await get(deps, path)
  expect(evaluations).toBe(1)
  cluster.store.pass(600_000)
  expect(await get(deps, path)).not.toContain('class="badge ok"')
  expect(evaluations).toBe(2)
})
