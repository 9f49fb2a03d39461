/** Quotes what a faulty server has logged. The quote may be noise, so it stands beside the check, and never replaces it. */
import { lifecycleOf } from '../../engine/questions/servers/exits.ts'
import type { Situation } from '../../engine/situation.ts'
import { repeatedErrorQuote, isRepeated } from '../../engine/subjects/repeated-errors.ts'
import { lifecycleKey, type ServerLifecycle } from '../../engine/subjects/server-lifecycle/lifecycle.ts'
import { serverText } from '../../model/records/turns.ts'
import { isRecovery } from './recovery.ts'
import type { StepWords } from '../../wording/step-words.ts'
import type { StepReason, Step } from '../../wording/step.ts'

type ServerKey = Pick<ServerLifecycle, 'kind' | 'id'>

/**
 * The repeated error of the first server that has one. One quote is enough to begin with, and servers that fail
 * together mostly log the same error.
 */
function firstRepeatedError(situation: Situation, servers: readonly ServerKey[]) {
  for (const server of servers) {
    const { line, leader } = situation.repeatedErrors?.get(lifecycleKey(server)) ?? {}
    if (line === undefined) continue
    const writer = leader === undefined ? serverText(server) : `its leader, broker ${leader},`
    const quote = repeatedErrorQuote(line)
    return { quote, sentence: `The log of ${writer} ${isRepeated(line) ? 'repeats' : 'has'}: ${quote}.` }
  }
  return undefined
}

/** Appends the quote to advice that is not a step. */
export function withQuote(advice: string, situation: Situation, servers: readonly ServerKey[]): string {
  const repeatedError = firstRepeatedError(situation, servers)
  return repeatedError === undefined ? advice : `${advice} ${repeatedError.sentence}`
}

/**
 * The step reasons that describe only a symptom, so that a quote from the log helps to find the cause. Every other
 * reason names a cause, or does not say that anything is wrong with the server.
 */
const symptoms: ReadonlySet<StepReason> = new Set([
  'not_writing',
  'not_replicating',
  'not_fetched_from',
  'isolated',
  'slow',
  'isr_flapping',
  'unstable',
  'restart_loop',
  'not_catching_up',
  'out_of_sync',
  'link',
  'stuck_replica',
  'isr_not_expanding',
  'stalled',
  'canary_failing',
  'not_serving',
  'no_new_connections',
  'not_registered',
  'cut_off',
  'no_majority',
  'starting',
  'start_failed',
  'short_lived',
  'start_interrupted',
  'quorum_timeout',
  'wait_overdue',
])

export function repeatedErrorOfStep(step: Step, situation: Situation) {
  const { kind, targets, reason, action, error } = step
  if (kind === 'topic') return undefined
  const servers = targets.flatMap(({ id }) => lifecycleOf(situation, kind, id) ?? [])
  const isUnexplained =
    isRecovery(step) && servers.every(({ state, outage }) => state !== 'cannot_start' && outage?.cause === undefined)
  const isSymptom = symptoms.has(reason) || isUnexplained || (kind === 'controller' && reason === 'catching_up')
  const hasOwnError = error !== undefined && reason !== 'quorum_timeout'
  // A restart or a settings check needs no quote. It follows a check of the same server, and that check has the quote.
  const isFollowUp = action === 'restart' || (action === 'check_settings' && reason !== 'start_interrupted')
  return isSymptom && !isFollowUp && !hasOwnError ? firstRepeatedError(situation, servers) : undefined
}

/** Adds the quote to a step's words. undefined if there is nothing to quote. */
export function withRepeatedError(words: StepWords, step: Step, situation: Situation): StepWords | undefined {
  const sentence = repeatedErrorOfStep(step, situation)?.sentence
  if (sentence === undefined) return undefined
  const { details = [] } = words
  // Put the quote after the sentence that advises the check. With `saidBy`, that sentence is in the details.
  return { ...words, details: 'saidBy' in words ? [...details, sentence] : [sentence, ...details] }
}
