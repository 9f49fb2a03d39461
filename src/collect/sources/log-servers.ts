/** Lists the servers whose logs are wanted, on other hosts or in pods. */
import { addressText, parseAddressText, type Address } from '../../model/helpers/address.ts'
import type { View } from '../../model/view.ts'
import type { WantedServer } from '../pod-logs/owners.ts'

export interface ConfiguredServers {
  readonly bootstrapServers: readonly Address[]
  readonly controllers: readonly Address[]
  readonly zookeeperServers: readonly Address[]
}

const serversAt = (program: WantedServer['program'], addresses: readonly Address[]): readonly WantedServer[] =>
  addresses.map((address) => ({ id: addressText(address), program, address, ownsAddress: true }))

export class LogServers {
  /** The last known controllers and voters. Both are kept while the quorum does not respond. */
  #controllers: readonly Address[] = []
  #voters: ReadonlyMap<number, Address> = new Map()

  list({ knownBrokers, topology, quorum }: View, configured: ConfiguredServers): readonly WantedServer[] {
    if (quorum !== undefined) {
      const { controllers, broker } = quorum.value
      this.#controllers = [...controllers.keys()].map(parseAddressText)
      const described = [broker, ...controllers.values()].find((answer) => answer?.kind === 'described')
      this.#voters = described?.quorum.addresses ?? this.#voters
    }
    const listed = new Set(topology?.value.brokers.map(({ id }) => id))
    const nodes = [...new Set([...knownBrokers.keys(), ...this.#voters.keys()])].map((id): WantedServer => {
      const address = knownBrokers.get(id)?.address ?? this.#voters.get(id)
      return { id: String(id), program: 'kafka', address, ownsAddress: listed.has(id) || !knownBrokers.has(id) }
    })
    // Add the bootstrap servers if an address is missing. If the exporter started during an outage, only its
    // configuration may have the address of a broker that is down.
    const lacksAddress = knownBrokers.size === 0 || nodes.some(({ address }) => address === undefined)
    return [
      ...nodes,
      ...serversAt('zookeeper', configured.zookeeperServers),
      ...serversAt('kafka', [...configured.controllers, ...this.#controllers]),
      ...serversAt('kafka', lacksAddress ? configured.bootstrapServers : []),
    ]
  }
}
