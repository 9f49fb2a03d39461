/** The faults of the setup: addresses that do not lead to the intended server. */
import { chrootIn, type WrongChroot } from '../../../model/facts/znodes.ts'
import type { AddressProblem } from '../../subjects/brokers/addresses.ts'
import { missingMetadata, type MissingMetadata } from '../../questions/quorum/missing-metadata.ts'
import type { Situation } from '../../situation.ts'
import { presentWith, type Detection } from './fault.ts'
import type { FaultSubject } from '../../records/faults.ts'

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
