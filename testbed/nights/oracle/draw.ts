/**
 * Generates a night's cluster and its script of failures from a random seed. Nothing here depends on what happens while
 * the night is played.
 */
import { Prng } from '../../helpers/prng.ts'
import { drawEpisode, drawImpairedEpisode } from './episodes.ts'
import { drawLife, madeOperable } from './life.ts'
import {
  hasMinIsrByBroker,
  type BrokerPlan,
  type Coordination,
  type Episode,
  type Load,
  type Move,
  type NightPlan,
  type Setup,
  type TopicPlan,
} from './plan.ts'
import { LOAD_TOPIC, MOVED_TOPIC } from './workloads.ts'

const VERSIONS = ['2.6.0', '3.9.1', '4.1.1', '4.4.0']
export const DEFAULT_EPISODES = 5
const DEFAULT_SESSION_MS = 4_000
const KAFKA_SESSION_MS = { zookeeper: 18_000, combined: 9_000, separate: 9_000 }
/** Time for the exporter to see the outage, before its restart and again after it. */
const AROUND_RESTART_MS = 4_000

/** Command-line values that override the random choices. */
export interface Overrides {
  readonly kafka?: string | undefined
  readonly coordination?: Coordination | undefined
  readonly sessionMs?: number | undefined
  readonly episodes?: number | undefined
  /** The episodes impair brokers instead of stopping them. */
  readonly impairs?: boolean | undefined
  /** Whether the episodes are planned operations on the cluster. */
  readonly operates?: boolean | undefined
  readonly hasCanary?: boolean | undefined
  /** The pause between episodes. Without it, several episodes may rightly be one incident. */
  readonly calmMs?: number | undefined
  /** The exporter is restarted in the first outage, after its faults. */
  readonly restartsExporter?: boolean | undefined
}

export function drawNight(seed: number, overrides: Overrides = {}): NightPlan {
  const { setup, episodes: drawn } = drawScript(new Prng(seed), overrides)
  const firstOutage = overrides.operates === true ? drawn.findIndex(({ name }) => name === 'mistake') : 0
  const episodes = drawn.map((plain, index) => {
    const episode =
      overrides.restartsExporter === true && index === firstOutage ? withExporterRestart(plain, seed) : plain
    return index > 0 ? afterCalm(episode, overrides.calmMs) : episode
  })
  return { seed, setup: { ...setup, hasCanary: overrides.hasCanary ?? setup.hasCanary }, episodes }
}

/** Nothing of the cluster is random. The seed draws only the delays of the slow link. */
export function nightWithLoad(seed: number, load: Load, overrides: Overrides): NightPlan {
  const { kafka = '3.9.1', coordination = coordinationsOf(kafka)[0] ?? 'combined', hasCanary } = overrides
  const setup: Setup = {
    kafka,
    coordination,
    sessionMs: overrides.sessionMs ?? KAFKA_SESSION_MS[coordination],
    brokers: [1, 2, 3].map((id) => ({ id, minIsr: 1 })),
    topics: load.workloads.includes('reassignment') ? [LOAD_TOPIC, MOVED_TOPIC] : [LOAD_TOPIC],
    watchesQuorum: true,
    alertWaitSeconds: 0,
    hasCanary,
    load,
  }
  return { seed, setup, episodes: [] }
}

function drawScript(dice: Prng, overrides: Overrides): Omit<NightPlan, 'seed'> {
  const drawn = drawSetup(dice, overrides)
  if (overrides.operates === true) {
    const operable = madeOperable(dice, drawn)
    return { setup: operable, episodes: drawLife(dice, operable).slice(0, overrides.episodes) }
  }
  const setup = overrides.impairs === true ? madeImpairable(dice, drawn) : drawn
  const draw = overrides.impairs === true ? drawImpairedEpisode : drawEpisode
  const length = overrides.episodes ?? DEFAULT_EPISODES
  return { setup, episodes: Array.from({ length }, (_, index) => draw(dice, setup, index)) }
}

function afterCalm(episode: Episode, ms: number | undefined): Episode {
  return ms === undefined ? episode : { ...episode, moves: [{ do: 'wait', ms }, ...episode.moves] }
}

/** Rolls no dice, so that the rest of the night stays as the seed draws it. */
function withExporterRestart(episode: Episode, seed: number): Episode {
  const restart: Move[] = [
    { do: 'exporter', verb: seed % 2 === 0 ? 'kill' : 'stop' },
    { do: 'exporter', verb: 'start' },
  ]
  // The restart comes right after the last failure, before any move that may end the outage.
  const isFailure = (move: Move): boolean =>
    move.do === 'impair' || (move.do === 'fault' && ['stop', 'kill'].includes(move.verb))
  const { moves } = episode
  if (moves.some((move) => move.do === 'exporter')) return episode
  const index = moves.findLastIndex(isFailure) + 1
  const wait: Move = { do: 'wait', ms: AROUND_RESTART_MS }
  return { ...episode, moves: [...moves.slice(0, index), wait, ...restart, wait, ...moves.slice(index)] }
}

function madeImpairable(dice: Prng, setup: Setup): Setup {
  // Each write to a frozen disk blocks one request thread. With Kafka's default of 8 the broker stops answering within
  // seconds, and with 64 it goes on answering.
  const impairable = { requestThreads: dice.pick([8, 64, 64]) }
  // The proxy would have to listen in the broker's network namespace.
  return { ...setup, proxied: undefined, impairable, hasCanary: dice.chance(0.5) }
}

function drawSetup(dice: Prng, overrides: Overrides): Setup {
  const { coordination: overridden } = overrides
  const drawnVersion = dice.pick(
    VERSIONS.filter((version) => overridden === undefined || coordinationsOf(version).includes(overridden)),
  )
  const kafka = overrides.kafka ?? drawnVersion
  const drawnCoordination = dice.pick(coordinationsOf(kafka))
  const brokers = drawBrokers(dice, kafka)
  const ids = brokers.map(({ id }) => id)
  return {
    kafka,
    coordination: overridden ?? drawnCoordination,
    sessionMs: overrides.sessionMs ?? DEFAULT_SESSION_MS,
    brokers,
    topics: [
      drawTopic(dice, ids, { name: 'orders', partitions: 3, factor: 3 }),
      drawTopic(dice, ids, { name: 'payments', partitions: 2, factor: 2 }),
      drawTopic(dice, ids, { name: 'audit', partitions: 1, factor: dice.integer(1, 3) }),
    ],
    watchesQuorum: dice.chance(0.65),
    proxied: dice.chance(0.35) ? dice.pick(ids) : undefined,
    alertWaitSeconds: dice.pick([1, 1, 3]),
  }
}

function coordinationsOf(kafka: string): readonly Coordination[] {
  if (kafka.startsWith('2.')) return ['zookeeper']
  if (kafka.startsWith('3.')) return ['zookeeper', 'zookeeper', 'combined', 'separate']
  return ['combined', 'separate']
}

function drawBrokers(dice: Prng, kafka: string): BrokerPlan[] {
  const racks = dice.pick([[], [], ['a', 'b'], ['a', 'b', 'c']])
  const common = dice.pick([1, 1, 2])
  const isRollingOut = dice.chance(0.35) && hasMinIsrByBroker(kafka)
  return Array.from({ length: dice.pick([3, 3, 4, 5]) }, (_, index) => ({
    id: index + 1,
    rack: racks.length === 0 ? undefined : racks[index % racks.length],
    minIsr: isRollingOut ? dice.integer(1, 2) : common,
  }))
}

function drawTopic(
  dice: Prng,
  brokers: readonly number[],
  { name, partitions, factor }: { name: string; partitions: number; factor: number },
): TopicPlan {
  // Before Kafka 3.7 a min ISR above the replication factor refuses every write.
  const hasOwnMinIsr = factor === 1 || dice.chance(0.55)
  const minIsr = Math.min(factor, dice.pick(factor === 2 ? [1, 1, 1, 2] : [1, 2, 2]))
  return {
    name,
    assignment: Array.from({ length: partitions }, () => dice.shuffled(brokers).slice(0, factor)),
    minIsr: hasOwnMinIsr ? minIsr : undefined,
    allowsUncleanElection: dice.chance(0.3),
  }
}
