/** Applies what the checks declare about brokers that are about to fail, or may be. */
import { checkStops } from '../../checks/all.ts'
import type { Objection, PremiseResult, StopQuestion } from '../../engine/questions/what-if/objections.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Stop } from '../../model/records/turns.ts'

/** For each check whose `rule` names brokers that remain after the stop: those brokers, and the check's words. */
function remainingBy(rule: 'failing' | 'mayFail' | 'unchecked', situation: Situation, stop: Stop) {
  return checkStops.flatMap(({ reason, [rule]: declared }) => {
    const brokers = [...new Set(declared?.brokers(situation))].filter((id) => !stop.brokers.has(id))
    if (declared === undefined || brokers.length === 0) return []
    if (rule === 'failing') brokers.sort((a, b) => a - b)
    const { text, todo } = declared
    return [{ reason, brokers, sentence: { text: text(brokers), ...(todo !== undefined && { todo }) } }]
  })
}

export function failingObjections(situation: Situation, stop: Stop): readonly Objection[] {
  return remainingBy('failing', situation, stop).map((found) => ({ ...found, cause: 'about_to_fail' }))
}

/**
 * Adds the remaining brokers that a check cannot judge yet, as in the first minutes after our start. If one of them may
 * be about to fail, the answer is not known. Otherwise the answer says what was not checked.
 */
export function withUnknownFailures(
  { situation, stop, running }: StopQuestion,
  faults?: PremiseResult,
): PremiseResult | undefined {
  if (running.size === 0 || faults?.objections.length !== 0) return faults
  const objections = remainingBy('mayFail', situation, stop).map((found): Objection => ({
    ...found,
    cause: 'may_fail',
  }))
  if (objections.length > 0) return { objections }
  const [first, ...others] = remainingBy('unchecked', situation, stop).map(({ sentence }) => sentence)
  if (first === undefined) return faults
  return { objections: [], assumption: { ...first, text: [first, ...others].map(({ text }) => text).join('; ') } }
}
