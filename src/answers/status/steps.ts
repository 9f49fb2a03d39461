/** The next steps of the status, each with its instruction and its reason, and the advice that they leave unsaid. */
import type { OptionName } from '../../model/text/option-names.ts'
import { obstaclesOf } from '../advice/cautions.ts'
import { cautionsBeside } from '../advice/full-advice.ts'
import { nextSteps } from '../advice/next-steps.ts'
import type { Step } from '../advice/recovery.ts'
import { textOf, unsaid } from '../advice/sentences.ts'
import { runningText, sentencesOf } from '../advice/step-text.ts'
import type { State } from '../../engine/store.ts'
import type { TypedFinding } from './finding.ts'
import { partsOfWhy, type Status, type StepStatus } from './status-json.ts'

const maxSteps = 20

/** `headline` is the finding that makes the headline, if there is one. */
export function stepsOf(
  state: State,
  headline: TypedFinding | undefined,
  option: OptionName,
): Pick<Status, 'nextSteps' | 'adviceBesideSteps'> {
  const steps = nextSteps(state)
  const listed = sentencesOf(steps.slice(0, maxSteps), state, option).map(
    ({ step, instruction, explanations, precautions }): StepStatus => {
      const { action, kind, targets, needed, reason, notBefore } = step
      const cautions = [...precautions, ...obstaclesOf(state, [step])]
      return {
        action,
        kind,
        targets: targets.map(({ id }) => id),
        needed,
        reason,
        notBeforeSeconds: notBefore,
        text: instruction.text,
        why: textOf([...explanations, ...cautions]),
        [partsOfWhy]: { explanations, precautions: cautions },
      }
    },
  )
  return {
    nextSteps: listed,
    adviceBesideSteps: headline === undefined ? '' : adviceBeside(state, steps, headline, option),
  }
}

/**
 * Removes from the advice what the listed steps say. What remains are warnings such as "Do not restart running brokers",
 * and the steps that the list omits, such as the wait for the failover of a broker that also has to be started.
 */
function adviceBeside(
  state: State,
  all: readonly Step[],
  { advice, steps = [] }: TypedFinding,
  option: OptionName,
): string {
  if (steps.length === 0) return advice
  const listed = all.slice(0, maxSteps)
  const isListed = (step: Step): boolean =>
    listed.some(({ action, reason }) => action === step.action && reason === step.reason)
  const omitted = steps.filter((step) => !isListed(step))
  // The list has the steps of all problems, so it needs the cautions of all.
  const cautions = unsaid(cautionsBeside(state, [...listed, ...omitted], all), obstaclesOf(state, listed))
  return textOf([...runningText(omitted, state, option), ...cautions])
}
