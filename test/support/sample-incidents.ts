/** Made-up incidents and lanes, for tests of whatever shows them. */
import { ongoing, tellStory } from '../../src/answers/incidents/story.ts'
import type {
  Incident,
  TimelineRow,
  Segment,
  ServerEpisode,
  Story,
  TopicImpact,
} from '../../src/model/records/incident.ts'

/** 2026-12-26 03:12:04 UTC. */
export const sampleStart = Date.UTC(2026, 11, 26, 3, 12, 4)

/** The time this many seconds after `sampleStart`. */
export const after = (seconds: number): number => sampleStart + seconds * 1_000

/** After the end of every sample. */
export const sampleNow = after(7_200)

type Change = readonly [seconds: number, state: Segment['state'], label?: string]

/** A lane that is healthy from 10 min before `sampleStart`, and then changes. Its last segment has no end. */
export function laneOf(
  name: string,
  changes: readonly Change[] = [],
  kind: TimelineRow['kind'] = 'server',
): TimelineRow {
  const all: readonly Change[] = [[-600, 'ok'], ...changes]
  const segments = all.map(([seconds, state, label = ''], index) => {
    const next = all[index + 1]
    return { from: after(seconds), until: next && after(next[0]), state, label }
  })
  return { kind, name, segments }
}

export function topicImpact(topic: string, unwritable: number, unreadable = 0, partitions = 6): TopicImpact {
  const isInternal = topic.startsWith('__')
  return { topic, isInternal, unwritableMs: unwritable * 1_000, unreadableMs: unreadable * 1_000, partitions }
}

/** A crash of a broker. The times are seconds after `sampleStart`. */
export function brokerEpisode(
  id: number,
  from: number,
  until: number,
  changes: Partial<ServerEpisode> = {},
): ServerEpisode {
  return {
    kind: 'broker',
    id: String(id),
    name: `broker ${id}`,
    from: after(from),
    until: after(until),
    cause: 'crash',
    causeText: 'crashed (unclean shutdown)',
    phases: [
      { at: after(from), text: 'Down (connection refused).' },
      { at: after(until - 12), text: 'Registered again.' },
      { at: after(until), text: 'In sync again.' },
    ],
    ...changes,
  }
}

/** One broker crashed, and no effect on clients was seen. */
export function sampleIncident(changes: Partial<Incident> = {}): Incident {
  const facts: Omit<Incident, keyof Story | 'isProvisional'> = {
    id: '20261226-031204',
    origin: 'exporter',
    kind: 'reduced_redundancy',
    from: sampleStart,
    until: after(60),
    impact: undefined,
    worst: undefined,
    topics: [],
    moreTopics: 0,
    groups: [],
    moreGroups: 0,
    dataLoss: {
      state: 'none_seen',
      basis: 'No unclean election was seen, and no high watermark went back.',
      records: undefined,
      topics: [],
    },
    servers: [brokerEpisode(2, 0, 60)],
    events: [],
    advice: [],
    alerts: [],
    gaps: [],
    isLowerBound: false,
    lanes: [laneOf('broker 1'), crashLane(2, 0, 60), laneOf('broker 3'), laneOf('writes with acks=all', [], 'writes')],
    notes: [],
    ...changes,
  }
  const { kind, from, until, impact } = facts
  const cause =
    kind === 'maintenance'
      ? ({ kind: 'clean_stop', text: 'broker 2 stopped cleanly' } as const)
      : ({ kind: 'crash', text: 'broker 2 crashed' } as const)
  const story = tellStory({
    causes: [{ ...cause, at: from, servers: [{ kind: 'broker', id: '2' }] }],
    ending: until === undefined ? ongoing : { kind: 'server_back', at: until, text: 'broker 2 came back' },
    ...facts,
    now: until ?? after(180),
    periods: changes.impactPeriods ?? (impact === undefined ? [] : [impact]),
    symptom: 'Partitions were offline',
  })
  return { ...story, isProvisional: until === undefined, ...facts }
}

function crashLane(id: number, from: number, until: number, label = 'crashed'): TimelineRow {
  return laneOf(`broker ${id}`, [
    [from, 'critical', label],
    [until - 12, 'warning', 'catching up'],
    [until, 'ok'],
  ])
}

/** Three brokers fail one after the other, and `orders` takes no writes for 197 s. */
export function totalOutage(changes: Partial<Incident> = {}): Incident {
  const writes: Change[] = [
    [0, 'critical', '24 partitions'],
    [9, 'ok'],
    [52, 'critical', '72 partitions'],
    [240, 'ok'],
  ]
  const stalls: Change[] = [
    [70, 'critical', '2 stalled'],
    [246, 'ok'],
  ]
  return sampleIncident({
    kind: 'outage',
    title: 'Brokers 1, 2 and 3 failed',
    until: after(290),
    impact: { from: after(0), until: after(246) },
    worst: { from: after(110), until: after(201), text: 'All 3 brokers down for 91 s' },
    topics: [
      topicImpact('orders', 197, 168, 12),
      topicImpact('payments.settled', 188, 120),
      topicImpact('audit', 91, 91, 4),
      topicImpact('__consumer_offsets', 199, 168, 50),
    ],
    groups: [
      { group: 'billing', stalledMs: 176_000 },
      { group: 'search-indexer', stalledMs: 131_000 },
    ],
    servers: [
      brokerEpisode(2, 0, 240, { cause: 'disk_full', causeText: 'exited: /data/kafka was full' }),
      brokerEpisode(1, 52, 290),
      brokerEpisode(3, 110, 213),
    ],
    events: [{ at: after(203), text: 'Broker 3 became the controller.' }],
    advice: [
      { at: after(2), text: 'Make room on broker 2, then start it.' },
      { at: after(112), text: 'Start broker 3 first: it has the newest copy of 72 partitions.' },
    ],
    alerts: [
      { at: after(40), name: 'KafkaBrokerDown', subject: 'broker 2', state: 'firing', isDelivered: true },
      {
        at: after(120),
        name: 'KafkaPartitionsLeaderless',
        subject: '',
        state: 'firing',
        isDelivered: false,
        undeliveredReason: 'not_accepted',
      },
      { at: after(230), name: 'KafkaBrokerDown', subject: 'broker 2', state: 'resolved', isDelivered: true },
    ],
    lanes: [
      crashLane(1, 52, 290),
      crashLane(2, 0, 240, 'exited: disk full'),
      crashLane(3, 110, 213),
      ...[1, 2, 3].map((id) => laneOf(`ZooKeeper ${id}`)),
      laneOf('ZooKeeper quorum', [], 'quorum'),
      laneOf('writes with acks=all', writes, 'writes'),
      laneOf('consumer groups', stalls, 'groups'),
    ],
    ...changes,
  })
}

/** Still open at `after(180)`, with lost records, and 20 s in which the exporter was away. */
export function ongoingOutage(): Incident {
  const interrupted = (label: string): Change[] => [
    [0, 'critical', label],
    [60, 'unknown', 'not observed'],
    [80, 'critical', label],
  ]
  const away: Change[] = [
    [60, 'unknown', 'not observed'],
    [80, 'ok'],
  ]
  return sampleIncident({
    kind: 'outage',
    until: undefined,
    impact: { from: after(0), until: undefined },
    topics: [topicImpact('orders', 160, 160, 2)],
    groups: undefined,
    dataLoss: {
      state: 'lost',
      basis: 'An unclean election truncated 2 partitions.',
      records: 1_200,
      topics: [{ topic: 'orders', records: 1_200 }],
    },
    servers: [brokerEpisode(2, 0, 0, { until: undefined, phases: [] })],
    alerts: [{ at: after(40), name: 'KafkaBrokerDown', subject: 'broker 2', state: 'firing', isDelivered: undefined }],
    gaps: [{ from: after(60), until: after(80) }],
    isLowerBound: true,
    lanes: [
      laneOf('broker 1', away),
      laneOf('broker 2', interrupted('crashed')),
      laneOf('broker 3', away),
      laneOf('writes with acks=all', interrupted('2 partitions'), 'writes'),
    ],
    notes: ['Consumer groups are not monitored.'],
  })
}

/** Each broker is away for 40 s of its minute. */
export function rollingRestart(brokers = 3): Incident {
  const ids = Array.from({ length: brokers }, (_, index) => index + 1)
  const startOf = (id: number): number => (id - 1) * 60
  const stop = { cause: 'clean_stop', causeText: 'stopped cleanly' }
  const restarts = ids.map((id) =>
    laneOf(`broker ${id}`, [
      [startOf(id), 'maintenance', 'clean stop'],
      [startOf(id) + 40, 'ok'],
    ]),
  )
  return sampleIncident({
    kind: 'maintenance',
    title: `Rolling restart of ${brokers} brokers`,
    until: after(startOf(brokers) + 40),
    servers: ids.map((id) => brokerEpisode(id, startOf(id), startOf(id) + 40, stop)),
    lanes: [...restarts, laneOf('writes with acks=all', [], 'writes')],
  })
}

/** As `analyze` builds it: with log lines as evidence, and without groups, advice and alerts. */
export function incidentFromLogs(): Incident {
  const line = (number: number, text: string) => [{ file: 'kafka-2/server.log', line: number, text }]
  const exit = line(
    4_211,
    'ERROR Shutdown broker because all log dirs in /data/kafka have failed (kafka.log.LogManager)',
  )
  const phases = [{ at: after(48.375), text: 'Started.', evidence: line(4_502, 'INFO [KafkaServer id=2] started') }]
  return sampleIncident({
    origin: 'logs',
    kind: 'outage',
    title: 'Broker 2 exited',
    impact: { from: after(0), until: after(18.8) },
    topics: [
      { ...topicImpact('orders', 18.8, 18.8), evidence: line(4_180, 'ERROR Error while appending to orders-0') },
    ],
    groups: undefined,
    dataLoss: { state: 'unknown', basis: 'The logs of broker 1 are missing.', records: undefined, topics: [] },
    servers: [brokerEpisode(2, 0, 60, { causeText: 'exited: all log directories failed', evidence: exit, phases })],
  })
}

export const hostileName =
  '</text></title><script>alert(1)</script><img src=x onerror=alert(2)>"\' | ``` [a](javascript:alert(3))\n# **b** @all'

/** Has `text` in every place that can hold text from outside. */
export function hostileIncident(text = hostileName): Incident {
  const evidence = [{ file: text, line: 1, text }]
  const event = { at: after(5), text, evidence }
  return totalOutage({
    title: text,
    summary: { impact: text, cause: text, end: text },
    worst: { from: after(0), until: after(9), text },
    topics: [{ ...topicImpact(text, 9), evidence }],
    groups: [{ group: text, stalledMs: 9_000 }],
    dataLoss: { state: 'lost', basis: text, records: undefined, topics: [{ topic: text, records: undefined }] },
    servers: [brokerEpisode(1, 0, 60, { name: text, causeText: text, evidence, phases: [event] })],
    events: [event],
    advice: [event],
    alerts: [{ at: after(6), name: text, subject: text, state: 'firing', isDelivered: true }],
    lanes: [laneOf(text, [[0, 'critical', text]])],
    notes: [text],
  })
}

/** Only the start, the end and the id move, which is enough for a list. */
export function daysEarlier(incident: Incident, days: number): Incident {
  const shift = days * 86_400_000
  const from = incident.from - shift
  const id = new Date(from).toISOString().slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-')
  return { ...incident, id, from, until: incident.until === undefined ? undefined : incident.until - shift }
}

/** One incident of each kind, the newest first. */
export const sampleHistory = (): Incident[] => [
  totalOutage(),
  daysEarlier(rollingRestart(), 4),
  daysEarlier(sampleIncident(), 11),
]
