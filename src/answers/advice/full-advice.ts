/**
 * The next steps of the whole cluster with their cautions (what the operator must not do), as one text that is safe to
 * follow with nothing else at hand. A shorter form leaves out whole steps from the end. It never cuts a sentence or a
 * command, and keeps the cautions.
 */
import { brokers } from '../../model/text/text.ts'
import { shownFaults } from '../../engine/tracking/faults/faults.ts'
import type { Situation, Watched } from '../../engine/situation.ts'
import { obstaclesOf } from './cautions.ts'
import { cautionsOfProblem, nextSteps, problemsOf } from './next-steps.ts'
import { wordsOf } from './reasons.ts'
import { startsBrokers } from './recovery.ts'
import {
  caution,
  sentence,
  textOf,
  textWithoutCommands,
  withoutReason,
  type Caution,
  type Sentence,
} from '../../wording/sentences.ts'
import { copyFirstText, keepDiskText } from './start-text.ts'
import { runningText } from './step-text.ts'
import { withEachCautionOnce } from './shared-cautions.ts'
import { cautionsOfAlerts } from './alert-cautions.ts'
import type { Step } from '../../wording/step.ts'

/**
 * The default length limit of brief advice. It leaves room for the problem in the 1,024 characters of a PagerDuty
 * summary.
 */
const maxNotificationAdvice = 600
const maxBriefSteps = 6
const maxBrokerCautions = 5

/** The cautions that an output has to add if it words only the steps `shown` out of `steps`. */
export function cautionsBeside(
  situation: Situation,
  shown: readonly Step[],
  steps = nextSteps(situation),
): readonly Caution[] {
  const problems = problemsOf(situation)
  const ofSteps = (some: readonly Step[]) => some.flatMap((step) => wordsOf(step, situation).cautions)
  const omitted = steps.filter((step) => !shown.includes(step))
  const all = [
    ...copyFirstText(omitted.filter(startsBrokers), situation),
    ...keepDiskText(omitted, situation),
    // Include each problem's own steps. The next steps omit the wait for a server that also has an action, but the
    // caution of that wait still applies.
    ...ofSteps([...steps, ...problems.flatMap((problem) => problem.steps)]).filter(({ withStep }) => withStep !== true),
    ...obstaclesOf(situation, steps),
    ...problems.flatMap((problem) => cautionsOfProblem(situation, problem)),
  ]
  return bounded(withEachCautionOnce(all, ofSteps(shown)))
}

/**
 * Merges the cautions about single brokers beyond the first few into one sentence, because each of a hundred brokers
 * can have one.
 */
function bounded(cautions: readonly Caution[]): readonly Caution[] {
  const merged = cautions.filter(({ broker }) => broker !== undefined).slice(maxBrokerCautions)
  if (merged.length === 0) return cautions
  const ids = [...new Set(merged.flatMap(({ broker }) => broker ?? []))]
  return [
    ...cautions.filter((each) => !merged.includes(each)),
    caution('stop', `Do not stop or restart ${brokers(ids)} yet.`),
  ]
}

/** The steps `shown` as running text, with the cautions of all `steps`. */
export function adviceWithCautions(situation: Situation, shown: readonly Step[], steps = shown): readonly Sentence[] {
  return withEachCautionOnce([...runningText(shown, situation), ...cautionsBeside(situation, shown, steps)])
}

interface Brevity {
  readonly maxLength?: number
  readonly steps?: readonly Step[]
  readonly omitsReasons?: boolean
  /** The cautions besides those of the steps. By default, those of the alerts. */
  readonly cautions?: readonly Caution[]
  /** Says where the omitted steps are. */
  readonly pointer?: string
}

/**
 * Whether there is advice for the cluster. While the exporter is denied access, it cannot know whether the brokers need
 * anything.
 */
export function hasClusterAdvice(situation: Watched): boolean {
  return (
    problemsOf(situation).length > 0 &&
    shownFaults(situation, ['no_access']).every(({ detail }) => detail.isTotalOutage)
  )
}

/**
 * The first steps and the cautions as one text. It exceeds `maxLength` only if the first step and the cautions do.
 * Empty if there is nothing to do.
 */
export function briefAdviceOf(
  situation: Watched,
  {
    maxLength = maxNotificationAdvice,
    steps = nextSteps(situation),
    omitsReasons = false,
    cautions,
    pointer = 'The status page has the further steps.',
  }: Brevity = {},
): string {
  if (!hasClusterAdvice(situation)) return ''
  const first = steps[0] && wordsOf(steps[0], situation)
  const opening = first && 'saidBy' in first && first.saidBy === 'forecast' ? [first.instruction] : []
  for (let kept = Math.min(steps.length, maxBriefSteps); ; kept--) {
    const shown = steps.filter((step, i) => i < kept || isOnlyCaution(step, situation))
    const more = shown.length < steps.length ? [pointer] : []
    const advice = [...adviceWithCautions(situation, shown, steps), ...(cautions ?? cautionsOfAlerts(situation))]
    const whole = [...opening, ...withEachCautionOnce(advice), ...more].map(sentence)
    const sentences = omitsReasons ? whole.map(withoutReason) : whole
    const [full, plain] = [textOf(sentences), textWithoutCommands(sentences)]
    if (full.length <= maxLength) return full
    if (plain.length <= maxLength || kept <= 1) return plain
  }
}

/** A wait is rounded up to a multiple of this, which covers ZooKeeper's default session timeout. */
const steadyWaitSeconds = 25

/** `briefAdviceOf` without countdowns, for a metric label, where each new text is a new series. */
export function steadyAdviceOf(situation: Watched, brevity: Omit<Brevity, 'steps'> = {}): string {
  const steps = nextSteps(situation).map(({ notBefore, ...step }): Step => {
    if (notBefore === undefined || step.action === 'wait') return step
    return { ...step, notBefore: Math.ceil(notBefore / steadyWaitSeconds) * steadyWaitSeconds }
  })
  return briefAdviceOf(situation, { ...brevity, steps })
}

/**
 * Whether a step's text consists only of cautions. Cautions are always shown, so leaving out the step would save
 * nothing.
 */
function isOnlyCaution(step: Step, situation: Situation): boolean {
  const words = wordsOf(step, situation)
  if ('clause' in words || words.details !== undefined) return false
  return words.saidBy !== undefined || words.cautions.some((each) => each === words.instruction)
}
