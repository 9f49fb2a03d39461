/** Compares `check` with a running exporter during the same lasting fault, for the simulator and the drills. */
import type { CheckResult } from '../src/commands/check/check-json.ts'

export type Verdict = Pick<CheckResult, 'level' | 'summary' | 'advice' | 'brief' | 'nextSteps'>
type Step = Verdict['nextSteps'][number]

/** `less`: without a history, `check` names less of the fault, but nothing that the exporter contradicts. */
export type Agreement = 'same' | 'less' | 'different'

/** The status' caveat about the age of the configs. `check` has just read the configs, so it lacks this caveat. */
const configAge = /, if min\.insync\.replicas has not changed in [^.]+/

export function firstWordsOf({ level, summary, advice, brief, nextSteps: [first] }: Verdict): string {
  const step = first === undefined ? 'no step' : `${first.action} ${first.targets.join()} (${first.reason})`
  return `${level}: ${summary.replace(configAge, '')} ${brief?.action ?? advice} [${step}]`
}

export function agreementOf(status: Verdict, check: Verdict): Agreement {
  if (firstWordsOf(status) === firstWordsOf(check)) return 'same'
  const [first] = check.nextSteps
  return isLevelCovered(status, check) && (first === undefined || isStepCovered(first, status)) ? 'less' : 'different'
}

function isLevelCovered(status: Verdict, check: Verdict): boolean {
  // A check warns of a high risk, which the status names beside its OK.
  if (status.level === 'ok') return check.level === 'ok' || (check.level === 'warning' && check.nextSteps.length === 0)
  if (check.level === 'ok' && isAboutPastFailures(status)) return true
  return check.level === status.level || check.level === 'unknown'
}

/**
 * Whether the status is only about a broker that works again after repeated failures. `check` has no history, so it
 * cannot see that.
 */
function isAboutPastFailures({ summary, nextSteps }: Verdict): boolean {
  return nextSteps.length === 0 && /^Serving, but broker \d+ has failed \d+ times in [^,]+$/.test(summary)
}

const recovers = ({ action }: Step): boolean => ['start', 'resume', 'bring_back'].includes(action)
const restoresQuorum = (step: Step): boolean => recovers(step) && ['quorum', 'no_failover'].includes(step.reason)

/**
 * Whether the exporter's steps cover a step of `check`. A step that only inspects something is harmless and always
 * passes. Any other must match one of the exporter's.
 */
function isStepCovered(step: Step, { nextSteps }: Verdict): boolean {
  if (step.action.startsWith('check_') || step.reason === 'out_of_sync') return true
  // Without a quorum, a check may know a combined node only by its controller's address.
  if (step.kind === 'controller' && restoresQuorum(step)) return nextSteps.some(restoresQuorum)
  const isAlike = (other: Step): boolean =>
    other.action === step.action || (recovers(step) && (recovers(other) || other.reason === 'starting'))
  return nextSteps.some((other) => isAlike(other) && other.targets.some((id) => step.targets.includes(id)))
}
