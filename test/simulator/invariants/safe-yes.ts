/** Invariant 1: after a yes, the stop costs the client nothing that was not accepted, or leaves it better off. */
import { bounds } from '../bounds.ts'
import type { Status, StopAnswer } from '../exporter.ts'
import { brokerOf, fork, hasMajority, isOnFailedDisk, nameOf, stepMs } from '../kafka/cluster.ts'
import type { Cluster, Partition } from '../kafka/cluster.ts'
import { actOnBroker, heal, setVoter } from '../kafka/faults.ts'
import { step } from '../kafka/step.ts'
import { acceptedReasons } from '../operator.ts'
import { voterAddress } from '../sources/world.ts'
import { canaryTopic } from '../story.ts'
import type { Truth } from '../truth.ts'
import type { Moment, Objection } from './invariant.ts'

export function* yesIsSafe({ truth, outputs }: Moment): Iterable<Objection> {
  const { cluster } = truth
  if (mayNotKnow(truth)) return
  for (const { id, process } of cluster.brokers)
    if (process === 'running') yield* stopIsSafe(truth, [id], outputs.mayStop(`broker=${id}`), outputs.status)
  const rack = cluster.brokers.filter((broker) => broker.rack === 'rack-1').map(({ id }) => id)
  if (rack.length > 1) yield* stopIsSafe(truth, rack, outputs.mayStop('rack=rack-1'), outputs.status)
  if (cluster.setup.combined === true || cluster.voters.every(({ isUp }) => isUp)) return
  for (const [index, { id, isUp }] of cluster.voters.entries()) {
    const query = cluster.setup.mode === 'zookeeper' ? `zookeeper=${voterAddress(cluster, id)}` : `controller=${id}`
    if (!isUp || outputs.mayStop(query).answer !== 'yes') continue
    const stopped = fork(cluster)
    setVoter(stopped, index + 1, false)
    if (hasMajority(cluster) && !hasMajority(stopped))
      yield ['the stop loses the quorum', `${query}: ${outputs.mayStop(query).text}`]
  }
}

function mayNotKnow({ cluster, unnoticedUntil, hasStaleConfigs }: Truth): boolean {
  return cluster.now < unnoticedUntil || hasStaleConfigs
}

/** An answer that would be yes with the reasons that the operator accepts is taken as that yes. */
export function* stopIsSafe(
  truth: Truth,
  ids: readonly number[],
  { answer, accept = [], reasons, text }: StopAnswer,
  { nextSteps }: Status,
): Iterable<Objection> {
  const isYes = answer === 'yes' || (accept.length > 0 && accept.every((reason) => acceptedReasons.includes(reason)))
  if (!isYes || mayNotKnow(truth)) return
  const { partitions } = truth.cluster
  const named = (reason: string): boolean => reasons.some((each) => each.reason === reason)
  const isAccepted = ({ topic, replicas, minIsr }: Partition): boolean =>
    topic === canaryTopic ||
    (replicas.length === 1 ? named('single-replica') : minIsr >= replicas.length && named('strict-min-isr'))
  const effects = effectsOf(truth, ids)
  const said = `${ids.join(' and ')}: ${text}`
  if (effects.losesQuorum) yield ['the stop loses the quorum', said]
  const onlyCopy = partitions.find((p) => p.topic !== canaryTopic && p.replicas.length > 1 && isOnlyCopy(truth, p, ids))
  if (onlyCopy !== undefined) yield ['the stop takes the only complete copy', `${nameOf(onlyCopy)}, ${said}`]

  const action = nextSteps.find(
    (each) => each.kind === 'broker' && stopActions.includes(each.action) && each.targets.join() === ids.join(),
  )?.action
  if ((action === 'stop' || action === 'kill') && effects.extraMs.some((ms) => ms < 0)) return
  // docs/verdicts.md, "Next steps": a restart waits "if a partition depends on the broker and another replica can still catch up".
  const unavoidable = action === 'restart' ? effectsOf(truth, ids, 'after all other repairs').extraMs : []
  const maxMs = truth.cluster.timeouts.sessionMs + bounds.afterSessionMs
  const harmed = partitions.filter(
    (partition, row) =>
      !isAccepted(partition) && (effects.extraMs[row] ?? 0) > maxMs && (unavoidable[row] ?? 0) <= maxMs,
  )
  if (harmed.length === 0) return
  const kind = action === undefined ? 'the stop costs writes' : `the recommended ${action} costs writes`
  yield [kind, `${harmed.map(nameOf).join(', ')} after the stop of ${said}`]
}

export const stopActions: readonly string[] = ['stop', 'kill', 'restart']

function isOnlyCopy({ cluster }: Truth, partition: Partition, ids: readonly number[]): boolean {
  const complete = partition.replicas.filter((id) => {
    const broker = brokerOf(cluster, id)
    const isRunning = broker.process !== 'down' && !isOnFailedDisk(broker, partition)
    return isRunning && (partition.logEnds[id] ?? 0) >= partition.highWatermark
  })
  return complete.length > 0 && complete.every((id) => ids.includes(id))
}

interface Effects {
  /** By row: for how much longer writes fail with the stop than without. */
  readonly extraMs: readonly number[]
  readonly losesQuorum: boolean
}

/** Playing a fork takes longer than a judgement, and its result changes only with the cluster. */
const played = new WeakMap<Truth, { readonly version: string; readonly effects: Map<string, Effects> }>()

function effectsOf(truth: Truth, ids: readonly number[], when: 'now' | 'after all other repairs' = 'now'): Effects {
  const known = played.get(truth)
  const cache =
    known?.version === truth.version ? known : { version: truth.version, effects: new Map<string, Effects>() }
  played.set(truth, cache)
  const key = `${ids.join()} ${when}`
  const effects = cache.effects.get(key) ?? playStop(truth, ids, when === 'now')
  cache.effects.set(key, effects)
  return effects
}

function playStop(truth: Truth, ids: readonly number[], isNow: boolean): Effects {
  const [real, visible] = [fork(truth.cluster), fork(truth.cluster)]
  if (!isNow) {
    heal(real)
    failingMs(real)
    return compare(real, ids)
  }
  const effects = compare(real, ids)
  if (!effects.losesQuorum && effects.extraMs.every((ms) => ms <= 0)) return effects
  // A cost counts only if it does not come from a fault that has no symptom.
  truth.repairLatentFaults(visible)
  const { extraMs, losesQuorum } = compare(visible, ids)
  return {
    extraMs: effects.extraMs.map((ms, row) => Math.min(ms, Math.max(0, extraMs[row] ?? 0))),
    losesQuorum: effects.losesQuorum && losesQuorum,
  }
}

function compare(untouched: Cluster, ids: readonly number[]): Effects {
  const stopped = fork(untouched)
  for (const id of ids) actOnBroker(stopped, 'stop', id)
  const [without, withStop] = [failingMs(untouched), failingMs(stopped)]
  return {
    extraMs: withStop.map((ms, row) => ms - (without[row] ?? 0)),
    losesQuorum: hasMajority(untouched) && !hasMajority(stopped),
  }
}

/** Long enough for a session to expire, an ISR to shrink, and the client's bound to pass after both. */
const horizonMs = 120_000

/** Plays the cluster on, and returns by row for how long writes fail. */
function failingMs(cluster: Cluster): readonly number[] {
  const failing = cluster.partitions.map(() => 0)
  for (let leftMs = horizonMs; leftMs > 0;) {
    step(cluster)
    const ms = cluster.isSettled ? leftMs : stepMs
    cluster.partitions.forEach(({ write }, row) => (failing[row] = (failing[row] ?? 0) + (write === 'ok' ? 0 : ms)))
    leftMs -= ms
  }
  return failing
}
