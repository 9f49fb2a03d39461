/**
 * Draws a story of consumers. Watching a cluster costs far more than watching one more group, so a story has many
 * applications, each with a plot of its own. One disturbance of the exporter or of Kafka falls into all the plots.
 */
import { offsetsTopic } from '../../../src/model/facts/groups.ts'
import { Prng } from '../../helpers/prng.ts'
import { drawTopic } from '../draw.ts'
import type { Act, Setup, Story, TimedAct } from '../story.ts'
import type { ApplicationSetup, ConsumerAction } from './story.ts'

/** A number is a pause in seconds. */
type Script = readonly (number | ConsumerAction)[]

interface Stage {
  readonly random: Prng
  /** Long enough for a consumer that has stopped to alert. */
  readonly untilAlert: number
  /** Long enough for each partition to get a record and a commit. */
  readonly cycle: number
}

interface Plot {
  readonly types?: readonly ApplicationSetup['type'][]
  readonly naming?: NonNullable<ApplicationSetup['naming']>
  readonly hasTwoTopics?: true
  readonly hasShortRetention?: true
  readonly limitsRecords?: true
  readonly delay?: number
  readonly script: (stage: Stage) => Script
}

const subscribing = ['classic', 'consumer'] as const
const committing = [...subscribing, 'streams', 'assign'] as const
const expiryMinutes = 5
const maxDeploymentSeconds = 40
const applicationsPerStory = 20

const [stop, crash, start] = ['stop-consumers', 'crash-consumers', 'start-consumers'] as const
const [hang, poison, repair] = ['hang-consumers', 'poison-record', 'repair-consumers'] as const
const deployment = (random: Prng): Script => [stop, random.integer(2, maxDeploymentSeconds), start]
const toolExits = ({ untilAlert }: Stage): Script => [stop, 60, 'purge', untilAlert]

/** Picks one of these endings, or none. */
function ending({ random, cycle }: Stage, ...endings: readonly Script[]): Script {
  return random.chance(0.3) ? [] : [...random.pick(endings), cycle + 90]
}

const plots = {
  calm: { script: (s) => [s.untilAlert] },
  trailing: { delay: 8, script: (s) => [s.untilAlert] },
  quiet: { script: (s) => ['pause-traffic', s.untilAlert, 'resume-traffic', 2 * s.cycle] },
  deployed: { script: (s) => [...deployment(s.random), s.cycle + 60, ...deployment(s.random), s.untilAlert] },
  purged: { script: (s) => ['purge', s.random.integer(20, 200), 'purge', s.untilAlert] },
  brief: { hasShortRetention: true, script: (s) => [s.random.pick([0, 'pause-traffic'] as const), 400] },
  dropped: {
    types: [...subscribing, 'share', 'streams'],
    hasTwoTopics: true,
    script: (s) => ['drop-topic', s.untilAlert],
  },
  renamed: {
    types: subscribing,
    naming: 'generated',
    script: (s) => [...deployment(s.random), s.random.pick([60, s.untilAlert]), ...deployment(s.random), s.untilAlert],
  },
  tool: { types: subscribing, naming: 'tool', script: toolExits },
  'share-tool': { types: ['share'], naming: 'tool', script: toolExits },
  reset: {
    script: (s) => [stop, 10, s.random.pick(['reset-to-earliest', 'reset-to-latest'] as const), 10, start, 240],
  },
  hung: { script: (s) => [hang, s.untilAlert, ...ending(s, [repair], [crash], [crash, 20, start])] },
  poisoned: { types: committing, script: (s) => [poison, s.untilAlert, ...ending(s, [repair], [crash])] },
  slow: { script: (s) => ['slow-consumers', Math.round(1.5 * s.untilAlert), ...ending(s, [repair])] },
  rebalancing: { types: ['classic'], script: (s) => ['rebalance-endlessly', s.untilAlert, ...ending(s, [repair])] },
  crashed: {
    script: (s) => [crash, s.untilAlert, ...ending(s, [start], ['delete-group'], ['reset-to-latest', 5, start])],
  },
  orphaned: {
    types: subscribing,
    naming: 'generated',
    script: (s) => [...deployment(s.random), s.untilAlert, crash, s.untilAlert, ...ending(s, [start])],
  },
  'purged-unread': {
    script: (s) => [s.random.pick([crash, hang]), 3 * s.cycle + 60, 'purge', 60, start, s.untilAlert],
  },
  overtaken: { hasShortRetention: true, script: (s) => [s.random.pick([crash, hang]), 400, ...ending(s, [start])] },
  expired: {
    types: committing,
    script: (s) => [hang, s.random.pick([1, s.untilAlert]), crash, 60 * (expiryMinutes + 1), ...ending(s, [start])],
  },
  grown: {
    types: subscribing,
    hasTwoTopics: true,
    script: (s) => ['add-partition', s.untilAlert + s.cycle, ...ending(s, ['lose-topic'], [crash], [repair])],
  },
  'dropped-sibling': {
    types: subscribing,
    hasTwoTopics: true,
    script: (s) => [poison, s.untilAlert, 'drop-topic', 60, repair, 120],
  },
  counted: {
    types: subscribing,
    limitsRecords: true,
    script: (s) => [poison, 5 * s.cycle + 150, 'drop-topic', 60, repair, 120],
  },
} satisfies Record<string, Plot>

type PlotName = keyof typeof plots

const usualPlots = (Object.keys(plots) as PlotName[]).filter((name) => name !== 'expired')
const plotsWithExpiry: readonly PlotName[] = ['expired', 'expired', 'expired', 'crashed', 'dropped', 'renamed']

/** An act, and the second at which it happens. */
type Dated = readonly [number, Act]

type Disturbance = (random: Prng) => readonly [act: Act, healedAfter?: number]

const failover: Disturbance = (random) => [
  { do: random.pick(['stop', 'kill'] as const), broker: 1 },
  random.pick([40, 90]),
]

/** Broker 1 is a group coordinator. The seeds take these in turn, so that a few stories cover all. */
const disturbances: readonly Disturbance[] = [
  (random) => [{ do: 'restart-exporter', downSeconds: random.pick([1, 30, 120]), keepsState: true }],
  failover,
  () => [{ do: 'reload' }],
  (random) => [
    { do: 'lose-requests', brokers: [1], requests: random.pick(['ListGroups', 'OffsetFetch'] as const), times: 1 },
    16,
  ],
  failover,
  (random) => [
    {
      do: 'slow-requests',
      brokers: [random.integer(1, 3)],
      requests: random.pick(['all', 'ListOffsets'] as const),
      ms: 3_500,
    },
    90,
  ],
]

export function drawConsumers(seed: number): Story {
  const random = new Prng(seed)
  const expires = seed % 7 === 2
  // Rare commits and rare records make a story twice as long.
  const isLeisurely = seed % 5 === 0
  const disturbedAt = random.integer(1, 2) * random.integer(120, isLeisurely ? 300 : 160)
  const names = random.shuffled(expires ? [...plotsWithExpiry, ...plotsWithExpiry] : usualPlots)
  const parts = names
    .slice(0, applicationsPerStory)
    .map((plot, i) => drawPart(random, `${plot}-${i}`, plots[plot], disturbedAt, isLeisurely))
  const setup: Setup = {
    // Kafka 4.1 has all types of group.
    mode: 'elr',
    brokers: 3,
    topics: [{ name: offsetsTopic, replicas: '123 132 213', minIsr: 2 }, ...parts.flatMap(({ topics }) => topics)],
    applications: parts.map(({ application }) => application),
    groupLoadSeconds: random.pick([0, 10, 45]),
    ...(expires && { offsetsRetentionMinutes: expiryMinutes }),
    timing: random.below(1_000),
  }
  const [act, healedAfter] = (disturbances[seed % disturbances.length] ?? failover)(random)
  const disturbance: Dated[] = [[disturbedAt, act]]
  if (healedAfter !== undefined) disturbance.push([disturbedAt + healedAfter, { do: 'heal' }])
  const end: Dated = [Math.max(disturbedAt + 180, ...parts.map(({ until }) => until)), { do: 'wait' }]
  return { setup, acts: inOrder([...parts.flatMap(({ acts }) => acts), ...disturbance, end]) }
}

function inOrder(acts: readonly Dated[]): readonly TimedAct[] {
  return acts
    .toSorted(([a], [b]) => a - b)
    .map(([at, act], i, sorted) => ({ after: at - (sorted[i - 1]?.[0] ?? 0), ...act }))
}

/** One application, with its topics and its acts. */
function drawPart(random: Prng, name: string, plot: Plot, disturbedAt: number, isLeisurely: boolean) {
  const { types = [...committing, 'share'], naming, limitsRecords = false } = plot
  const type = random.pick(types)
  const commits = type === 'share' ? 'on-change' : random.pick(['all', 'all', 'on-change', 'each-partition'] as const)
  const commitEvery = random.pick(commits === 'on-change' ? [1, 5] : isLeisurely ? [30, 60, 100, 180] : [5, 5, 30])
  const traffic = random.chance(0.6)
    ? { records: random.pick([1, 5, 40]), every: 1 }
    : { records: random.pick([1, 10, 500]), every: random.integer(10, isLeisurely ? 130 : 30) }
  const cycle = commitEvery + traffic.every
  // As the manual asks, the limit is longer than the time between two commits, also across a deployment.
  const [maxLag, wait] = [commitEvery + maxDeploymentSeconds + random.pick([20, 60]), random.pick([0, 0, 60])]
  const script = plot.script({ random, cycle, untilAlert: maxLag + wait + traffic.every + random.integer(60, 90) })
  const length = script.reduce<number>((sum, step) => sum + (typeof step === 'number' ? step : 0), 0)
  // The exporter first sees the application work. The disturbance falls anywhere in the plot.
  let until = Math.max(2 * cycle + random.integer(45, 60), disturbedAt - random.integer(-30, length - 60))
  const acts: Dated[] = []
  for (const step of script) {
    if (typeof step === 'number') until += step
    else acts.push([until, { do: step, application: name }])
  }
  const hasTwoTopics = plot.hasTwoTopics ?? (limitsRecords || random.chance(0.3))
  const sizes = [limitsRecords ? 2 : random.integer(1, 3), ...(hasTwoTopics ? [1] : [])]
  const load = {
    writes: { bytesPerSecond: 0 },
    ...(plot.hasShortRetention && {
      retentionMs: 1_000 * random.pick([60, 120]),
      segmentBytes: 1_000 * traffic.records,
    }),
  }
  // The failure of a broker takes some partitions offline, and leaves others under min ISR.
  const factor = random.pick([3, 3, 2, 1])
  const topics = sizes.map((size, i) => ({
    ...drawTopic(random, `${name}.${i}`, 3, size, factor),
    minIsr: Math.min(2, factor),
    load,
  }))
  // The limit in records is above what three partitions receive between two commits.
  const maxRecords = 3 * traffic.records * Math.ceil(cycle / traffic.every)
  const application: ApplicationSetup = {
    name,
    topics: topics.map((topic) => topic.name),
    type,
    commitEvery,
    ...(commits !== 'all' && { commits }),
    ...(naming && { naming }),
    ...((naming !== undefined || random.chance(0.5)) && { resetsToLatest: true }),
    ...(plot.delay !== undefined && { delay: plot.delay }),
    traffic,
    limit: {
      ...(limitsRecords ? { maxLag: 7_200, maxRecords } : { maxLag }),
      wait,
      ...(naming === undefined && random.chance(0.3) && { namesGroup: true }),
    },
  }
  return { application, topics, acts, until }
}

/** Gives half of the stories an application. That has a random stream of its own, so the faults stay as they are. */
export function consumed(draw: (seed: number) => Story): (seed: number) => Story {
  return (seed) => {
    const random = new Prng(seed ^ 0x1b873593)
    return random.chance(0.5) ? withApplication(draw(seed), random) : draw(seed)
  }
}

/**
 * Adds an application that reads `orders` to a story of faults. It keeps up, trails by some seconds, or is stuck on one
 * partition from the start. The faults then begin once it is over its limit, which is the shortest that the
 * exporter allows.
 */
function withApplication({ setup, acts }: Story, random: Prng): Story {
  const { mode, brokers, topics } = setup
  const hasOffsetsTopic = topics.some(({ name }) => name === offsetsTopic)
  const kind = random.pick(['current', 'trailing', 'stuck'] as const)
  const application: ApplicationSetup = {
    name: 'billing',
    topics: ['orders'],
    type: mode === 'elr' ? random.pick(subscribing) : 'classic',
    commitEvery: kind === 'trailing' ? 1 : 5,
    ...(kind === 'trailing' && { delay: 8 }),
    ...(kind === 'stuck' && { limit: { maxLag: 30, wait: 0 } }),
  }
  const offsets = { ...drawTopic(random, offsetsTopic, brokers, 2, 3), minIsr: 1 }
  return {
    setup: {
      ...setup,
      topics: hasOffsetsTopic ? topics : [...topics, offsets],
      applications: [application],
      groupLoadSeconds: random.pick([0, 0, 5]),
    },
    acts:
      kind === 'stuck'
        ? [{ after: 0, do: poison, application: application.name }, { after: 50, do: 'wait' }, ...acts]
        : acts,
  }
}
