/** The scenario of a topic's owner: the topic's page and its availability, against a producer and kafka-topics. */
import type { AvailabilityJson } from '../../../src/outputs/report/availability-json.ts'
import type { TopicJson } from '../../../src/outputs/web/api/topics.ts'
import { waitUntil } from '../../helpers/wait.ts'
import type { Cluster } from '../../types.ts'
import { hasLeader, healthy, unregistered, written } from '../conditions.ts'
import type { Finding, RunningDrill, Scenario, Step } from '../scenario.ts'
import { stallsOf } from '../writers.ts'
import { BACK_TO_HEALTHY, createdTopic, deletedTopic } from './claims.ts'

/** Each has one partition. `strict` needs both of its replicas, and `lenient` any one of its three. */
const TOPICS = [
  { name: 'strict', replicaAssignment: '2:3', config: { 'min.insync.replicas': '2' } },
  { name: 'lenient', replicaAssignment: '1:2:3', config: { 'min.insync.replicas': '1' } },
] as const

/** A generous deadline that only ends a wait for an answer that never comes. */
const DEADLINE_MS = 60_000
/** The producer writes ten times a second, so it has failed if nothing was acknowledged for this long. */
const SILENCE_MS = 2_000
/** The exporter knows the edges of an outage only from its polls, and the producer notices its end only by a retry. */
const TOLERANCE_S = 5

type Expected = readonly [
  state: TopicJson['partitions'][number]['state'],
  writes: 'yes' | 'no',
  reads: 'yes' | 'no',
  tolerated: number,
  exitCode: number,
]

function same(what: string, shown: unknown, wanted: unknown): void {
  const [a, b] = [JSON.stringify(shown), JSON.stringify(wanted)]
  if (a !== b) throw new Error(`${what}: ${a}, expected ${b}`)
}

/** The text of each match's first group, without its tags. */
function textsIn(html: string, pattern: RegExp): readonly string[] {
  return [...html.matchAll(pattern)].map(([, inner = '']) => inner.replaceAll(/<[^>]*>/g, ''))
}

/** Throws unless the JSON, the page and the command all agree with `expected`, the producer and kafka-topics. */
async function compare(name: string, expected: Expected, cluster: Cluster, drill: RunningDrill): Promise<string> {
  const [state, writes, reads, tolerated, exitCode] = expected
  const topic = (await drill.json(`/api/v1/topic?topic=${name}`)) as TopicJson
  const [partition] = topic.partitions
  same('the JSON', [partition?.state, topic.writes, topic.reads, topic.toleratedFailures], expected.slice(0, 4))
  const { at, writes: produced } = drill.moment()
  const acknowledged = produced
    .get(`${name}/0`)
    ?.some(({ to = 0, offset }) => offset !== undefined && to > at - SILENCE_MS)
  same('the producer writes', acknowledged ? 'yes' : 'no', writes)

  const page = await drill.text(`/topics?topic=${name}`)
  same('the page', textsIn(page, /<dd class="\w+">(.*?)<\/dd>/g).slice(0, 3), [
    writes,
    reads,
    String(Math.max(0, tolerated)),
  ])
  const { code, stdout } = await drill.command(['status', `--topic=${name}`])
  same(`the exit code after "${stdout.split('\n', 1)[0]}"`, code, exitCode)

  const described = (await cluster.describeTopics()).find((each) => each.topic === name)
  const { leader = NaN, replicas = [], isr = [] } = described ?? {}
  const shown = [partition?.leader ?? -1, partition?.replicas.map(({ broker }) => broker), partition?.isr?.toSorted()]
  same('leader, replicas and ISR', shown, [leader, replicas, isr.toSorted()])
  const [leaderCell, isrCell = ''] = textsIn(page, /data-label="(?:Leader|ISR)">(.*?)<\/td>/g)
  same("the page's leader", leaderCell, leader < 0 ? 'none' : String(leader))
  same("the page's ISR", isrCell.split(', ').toSorted(), isr.length === 0 ? ['none'] : isr.map(String).toSorted())
  return `${name} (${state}, leader ${leader}, ISR ${isr.join()}): ${topic.summary}`
}

function pagesAgree(stage: string, expected: Readonly<Record<(typeof TOPICS)[number]['name'], Expected>>): Step {
  return {
    examine: `${stage}: each topic's page agrees with the producer and with kafka-topics`,
    async inspect(cluster, drill) {
      const lines: string[] = []
      try {
        for (const { name } of TOPICS) {
          const agrees = async (): Promise<boolean> =>
            lines.push(await compare(name, expected[name], cluster, drill)) > 0
          await waitUntil(name, agrees, DEADLINE_MS, 500)
        }
        return { ok: true, detail: lines.join('\n') }
      } catch (error) {
        return { ok: false, detail: String(error) }
      }
    },
  }
}

async function availabilityAgrees(_: Cluster, drill: RunningDrill): Promise<Finding> {
  const { at, acts, writes } = drill.moment()
  const findings: Finding[] = []
  for (const { name } of TOPICS) {
    const stalls = stallsOf(writes.get(`${name}/0`) ?? [], acts.get('kill kafka3')?.startedAt ?? NaN, at)
    const failed = stalls.reduce((sum, { from, to }) => sum + to - from, 0) / 1_000
    const { topics } = (await drill.json(`/api/v1/availability?topic=${name}`)) as AvailabilityJson
    const counted = topics[0]?.unwritableSeconds ?? NaN
    const { incidents } = (await drill.json(`/api/v1/topic?topic=${name}`)) as TopicJson
    findings.push({
      ok: failed > 0 && Math.abs(counted - failed) <= TOLERANCE_S && incidents.some(({ isCertain }) => isCertain),
      detail: `${name}: ${counted.toFixed(1)} s counted, the producer failed for ${failed.toFixed(1)} s; incidents: ${incidents.length}`,
    })
  }
  for (const { detail } of findings) drill.print(detail)
  return { ok: findings.every(({ ok }) => ok), detail: findings.map(({ detail }) => detail).join('\n') }
}

const ALL_WELL = { strict: ['ok', 'yes', 'yes', 0, 0], lenient: ['ok', 'yes', 'yes', 2, 0] } as const

export const TOPIC_OWNER: Scenario = {
  name: 'TOPIC-OWNER',
  title: "a topic is healthy, under min ISR, leaderless and back: its page and its availability are the producer's",
  plan: 'loopback',
  controllers: 'separate',
  steps: [
    ...TOPICS.flatMap((topic) => createdTopic(topic, 1)),
    { exporter: 'start' },
    { writes: TOPICS.map(({ name }) => `${name}/0`) },
    pagesAgree('healthy', ALL_WELL),
    { act: 'kill', on: ['kafka3'] },
    { until: unregistered(3) },
    pagesAgree('under min ISR', {
      strict: ['under_min_isr', 'no', 'yes', -1, 2],
      lenient: ['under_replicated', 'yes', 'yes', 1, 1],
    }),
    { act: 'stop', on: ['kafka2'] },
    { until: hasLeader('strict/0', -1) },
    pagesAgree('leaderless', {
      strict: ['leaderless', 'no', 'no', -1, 2],
      lenient: ['under_replicated', 'yes', 'yes', 0, 1],
    }),
    { act: 'start', on: ['kafka2', 'kafka3'], as: 'start both' },
    { until: healthy },
    { until: written('start both', 10) },
    pagesAgree('recovered', ALL_WELL),
    { examine: "each topic's availability agrees with the producer's failed seconds", inspect: availabilityAgrees },
    { writes: 'end' },
    ...TOPICS.flatMap(({ name }) => deletedTopic(name)),
    ...BACK_TO_HEALTHY,
  ],
}
