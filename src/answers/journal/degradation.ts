/** Journal entries for stalled writes, failing canary writes, degraded brokers, stuck replicas and throttles. */
import { countIds } from '../../model/helpers/int-lists.ts'
import { brokers, list } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import type { DegradedReason } from '../../engine/subjects/brokers/degraded.ts'
import { wouldShowDegradation, wouldShowStalls, wouldShowStuckReplicas } from '../../engine/tracking/fault-ends.ts'
import type { Stalls } from '../../engine/subjects/partitions/stalls.ts'
import { canaryTopicOf } from '../../engine/questions/canary/results.ts'
import { entry, type Entry } from './kinds.ts'
import { faultOrEnd, LoggedState } from './logged-state.ts'

const maxTopics = 5

export class DegradationJournal {
  readonly #logged = new LoggedState()

  entries(state: State): readonly Entry[] {
    return [
      ...this.#stallEntries(state),
      ...this.#canaryEntries(state),
      ...this.#brokerEntries(state),
      ...this.#requestEntries(state),
      ...this.#stuckEntries(state),
      ...this.#throttleEntries(state),
    ]
  }

  /** Only the start and the end are logged, because the number of stalled partitions changes with every poll. */
  #stallEntries(state: State): readonly Entry[] {
    const { stalls } = state.judgement
    if (stalls === undefined) return []
    if (!this.#logged.hasChanged('stalls', faultOrEnd(stalls.rows.length > 0, wouldShowStalls(state)))) return []
    if (stalls.rows.length === 0) return [entry('writes_resumed', {})]
    return [entry('writes_stalled', { partitions: stalls.rows.length, topics: stalledTopics(stalls) })]
  }

  #canaryEntries({ judgement }: State): readonly Entry[] {
    const { canary } = judgement
    if (canary === undefined) return []
    const topic = canaryTopicOf(judgement)
    return [
      ...[...canary.failing]
        .filter(([broker, { cause }]) => this.#logged.hasChanged(`canary ${broker}`, cause))
        .map(([broker, { cause }]) => entry('canary_fails', { broker, cause, ...(topic !== undefined && { topic }) })),
      ...canary.verified
        .filter((broker) => !canary.failing.has(broker) && this.#logged.hasChanged(`canary ${broker}`, false))
        .map((broker) => entry('canary_works', { broker })),
    ]
  }

  #brokerEntries(state: State): readonly Entry[] {
    const { judgement } = state
    const { degradation } = judgement
    return [...judgement.brokers.keys()].flatMap((broker) => {
      const degraded = degradation?.brokers.get(broker)
      const reason = this.#logged.last(`degraded ${broker}`) as DegradedReason | undefined
      // A degraded broker that was stopped has not recovered. The entry follows when it is up again.
      const isEndProven = reason !== undefined && isRunning(state, broker) && wouldShowDegradation(state, reason)
      if (!this.#logged.hasChanged(`degraded ${broker}`, faultOrEnd(degraded?.reason, isEndProven))) return []
      if (degraded === undefined) return [entry('broker_not_degraded', { broker })]
      return [entry('broker_degraded', { broker, reason: degraded.reason, partitions: degraded.partitions })]
    })
  }

  #requestEntries(state: State): readonly Entry[] {
    return [...state.judgement.brokers].flatMap(([broker, { unanswered }]) => {
      const isOver = unanswered === undefined && isRunning(state, broker)
      if (!this.#logged.hasChanged(`request ${broker}`, faultOrEnd(unanswered?.isNoticed === true, isOver))) return []
      if (unanswered === undefined) return [entry('request_ended', { broker })]
      return [entry('request_unanswered', { broker, request: unanswered.subject })]
    })
  }

  #stuckEntries(state: State): readonly Entry[] {
    const { degradation, brokers: all } = state.judgement
    if (degradation === undefined) return []
    const links = degradation.links.filter(({ isFlapping }) => isFlapping !== true)
    const symptoms = [...links, ...degradation.replicas]
    // Do not log an end while a broker is degraded or not running. The symptoms also vanish when a degraded broker
    // explains them, or when their broker stops.
    const mayHideSymptoms = (id: number): boolean => degradation.brokers.has(id) || !isRunning(state, id)
    if (symptoms.length === 0 && (!this.#logged.last('stuck') || [...all.keys()].some(mayHideSymptoms))) return []
    const pairs = new Set(symptoms.map(({ follower, leader }) => `broker ${follower} from broker ${leader}`))
    const text = list([...pairs].sort())
    if (!this.#logged.hasChanged('stuck', faultOrEnd(text, wouldShowStuckReplicas(state)))) return []
    if (text === '') return [entry('replicas_not_stuck', {})]
    const replicas = links.reduce((sum, { partitions }) => sum + partitions, degradation.stuckReplicas ?? 0)
    return [entry('replicas_stuck', { replicas, links: text })]
  }

  #throttleEntries({ judgement: { degradation } }: State): readonly Entry[] {
    if (degradation === undefined || degradation.isOnlyFromProbes === true) return []
    const { throttle } = degradation
    if (!this.#logged.hasChanged('throttle', throttle !== undefined) || throttle === undefined) return []
    const followers = [...(throttle.replicas?.keys() ?? [])].sort((a, b) => a - b)
    return [entry('replication_throttled', { brokers: brokers(followers), topics: list(throttle.topics) })]
  }
}

/**
 * Whether a broker responds and is in the metadata. A response alone is not enough: a broker that shuts down still
 * responds for a moment after it has left the metadata.
 */
function isRunning({ judgement }: State, id: number): boolean {
  const broker = judgement.brokers.get(id)
  return broker?.state === 'up' && broker.isListed === true
}

/** `orders (2), bills (1), 3 more`, the topic with the most stalled partitions first. */
function stalledTopics({ layout, rows }: Stalls): string {
  const counts = [...countIds(rows.map((row) => layout.topicOf[row] ?? -1))].sort(([, a], [, b]) => b - a)
  const named = counts.slice(0, maxTopics).map(([topic, count]) => `${layout.topics[topic]?.name ?? ''} (${count})`)
  return [...named, ...(counts.length > maxTopics ? [`${counts.length - maxTopics} more`] : [])].join(', ')
}
