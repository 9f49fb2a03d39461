/** Draws a story of consumers from a seed: a plot, and an application, traffic and limit to play it with. */
import { Prng } from '../../helpers/prng.ts'
import { pollSeconds } from './story.ts'
import type { Act, ApplicationSetup, Cluster, ClusterSetup, Limit, Story, TimedAct, Traffic } from './story.ts'

/** A number is a pause in seconds. */
type Script = readonly (number | Act | Exclude<Act, { seconds: number }>['do'])[]

interface Stage {
  readonly random: Prng
  /** Long enough for a consumer that has stopped to alert. */
  readonly untilAlert: number
  /** Long enough for each partition to get a record and a commit. */
  readonly cycle: number
}

interface Plot {
  readonly types?: readonly ApplicationSetup['type'][]
  readonly naming?: ApplicationSetup['naming']
  readonly hasTwoTopics?: true
  readonly limitsRecords?: true
  readonly script: (stage: Stage) => Script
}

const subscribing = ['classic', 'consumer'] as const
const committing = [...subscribing, 'streams', 'assign'] as const
const expiryMinutes = 10
const maxDeploymentSeconds = 40

const deployment = (random: Prng): Script => ['stop', random.integer(2, maxDeploymentSeconds), 'start']
const toolExits = ({ untilAlert }: Stage): Script => ['stop', 60, 'purge', untilAlert]
const retention = (random: Prng): Act => ({ do: 'set_retention', seconds: random.pick([60, 120, 300]) })

/** Picks one of these endings, or none. */
function ending({ random, cycle }: Stage, ...endings: readonly Script[]): Script {
  return random.chance(0.3) ? [] : [...random.pick(endings), cycle + 180]
}

const plots = {
  calm: { script: (s) => [s.untilAlert] },
  quiet_topic: { script: (s) => [{ do: 'pause_traffic', seconds: s.untilAlert }, s.untilAlert + 2 * s.cycle] },
  deployments: { script: (s) => [...deployment(s.random), s.cycle + 60, ...deployment(s.random), s.untilAlert] },
  purge: { script: (s) => ['purge', s.random.integer(20, 200), 'purge', s.untilAlert] },
  short_retention: {
    script: (s) => [retention(s.random), s.cycle, { do: 'pause_traffic', seconds: s.random.pick([0, 400]) }, 500],
  },
  dropped_topic: {
    types: [...subscribing, 'share', 'streams'],
    hasTwoTopics: true,
    script: (s) => ['drop_topic', s.untilAlert],
  },
  generated_ids: {
    types: subscribing,
    naming: 'generated',
    script: (s) => [...deployment(s.random), s.random.pick([60, s.untilAlert]), ...deployment(s.random), s.untilAlert],
  },
  tool: { types: subscribing, naming: 'tool', script: toolExits },
  share_tool: { types: ['share'], naming: 'tool', script: toolExits },
  reset: {
    script: (s) => ['stop', 10, s.random.pick(['reset_to_earliest', 'reset_to_latest'] as const), 10, 'start', 400],
  },
  hang: { script: (s) => ['hang', s.untilAlert, ...ending(s, ['repair'], ['crash'], ['crash', 20, 'start'])] },
  poison: { types: committing, script: (s) => ['poison', s.untilAlert, ...ending(s, ['repair'], ['crash'])] },
  slow: { script: (s) => ['slow', 2 * s.untilAlert, ...ending(s, ['repair'])] },
  rebalance_loop: { types: ['classic'], script: (s) => ['rebalance_loop', s.untilAlert, ...ending(s, ['repair'])] },
  crash: {
    script: (s) => ['crash', s.untilAlert, ...ending(s, ['start'], ['delete_group'], ['reset_to_latest', 5, 'start'])],
  },
  no_successor: {
    types: subscribing,
    naming: 'generated',
    script: (s) => [...deployment(s.random), s.untilAlert, 'crash', s.untilAlert, ...ending(s, ['start'])],
  },
  purge_of_unread: {
    script: (s) => [s.random.pick(['crash', 'hang'] as const), 3 * s.cycle + 60, 'purge', 60, 'start', s.untilAlert],
  },
  overtaken: {
    script: (s) => [
      retention(s.random),
      s.random.pick(['crash', 'hang'] as const),
      400 + 2 * s.cycle,
      ...ending(s, ['start']),
    ],
  },
  expiry: {
    types: committing,
    script: (s) => [
      'hang',
      s.random.pick([1, s.untilAlert]),
      'crash',
      60 * (expiryMinutes + 2),
      ...ending(s, ['start']),
    ],
  },
  unread_partition: {
    types: subscribing,
    hasTwoTopics: true,
    script: (s) => ['new_partition', s.untilAlert + s.cycle, ...ending(s, ['lose_topic'], ['crash'], ['repair'])],
  },
  dropped_sibling: {
    types: subscribing,
    hasTwoTopics: true,
    script: (s) => ['poison', s.untilAlert, 'drop_topic', 60, 'repair', s.untilAlert],
  },
  too_many_records: {
    types: subscribing,
    limitsRecords: true,
    script: (s) => ['poison', 5 * s.cycle + 150, 'drop_topic', 60, 'repair', 300],
  },
} satisfies Record<string, Plot>

type PlotName = keyof typeof plots

const usualPlots = (Object.keys(plots) as PlotName[]).filter((name) => name !== 'expiry')
const plotsWithExpiry: readonly PlotName[] = ['expiry', 'expiry', 'expiry', 'crash', 'dropped_topic', 'generated_ids']

/** The kinds of disturbance, each with the number of polls that the exporter misses. */
const disturbances = [
  ['restart', 0],
  ['failover', 2],
  ['missed_poll', 1],
  ['restart', 2],
  ['reload', 0],
  ['failover', 4],
  ['restart', 8],
  ['failover', 1],
] as const

const storiesPerCluster = 25

/** The cluster that has the story of this seed. The first one has the seeds from 1. */
export function drawCluster(seed: number): Cluster {
  const index = Math.ceil(seed / storiesPerCluster)
  const random = new Prng(index)
  // Offset expiry and the disturbance rotate with the cluster's index, so that a few clusters cover every kind.
  const expires = index % 7 === 2
  const [kind, polls] = disturbances.at(index % disturbances.length) ?? disturbances[0]
  const setup = {
    offsetsRetentionMinutes: expires ? expiryMinutes : 7 * 24 * 60,
    offsetsAge: random.below(5),
    // The disturbance begins just after a poll, so that the gap is a whole number of polls.
    disturbance: { kind, at: pollSeconds * random.integer(30, 60) + 1, seconds: pollSeconds * polls },
  }
  let names = expires ? plotsWithExpiry : usualPlots
  const stories = Array.from({ length: storiesPerCluster }, (_, i) => {
    const name = random.pick(names)
    // All console share consumers have the same group id.
    if (name === 'share_tool') names = names.filter((other) => other !== name)
    return drawStory(random, (index - 1) * storiesPerCluster + 1 + i, name, setup)
  })
  return { ...setup, stories }
}

function drawStory(random: Prng, seed: number, name: PlotName, cluster: ClusterSetup): Story {
  const plot: Plot = plots[name]
  const application = drawApplication(random, plot)
  const traffic = drawTraffic(random)
  const limit = drawLimit(random, application)
  const cycle = application.commitEvery + traffic.every
  const untilAlert = limit.maxLag + limit.wait + traffic.every + random.integer(75, 120)
  const script = plot.script({ random, untilAlert, cycle })
  const length = script.reduce<number>((sum, step) => sum + (typeof step === 'number' ? step : 0), 0)
  // The exporter first sees the application work. The disturbance falls anywhere in the plot.
  let at = Math.max(2 * cycle + random.integer(45, 90), cluster.disturbance.at - random.integer(-30, length - 60))
  const acts: TimedAct[] = []
  for (const step of script) {
    if (typeof step === 'number') at += step
    else acts.push(typeof step === 'string' ? { at, do: step } : { at, ...step })
  }
  const hasTwoTopics = plot.hasTwoTopics ?? random.chance(0.3)
  const partitions = [random.integer(1, 4), ...(hasTwoTopics ? [random.integer(1, 2)] : [])]
  // The limit in records is above what three partitions receive between two commits.
  const maxRecords = 3 * traffic.records * Math.ceil(cycle / traffic.every)
  return {
    ...cluster,
    seed,
    name: `shop${seed % storiesPerCluster}`,
    plot: name,
    application,
    traffic,
    ...(plot.limitsRecords
      ? { partitions: [2, 1], limit: { ...limit, maxLag: 7_200, maxRecords } }
      : { partitions, limit }),
    acts,
    seconds: at,
  }
}

function drawApplication(random: Prng, { types = [...committing, 'share'], naming = 'fixed' }: Plot): ApplicationSetup {
  const type = random.pick(types)
  const commits =
    type === 'share' ? 'on_change' : random.pick(['often', 'on_change', 'checkpoints', 'each_partition'] as const)
  const intervals = { often: [5, 5, 30], on_change: [1, 5], checkpoints: [60, 100, 180], each_partition: [60, 120] }
  const commitEvery = random.pick(intervals[commits])
  const autoOffsetReset = naming === 'fixed' ? random.pick(['earliest', 'latest'] as const) : 'latest'
  return { type, naming, commits, commitEvery, commitPhase: random.below(commitEvery), autoOffsetReset }
}

function drawTraffic(random: Prng): Traffic {
  if (random.chance(0.6)) return { records: random.pick([1, 5, 40]), every: 1 }
  return { records: random.pick([1, 10, 500]), every: random.integer(10, 130) }
}

/** As the manual asks, the limit is longer than the time between two commits, also across a deployment. */
function drawLimit(random: Prng, { naming, commitEvery }: ApplicationSetup): Limit {
  return {
    selects: naming === 'fixed' && random.chance(0.3) ? 'name' : 'topics',
    maxLag: commitEvery + maxDeploymentSeconds + random.pick([30, 60, 180]),
    wait: random.pick([0, 0, 60, 120]),
  }
}
