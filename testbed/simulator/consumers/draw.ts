/** Draws a story of consumers from a seed: a plot, and an application, traffic and limit to play it with. */
import { Prng } from '../../prng.ts'
import { firstTopic, pollSeconds, secondTopic } from './story.ts'
import type { Act, ApplicationSetup, Disturbance, Limit, Story, TimedAct, Traffic } from './story.ts'

/** A number is a pause in seconds. */
type Script = readonly (number | Act | Exclude<Act, { seconds: number }>['do'])[]

interface Stage {
  readonly random: Prng
  /** Long enough for a consumer that has stopped to alert. */
  readonly untilAlert: number
  /** Long enough for each partition to get a record and a commit. */
  readonly cycle: number
  readonly untilExpiry: number
}

interface Plot {
  readonly types?: readonly ApplicationSetup['type'][]
  readonly naming?: ApplicationSetup['naming']
  readonly hasTwoTopics?: true
  readonly expiresOffsets?: true
  readonly script: (stage: Stage) => Script
}

const subscribing = ['classic', 'consumer'] as const
const committing = [...subscribing, 'streams', 'assign'] as const
const maxDeploymentSeconds = 40

const deployment = (random: Prng): Script => ['stop', random.integer(2, maxDeploymentSeconds), 'start']
const retention = (random: Prng): Act => ({ do: 'set_retention', seconds: random.pick([60, 120, 300]) })

/** One of these endings, or none. */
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
  dropped_topic: { types: [...subscribing, 'share'], hasTwoTopics: true, script: (s) => ['drop_topic', s.untilAlert] },
  generated_ids: {
    types: subscribing,
    naming: 'generated',
    script: (s) => [...deployment(s.random), s.random.pick([60, s.untilAlert]), ...deployment(s.random), s.untilAlert],
  },
  tool: { types: [...subscribing, 'share'], naming: 'tool', script: (s) => ['stop', 60, 'purge', s.untilAlert] },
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
    script: (s) => [s.random.pick(['crash', 'hang'] as const), 2 * s.cycle + 60, 'purge', 60, 'start', s.untilAlert],
  },
  overtaken: {
    script: (s) => [retention(s.random), s.random.pick(['crash', 'hang'] as const), 500, ...ending(s, ['start'])],
  },
  expiry: {
    types: committing,
    expiresOffsets: true,
    script: (s) => ['hang', s.random.pick([1, s.untilAlert]), 'crash', s.untilExpiry + 120, ...ending(s, ['start'])],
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
} satisfies Record<string, Plot>

export function drawConsumers(seed: number): Story {
  const random = new Prng(seed)
  const [name, plot] = random.pick(Object.entries<Plot>(plots))
  const application = drawApplication(random, plot)
  const traffic = drawTraffic(random)
  const limit = drawLimit(random, application)
  const cycle = application.commitEvery + traffic.every
  const untilAlert = limit.maxLag + limit.wait + traffic.every + random.integer(75, 120)
  const expiryMinutes = Math.ceil((untilAlert + cycle) / 60)
  // The exporter first sees the application work.
  let at = 2 * cycle + random.integer(45, 90)
  const acts: TimedAct[] = []
  for (const step of plot.script({ random, untilAlert, cycle, untilExpiry: 60 * expiryMinutes })) {
    if (typeof step === 'number') at += step
    else acts.push(typeof step === 'string' ? { at, do: step } : { at, ...step })
  }
  const hasTwoTopics = plot.hasTwoTopics ?? random.chance(0.3)
  return {
    plot: name,
    application,
    topics: { [firstTopic]: random.integer(1, 4), ...(hasTwoTopics && { [secondTopic]: random.integer(1, 2) }) },
    traffic,
    limit,
    offsetsRetentionMinutes: plot.expiresOffsets ? expiryMinutes : 7 * 24 * 60,
    offsetsAge: random.below(5),
    acts,
    disturbance: drawDisturbance(random, 2 * cycle + 30, at - 60),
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
    selects: naming === 'fixed' && random.chance(0.3) ? 'name' : 'all',
    maxLag: commitEvery + maxDeploymentSeconds + random.pick([30, 60, 180]),
    wait: random.pick([0, 0, 60, 120]),
  }
}

function drawDisturbance(random: Prng, from: number, until: number): Disturbance {
  const kind = random.pick(['missed_poll', 'failover', 'reload', 'restart'] as const)
  const polls = { missed_poll: [1], failover: [1, 2, 4], reload: [0], restart: [0, 1, 2, 8] }
  // Just after a poll, so that the gap is a whole number of polls.
  const at = pollSeconds * Math.ceil(random.integer(from, until) / pollSeconds) + 1
  return { kind, at, seconds: pollSeconds * random.pick(polls[kind]) }
}
