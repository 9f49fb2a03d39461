/**
 * Detects misconfigured addresses among the bootstrap servers and the listeners that brokers advertise, so that a
 * configuration error is not reported as a broker failure.
 */
import {
  advertisersOf,
  prevailingCluster,
  type Liveness,
  type KnownBrokers,
  type TargetState,
} from '../../../model/facts/liveness.ts'
import { summarizeProbes, type ProbeSummary } from './brokers.ts'

/** What is wrong with an address. If several problems apply, the first in this list is reported. */
export type AddressProblemName =
  'controller_port' | 'not_kafka' | 'other_cluster' | 'shared' | 'other_broker' | 'advertised_unreachable'

export interface AddressProblem {
  readonly address: string
  readonly problem: AddressProblemName
  /** The brokers that advertise this address. */
  readonly brokers: readonly number[]
  /** For `other_cluster`: the id of the cluster that responds at this address. */
  readonly clusterId?: string | undefined
}

/** Address -> its problem, and the time (`mono` ms) at which the problem began. */
export type AddressProblems = ReadonlyMap<string, AddressProblem & { readonly since: number }>

const transientMs = 3_000

/**
 * These problems are reported with a delay because they can be transient: pods swap addresses, or only some of the
 * brokers have been probed so far.
 */
const settleMs: Partial<Record<AddressProblemName, number>> = {
  other_broker: transientMs,
  advertised_unreachable: transientMs,
}

export function nextAddressProblems(
  before: AddressProblems,
  knownBrokers: KnownBrokers,
  liveness: Liveness | undefined,
  now: number,
): AddressProblems {
  const found = findAddressProblems(knownBrokers, liveness)
  return new Map(
    found.map((current) => {
      const last = before.get(current.address)
      return [current.address, { ...current, since: last?.problem === current.problem ? last.since : now }]
    }),
  )
}

/** The problems that have lasted long enough to be reported. */
export function settledProblems(problems: AddressProblems, now: number): readonly AddressProblem[] {
  return [...problems.values()].filter(({ problem, since }) => now - since >= (settleMs[problem] ?? 0))
}

/** The brokers of `misroutedBrokers` whose address has had its problem for longer than pods take to swap addresses. */
export function settledMisrouted(
  misrouted: ReadonlyMap<number, string>,
  problems: AddressProblems,
  now: number,
): ReadonlySet<number> {
  const hasLasted = (address: string): boolean => now - (problems.get(address)?.since ?? now) >= transientMs
  return new Set([...misrouted].flatMap(([id, address]) => (hasLasted(address) ? [id] : [])))
}

export function findAddressProblems(
  knownBrokers: KnownBrokers,
  liveness: Liveness | undefined,
): readonly AddressProblem[] {
  if (liveness === undefined) return []
  const cluster = prevailingCluster(liveness)
  const probes = summarizeProbes(knownBrokers, liveness)
  const advertisers = advertisersOf(knownBrokers)
  return [...new Set([...liveness.targets.keys(), ...advertisers.keys()])].flatMap((address): AddressProblem[] => {
    const brokers = advertisers.get(address) ?? []
    const target = liveness.targets.get(address)
    const problem = wrongServiceAt(target, cluster) ?? advertisingProblem(address, target, brokers, probes)
    if (problem === undefined) return []
    const clusterId = problem === 'other_cluster' && target?.up === true ? target.view.clusterId : undefined
    return [{ address, problem, brokers, ...(clusterId !== undefined && { clusterId }) }]
  })
}

/** Detects an address at which something other than a broker of this cluster responds. */
function wrongServiceAt(target: TargetState | undefined, cluster: string | undefined): AddressProblemName | undefined {
  if (target === undefined) return undefined
  if (target.up) return cluster !== undefined && target.view.clusterId !== cluster ? 'other_cluster' : undefined
  if (target.failure.found === undefined) return undefined
  return target.failure.found === 'no_kafka' ? 'not_kafka' : 'controller_port'
}

/** Detects an advertised address that is unreachable, leads to the wrong broker, or is shared by several brokers. */
function advertisingProblem(
  address: string,
  target: TargetState | undefined,
  advertisers: readonly number[],
  { liveness, answering, isListenerUsed, registered }: ProbeSummary,
): AddressProblemName | undefined {
  if (advertisers.length > 1) return 'shared'
  const [id] = advertisers
  if (id === undefined || target === undefined) return undefined
  if (target.up) return target.view.brokerId === undefined || target.view.brokerId === id ? undefined : 'other_broker'
  // Do not report the address as unreachable if the fault is on the exporter's side, such as a missing Kerberos ticket.
  if (target.failure.isExporterSide === true) return undefined
  // Treat the failure as an outage rather than a wrong address if the broker has responded at this address before, or
  // if it has deregistered.
  const isOutage = liveness?.lastAddresses?.get(id) === address || !registered.has(id)
  return !isOutage && (answering.has(id) || !isListenerUsed) ? 'advertised_unreachable' : undefined
}

/** Whether the exporter knows no broker at all, because none of the bootstrap servers is a Kafka broker. */
export function knowsNoBroker(
  bootstrapServers: readonly string[],
  knownBrokers: KnownBrokers,
  liveness: Liveness | undefined,
): boolean {
  const isWrong = (address: string): boolean => {
    const state = liveness?.targets.get(address)
    return state?.up === false && state.failure.found !== undefined
  }
  return knownBrokers.size === 0 && bootstrapServers.every(isWrong)
}
