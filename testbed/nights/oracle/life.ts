/** Draws a night with operations: the life of a well configured cluster, which ends with an operator's mistake. */
import type { Prng } from '../../helpers/prng.ts'
import { stopOrKill, targetOf, wait } from './episodes.ts'
import { EVALUATION_MS } from './run/outages.ts'
import { WARNING_WAIT_SECONDS } from './judges/alerts.ts'
import {
  ADDED_BROKER,
  brokerProcess,
  brokersOf,
  VOTER_NODES,
  votersOf,
  type Episode,
  type Move,
  type Operation,
  type Process,
  type Setup,
  type TopicPlan,
} from './plan.ts'

/** How long each state is held: long enough for a false warning about it to fire. */
const HOLD_MS = WARNING_WAIT_SECONDS * 1_000 + EVALUATION_MS
/** One calm poll of the metadata, and a second for the exporter to act on it. */
const POLL_MS = 6_000

export function madeOperable(dice: Prng, setup: Setup): Setup {
  const topic = (name: string, partitions: number, factor: number): TopicPlan => ({
    name,
    assignment: Array.from({ length: partitions }, () => dice.shuffled(VOTER_NODES).slice(0, factor)),
    minIsr: factor - 1,
    allowsUncleanElection: false,
  })
  return {
    ...setup,
    brokers: [...VOTER_NODES, ADDED_BROKER].map((id) => ({ id, minIsr: 2 })),
    topics: [topic('orders', 3, 3), topic('payments', 2, 2)],
    proxied: undefined,
    alertWaitSeconds: 3,
    hasCanary: dice.chance(0.6),
    // A single combined node has no quorum, and opens no port.
    firstBrokers: dice.shuffled(VOTER_NODES).slice(0, setup.coordination === 'combined' ? 2 : dice.pick([1, 1, 2])),
  }
}

export function drawLife(dice: Prng, setup: Setup): Episode[] {
  // A combined node cannot leave a static quorum.
  const removed = setup.coordination === 'combined' || dice.chance(0.5) ? ADDED_BROKER : dice.pick(VOTER_NODES)
  const remaining = brokersOf(setup).filter((broker) => broker !== brokerProcess(removed))
  return [
    { name: 'first start', moves: firstStart(dice, setup) },
    { name: 'growing', moves: growing(dice) },
    ...dice.shuffled([{ name: 'replication factor', moves: replicationFactor(dice) }, maintenance(dice, setup)]),
    { name: 'shrinking', moves: shrinking(dice, setup, removed) },
    { name: 'mistake', moves: mistake(dice, remaining) },
  ]
}

const operate = (operation: Operation): Move => ({ do: 'operate', operation })
const finishReassignment = operate({ type: 'finish-reassignment' })
const minIsr = (name: string, value: number): Move => ({ do: 'min-isr', change: { scope: 'topic', name, value } })

function takeTurn(dice: Prng, setup: Setup, process: Process, restarts: boolean): Move {
  const target = targetOf(dice, setup, process)
  return { do: 'ask', target, retryForMs: 40_000, accepts: false, replacesDisk: false, restarts }
}

function firstStart(dice: Prng, { firstBrokers = [] }: Setup): Move[] {
  const late = dice.shuffled(VOTER_NODES.filter((id) => !firstBrokers.includes(id)))
  return [
    wait(dice.pick([0, HOLD_MS, HOLD_MS])),
    ...late.map((broker) => operate({ type: 'add-broker', broker })),
    operate({ type: 'create-topics' }),
    ...dice.shuffled([operate({ type: 'first-group' }), operate({ type: 'first-transaction' })]),
  ]
}

/**
 * Adds a broker and moves replicas to it under a throttle. The operator later raises the throttle, and forgets to
 * remove it.
 */
function growing(dice: Prng): Move[] {
  const topic = 'orders'
  return [
    operate({ type: 'add-broker', broker: ADDED_BROKER }),
    operate({ type: 'fill', partition: `${topic}-0` }),
    operate({ type: 'throttle', topic, bytesPerSecond: 50_000 }),
    operate({ type: 'move', topic, from: dice.pick(VOTER_NODES), to: ADDED_BROKER }),
    wait(dice.pick([POLL_MS, HOLD_MS])),
    operate({ type: 'throttle', topic, bytesPerSecond: 50_000_000 }),
    finishReassignment,
    { do: 'look-for', leftover: 'throttle' },
    operate({ type: 'remove-throttle', topic }),
  ]
}

/** Changes the replication factor and min ISR, in the order that keeps the topic writable. */
function replicationFactor(dice: Prng): Move[] {
  const topic = 'payments'
  const change = (factor: number): Move[] => [
    operate({ type: 'replication-factor', topic, factor }),
    finishReassignment,
  ]
  const back = [wait(POLL_MS), minIsr(topic, 1), ...change(2)]
  return [...change(3), minIsr(topic, 2), ...(dice.chance(0.5) ? back : [])]
}

function maintenance(dice: Prng, setup: Setup): Episode {
  const brokers = dice.shuffled(brokersOf(setup))
  const replace = (process: Process): Move[] => [
    takeTurn(dice, setup, process, false),
    operate({ type: 'replace-disk', process }),
  ]
  if (setup.coordination !== 'combined' && setup.watchesQuorum && dice.chance(0.4))
    return { name: 'voter replacement', moves: replace(dice.pick(votersOf(setup))) }
  if (dice.chance(0.5)) return { name: 'disk replacement', moves: replace(dice.pick(brokers)) }
  const restarts = brokers.map((broker) => takeTurn(dice, setup, broker, true))
  return { name: 'rolling restart', moves: [...restarts, { do: 'await', what: 'health' }, { do: 'rebalance' }] }
}

function shrinking(dice: Prng, setup: Setup, broker: number): Move[] {
  // The canary adds a partition for a broker that has just come into use, and the drain's plan must include it.
  const moves = [wait(POLL_MS), operate({ type: 'drain', broker }), finishReassignment, wait(POLL_MS)]
  if (dice.chance(0.5)) moves.push(takeTurn(dice, setup, brokerProcess(broker), false))
  moves.push(operate({ type: 'remove-broker', broker }), wait(HOLD_MS))
  // Older versions do not list fenced brokers (KIP-1073).
  if (setup.kafka.startsWith('4.')) moves.push({ do: 'look-for', leftover: 'fenced broker' })
  if (setup.coordination !== 'zookeeper') moves.push(operate({ type: 'unregister', broker }))
  return moves
}

/**
 * An operator's mistake that causes an outage. It comes last, because its alerts keep firing for more than a minute and
 * would hide false ones.
 */
function mistake(dice: Prng, brokers: readonly Process[]): Move[] {
  const twoAtOnce = [stopOrKill(dice, ...dice.shuffled(brokers).slice(0, 2))]
  const strictMinIsr = [minIsr('orders', 3), stopOrKill(dice, dice.pick(brokers))]
  return [...dice.pick([twoAtOnce, strictMinIsr]), { do: 'await-alert' }]
}
