/** Quotes what a faulty server keeps logging, in place of a guess. It is worded as a lead, and never as the cause. */
import { complaintOf } from '../../engine/questions/servers/complaints.ts'
import { lifeOf } from '../../engine/questions/servers/exits.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Life } from '../../engine/subjects/lives/life.ts'
import { serverText } from '../../model/records/turns.ts'
import { capitalize } from '../../model/text/text.ts'
import { isRecovery, type Action, type Reason, type Step } from './recovery.ts'
import type { StepWords } from './step-words.ts'

type Server = Pick<Life, 'kind' | 'id'>

/** One quote is enough to begin with, and servers that fail together mostly log the same. */
function firstComplaint(situation: Situation, servers: readonly Server[]) {
  for (const server of servers) {
    const quote = complaintOf(situation, server)
    if (quote === undefined) continue
    const name = serverText(server)
    return { quote, clause: `look into what ${name} keeps logging`, sentence: `The log of ${name} repeats: ${quote}.` }
  }
  return undefined
}

/** For advice that is no step. */
export function complaintAdvice(situation: Situation, servers: readonly Server[]): string | undefined {
  const complaint = firstComplaint(situation, servers)
  return complaint && `${capitalize(complaint.clause)}: ${complaint.quote}.`
}

/** These reasons are symptoms. The others name a cause, or say nothing about what is wrong with the server. */
const symptoms: ReadonlySet<Reason> = new Set([
  'not_writing',
  'not_replicating',
  'not_fetched_from',
  'isolated',
  'slow',
  'isr_flapping',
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
  'start_interrupted',
  'quorum_timeout',
])
/** For a symptom, these actions can only guess where to look. */
const guesses: ReadonlySet<Action> = new Set(['check_broker', 'check_network', 'repair'])

export function complaintOfStep(step: Step, situation: Situation) {
  const { kind, targets, reason, action, error } = step
  if (kind === 'topic') return undefined
  const servers = targets.flatMap(({ id }) => lifeOf(situation, kind, id) ?? [])
  const isUnexplained =
    isRecovery(step) && servers.every(({ state, outage }) => state !== 'cannot_start' && outage?.cause === undefined)
  const isSymptom = symptoms.has(reason) || isUnexplained || (kind === 'controller' && reason === 'catching_up')
  const hasOwnError = error !== undefined && reason !== 'quorum_timeout'
  // These follow a check of the same server, which has the quote.
  const isFollowUp = action === 'restart' || (action === 'check_settings' && reason !== 'start_interrupted')
  return isSymptom && !isFollowUp && !hasOwnError ? firstComplaint(situation, servers) : undefined
}

/** The cautions stay, and so does an action that is no guess. undefined if there is nothing to quote. */
export function withComplaint(words: StepWords, step: Step, situation: Situation): StepWords | undefined {
  const complaint = complaintOfStep(step, situation)
  if (complaint === undefined) return undefined
  const { clause, quote, sentence } = complaint
  const { details = [], cautions } = words
  // A connection limit logs no error, so that check stays.
  const isGuess = guesses.has(step.action) && step.reason !== 'no_new_connections'
  if (!isGuess) return { ...words, details: [sentence, ...details] }
  if ('clause' in words) return { clause, details: [sentence], cautions }
  // These details say how to recover once the error is fixed. The others are further guesses.
  const hasRemedy = step.reason === 'stuck_replica' || step.reason === 'isr_not_expanding'
  return { instruction: `${capitalize(clause)}: ${quote}.`, details: hasRemedy ? details : [], cautions }
}
