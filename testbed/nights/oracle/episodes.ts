/**
 * The kinds of episodes. An episode is one failure scenario within a night, such as "a partition loses its replicas one
 * after another". The seed chooses the servers, the signals, the pauses and how the episode ends. Episodes contain no
 * expected answers.
 */
import type { Prng } from '../../helpers/prng.ts'
import {
  brokerProcess,
  brokersOf,
  hasMinIsrByBroker,
  isBroker,
  nodeOf,
  partitionsOf,
  processesOf,
  VOTER_NODES,
  votersOf,
  type AskMove,
  type Episode,
  type Impairment,
  type MinIsrChange,
  type Move,
  type PartitionPlan,
  type Process,
  type Setup,
  type Target,
} from './plan.ts'

type Shape = (dice: Prng, setup: Setup) => Move[]

/** A night's first episode is an outage, because an outage's alerts need more than a minute to resolve. */
export function drawEpisode(dice: Prng, setup: Setup, index: number): Episode {
  const outages = ['cascade', 'cascade', 'cascade', 'blackout'] as const
  const risks = ['degraded', 'degraded', 'quorum', 'settings', 'two callers'] as const
  const ofSetup = setup.proxied === undefined ? [] : (['proxy', 'proxy'] as const)
  const kinds = [outages, [...risks, ...ofSetup], ['rolling'], [...risks, ...ofSetup], ['rolling']] as const
  const name = dice.pick<keyof typeof shapes>(kinds[index % kinds.length] ?? [])
  return { name, moves: shapes[name](dice, setup) }
}

/** A broker stays alive and does not work. Any three episodes in a row have a frozen disk and a blocked network. */
export function drawImpairedEpisode(dice: Prng, setup: Setup, index: number): Episode {
  const network = ['cannot fetch', 'not fetched from', 'isolated'] as const
  const types = [['frozen disk'], network, ['link', 'link', 'slow']] as const
  const type = dice.pick<Impairment['type']>(types[index % types.length] ?? [])
  // The two ends of a link must share a partition, or blocking the link would have no effect.
  const { replicas } = dice.pick(partitionsOf(setup).filter((partition) => partition.replicas.length > 1))
  const [leader = 1, follower = 2] = replicas
  const impairment: Impairment =
    type === 'link'
      ? { type, broker: follower, peer: leader, isMutual: dice.chance(0.5) }
      : { type, broker: dice.pick(replicas) }
  const asked = brokerProcess(dice.pick([impairment.broker, dice.pick(setup.brokers).id]))
  const moves: Move[] = [
    { do: 'rebalance' },
    { do: 'impair', impairment },
    // A slow broker is named after a minute. The other waits end before or after the ISR has shrunk.
    wait(type === 'slow' ? 80_000 : dice.pick([16_000, 16_000, 40_000])),
    ...sometimes(dice, 0.6, [ask(dice, targetOf(dice, setup, asked), { replacesDisk: false, restarts: false })]),
  ]
  return { name: type, moves }
}

const fault = (verb: Extract<Move, { do: 'fault' }>['verb'], ...processes: Process[]): Move => ({
  do: 'fault',
  verb,
  processes,
})
export const wait = (ms: number): Move => ({ do: 'wait', ms })
const failover: Move = { do: 'await', what: 'failover' }
const sync: Move = { do: 'await', what: 'sync' }
const sometimes = (dice: Prng, probability: number, moves: Move[]): Move[] => (dice.chance(probability) ? moves : [])
export const stopOrKill = (dice: Prng, ...processes: Process[]): Move =>
  fault(dice.pick(['stop', 'kill']), ...processes)

/**
 * A rolling restart. `may-stop` is called for the next server as soon as the previous server responds again, while it
 * is still catching up.
 */
const rolling: Shape = (dice, setup) => {
  const servers = dice.shuffled(nameable(setup)).slice(0, 3)
  return [
    ...sometimes(dice, 0.2, restartExporter(dice)),
    ...servers.map((server) => ask(dice, targetAround(dice, setup, server), { retryForMs: 8_000, restarts: true })),
  ]
}

/**
 * One server has failed. Before and during its recovery, `may-stop` is called for random servers, which may include the
 * failed server.
 */
const degraded: Shape = (dice, setup) => {
  const failed = dice.pick([...brokersOf(setup), ...processesOf(setup)])
  const asks = dice.shuffled(nameable(setup)).map((server) => ask(dice, targetAround(dice, setup, server)))
  return [
    fault(dice.pick(['stop', 'kill', 'kill', 'pause']), failed),
    ...sometimes(dice, 0.6, [failover]),
    ...sometimes(dice, 0.2, restartExporter(dice)),
    ...asks.slice(0, 2),
    { do: 'next-step' },
    ...asks.slice(2, 3),
  ]
}

const quorum: Shape = (dice, setup) => {
  const failed = dice.shuffled(votersOf(setup)).slice(0, dice.pick([1, 2, 2]))
  const others = dice.shuffled(nameable(setup).filter((server) => !failed.includes(server)))
  return [
    stopOrKill(dice, ...failed),
    wait(dice.integer(0, 4_000)),
    ...others.slice(0, 2).map((server) => ask(dice, targetAround(dice, setup, server))),
  ]
}

/** Min ISR changes shortly before the calls of `may-stop`. */
const settings: Shape = (dice, setup) => {
  const brokers = dice.shuffled(brokersOf(setup)).slice(0, 2)
  return [
    { do: 'min-isr', change: drawMinIsrChange(dice, setup) },
    ...brokers.map((broker) => ask(dice, targetOf(dice, setup, broker), { retryForMs: 3_000 })),
  ]
}

const twoCallers: Shape = (dice, setup) => {
  const [broker = 'kafka1', other = 'kafka2'] = dice.shuffled(brokersOf(setup))
  const companion = dice.pick(nameable(setup).filter((server) => server !== broker && server !== other))
  const [brokerTarget, further] = [targetOf(dice, setup, broker), targetOf(dice, setup, companion)]
  const second = targetOf(dice, setup, other)
  if (dice.chance(0.3)) return [{ do: 'two-callers', first: brokerTarget, restartsFirst: [], second }]
  const first = { names: [...brokerTarget.names, ...further.names], processes: [broker, companion] }
  return [{ do: 'two-callers', first, restartsFirst: [companion], second }]
}

/** The exporter loses its network path to a broker that keeps working. */
const proxy: Shape = (dice, setup) => {
  const proxied = brokerProcess(setup.proxied ?? 1)
  const other = dice.pick(brokersOf(setup).filter((broker) => broker !== proxied))
  return [
    ...sometimes(dice, 0.7, [ask(dice, targetOf(dice, setup, other), { restarts: false })]),
    { do: 'proxy', isUp: false },
    wait(dice.integer(2_000, 7_000)),
    ask(dice, targetOf(dice, setup, proxied)),
  ]
}

const blackout: Shape = (dice, setup) => {
  const [first = 'kafka1', ...others] = dice.shuffled(brokersOf(setup))
  return [
    ...sometimes(dice, 0.6, [stopOrKill(dice, first), failover, wait(2_000)]),
    fault('kill', first, ...others),
    wait(dice.integer(2_000, 6_000)),
    ...sometimes(dice, 0.4, restartExporter(dice)),
    ask(dice, targetOf(dice, setup, dice.pick(brokersOf(setup))), { replacesDisk: dice.chance(0.5), restarts: false }),
    { do: 'next-step' },
    ask(dice, targetOf(dice, setup, dice.pick(brokersOf(setup)))),
  ]
}

/** A partition loses its replicas one after another, so that the last one has records that the others lack. */
const cascade: Shape = (dice, setup) => {
  const withFactor = (factor: number): PartitionPlan[] =>
    partitionsOf(setup).filter(({ replicas }) => replicas.length === factor)
  const partition = dice.pick(withFactor(dice.pick([2, 2, 2, 3])))
  const [first = 'kafka1', ...rest] = partition.replicas.map(brokerProcess)
  const last = dice.pick(rest)
  const between = rest.filter((broker) => broker !== last)
  const withTail: Move[] = [
    { do: 'preferred-election', partition: partition.name },
    fault('pause', ...rest),
    // Wait for the followers' pending fetches to complete. Otherwise those fetches would replicate the first of the
    // records that only the leader should get.
    wait(600),
    { do: 'burst', partition: partition.name, records: dice.integer(20, 200) },
    fault('kill', first),
    fault('resume', ...rest),
  ]
  const isUnobserved = dice.chance(0.25)
  const opening = dice.chance(0.4) ? withTail : [stopOrKill(dice, first)]
  const whileExporterIsAway: Move[] = [
    { do: 'exporter', verb: 'stop' },
    fault('start', first),
    sync,
    fault('stop', last),
    wait(1_500),
    fault('kill', ...brokersOf(setup)),
    { do: 'exporter', verb: 'start' },
  ]
  // Lower min ISR to 1. Otherwise the last replica would reject writes, and would have no extra records to lose.
  const lowered: Move = { do: 'min-isr', change: { scope: 'topic', name: partition.topic.name, value: 1 } }
  const start = [
    ...sometimes(dice, 0.8, [lowered]),
    ...opening,
    ...between.map((broker) => stopOrKill(dice, broker)),
    failover,
    wait(3_000),
  ]
  if (isUnobserved) return [...start, ...whileExporterIsAway]

  const forcedElection: Move[] = [
    fault('start', first),
    failover,
    { do: 'unclean-election', partition: partition.name },
  ]
  const replacement = [
    ...sometimes(dice, 0.5, [fault('start', first)]),
    failover,
    ask(dice, targetOf(dice, setup, last), { replacesDisk: true }),
  ]
  const lostDisk = [fault('empty-disk', last)]
  const finalMoves = [forcedElection, forcedElection, replacement, replacement, lostDisk, [failover]]
  return [...start, fault('kill', last), ...dice.pick(finalMoves)]
}

const shapes = { rolling, degraded, quorum, settings, 'two callers': twoCallers, proxy, blackout, cascade }

function restartExporter(dice: Prng): Move[] {
  return [
    { do: 'exporter', verb: dice.pick(['stop', 'kill']) },
    { do: 'exporter', verb: 'start' },
  ]
}

function drawMinIsrChange(dice: Prng, setup: Setup): MinIsrChange {
  const scope = dice.pick(['topic', 'topic', 'cluster', hasMinIsrByBroker(setup.kafka) ? 'broker' : 'cluster'] as const)
  if (scope !== 'topic') {
    return { scope, name: scope === 'broker' ? `${dice.pick(setup.brokers).id}` : 'all', value: dice.pick([1, 2, 2]) }
  }
  const { topic, replicas } = dice.pick(partitionsOf(setup).filter((partition) => partition.replicas.length > 1))
  return { scope, name: topic.name, value: dice.pick([replicas.length, dice.integer(1, replicas.length)]) }
}

function ask(dice: Prng, target: Target, fixed: Partial<AskMove> = {}): AskMove {
  const drawn = { accepts: dice.chance(0.85), replacesDisk: dice.chance(0.3), restarts: dice.chance(0.4) }
  return { do: 'ask', target, retryForMs: 0, ...drawn, ...fixed }
}

/** The processes that `may-stop` can name. The exporter does not know ZooKeeper servers unless it watches them. */
function nameable(setup: Setup): Process[] {
  return setup.coordination === 'zookeeper' && !setup.watchesQuorum ? brokersOf(setup) : processesOf(setup)
}

/**
 * A `may-stop` target for one process. If the process has several names (id or address, for example), one is chosen at
 * random.
 */
export function targetOf(dice: Prng, setup: Setup, process: Process): Target {
  const node = nodeOf(process)
  const names: Target['names'][number][] = []
  if (isBroker(process)) names.push(['broker', `${node}`])
  if (process.startsWith('zk')) names.push(['zookeeper', `${node}`], ['zookeeper-address', `${node}`])
  if (process.startsWith('controller')) names.push(['controller', `${100 + node}`])
  if (setup.coordination === 'combined' && VOTER_NODES.includes(node)) names.push(['controller', `${node}`])
  return { names: [dice.pick(names)], processes: [process] }
}

/** A `may-stop` target that is usually the process itself, and sometimes its whole host or rack. */
function targetAround(dice: Prng, setup: Setup, process: Process): Target {
  const node = nodeOf(process)
  const rack = setup.brokers.find(({ id }) => id === node)?.rack
  if (dice.chance(0.15) && rack !== undefined) {
    const processes = setup.brokers.filter((broker) => broker.rack === rack).map(({ id }) => brokerProcess(id))
    return { names: [['rack', rack]], processes }
  }
  // Target a host only if the exporter can know which voter runs on it. Unless the voters are also brokers, the
  // exporter needs their addresses for that.
  if (dice.chance(0.15) && (setup.watchesQuorum || setup.coordination === 'combined')) {
    return { names: [['host', `${node}`]], processes: processesOf(setup).filter((other) => nodeOf(other) === node) }
  }
  return targetOf(dice, setup, process)
}
