/** Reads the addresses of ZooKeeper from the brokers' configs. */
import type { Address } from '../helpers/address.ts'
import { isConnectableHost, isLoopback } from '../helpers/host.ts'
import { parseServerList, type Configs } from './configs.ts'
import type { KnownBrokers } from './liveness.ts'
import { chrootIn } from './znodes.ts'

/** The servers in the brokers' zookeeper.connect, or undefined if no broker has reported a usable list. */
export function zookeeperOf(
  brokers: Configs['brokers'] | undefined,
  knownBrokers: KnownBrokers,
): { readonly servers: readonly Address[]; readonly chroot: string } | undefined {
  const found = [...(brokers ?? [])].flatMap(([id, { values }]) => {
    const setting = values.get('zookeeper.connect') ?? ''
    const servers = parseServerList(setting)
    // A remote broker's "localhost" is not this host.
    const isLocal = isLoopback(knownBrokers.get(id)?.address?.host ?? '')
    const isUsable = servers.every(({ host }) => isConnectableHost(host) && (isLocal || !isLoopback(host)))
    const chroot = chrootIn(setting)
    return isUsable && servers.length > 0 ? [{ servers, chroot }] : []
  })
  return found.sort((a, b) => b.servers.length - a.servers.length)[0]
}
