/**
 * Finds a broker's symptoms: evidence, from requests that cannot block, that other requests might block. A symptom only
 * makes the broker's gate (gate.ts) hold back such requests. It is not a conclusion about the broker's health.
 */
import { probeResponsesOf, respondingAddresses } from '../../../model/facts/liveness.ts'
import { findRow, topicsByName, type Partitions, type Reassignments } from '../../../model/facts/topology.ts'
import { leadingServer } from '../../../model/facts/zookeeper.ts'
import { listHas, listLength, listOf } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { View } from '../../../model/view.ts'
import { addressText } from '../../../model/helpers/address.ts'
import type { CatchUp } from './catch-up.ts'

export interface Symptoms {
  /** One of the broker's replicas is out of sync and is not seen to advance, as on a hung disk. */
  readonly isOutOfSync: boolean
  /** The broker needs ZooKeeper, whose quorum is lost. */
  readonly lacksQuorum: boolean
  /** The broker has to remove an unresponsive follower from an ISR, and ZooKeeper is not seen to work. */
  readonly mayWaitToShrinkIsr: boolean
}

export const noSymptoms: Symptoms = { isOutOfSync: false, lacksQuorum: false, mayWaitToShrinkIsr: false }

export function hasSymptom({ isOutOfSync, lacksQuorum, mayWaitToShrinkIsr }: Symptoms): boolean {
  return isOutOfSync || lacksQuorum || mayWaitToShrinkIsr
}

/** Undefined without fresh metadata, or if no broker responds at the address. */
export function symptomsOf(address: string, view: View, isQuorumLost: boolean, catchUp: CatchUp): Symptoms | undefined {
  const partitions = view.topology?.value.partitions
  const probe = probeResponsesOf(view.liveness?.value).get(address)
  if (partitions === undefined || probe === undefined) return undefined
  const responding = respondingAddresses(view.knownBrokers, view.liveness?.value)
  const [id] = [...responding].find(([, text]) => text === address) ?? []
  if (id === undefined || view.service.replication !== 'isr') return noSymptoms
  const usesZookeeper = view.service.hasQuorum && !probe.kraft && !view.hasKraftTakenOver
  const isZookeeperLed = view.zookeeper !== undefined && leadingServer(view.zookeeper.value) !== undefined
  const isAnyUnresponsive = responding.size < view.knownBrokers.size
  const rowsBehind = outOfSync(partitions, view.reassignments?.value.partitions).get(id) ?? []
  catchUp.observe(view)
  return {
    isOutOfSync: rowsBehind.some((row) => !catchUp.isAdvancing(id, row)),
    lacksQuorum: usesZookeeper && (isQuorumLost || view.configs?.value.awaitsQuorum === true),
    mayWaitToShrinkIsr:
      usesZookeeper && !isZookeeperLed && isAnyUnresponsive && leadersOfUnresponsive(partitions, responding).has(id),
  }
}

export function isUnlisted(address: string, { topology }: View): boolean {
  return topology?.value.brokers.every((broker) => addressText(broker) !== address) === true
}

/**
 * Broker id -> the rows of its out-of-sync replicas. Leaves out those that are behind for a known reason: no leader, an
 * offline directory or a reassignment.
 */
const outOfSync = memoize(
  ({ layout, leader, replicas, isr, offline }: Partitions, moves: Reassignments['partitions'] | undefined) => {
    const adding = new Map<number, readonly number[]>()
    for (const move of moves ?? []) {
      const topic = topicsByName(layout).get(move.topic)
      if (topic !== undefined) adding.set(findRow(layout, topic, move.partition), move.adding)
    }
    const brokers = new Map<number, number[]>()
    for (let row = 0; row < leader.length; row++) {
      if ((leader[row] ?? -1) < 0 || listLength(isr, row) >= listLength(replicas, row)) continue
      for (const id of listOf(replicas, row)) {
        if (listHas(isr, row, id) || listHas(offline, row, id) || adding.get(row)?.includes(id)) continue
        brokers.getOrInsert(id, []).push(row)
      }
    }
    return brokers
  },
)

const leadersOfUnresponsive = memoize(({ leader, isr }: Partitions, responding: ReadonlyMap<number, string>) => {
  const leaders = new Set<number>()
  for (let row = 0; row < leader.length; row++) {
    for (let i = isr.starts[row] ?? 0; i < (isr.starts[row + 1] ?? 0); i++)
      if (!responding.has(isr.values[i] ?? -1)) leaders.add(leader[row] ?? -1)
  }
  return leaders
})
