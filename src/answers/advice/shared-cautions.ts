/**
 * The cautions (sentences that say what the operator must not do) that several steps and alerts share, and the rule
 * that keeps a text from repeating them.
 */
import { brokers } from '../../model/text/text.ts'
import type { Situation } from '../../engine/situation.ts'
import { downReasonOf, isPortClosed } from '../../engine/subjects/brokers/brokers.ts'
import {
  cautionWithReason,
  isCaution,
  type Caution,
  type CautionScope,
  type Sentence,
} from '../../wording/sentences.ts'
import { currentAttempt } from '../../engine/questions/servers/exits.ts'
import type { Step } from '../../wording/step.ts'

/** For each scope, the narrower scopes whose cautions it makes needless. The relation is transitive. */
const replaces: Readonly<Record<CautionScope, readonly CautionScope[]>> = {
  all_servers: ['running_brokers', 'voters'],
  broker_starts: ['brokers_without_metadata'],
  brokers_without_metadata: ['running_brokers'],
  running_brokers: ['brokers_until_fixed'],
  brokers_until_fixed: ['brokers_until_in_sync'],
  brokers_until_in_sync: ['brokers_without_step'],
  brokers_without_step: ['any_stop_unasked'],
  any_stop_unasked: ['other_stop_unasked'],
  other_stop_unasked: [],
  voters: [],
  clients: ['consumers'],
  consumers: [],
}

function isBroader(scope: CautionScope, other: CautionScope): boolean {
  return replaces[scope].some((narrower) => narrower === other || isBroader(narrower, other))
}

/**
 * Drops each caution that an earlier or a broader caution already covers, whether that one is in `sentences` or in
 * `said`. Merges the cautions about keeping disks into one sentence.
 */
export function withEachCautionOnce<Each extends Sentence>(
  sentences: readonly Each[],
  said: readonly Caution[] = [],
): readonly Each[] {
  const all = [...said, ...sentences].filter(isCaution)
  const scopes = [...new Set(all.flatMap(({ scope }) => scope ?? []))]
  const disks = all.flatMap(({ disksOf = [] }) => disksOf)
  const seen = new Set(said.map(({ scope, text }) => scope ?? text))
  return sentences.flatMap((each) => {
    if (!isCaution(each)) return [each]
    const merged = each.disksOf === undefined ? each : { ...each, ...keepDisks(disks) }
    const { scope, text } = merged
    if (seen.has(scope ?? text) || (scope && scopes.some((other) => isBroader(other, scope)))) return []
    seen.add(scope ?? text)
    return [merged]
  })
}

export function keepDisks(ids: readonly number[]): Caution {
  const disksOf = [...new Set(ids)].sort((a, b) => a - b)
  const disks = disksOf.length === 1 ? `${brokers(disksOf)}'s disk` : `the disks of ${brokers(disksOf)}`
  return { ...cautionWithReason('change', `Keep ${disks}`, 'an empty one can lose acknowledged records'), disksOf }
}

export const noRestartWithoutQuorum = (names: string, isLost = true): Caution =>
  cautionWithReason(
    'stop',
    `Do not restart ${names}`,
    isLost ? 'no broker can start without the quorum' : 'brokers need a moment to recover after the quorum',
  )

/**
 * The brokers that may have a process that a restart would end. That includes those that hang, are starting or are cut
 * off.
 */
export function possiblyRunning(situation: Situation): readonly number[] {
  const { judgement } = situation
  return [...judgement.brokers].flatMap(([id, { session }]) =>
    !isPortClosed(downReasonOf(judgement, id)) ||
    currentAttempt(situation, 'broker', id) !== undefined ||
    session.sessionAlive === true
      ? [id]
      : [],
  )
}

/**
 * The object of a step's "Do not restart ...", such as "other brokers". It names no broker id, so that the sentence
 * stays true in an old alert.
 */
export function sparedBrokers({ beside }: Step, otherwise = 'brokers'): string {
  if (beside === 'restart') return 'other brokers'
  return beside === 'start' ? 'running brokers' : otherwise
}
