/**
 * Broker liveness: the brokers that should be running (`KnownBrokers`), the probe result of each address (`Liveness`),
 * and the address at which each broker responds.
 */
import { addressText, type Address } from '../helpers/address.ts'
import { memoize } from '../helpers/memoize.ts'
import { isRejection, type Failure } from '../helpers/result.ts'
import type { BrokerMigration } from './migration.ts'
import type { SlowResponses } from './response-times.ts'
import type { OversizedResponse } from './oversized.ts'
import type { UnansweredByAddress } from './unanswered.ts'

/**
 * A broker that is expected to run, because it is registered or has replicas. If it is no longer registered and has no
 * replicas left, it is still expected for a while.
 */
export interface KnownBroker {
  /**
   * The last advertised address. Undefined if the broker was never registered, or if another broker now has the
   * address.
   */
  readonly address: Address | undefined
  /** When the metadata last listed the broker, in `mono` ms. */
  readonly lastListedAt: number
  /** When the broker joined a cluster that was already watched, in `mono` ms. */
  readonly joinedAt?: number
  /** When the metadata first stopped listing the broker, in `mono` ms. */
  readonly unlistedSince?: number
  /**
   * The broker went down while it had partitions on shared storage. It has therefore failed: having no partitions now
   * does not mean that it was scaled in.
   */
  readonly hasFailed?: boolean
  /** The metadata omits the broker because it lacks the listener that the exporter uses. */
  readonly isHidden?: boolean
  /** The address at which the broker last responded before the exporter restarted. */
  readonly lastAddress?: string | undefined
}

/** Broker id -> each broker that is expected to run. */
export type KnownBrokers = ReadonlyMap<number, KnownBroker>

/** A broker's response to a Metadata request for no topics. */
export interface BrokerView {
  readonly clusterId: string | undefined
  /**
   * In ZooKeeper mode: the controller's id, or -1 if there is no controller or a migration to KRaft is running. In
   * KRaft mode: the id of a random live broker.
   */
  readonly controllerId: number
  /** The ids of the registered brokers, in ascending order. */
  readonly brokerIds: readonly number[]
  readonly kraft: boolean
  readonly migration?: BrokerMigration
  /** The broker offers the APIs of neither mode, so it is a Kafka-compatible service or behind a proxy. */
  readonly hidesMode?: boolean
  /** Each response may list a different subset of the brokers in `brokerIds`. */
  readonly mayListSome?: boolean
  /** The broker does not offer the API for partition reassignments. Set only together with `hidesMode`. */
  readonly lacksReassignments?: boolean
  /**
   * The id of the broker that responded. It can differ from the id of the broker that advertises the probed address.
   */
  readonly brokerId?: number | undefined
}

/** Problems with new connections to an address, while the probe's established connection keeps working. */
export interface NewConnections {
  /** Why several new connections in a row have failed. */
  readonly newConnectionFailure?: Failure | undefined
  /**
   * An authentication has missed its deadline. This is not a failure yet: the broker may be slow, or the network may
   * have lost the request.
   */
  readonly isLoginOverdue?: true | undefined
  /** When the first hanging authentication began, in `mono` ms. Set once the hang is confirmed. */
  readonly loginsHangSince?: number | undefined
}

/** The state of one probed address. A single missed probe does not change the state. */
export type TargetState =
  | (NewConnections & {
      readonly up: true
      readonly view: BrokerView
      /** When the address last came back up, in `mono` ms. Undefined if it was never down. */
      readonly returnedAt: number | undefined
    })
  | {
      readonly up: false
      readonly failure: Failure
      /** When the first unanswered probe was sent, in `mono` ms. */
      readonly since?: number | undefined
    }

/** The state of every probed address: the bootstrap servers and the known brokers. */
export interface Liveness {
  /** `host:port` -> its state. */
  readonly targets: ReadonlyMap<string, TargetState>
  /** The id of the watched cluster, once it is known (see sources/watched-cluster.ts). */
  readonly cluster?: string | undefined
  /** The address at which each broker last responded. */
  readonly lastAddresses?: BrokerAddresses | undefined
  /**
   * The unanswered requests that still occupy a lane (a connection slot) of a broker's gate (its request limiter).
   * Absent if there are none.
   */
  readonly unanswered?: UnansweredByAddress | undefined
  /**
   * `host:port` -> the longest of its last three probes, in ms. While nothing else in this fact changes, the times can
   * be 10 s old. A time that is slow, or has just been, changes `slow` and is therefore current.
   */
  readonly responseTimes?: ReadonlyMap<string, number> | undefined
  /** `host:port` -> its response times, for each address that responds slowly. Absent if there are none. */
  readonly slow?: ReadonlyMap<string, SlowResponses> | undefined
  /**
   * The slow addresses that still count as up, although a probe has waited for twice their response time. Absent if there
   * are none.
   */
  readonly late?: readonly string[]
  /**
   * `host:port` -> how many of its last 60 probes seem to have waited for a lost packet, in percent. Lists only shares of 10 % or
   * more, and is absent if there are none.
   */
  readonly delayed?: ReadonlyMap<string, number> | undefined
  /** The addresses at which the exporter's request quota is exhausted. Absent if there are none. */
  readonly throttled?: readonly string[]
  /** The responses whose size has paused their requests. Absent if there are none. */
  readonly oversized?: readonly OversizedResponse[]
  /** The addresses whose last response came from the exporter's own host. Absent if there are none. */
  readonly onOwnHost?: readonly string[]
}

/** Broker id -> `host:port`. */
export type BrokerAddresses = ReadonlyMap<number, string>

/**
 * Returns the address at which each broker responds now. Normally that is the broker's advertised address. But a
 * different broker may respond there, or several brokers may advertise the same address. In those cases, the function
 * looks for any probed address whose response came from the right broker id.
 */
export function respondingAddresses(knownBrokers: KnownBrokers, liveness: Liveness | undefined): BrokerAddresses {
  return liveness === undefined ? new Map() : answeringAt(liveness, knownBrokers)
}

const answeringAt = memoize((liveness: Liveness, knownBrokers: KnownBrokers) => findBrokers(knownBrokers, liveness))

function findBrokers(knownBrokers: KnownBrokers, liveness: Liveness): BrokerAddresses {
  const answers = probeResponsesOf(liveness)
  const byReportedId = new Map<number, string>()
  for (const [text, { brokerId }] of answers) {
    if (brokerId !== undefined && !byReportedId.has(brokerId)) byReportedId.set(brokerId, text)
  }
  const advertisers = advertisersOf(knownBrokers)
  const respondsAt = (id: number, text: string): boolean => {
    const view = answers.get(text)
    if (view === undefined) return false
    return view.brokerId === undefined ? advertisers.get(text)?.length === 1 : view.brokerId === id
  }
  const found = new Map<number, string>()
  for (const [id, { address }] of knownBrokers) {
    const advertised = address && addressText(address)
    const at = advertised !== undefined && respondsAt(id, advertised) ? advertised : byReportedId.get(id)
    if (at !== undefined) found.set(id, at)
  }
  return found
}

/** Address -> the brokers that advertise it. */
export const advertisersOf = memoize((knownBrokers: KnownBrokers): ReadonlyMap<string, readonly number[]> => {
  const advertised = [...knownBrokers].flatMap(([id, { address }]) =>
    address ? [{ id, text: addressText(address) }] : [],
  )
  const byAddress = Map.groupBy(advertised, ({ text }) => text)
  return new Map([...byAddress].map(([text, brokers]) => [text, brokers.map(({ id }) => id)]))
})

/**
 * Returns the id of the watched cluster. If no cluster has been chosen yet, returns the cluster id that most addresses
 * report.
 */
export function prevailingCluster({ cluster, targets }: Liveness): string | undefined {
  if (cluster !== undefined) return cluster
  const votes = new Map<string, number>()
  for (const state of targets.values()) {
    const id = state.up ? state.view.clusterId : undefined
    if (id !== undefined) votes.set(id, (votes.get(id) ?? 0) + 1)
  }
  return [...votes].sort(([, a], [, b]) => b - a)[0]?.[0]
}

/** Address -> probe response, for every responding broker of the watched cluster. */
export function probeResponsesOf(liveness: Liveness | undefined): ReadonlyMap<string, BrokerView> {
  return liveness === undefined ? new Map() : answersIn(liveness)
}

const answersIn = memoize((liveness: Liveness): ReadonlyMap<string, BrokerView> => {
  const cluster = prevailingCluster(liveness)
  return new Map(
    [...liveness.targets].flatMap(([address, state]): [string, BrokerView][] =>
      state.up && state.view.clusterId === cluster ? [[address, state.view]] : [],
    ),
  )
})

/**
 * True if no broker responds and at least one probe failed on the exporter's side, for example for lack of a Kerberos
 * ticket or token, or because a broker that used to accept the exporter now rejects it. The state of the cluster is then
 * unknown.
 */
export function lacksCredentials(liveness: Liveness | undefined): boolean {
  if (liveness === undefined || probeResponsesOf(liveness).size > 0) return false
  const usedToWork = new Set(liveness.lastAddresses?.values())
  return [...liveness.targets].some(
    ([address, state]) =>
      !state.up && (state.failure.isExporterSide === true || (isRejection(state.failure) && usedToWork.has(address))),
  )
}

/** Whether a slow address has responded to the handshake of a new connection, and its first probe is still under way. */
export function awaitsFirstProbe({ slow, targets }: Liveness): boolean {
  return [...(slow?.keys() ?? [])].some((address) => !targets.has(address))
}

/** The cluster's metadata mode. Undefined if no broker responds. */
export function modeOf(liveness: Liveness | undefined): 'zookeeper' | 'kraft' | undefined {
  const answers = [...probeResponsesOf(liveness).values()]
  if (answers.length === 0) return undefined
  return answers.some(({ kraft }) => kraft) ? 'kraft' : 'zookeeper'
}

export function sameView(a: BrokerView, b: BrokerView): boolean {
  return (
    a.clusterId === b.clusterId &&
    a.kraft === b.kraft &&
    a.migration?.isReady === b.migration?.isReady &&
    a.migration?.hasKraftController === b.migration?.hasKraftController &&
    (a.kraft || a.controllerId === b.controllerId) &&
    a.mayListSome === b.mayListSome &&
    (a.mayListSome === true ||
      (a.brokerIds.length === b.brokerIds.length && a.brokerIds.every((id, i) => id === b.brokerIds[i])))
  )
}
