/** Distinguishes a canary request that its broker blocks from one that the network has lost. */
import { addressText } from '../../../model/helpers/address.ts'
import type { View } from '../../../model/view.ts'
import { canaryPartitions, type ProbedCluster } from './causes.ts'

/** Whether anything but the canary's one unanswered request shows that this broker has a fault. */
export function isFaultConfirmed(id: number, view: View, { brokers, liveness, topology }: ProbedCluster): boolean {
  const canary = view.canary?.value
  if (canary?.byBroker.get(id)?.isConfirmed === true || brokers.get(id)?.state !== 'up') return true
  const address = view.knownBrokers.get(id)?.address
  const requests = address && liveness?.unanswered?.get(addressText(address))
  if (requests?.some(({ isConfirmed }) => isConfirmed) === true) return true
  // The fault is also confirmed if a write to a partition that this broker follows was not replicated. A hung disk
  // holds up such writes within seconds.
  return canaryPartitions(topology, canary?.topic ?? '').some(
    ({ leader, followers }) =>
      followers.includes(id) && canary?.byBroker.get(leader)?.attempts.at(-1)?.error === 'not_replicated',
  )
}
