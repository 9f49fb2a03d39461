/** The steps and sentences for voters that keep exiting with the same error. */
import { exitingVoters, type ExitingVoter } from '../../engine/questions/quorum/exiting-voters.ts'
import { lifecycleOf } from '../../engine/questions/servers/exits.ts'
import type { Situation } from '../../engine/situation.ts'
import { quoteText } from '../../model/facts/log-errors.ts'
import { capitalize, list } from '../../model/text/text.ts'
import { metadataLogRepair } from './exit-text.ts'
import { byNumber, targetsText, type Words } from '../../wording/step-words.ts'
import type { Step, StepReason, StepTarget } from '../../wording/step.ts'

const nameOf = ({ kind, id }: ExitingVoter): string =>
  `${kind === 'zookeeper' ? 'ZooKeeper server' : 'controller'} ${id}`

/** One step for each error. A target has the same id as in any other step: its address, if the exporter probes it. */
export function exitingVoterSteps(situation: Situation): readonly Step[] {
  const targetOf = (voter: ExitingVoter): StepTarget => ({
    id: voter.address ?? String(voter.id),
    name: nameOf(voter),
  })
  return [...Map.groupBy(exitingVoters(situation), ({ error }) => error.kind).values()].flatMap((voters) =>
    voters.slice(0, 1).map(({ kind, error }): Step => ({
      action: 'repair',
      kind,
      targets: voters.map(targetOf),
      needed: voters.length,
      reason: 'keeps_exiting',
      // Replace the backticks in the quote, because they mark the exporter's own commands.
      error: quoteText(error).replaceAll('`', "'"),
    })),
  )
}

/** The reasons that describe only the point that an exiting voter has reached between a start and its next exit. */
const phases: readonly StepReason[] = [
  'quorum',
  'starting',
  'catching_up',
  'start_failed',
  'short_lived',
  'fatal_error',
]

/** Replaces the steps that would change with each start and exit of a voter with the step for its error. */
export function withExitingVoters(situation: Situation, steps: readonly Step[]): readonly Step[] {
  const repairs = exitingVoterSteps(situation)
  if (repairs.length === 0) return steps
  const replaced = steps.flatMap((step) => {
    const { kind, reason } = step
    if (kind === 'topic' || kind === 'broker') return [step]
    if (reason === 'no_majority') return repairs
    if (!phases.includes(reason)) return [step]
    const serverOf = (id: string): string => lifecycleOf(situation, kind, id)?.id ?? id
    const isRepairedBy = (repair: Step, { id }: StepTarget): boolean =>
      repair.kind === kind && repair.targets.some((target) => target.id === serverOf(id))
    // Without its node id, a target may be an exiting voter or another one. So its step stays, behind the repairs.
    if (step.targets.some(({ id }) => lifecycleOf(situation, kind, id)?.nodeId === undefined)) return [...repairs, step]
    const targets = step.targets.filter((target) => !repairs.some((repair) => isRepairedBy(repair, target)))
    if (targets.length === step.targets.length) return [step]
    // The other servers come first, because they may restore the quorum without a repair.
    return targets.length === 0
      ? repairs
      : [{ ...step, targets, needed: Math.min(step.needed, targets.length) }, ...repairs]
  })
  return [...new Set(replaced)]
}

export function exitingVotersText(situation: Situation): string {
  const names = exitingVoters(situation).map(nameOf)
  return `${capitalize(list(names))} ${names.length === 1 ? 'keeps' : 'keep'} exiting with a fatal error.`
}

export const keepsExitingWords: Words = (step, situation) => {
  const { details = [], cautions } = metadataLogRepair(step, situation)
  return {
    clause: `fix the fatal error of ${targetsText(step)}`,
    details: [...details, `Afterwards, start ${byNumber(step, 'it', 'them')} unless a supervisor does.`],
    cautions,
  }
}
