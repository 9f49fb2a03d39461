/** Finds the KRaft controllers of a migration in the brokers' configs, and decides for how long they are probed. */
import { featuresCall } from '../../kafka/api-versions.ts'
import { Pool } from '../../kafka/pool.ts'
import { addressText, parseAddressText } from '../../../model/helpers/address.ts'
import { parseServerList } from '../../../model/facts/configs.ts'
import { modeOf, probeResponsesOf } from '../../../model/facts/liveness.ts'
import type { ControllerMigration } from '../../../model/facts/migration.ts'
import { maxResponseMs, stretchedDeadlineMs } from '../../../model/facts/response-times.ts'
import type { View } from '../../../model/view.ts'
import { isConnectableHost, isLoopback } from '../../../model/helpers/host.ts'
import type { TimedBrokerSetup } from '../broker-source.ts'

/** `host:port` -> node id. The id is undefined for a dynamic quorum's bootstrap servers. */
export type ListedControllers = ReadonlyMap<string, number | undefined>

const none: ListedControllers = new Map()
const maxControllers = 15
/**
 * How long the controllers are still probed after the last server was seen in migration mode. That is long enough to
 * see the end of a migration's last restart.
 */
const lingerMs = 60_000
/**
 * The pause between two attempts of `look`. It is long, because a listener that the exporter cannot use logs each
 * attempt.
 */
const lookIntervalMs = 600_000

/**
 * The longest usable list of controllers in any broker's configs. A list that has a broker's id is not usable, because
 * combined nodes cannot migrate.
 */
export function listedControllers({ configs, knownBrokers }: View): ListedControllers {
  const lists = [...(configs?.value.brokers ?? [])].map(([broker, { values }]) => {
    const settings = [values.get('controller.quorum.voters'), values.get('controller.quorum.bootstrap.servers')]
    // Accept a loopback address only from a local broker. A remote broker's "localhost" is not this host, and the
    // exporter sends its credentials to these addresses.
    const isLocal = isLoopback(knownBrokers.get(broker)?.address?.host ?? '')
    const listed = new Map<string, number | undefined>()
    for (const entry of settings.find(Boolean)?.split(',', maxControllers) ?? []) {
      const [, id, text = ''] = /^(?:(\d{1,10})@)?(.*)$/s.exec(entry.trim()) ?? []
      const [address] = parseServerList(text)
      if (address === undefined || address.port > 65_535 || knownBrokers.has(Number(id))) return none
      if (!isConnectableHost(address.host) || (!isLocal && isLoopback(address.host))) return none
      listed.set(addressText(address), id === undefined ? undefined : Number(id))
    }
    return listed
  })
  return lists.sort((a, b) => b.size - a.size)[0] ?? none
}

export class MigrationControllers {
  readonly #setup: TimedBrokerSetup
  readonly #pool: Pool
  #listed = none
  /** The controllers that were in migration mode when they last responded. */
  readonly #ready = new Set<string>()
  #until = -Infinity
  #nextLookAt = -Infinity

  constructor(setup: TimedBrokerSetup) {
    const { connection, counters } = (this.#setup = setup)
    // Many networks hide the controllers from clients, so a failure is no error of the source.
    this.#pool = new Pool({ connection, counters: { sent: (api) => counters.sent(api), failed: () => undefined } })
  }

  close(): void {
    this.#pool.close()
  }

  /** The addresses to probe now. `probed` is what they showed in the last poll. */
  addresses(view: View, probed: readonly ControllerMigration[]): ReadonlySet<string> {
    const now = this.#setup.clock().mono
    for (const { address, isReady } of probed) {
      if (isReady === true) this.#ready.add(address)
      else if (isReady === false) this.#ready.delete(address)
    }
    const brokers = [...probeResponsesOf(view.liveness?.value).values()]
    // In ZooKeeper mode, use only the last poll's responses. After a rollback the controllers never respond again, so
    // they would stay in `#ready` for ever.
    const isAnyReady =
      modeOf(view.liveness?.value) === 'zookeeper' ? probed.some(({ isReady }) => isReady) : this.#ready.size > 0
    if (isAnyReady || brokers.some(({ migration }) => migration?.isReady)) this.#until = now + lingerMs
    if (now >= this.#until || view.service.isManaged) return new Set()
    const listed = listedControllers(view)
    if (listed.size > 0) this.#listed = listed
    for (const address of this.#ready) if (!this.#listed.has(address)) this.#ready.delete(address)
    return new Set(this.#listed.keys())
  }

  /**
   * Asks the controllers whether a migration is under way, and resolves with true if so. Once all brokers are in KRaft
   * mode, only the controllers show a migration. A KRaft cluster never begins one, so a single response from each
   * controller is enough.
   */
  async look(view: View): Promise<boolean> {
    const { clock, pace } = this.#setup
    const now = clock().mono
    if (now < Math.max(this.#nextLookAt, this.#until) || modeOf(view.liveness?.value) !== 'kraft') return false
    // Kafka 4 has neither this config nor the migration.
    const mayMigrate = [...(view.configs?.value.brokers.values() ?? [])].some(({ values }) =>
      values.has('inter.broker.protocol.version'),
    )
    if (!mayMigrate || view.service.isManaged) return false
    this.#nextLookAt = now + lookIntervalMs
    // The response times of these controllers are unknown, so allow the longest time that a client would wait.
    const deadlineMs = stretchedDeadlineMs(pace.deadlineMs, maxResponseMs)
    const answered = await Promise.all(
      [...listedControllers(view).keys()].map(async (address) => {
        const features = await this.#pool.request(parseAddressText(address), featuresCall, deadlineMs)
        if (features.ok && features.value.zkMigrationReady) this.#ready.add(address)
        // Do not retry after an authentication failure, because repeated failures can lock the account.
        return features.ok || features.failure.reason === 'auth'
      }),
    )
    this.#pool.retainOnly([])
    if (answered.every(Boolean)) this.#nextLookAt = Infinity
    return this.#ready.size > 0
  }
}
