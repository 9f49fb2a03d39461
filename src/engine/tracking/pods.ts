/** Finds the Kubernetes pod of each server, by name or by address. */
import { parseAddressText, type Address } from '../../model/helpers/address.ts'
import { podsAt, podsNamed } from '../../model/facts/pod-hosts.ts'
import type { PodPlacement, PodIndex } from '../../model/facts/pods.ts'
import { serverText, type ServerName } from '../../model/records/turns.ts'
import type { Situation } from '../situation.ts'
import { isDown } from './turn-phases.ts'
import { controllerIdAt } from '../questions/servers/controllers.ts'
import { serverNames } from '../questions/servers/names.ts'
import { quorumServers } from '../questions/servers/quorum-servers.ts'

/**
 * How long a server counts as terminating after its pod has disappeared. A forced deletion removes the pod first. The
 * kubelet kills the process, and the probes notice, within this time.
 */
export const forcedDeletionMs = 15_000

/** The placements that follow from `situation.pods` and the current pods. Omits servers without a known address. */
export function placeServers(situation: Situation, index: PodIndex): readonly PodPlacement[] {
  const earlier = new Map(situation.pods?.placements.map((placement) => [serverText(placement.server), placement]))
  return listenersOf(situation).map(({ server, addresses }) => {
    const before = earlier.get(serverText(server))
    const isRunning = !isDown(server, situation)
    const named = addresses.flatMap(({ host }) => podsNamed(host, index))
    // Do not match a stopped server by address if its pod is known. The address may have gone to any other pod, and the
    // server's own pod returns with a new one.
    const usesAddress = named.length === 0 && (isRunning || before?.home === undefined)
    const found = [...new Set(usesAddress ? addresses.flatMap((address) => podsAt(address, index)) : named)]
    const home = (isRunning || !usesAddress ? found[0] : undefined) ?? before?.home
    const pods = found.length > 0 ? found : [home && index.get(home)].filter((pod) => pod !== undefined)
    const deleted = isRunning && before !== undefined ? deletedPod(before, index, situation.at.mono) : undefined
    return { server, pods, home, deleted }
  })
}

function deletedPod({ pods, deleted }: PodPlacement, index: PodIndex, now: number): PodPlacement['deleted'] {
  const pod = pods.find((known) => index.get(known)?.uid !== known.uid)
  if (pod !== undefined) return { pod, at: now }
  return deleted !== undefined && now - deleted.at < forcedDeletionMs ? deleted : undefined
}

function listenersOf(situation: Situation): readonly { server: ServerName; addresses: readonly Address[] }[] {
  const servers = serverNames(situation)
  const aliases = quorumServers(situation, 'kraft').filter(({ id }) => !servers.some((server) => server.id === id))
  return servers.flatMap(({ kind, id, address }) => {
    const queried = aliases.filter(
      (alias) => kind === 'controller' && controllerIdAt(situation, alias.id) === Number(id),
    )
    const texts = [id.includes(':') ? id : address, ...queried.map((alias) => alias.id)]
    const addresses = [
      // A controller with the id of a broker runs in that broker's process.
      situation.judgement.brokers.get(Number(id))?.address,
      ...texts.map((text) => (text === undefined ? undefined : parseAddressText(text))),
    ].filter((known) => known !== undefined)
    return addresses.length === 0 ? [] : [{ server: { kind, id }, addresses }]
  })
}
