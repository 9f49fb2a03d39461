/** The faults of the setup: addresses that do not lead to the intended server, and a canary that cannot work. */
import { canaryHosts, isUnused } from '../../../model/facts/canary-topic.ts'
import { chrootIn, type WrongChroot } from '../../../model/facts/znodes.ts'
import type { AddressProblem } from '../../subjects/brokers/addresses.ts'
import { canaryPartitions } from '../../subjects/canary/causes.ts'
import type { CanaryVerdict } from '../../subjects/canary/canary.ts'
import { missingMetadata, type MissingMetadata } from '../../questions/quorum/missing-metadata.ts'
import { localLimitOf } from '../../questions/local-limit.ts'
import type { Situation } from '../../situation.ts'
import { presentWith, type Detection, type FaultSubject } from './fault.ts'

export function addressWrong(situation: Situation): readonly Detection<AddressProblem>[] {
  return situation.judgement.addresses.map((detail) => ({
    subject: { address: detail.address, problem: detail.problem },
    holds: true,
    brokers: misaddressed(situation, detail),
    detail,
  }))
}

/**
 * The brokers that are not reached at this address. At a shared address, the broker that responds there is left out.
 */
function misaddressed({ view }: Situation, { address, problem, brokers }: AddressProblem): readonly number[] {
  if (problem !== 'shared') return brokers
  const target = view.liveness?.value.targets.get(address)
  return brokers.filter((id) => target?.up !== true || target.view.brokerId !== id)
}

/**
 * Whether an address problem is over: the address must respond, or be out of use. It is not enough that the problem is
 * no longer detected, which also happens when the wrong server stops.
 */
export function isAddressRight({ view, judgement }: Situation, { address = '' }: FaultSubject): boolean {
  const targets = view.liveness?.value.targets
  return judgement.reachable === true && targets !== undefined && targets.get(address)?.up !== false
}

export type WrongQuorumAddress =
  | { readonly is: 'load_balanced'; readonly address: string }
  | { readonly is: 'wrong_chroot'; readonly chroot: WrongChroot }
  | { readonly is: 'other_controllers'; readonly addresses: readonly string[] }
  | { readonly is: 'lost_log' }
  | { readonly is: 'moved'; readonly from: readonly string[]; readonly to: readonly string[] }

/** Addresses of ZooKeeper servers or controllers that respond, but are not those of the intended servers. */
export function quorumAddressWrong(situation: Situation): readonly Detection<WrongQuorumAddress>[] {
  const { view, judgement } = situation
  const missing = missingMetadata(situation)
  const address = view.zookeeper?.value.loadBalancedAddress
  const chroot = view.znodes?.value.wrongChroot
  const moved = judgement.quorums.get('kraft')?.moved
  return [
    ...presentWith<WrongQuorumAddress>(address === undefined ? undefined : { is: 'load_balanced', address }),
    ...presentWith<WrongQuorumAddress>(chroot && { is: 'wrong_chroot', chroot }),
    ...presentWith<WrongQuorumAddress>(missing?.quorum === 'kraft' ? wrongControllers(missing) : undefined),
    ...presentWith<WrongQuorumAddress>(moved && { is: 'moved', ...moved }),
  ].map((fault) => ({
    ...fault,
    allowsStops: missing === undefined || (missing.evidence === 'not_found' && usesOtherChroot(situation)),
  }))
}

/** Whether the brokers' own configs show that only the exporter's chroot is wrong. */
function usesOtherChroot({ view }: Situation): boolean {
  const configured = view.znodes?.value.wrongChroot?.configured
  const lists = [...(view.configs?.value.brokers.values() ?? [])].flatMap(
    ({ values }) => values.get('zookeeper.connect') ?? [],
  )
  return configured !== undefined && lists.length > 0 && lists.every((list) => chrootIn(list) !== configured)
}

function wrongControllers({ evidence, servers }: MissingMetadata): WrongQuorumAddress {
  return evidence === 'vanished' ? { is: 'lost_log' } : { is: 'other_controllers', addresses: servers }
}

export interface CanarySetupProblem {
  readonly problem: NonNullable<CanaryVerdict['setupProblem']>
  readonly topic: string
  /** Kafka's reason for rejecting a write. */
  readonly reason: string | undefined
  /** Why the exporter failed to create or extend the topic. */
  readonly creationProblem: string | undefined
  /** The brokers that the topic has to cover. */
  readonly brokers: readonly { readonly id: number; readonly rack: string | undefined }[]
}

export function canaryNotWorking(situation: Situation): readonly Detection<CanarySetupProblem>[] {
  const { judgement, view, history } = situation
  const { setupProblem: problem, topic = '' } = judgement.canary ?? {}
  // The canary counts every failure on the exporter's side as `denied`, but no ACL lifts a local limit.
  if (problem === undefined || (problem === 'denied' && localLimitOf(situation) !== undefined)) return []
  const all = [...history.racks].map(([id, rack]) => ({ id, rack }))
  const detail = {
    problem,
    topic,
    reason: [...history.canary.writes.values()].find(({ last }) => last?.error === problem)?.last?.detail,
    creationProblem: view.canary?.value.creationProblem,
    brokers: history.topology === undefined ? all : canaryHosts(all, history.topology, topic),
  }
  return [{ subject: { problem }, holds: judgement.reachable === true || undefined, isShown: true, detail }]
}

/**
 * Whether the canary's results would show a setup problem. False if all writes fail, because a write that times out no
 * longer shows that problem.
 */
export function hasCanaryResult({ judgement: { reachable, canary } }: Situation): boolean {
  return reachable === true && canary !== undefined && (canary.verified.length > 0 || canary.failing.size === 0)
}

export interface Uncovered extends Pick<CanarySetupProblem, 'topic' | 'creationProblem'> {
  readonly broker: number
  readonly createsTopic: boolean
  /** The partition that prefers the broker as its leader, and so needs only an election. undefined: there is none. */
  readonly partition: number | undefined
}

/** A broker that clients may use leads no partition of the canary's topic. */
export function canaryUncovered({ judgement: { canary }, view, history }: Situation): readonly Detection<Uncovered>[] {
  if (canary === undefined || canary.setupProblem !== undefined || canary.uncovered.length === 0) return []
  if (!view.service.hasPreferredLeaders) return []
  const { topic } = canary
  const partitions = canaryPartitions(history.topology, topic)
  // A topic that was just created is not in the topology yet.
  if (partitions.length === 0) return []
  return canary.uncovered.flatMap((broker) => {
    if (history.topology !== undefined && isUnused(history.topology, topic, broker)) return []
    const { creationProblem, createsTopic = false } = view.canary?.value ?? {}
    const partition = partitions.find(({ preferred }) => preferred === broker)?.partition
    return presentWith({ topic, broker, partition, creationProblem, createsTopic })
  })
}

/** The detail lists the configured addresses for whose brokers the creation of the canary's topic waits. */
export function canaryWaiting({ view }: Situation): readonly Detection<readonly string[]>[] {
  const addresses = view.canary?.value.awaitedAddresses ?? []
  return addresses.length === 0 ? [] : presentWith(addresses)
}
