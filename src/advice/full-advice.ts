/**
 * The next steps of the whole cluster with their cautions, as one text that is safe to follow with nothing else at hand.
 * A shorter form leaves out whole steps from the end. It never cuts a sentence or a command, and keeps the cautions.
 */
import type { Watched } from '../verdicts/faults/fault.ts'
import { shownFaults } from '../verdicts/faults/faults.ts'
import type { Situation } from '../verdicts/situation.ts'
import { cautionOf, obstaclesOf } from './cautions.ts'
import { withoutCommands } from './commands.ts'
import { nextSteps, problemsOf } from './next-steps.ts'
import type { Reason, Step } from './recovery.ts'
import { adviceOf, waitInstructionOf } from './step-text.ts'

/** Leaves room for the problem in the 1,024 characters of a PagerDuty summary. */
const maxNotificationAdvice = 600
const maxBriefSteps = 6
/** Each broker can have a caution of its own. They come in the order of the steps, after those for the whole cluster. */
const maxCautions = 5

/** The steps whose sentences forbid something. */
const forbidding: ReadonlySet<Reason> = new Set([
  'unclean_election',
  'catching_up',
  'out_of_sync',
  'cut_off',
  'znodes_lost',
  'not_electing',
])

export function cautionsOf(situation: Situation): readonly string[] {
  const all = problemsOf(situation).flatMap((problem) => cautionOf(situation, problem) ?? [])
  return [...new Set(all)].slice(0, maxCautions)
}

export function fullAdviceOf(situation: Situation): string {
  const steps = nextSteps(situation)
  return withCautions(adviceOf(steps, situation), steps, situation)
}

/** Exceeds `maxLength` only if the first step and the cautions do. Empty if there is nothing to do. */
export function briefAdviceOf(
  situation: Watched,
  maxLength = maxNotificationAdvice,
  steps = nextSteps(situation),
): string {
  // Without access, the exporter cannot know whether the brokers need anything.
  const hasNoAccess = (): boolean => shownFaults(situation, ['no_access']).some(({ detail }) => !detail.isTotalOutage)
  if (problemsOf(situation).length === 0 || hasNoAccess()) return ''
  const opening = steps.slice(0, 1).flatMap((step) => waitInstructionOf(step) ?? [])
  for (let kept = Math.min(steps.length, maxBriefSteps); ; kept--) {
    const shown = steps.filter(({ reason }, i) => i < kept || forbidding.has(reason))
    const more = shown.length < steps.length ? ['The status page has the further steps.'] : []
    const text = [...opening, withCautions(adviceOf(shown, situation), steps, situation), ...more].join(' ')
    if (text.length <= maxLength) return text
    const plain = withoutCommands(text)
    if (plain.length <= maxLength || kept <= 1) return plain
  }
}

function withCautions(advice: string, steps: readonly Step[], situation: Situation): string {
  const obstacles = obstaclesOf(situation, steps).slice(0, maxCautions).join('')
  const unsaid = cautionsOf(situation).filter((caution) => !advice.includes(caution))
  return [`${advice}${obstacles}`, ...unsaid].join(' ').trim()
}
