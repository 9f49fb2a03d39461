/**
 * The premise (safety check) of may-stop that the remaining replicas are replicating. An objection is a reason why the
 * check fails. The ISR does not prove replication: Kafka keeps a follower that copies nothing in the ISR for up to 45
 * s, or indefinitely while its partitions are idle, and may elect it leader.
 */
import { sharedLeadership } from '../../engine/questions/what-if/shared-isrs.ts'
import type { StopEffects } from '../../engine/questions/what-if/without.ts'
import { degradedAdvice } from '../advice/replication-faults.ts'
import { areLogEndsWithheld, isProgressKnown } from '../../engine/questions/partitions/stalled-writes.ts'
import {
  assumes,
  holds,
  type PremiseResult,
  type Objection,
  type StopQuestion,
} from '../../engine/questions/what-if/objections.ts'

export function areOthersReplicating(question: StopQuestion, { faultyReplica }: StopEffects): PremiseResult {
  const { situation, running } = question
  const isKnown = isProgressKnown(situation, running)
  const isUnreadable = !situation.sources.has('offsets') || areLogEndsWithheld(situation)
  const unknownProgress: Objection | undefined = isUnreadable || isKnown ? undefined : { cause: 'progress_unknown' }
  // Report both objections together. The caller can accept the one from `aboutToBeOnlyCopy`, so it must not hide the
  // other.
  const found = [aboutToBeOnlyCopy(question), faultyReplica ?? unknownProgress]
  const objections = found.filter((objection) => objection !== undefined)
  if (objections.length > 0) return { objections }
  return isKnown ? holds : assumes('offsets_unread')
}

/**
 * Objects to stopping a leader that its followers cannot fetch from, while its ISRs are still full. The leader may
 * shrink the ISRs to itself between the answer and the stop.
 */
function aboutToBeOnlyCopy({ situation, running }: StopQuestion): Objection | undefined {
  const advice = degradedAdvice(situation).find(
    ({ broker, obstacle }) => running.has(broker) && obstacle?.kind === 'soon_only_copy',
  )
  if (advice === undefined) return undefined
  const { broker } = advice
  const table = situation.judgement.partitions
  const partitions = table && sharedLeadership(table, broker)
  return partitions && { cause: 'soon_only_copy', brokers: [broker], partitions }
}
