/**
 * Finds the judge of a pod's eviction, that is, the clusters whose may-stop must allow it and grant a turn (a restart
 * lock). The judge is the only cluster, or every cluster of a fleet that has a server in the pod. There can be several,
 * because a ZooKeeper ensemble can serve several clusters, and a host name without a namespace can match in several.
 */
import type { Pod, PodName, PodReader } from '../../../model/facts/pods.ts'
import { list } from '../../../model/text/text.ts'
import { mayRunIn, namesNamespace } from '../../../answers/may-stop/server-names.ts'
import type { StopAnswer } from '../../../answers/may-stop/answers.ts'
import type { Caller, TurnAnswer, TurnRequests } from '../../../answers/may-stop/turn-requests.ts'
import type { FleetCluster } from '../fleet-contract.ts'
import type { PodCluster } from './contract.ts'

/** may-stop for the servers of one pod. `options` are those of may-stop's query, such as `accept`. */
export type PodJudge = Pick<TurnRequests, 'mayStop' | 'takeTurn'>

/**
 * Why a pod has no judge.
 * - `no-server`: no server is known to run in it.
 * - `unrelated`: every server is known to run in another pod.
 * - `elsewhere`: only a pod of that name in another namespace runs a server.
 */
export type NoJudge = 'unknown' | 'no-server' | 'unrelated' | 'elsewhere'

export interface Target extends PodName {
  /** Undefined unless the pod has been read from Kubernetes. */
  readonly pod: Pod | undefined
  /**
   * One webhook calls any of several replicas of the exporter. A turn then protects nothing unless all replicas know
   * it.
   */
  readonly isShared: boolean
  /** Pods are watched, but the API server has never described this one. */
  readonly isUnread?: boolean | undefined
}

export type JudgeOf = (target: Target) => PodJudge | NoJudge

/** Servers as the entries of a may-stop query. */
type Names = readonly [key: string, value: string][]

function namesIn(cluster: PodCluster, { name, namespace, pod, isShared, isUnread }: Target): Names | NoJudge {
  const isServer = cluster.runsServer(name)
  const pods = cluster.pods()
  const hosts = isServer === true ? cluster.hostsOfPod(name, namespace) : []
  const names: Names = [
    ...hosts.map((host): Names[number] => ['host', host]),
    ...((pod && pods?.serversIn(pod)) ?? []).map(({ kind, id }): Names[number] => [kind, id]),
  ]
  if (names.length > 0) return names
  // For a pod that could not be read, answer "unknown" unless the current host names settle the question. Behind a
  // shared webhook always do so, because the retry can reach a replica that has read the pod.
  if (isUnread === true && (isShared || pods?.areBrokersCurrent() !== true || !pods.areHostsPodNames()))
    return 'unknown'
  // A replica that has lost contact with Kafka must not allow the eviction of a new broker that another replica
  // protects.
  if (isShared && looksLikeServer(pod) && pods?.areBrokersCurrent() === false) return 'unknown'
  if (pod !== undefined && pods?.areAllPlaced() === true) return 'unrelated'
  if (isServer !== undefined) return isServer ? 'elsewhere' : 'no-server'
  if (pod === undefined || pods?.hasFoundServers() !== true) return 'unknown'
  // The host of a stopped broker may stay unknown until the drain is over, so the drain must not wait for it. Allow the
  // eviction if the pod is not stateful, or if it would be safe even if the pod ran all those stopped brokers.
  const stopped: Names = pods.brokersWithoutHost().map((id) => ['broker', String(id)])
  if (stopped.length === 0) return 'unknown'
  return pod.workload !== 'stateful' || cluster.mayStop(queryOf(stopped, []))?.answer === 'yes'
    ? 'no-server'
    : 'unknown'
}

function queryOf(names: Names, options: Iterable<[string, string]>): URLSearchParams {
  return new URLSearchParams([...names, ...options])
}

/**
 * A reason to refuse the pod a turn in this cluster that does not depend on the state of Kafka. Undefined if there is
 * none.
 */
function objectionOf(cluster: PodCluster, { pod, isShared }: Target): StopAnswer | undefined {
  if (isShared && cluster.sharesTurns() !== true)
    return notKnown(
      "Not known: this replica of kafka-ha-exporter cannot use its Lease, so it does not know the other replicas' turns. See its log.",
    )
  const why = pod && cluster.pods()?.whyYield(pod)
  return why === undefined ? undefined : { answer: 'no', text: `Not yet: ${why}.`, reasons: [] }
}

export function clusterJudges(cluster: PodCluster): JudgeOf {
  return (target) => {
    const names = namesIn(cluster, target)
    if (names === 'unknown' && (target.isShared || mayBeServing(cluster, target))) return refusing(unknownServers)
    if (typeof names === 'string') return names
    const objection = objectionOf(cluster, target)
    if (objection !== undefined) return refusing(objection)
    return refusingEarly(target, {
      mayStop: (options) => cluster.mayStop(queryOf(names, options)),
      takeTurn: (options, caller) => cluster.takeTurn(queryOf(names, options), caller),
    })
  }
}

/**
 * Wraps a judge so that it refuses without reading the facts again while another server is leaving. That read is
 * slowest just then, because the address of a deleted pod does not respond.
 */
function refusingEarly({ pod }: Target, judge: PodJudge): PodJudge {
  if (pod === undefined) return judge
  return {
    ...judge,
    takeTurn(options, caller) {
      const answer = judge.mayStop(options)
      const overlaps = answer?.reasons.some(({ reason }) => reason === 'turn' || reason === 'terminating') === true
      return overlaps && isFinalNo(answer) ? Promise.resolve(answer) : judge.takeTurn(options, caller)
    },
  }
}

function looksLikeServer(pod: Pod | undefined): boolean {
  return pod?.workload === 'stateful' && pod.isReady
}

/** Whether the pod looks like a working server of a cluster that this process has not reached yet. */
function mayBeServing(cluster: PodCluster, { pod }: Target): boolean {
  return looksLikeServer(pod) && cluster.pods()?.hasFoundServers() === false
}

const unknownServersAdvice = 'See its status page. Before Kafka 3.9, list every controller in kafka.controller.'
const unknownServers = notKnown(
  `Not known: kafka-ha-exporter does not know all servers of the cluster, and this pod may run one. ${unknownServersAdvice}`,
)

interface Owner {
  readonly cluster: FleetCluster
  readonly names: Names
}

/**
 * In a fleet, "unknown" is a refusal, and is not left to the webhook's failurePolicy. `Ignore` would let the pod go
 * without a turn, even if a known cluster may need it.
 */
export function fleetJudges(clusters: () => Iterable<FleetCluster>): JudgeOf {
  /** The clusters for which an eviction that needs several turns is in progress. */
  const negotiating = new Set<FleetCluster>()
  return (target) => {
    const claims = [...clusters()].map((cluster) => ({
      cluster,
      names: guarded(cluster, () => namesIn(cluster, target)) ?? 'unknown',
    }))
    const owners = claims.filter((claim): claim is Owner => typeof claim.names !== 'string')
    // If a cluster has identified the pod by namespace and name, ignore the clusters whose servers are unknown. The pod
    // cannot be theirs, even if one of their pods has the same name.
    const isIdentified = owners.some(({ names }) => identifiesPod(names))
    const candidates = claims
      .filter(({ names }) => names === 'unknown' && !isIdentified)
      .filter(({ cluster }) => guarded(cluster, () => mayRunIn(cluster.state(), target.namespace)) ?? true)
    if (candidates.length > 0) return refusing(unknownOwner(candidates.map(({ cluster }) => cluster.name)))
    const [objection] = owners.flatMap(({ cluster }) => objectionOf(cluster, target) ?? [])
    if (objection !== undefined) return refusing(objection)
    if (owners.length > 0) return refusingEarly(target, jointJudge(owners, negotiating))
    if (claims.length > 0 && claims.every(({ names }) => names === 'unrelated')) return 'unrelated'
    return claims.some(({ names }) => names === 'elsewhere') ? 'elsewhere' : 'no-server'
  }
}

/** Whether the servers were found by a host name with a namespace, or by the pod's address. */
function identifiesPod(names: Names): boolean {
  const hosts = names.flatMap(([key, value]) => (key === 'host' ? [value] : []))
  return hosts.length === 0 || hosts.some(namesNamespace)
}

/** Whether a process that has just started knows enough for evictions. Without pods, its first polls are enough. */
export function canJudge(reader: PodReader | undefined, clusters: readonly FleetCluster[]): boolean {
  const access = reader?.access() ?? 'denied'
  const polled = clusters.filter((cluster) =>
    guarded(cluster, () => cluster.readiness().ready && cluster.sharesTurns() !== undefined),
  )
  if (access === 'denied') return clusters.length === 0 || polled.length > 0
  const found = polled.filter((cluster) => guarded(cluster, () => cluster.pods()?.hasFoundServers()))
  return access === 'watching' && found.length === clusters.length
}

/**
 * Runs `read`, and returns undefined if it throws, so that an error in one cluster does not decide about the pods of
 * the other clusters.
 */
export function guarded<Result>(cluster: FleetCluster, read: () => Result): Result | undefined {
  try {
    return read()
  } catch (error) {
    cluster.onError(failureMessage, error)
    return undefined
  }
}

export const failureMessage = 'an eviction could not be checked'

function notKnown(text: string): StopAnswer {
  return { answer: 'unknown', text, reasons: [] }
}

function unknownOwner(names: readonly string[]): StopAnswer {
  return notKnown(
    `Not known: this pod may belong to cluster ${list(names, 'or')}, whose servers kafka-ha-exporter does not all know. ` +
      unknownServersAdvice,
  )
}

function refusing(answer: StopAnswer): PodJudge {
  return { mayStop: () => answer, takeTurn: () => Promise.resolve(answer) }
}

function jointJudge(owners: readonly Owner[], negotiating: Set<FleetCluster>): PodJudge {
  const ask = (options: URLSearchParams): readonly (StopAnswer | undefined)[] =>
    owners.map(({ cluster, names }) => guarded(cluster, () => cluster.mayStop(queryOf(names, options))))
  return {
    mayStop: (options) => jointAnswer(owners, ask(options)),
    async takeTurn(options, caller) {
      if (owners.length === 1) return takeAllOrNone(owners, options, caller)
      // Judge one such eviction at a time. Two at once could each get some of the turns and then both give up, at every
      // retry.
      if (owners.some(({ cluster }) => negotiating.has(cluster)))
        return notKnown('Not yet: the eviction of another pod that several clusters share is being judged.')
      // First ask all clusters without taking a turn. A drain retries every few seconds, and would otherwise take and
      // release a turn each time that another cluster objects.
      const objections = ask(options).map((answer) => (isFinalNo(answer) ? answer : undefined))
      const objectors = owners.filter((_, index) => objections[index] !== undefined)
      if (objectors.length > 0) return jointAnswer(objectors, objections.filter(isFinalNo))
      for (const { cluster } of owners) negotiating.add(cluster)
      try {
        return await takeAllOrNone(owners, options, caller)
      } finally {
        for (const { cluster } of owners) negotiating.delete(cluster)
      }
    },
  }
}

function isFinalNo(answer: StopAnswer | undefined): boolean {
  return answer?.answer === 'no' && answer.isProvisional !== true
}

async function takeAllOrNone(owners: readonly Owner[], options: URLSearchParams, caller: Caller): Promise<StopAnswer> {
  const take = async ({ cluster, names }: Owner): Promise<TurnAnswer | undefined> => {
    try {
      return await cluster.takeTurn(queryOf(names, options), caller)
    } catch (error) {
      cluster.onError(failureMessage, error)
      return undefined
    }
  }
  const answers = await Promise.all(owners.map(take))
  const answer = jointAnswer(owners, answers)
  if (answer.answer === 'yes') return answer
  // Release only the turns that this request has taken. A renewed turn belongs to an earlier eviction of this pod,
  // which was allowed.
  const taken = owners.filter((_, index) => answers[index]?.answer === 'yes' && answers[index].isRenewed !== true)
  // Do not await the release. Waiting for the state file or the Lease could exceed the API server's deadline.
  for (const owner of taken) void release(owner, caller)
  return answer
}

async function release({ cluster, names }: Owner, caller: Caller): Promise<void> {
  try {
    if (caller.eviction !== undefined) await cluster.endEviction(caller.eviction.review, caller.name)
    else await cluster.releaseTurn(queryOf(names, [['holder', caller.name]]), caller)
  } catch (error) {
    cluster.onError(failureMessage, error)
  }
}

/**
 * Combines the clusters' answers. The result is yes only if all agree. Otherwise it lists the reasons against the stop,
 * each with its cluster. `answers` are in the order of `owners`.
 */
function jointAnswer(owners: readonly Owner[], answers: readonly (StopAnswer | undefined)[]): StopAnswer {
  const named = owners.map(({ cluster }, index): StopAnswer => {
    const answer = answers[index] ?? notKnown('Not known: kafka-ha-exporter cannot judge this pod.')
    const withName = (text: string): string => `Cluster ${cluster.name}: ${text}`
    const reasons = answer.reasons.map((reason) => ({ ...reason, text: withName(reason.text) }))
    return { ...answer, text: withName(answer.text), reasons }
  })
  const against = named.filter(({ answer }) => answer !== 'yes')
  const deciding = against.length > 0 ? against : named
  const isAcceptable = against.every(({ accept }) => accept !== undefined)
  return {
    answer: against[0]?.answer ?? 'yes',
    text: deciding.map(({ text }) => text).join(' '),
    reasons: deciding.flatMap(({ reasons }) => reasons),
    canWait: against.every(({ canWait }) => canWait !== false),
    accept: isAcceptable ? [...new Set(against.flatMap(({ accept = [] }) => accept))] : undefined,
  }
}
