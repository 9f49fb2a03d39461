/**
 * Keeps a logged error from being quoted again and again. An alert's problem and the cluster's steps are each complete
 * on their own, so both may quote the same error, and all alerts of one outage have the same steps.
 */
import { loggedErrorText } from '../../answers/advice/exit-text.ts'
import { nextSteps } from '../../answers/advice/next-steps.ts'
import type { State } from '../../engine/store.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { alertingKinds, alertRules, type AlertSubject } from '../../engine/tracking/faults/alerts.ts'
import { faultsOf } from '../../engine/tracking/faults/faults.ts'
import { faultKinds } from '../../engine/tracking/faults/kinds.ts'
import { isFixedByNextSteps } from './alert-text.ts'
import { chatSafe } from './chat-safe.ts'
import { repeatedErrorOfStep } from '../../answers/advice/repeated-error-text.ts'
import type { Step, StepReason } from '../../wording/step.ts'

export interface StepQuote {
  /** The sentence of the step. */
  readonly sentence: string
  /** The logged words, as a problem would have them. */
  readonly words: string
  readonly step: Pick<Step, 'kind' | 'targets'>
}

/** The reasons for which a step's `detail` is the short form of the error. For other reasons it is a path or a port. */
const quotedInDetail: readonly StepReason[] = ['start_failed', 'fatal_error', 'wrong_setting', 'quorum_timeout']

export const stepQuotesOf = memoize((state: State): readonly StepQuote[] =>
  nextSteps(state).flatMap((step) => {
    const repeatedError = repeatedErrorOfStep(step, state)
    const sentence = repeatedError?.sentence ?? loggedErrorText(step)
    const words = repeatedError?.quote ?? (quotedInDetail.includes(step.reason) ? step.detail : step.error)
    if (sentence === undefined || words === undefined) return []
    return { sentence: chatSafe(sentence), words: chatSafe(words).replace(/\.$/, ''), step }
  }),
)

/**
 * Removes from `steps` the quotes that `problem` already has, for a text that shows both. The problem keeps the quote,
 * because a pager may show nothing else.
 */
export function withoutRepeatedQuotes(steps: string, problem: string, quotes: readonly StepQuote[] = []): string {
  return without(
    steps,
    quotes.filter(({ words }) => problem.includes(words)),
  )
}

/** Removes the quotes of other servers' logs from an alert's steps, unless this is the outage's leading alert. */
export function withoutOthersQuotes(steps: string, { name, labels }: AlertSubject, state: State): string {
  const quotes = stepQuotesOf(state)
  const leading = quotes.length === 0 ? undefined : leadingAlertOf(state)
  const hasLabel = ([label, value]: readonly [string, string]): boolean => labels[label] === value
  if (leading === undefined || (leading.name === name && Object.entries(leading.labels).every(hasLabel))) return steps
  const isOwn = ({ step: { kind, targets } }: StepQuote): boolean =>
    targets.some(({ id }) => id === labels[kind === 'broker' ? 'broker' : 'address'])
  return without(
    steps,
    quotes.filter((quote) => !isOwn(quote)),
  )
}

/**
 * Of the alerts that show the cluster's steps, the first that pages, or else the first of all. A fault that is still
 * within its wait does not count.
 */
const leadingAlertOf = memoize((state: State): AlertSubject | undefined => {
  const alerts = faultsOf(state, alertingKinds)
    .filter(({ holds, isOverdue }) => holds === true && isOverdue !== false)
    .map(({ kind, subject }) => ({ name: faultKinds[kind].alert.name, labels: subject }))
    .filter(({ name }) => isFixedByNextSteps(name))
  return alerts.find(({ name }) => alertRules[name].severity === 'critical') ?? alerts[0]
})

function without(steps: string, quotes: readonly StepQuote[]): string {
  return quotes.reduce((text, { sentence }) => text.replace(` ${sentence}`, ''), steps)
}
