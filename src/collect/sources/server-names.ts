/**
 * Resolves host names, to check which quorum servers a broker is configured to use. The broker lists them in
 * zookeeper.connect or controller.quorum.bootstrap.servers. It may use host names where the quorum uses IP addresses or
 * aliases, or the reverse.
 */
import { addressText, parseAddressText, type Address } from '../../model/helpers/address.ts'
import { parseServerList, type BrokerConfig, type Configs } from '../../model/facts/configs.ts'
import type { Clock } from '../../model/time/instant.ts'
import type { Result } from '../../model/helpers/result.ts'
import type { View } from '../../model/view.ts'
import { isConnectableHost } from '../../model/helpers/host.ts'
import { addressesOf } from '../net/lookup.ts'

export type Lookup = (host: string, deadlineMs: number) => Promise<Result<readonly string[]>>

const cacheTtlMs = 60_000

/**
 * The time budget for all lookups of one poll. They run one after another, because each occupies one of Node's few
 * threads.
 */
const budgetMs = 500

const maxHosts = 100

export class ServerNames {
  readonly #clock: Clock
  readonly #lookup: Lookup
  /** Host -> `mono` ms of its last lookup. */
  #lookedUpAt: ReadonlyMap<string, number> = new Map()
  #resolved: Configs['resolvedHosts']

  constructor(clock: Clock, lookup: Lookup = addressesOf) {
    this.#clock = clock
    this.#lookup = lookup
  }

  /** Returns the same object as long as no address has changed. */
  async resolve(view: View, brokers: Configs['brokers']): Promise<Configs['resolvedHosts']> {
    const until = this.#clock().mono + budgetMs
    const lookedUpAt = new Map<string, number>()
    const resolved = new Map<string, readonly string[]>()
    for (const host of hostsToResolve(view, brokers)) {
      const now = this.#clock().mono
      let last = this.#lookedUpAt.get(host)
      let addresses = this.#resolved?.get(host)
      if (now < until && (last === undefined || now - last >= cacheTtlMs)) {
        const found = await this.#lookup(host, until - now)
        // After a DNS failure, keep the host's last known IP addresses. Without them, the engine would assume that the
        // host name resolves to every server of the quorum.
        if (found.ok) addresses = [...found.value].sort()
        last = now
      }
      if (last !== undefined) lookedUpAt.set(host, last)
      if (addresses !== undefined) resolved.set(host, addresses)
    }
    this.#lookedUpAt = lookedUpAt
    const isSame =
      resolved.size === (this.#resolved?.size ?? 0) &&
      [...resolved].every(([host, addresses]) => this.#resolved?.get(host)?.join() === addresses.join())
    if (!isSame) this.#resolved = resolved
    return this.#resolved
  }
}

/**
 * The host names to look up. A broker needs no lookup if it lists as many servers as the quorum has, or if it uses the
 * same names as the quorum.
 */
function hostsToResolve({ zookeeper, quorum }: View, brokers: Configs['brokers']): readonly string[] {
  const ensemble = (zookeeper?.value.addresses ?? []).map(parseAddressText)
  const answers = [...(quorum?.value.controllers.values() ?? []), quorum?.value.broker]
  const described = answers.find((answer) => answer?.kind === 'described')
  const voters = [...(described?.quorum.addresses?.values() ?? [])]
  const hosts = [...brokers.values()].flatMap((broker) => [
    ...unmatchedHosts(broker, 'zookeeper.connect', ensemble),
    ...unmatchedHosts(broker, 'controller.quorum.bootstrap.servers', voters),
  ])
  return [...new Set(hosts)].filter(isConnectableHost).slice(0, maxHosts)
}

function unmatchedHosts({ values }: BrokerConfig, key: string, servers: readonly Address[]): readonly string[] {
  const listed = parseServerList(values.get(key) ?? '')
  const known = new Set(servers.map(addressText))
  const isSettled = listed.length >= servers.length || listed.every((entry) => known.has(addressText(entry)))
  return isSettled ? [] : [...listed, ...servers].map(({ host }) => host)
}
