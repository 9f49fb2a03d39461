/**
 * Keeps a message from quoting a logged error twice. An alert's problem and the cluster's steps are each complete on
 * their own, so both may quote the same error.
 */
import { loggedErrorText } from '../../answers/advice/exit-text.ts'
import { nextSteps } from '../../answers/advice/next-steps.ts'
import type { StepReason } from '../../answers/advice/recovery.ts'
import type { State } from '../../engine/store.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { chatSafe } from './chat-safe.ts'
import { repeatedErrorOfStep } from '../../answers/advice/repeated-error-text.ts'

export interface StepQuote {
  /** The sentence of the step. */
  readonly sentence: string
  /** The logged words, as a problem would have them. */
  readonly words: string
}

/** The reasons for which a step's `detail` is the short form of the error. For other reasons it is a path or a port. */
const quotedInDetail: readonly StepReason[] = ['start_failed', 'fatal_error', 'wrong_setting', 'quorum_timeout']

export const stepQuotesOf = memoize((state: State): readonly StepQuote[] =>
  nextSteps(state).flatMap((step) => {
    const repeatedError = repeatedErrorOfStep(step, state)
    const sentence = repeatedError?.sentence ?? loggedErrorText(step)
    const words = repeatedError?.quote ?? (quotedInDetail.includes(step.reason) ? step.detail : step.error)
    if (sentence === undefined || words === undefined) return []
    return { sentence: chatSafe(sentence), words: chatSafe(words).replace(/\.$/, '') }
  }),
)

/**
 * Removes from `steps` the quotes that `problem` already has, for a text that shows both. The problem keeps the quote,
 * because a pager may show nothing else.
 */
export function withoutRepeatedQuotes(steps: string, problem: string, quotes: readonly StepQuote[] = []): string {
  return quotes
    .filter(({ words }) => problem.includes(words))
    .reduce((text, { sentence }) => text.replace(` ${sentence}`, ''), steps)
}
