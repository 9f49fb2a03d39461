/**
 * Builds the next steps of the status, the action on its first line, and the remaining advice that neither of them
 * contains.
 */
import type { OptionName } from '../../model/text/option-names.ts'
import { runbookPathOf } from '../../model/text/runbook-link.ts'
import { wordCount } from '../../model/text/text.ts'
import { obstaclesOf } from '../advice/cautions.ts'
import { justifiedBy } from '../advice/evidence.ts'
import { cautionsBeside } from '../advice/full-advice.ts'
import { firstWithHostsOf } from '../advice/host-steps.ts'
import { nextSteps } from '../advice/next-steps.ts'
import { isRecovery } from '../advice/recovery.ts'
import { isCaution, textOf, unsaid, withoutReason, type Sentence } from '../../wording/sentences.ts'
import { withEachCautionOnce } from '../advice/shared-cautions.ts'
import { stepHeadings } from '../advice/step-headings.ts'
import { adviceOf, runningText, sentencesOf, type StepSentences } from '../advice/step-text.ts'
import { unreachableHosts } from '../../engine/questions/servers/hosts.ts'
import type { State } from '../../engine/store.ts'
import { publicFinding, type Finding, type TypedFinding } from './finding.ts'
import { maxVerdictWords, type Brief, type Status, type StepStatus } from './status-json.ts'
import type { Step } from '../../wording/step.ts'
import { hostsOf } from '../../wording/step-words.ts'

const maxSteps = 20

type Worded = StepSentences & { readonly step: Step }

export function stepsOf(
  state: State,
  { summary, advice }: Pick<Status, 'summary' | 'advice'>,
  findings: readonly TypedFinding[],
  option: OptionName,
): Pick<Status, 'nextSteps' | 'adviceBesideSteps' | 'brief'> {
  const all = nextSteps(state)
  const listed = all.slice(0, maxSteps)
  const worded = sentencesOf(listed, state, option).map((each) => ({
    ...each,
    precautions: [...each.precautions, ...obstaclesOf(state, [each.step])],
  }))
  const problems = findings.filter(({ severity }) => severity !== 'note')
  const headline = problems.find(({ text }) => text === summary)
  const { steps = [] } = headline ?? {}
  const ownAdvice = steps.length === 0 ? advice : ''
  // The headline's steps that the list lacks, such as the wait for the failover of a broker that also has to be
  // started.
  const omitted = unlisted(steps, listed)
  // Add the cautions (what the operator must not do) of all problems, because the list has the steps of all problems.
  const cautions = unsaid(cautionsBeside(state, [...listed, ...omitted], all), obstaclesOf(state, listed))
  const remark = textOf([...runningText(omitted, state, option), ...cautions])
  const actions = ownAdvice === '' && worded.length > 0 ? firstActions(state, worded) : [ownAdvice]
  const action =
    [...actions, 'See the next steps.'].find((text) => wordCount(`${summary} ${text}`) <= maxVerdictWords) ?? ''
  return {
    nextSteps: worded.map(stepStatus),
    adviceBesideSteps: `${ownAdvice} ${remark}`.trim(),
    brief: {
      action,
      lead: action === ownAdvice ? '' : ownAdvice,
      steps: withEachThingOnce(worded),
      remark,
      also: problems.map(unsaidOf).filter(({ text }) => text !== ''),
    },
  }

  function unsaidOf(finding: TypedFinding): Finding {
    const { text, rest, steps: own = [] } = finding
    if (finding === headline) return publicFinding({ ...finding, text: rest ?? '', advice: '' })
    // Leave out the finding's own starts and waits. The list has the order in which to start servers, and a separate
    // "Start brokers 2 and 3" would blur it.
    const further = unlisted(own, [...listed, ...omitted]).filter((step) => !isRecovery(step) && step.action !== 'wait')
    const todo = own.length === 0 ? finding.advice : adviceOf(further, state, option)
    // Shorten the finding to its `rest` only if the headline covers it. In `check`, an uncertainty can replace that
    // headline, and the finding then keeps its whole text.
    const isCovered = rest !== undefined && headline?.rest !== undefined && todo === ''
    return publicFinding({ ...finding, text: isCovered ? rest : text, advice: todo })
  }
}

function unlisted(steps: readonly Step[], listed: readonly Step[]): readonly Step[] {
  return steps.filter((step) => !listed.some(({ action, reason }) => action === step.action && reason === step.reason))
}

function stepStatus({ step, instruction, explanations, precautions }: Worded): StepStatus {
  const { action, kind, needed, reason, notBefore: notBeforeSeconds } = step
  const targets = step.targets.map(({ id }) => id)
  const why = textOf([...explanations, ...precautions])
  return { action, kind, targets, needed, reason, notBeforeSeconds, text: instruction.text, why, ...sectionOf(step) }
}

function sectionOf({ action }: Step): Pick<StepStatus, 'runbook' | 'runbookPath'> {
  return { runbook: stepHeadings[action], runbookPath: runbookPathOf(stepHeadings[action]) }
}

/**
 * The candidates for the action on the first line, the best first. Nagios shows only that line, so an action includes
 * its cautions, or else points to them.
 */
function firstActions(state: State, worded: readonly Worded[]): readonly string[] {
  const [first] = worded
  if (first === undefined) return []
  const { step, instruction, explanations, precautions } = first
  const isForHosts = hostsOf(step).length > 0
  const action = isForHosts
    ? `Check ${unreachableHosts(state).length === 1 ? "the host's" : "the hosts'"} power and network.`
    : instruction
  const isRisky = justifiedBy[step.action] !== 'any'
  // If the action is a check of hosts, leave out the step's own precautions, because that check replaces no disk. It
  // still needs the general cautions, because it may start a broker.
  const own = isForHosts ? [] : precautions.filter((each) => isRisky || isCaution(each))
  const others = [...worded.flatMap((each) => each.precautions.filter(isCaution)), ...cautionsBeside(state, [])].filter(
    ({ withStep }) => withStep !== true,
  )
  const cautions = unsaid(withEachCautionOnce([...own, ...others], [instruction].filter(isCaution)), [instruction])
  // A bare "Wait for broker 2" would leave the reader to guess why.
  const why = step.reason === 'starting' ? explanations.slice(0, 1) : []
  return [textOf([action, ...why, ...cautions.map(withoutReason)]), textOf([action, 'Read the cautions below first.'])]
}

/**
 * Removes repetitions from the steps. The steps for the servers of one host are merged into one, and a caution stays
 * only with the first step that has it.
 */
function withEachThingOnce(worded: readonly Worded[]): Brief['steps'] {
  const steps = worded.map(({ step }) => step)
  const merged = Map.groupBy(worded, ({ step }) => firstWithHostsOf(step, steps))
  const said: Sentence[] = []
  return worded.flatMap(({ step, instruction, explanations }) => {
    const same = merged.get(step)
    if (same === undefined) return []
    const precautions = unsaid(withEachCautionOnce(same.flatMap((each) => each.precautions)), said)
    said.push(...precautions.filter(isCaution))
    return [{ text: instruction.text, why: textOf([...explanations, ...precautions]), ...sectionOf(step) }]
  })
}
