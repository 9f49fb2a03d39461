/**
 * Finds out whether a broker is in migration mode, and whether its controller is a KRaft controller. It uses the
 * connection of the broker's probe.
 */
import { featuresCall } from '../../kafka/api-versions.ts'
import type { ApiVersions } from '../../kafka/api.ts'
import type { Connection } from '../../kafka/connection.ts'
import type { BrokerView } from '../../../model/facts/liveness.ts'
import type { BrokerMigration } from '../../../model/facts/migration.ts'
import { success, type Result } from '../../../model/helpers/result.ts'

/** Brokers in ZooKeeper mode offer the Envelope API from Kafka 3.4 on, which introduced the migration. */
const envelopeKey = 58
/**
 * Recognizes a broker's release: each entry has a release, an API key, and the version of that API which the release
 * added. The APIs are Fetch, Produce twice, and AddPartitionsToTxn.
 */
const releases = [
  ['3.9', 1, 17],
  ['3.8', 0, 11],
  ['3.7', 0, 10],
  ['3.6', 24, 4],
] as const

const releaseOf = (versions: ApiVersions): string | undefined =>
  releases.find(([, key, version]) => (versions.get(key)?.max ?? -1) >= version)?.[0]

/**
 * If the controller id stays the same in this many Metadata responses, it is not random. With two brokers, a random
 * choice does so once in a billion times.
 */
const maxSamples = 30
/** After this many changes within the samples, the controller id counts as random. An election causes fewer. */
const randomChanges = 3

interface BrokerReading extends BrokerMigration {
  readonly controllerId?: number
}

type ReadView = (connection: Connection, deadlineMs: number) => Promise<Result<BrokerView>>

export class MigratingBrokers {
  /**
   * What is known about the broker on each connection. A broker reads its migration flag only at its start, so one
   * request for each connection is enough.
   */
  readonly #known = new WeakMap<Connection, BrokerReading>()
  readonly #readView: ReadView

  constructor(readView: ReadView) {
    this.#readView = readView
  }

  async addTo(view: BrokerView, connection: Connection, deadlineMs: number): Promise<Result<BrokerView>> {
    if (view.kraft || view.hidesMode === true || !connection.versions.has(envelopeKey)) return success(view)
    let known = this.#known.get(connection)
    if (known === undefined) {
      const call = featuresCall(connection.versions)
      if (call === undefined) return success(view)
      const features = await connection.request(call, deadlineMs)
      if (!features.ok) return features
      known = { isReady: features.value.zkMigrationReady, release: releaseOf(connection.versions) }
    }
    const { isReady, release } = known
    const hasKraftController = isReady && (await this.#namesRandomController(known, view, connection, deadlineMs))
    this.#known.set(connection, { isReady, release, hasKraftController, controllerId: view.controllerId })
    const controllerId = hasKraftController === true ? -1 : view.controllerId
    return success({ ...view, controllerId, migration: { isReady, release, hasKraftController } })
  }

  /**
   * Whether the broker names a random controller in each Metadata response, which shows that it has a KRaft controller.
   * Brokers do that because clients must not connect to a KRaft controller. Undefined if the test is inconclusive.
   */
  async #namesRandomController(
    known: BrokerReading,
    { controllerId, brokerIds }: BrokerView,
    connection: Connection,
    deadlineMs: number,
  ): Promise<boolean | undefined> {
    if (controllerId < 0 || brokerIds.length < 2) return undefined
    const hasChanged = controllerId !== known.controllerId
    if (known.hasKraftController === hasChanged) return hasChanged
    const until = performance.now() + deadlineMs
    let missing = known.hasKraftController === true ? 1 : randomChanges
    for (let samples = 0, last = controllerId; samples < maxSamples; samples++) {
      const next = performance.now() < until ? await this.#readView(connection, deadlineMs) : undefined
      if (next?.ok !== true) return undefined
      if (next.value.controllerId !== last && --missing === 0) return true
      last = next.value.controllerId
    }
    return false
  }
}
