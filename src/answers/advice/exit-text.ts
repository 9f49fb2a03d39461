/** The sentences for what a server logged before it exited or lost a log directory. */
import { surveyOf } from '../../engine/questions/what-if/start-order.ts'
import { idsOf, type Step } from './recovery.ts'
import { keepDisks } from './shared-cautions.ts'
import { directoryText, plainAction, targetsText, type Words } from './step-words.ts'

/** Quotes the exception, which an operator can search for if the step's own words do not help. */
export function loggedErrorText(step: Step): string | undefined {
  const { error, hasStartFailed } = step
  const quote = error === undefined ? '' : `: "${error}"`
  if (step.reason === 'start_interrupted') return `A signal ended the last start of ${targetsText(step)}.`
  if (hasStartFailed === true && step.reason !== 'pod_waiting')
    return `The last start of ${targetsText(step)} failed${quote}.`
  return error === undefined ? undefined : `The log of ${targetsText(step)} says${quote}.`
}

/** The likely causes, for a step that quotes no error. Beside a quoted error, guesses would only lead away from it. */
const withoutLoggedError = [
  'Search the log for LogDirFailureChannel.',
  'Likely causes: deleted files, wrong permissions, a lost mount, a full disk (see df) or a broken one (see dmesg).',
]

export const failedDirWords: Words = (step, situation) => {
  const server = targetsText(step)
  if (step.action === 'repair')
    return {
      clause: `recover the data on the failed disk of ${server} (an empty disk would lose records)`,
      cautions: [],
    }
  if (step.action !== 'check_broker') return plainAction(step)
  const { lastCopies } = surveyOf(situation)
  const holders = idsOf(step).filter((id) => lastCopies.has(id))
  const { detail = '', error } = step
  const directory = error?.includes(detail) === true ? '' : directoryText(detail)
  return {
    clause: `find and fix the cause of the failed log directory of ${server}${directory}`,
    details: error === undefined ? withoutLoggedError : [],
    cautions: holders.length === 0 ? [] : [keepDisks(holders)],
  }
}

/** The JVM also throws an OutOfMemoryError for these limits of the operating system, which more memory does not lift. */
const limits: readonly (readonly [RegExp, string])[] = [
  [/Map failed/, 'vm.max_map_count'],
  [/native thread/, 'the thread limit (ulimit -u, pids.max)'],
]

export const outOfMemoryWords: Words = (step) => {
  const [, limit] = limits.find(([pattern]) => pattern.test(step.detail ?? '')) ?? []
  const server = targetsText(step)
  return { clause: limit === undefined ? `give ${server} more memory` : `check ${limit} for ${server}`, cautions: [] }
}
