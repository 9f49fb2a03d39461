/** Invariant 2: the margin, may-stop, the restart plan and the steps agree on whether a server can go. */
import type { StopAnswer } from '../exporter.ts'
import { answersExporter } from '../wire/addresses.ts'
import type { Moment, Objection } from './invariant.ts'
import { stopActions } from './safe-yes.ts'

/** The reasons of docs/reference/api.md that say that partitions would lose their leader or their writes. */
const partitionReasons: readonly string[] = [
  'leaderless',
  'unwritable',
  'single-replica',
  'strict-min-isr',
  'offline-replicas',
]

function partitionReasonOf({ reasons }: StopAnswer): string | undefined {
  return reasons.find(({ reason }) => partitionReasons.includes(reason))?.reason
}

/**
 * Whether a turn is held according to both the status and the story. The story must agree, so that a turn which the
 * exporter never ends exempts nothing.
 */
function isTurnHeld(truth: Moment['truth'], { status: { turns } }: Moment['outputs']): boolean {
  return truth.turns.isAnyOpen && turns.some(({ isHeld }) => isHeld)
}

/** docs/status.md: "Tolerates 1 broker failure: whichever broker fails, every partition still accepts writes". */
export function* marginAgreesWithMayStop({ truth, outputs }: Moment): Iterable<Objection> {
  const { margin } = outputs.status
  // With a turn, may-stop counts servers as down that are still running.
  if (margin?.acksAll === undefined || isTurnHeld(truth, outputs)) return
  const up = outputs.brokers.filter(({ state }) => state === 'up')
  const answers = up.map(({ id }) => outputs.mayStop(`broker=${id}`))
  const refusal = answers.find((answer) => partitionReasonOf(answer) !== undefined)
  if (margin.acksAll >= 1 && refusal !== undefined)
    yield [`the margin tolerates a failure, may-stop says ${partitionReasonOf(refusal)}`, refusal.text]
  const isFree = ({ answer, reasons }: StopAnswer): boolean => answer === 'yes' && reasons.length === 0
  if (margin.acksAll === 0 && up.length === outputs.brokers.length && answers.every(isFree))
    yield ['the margin is 0, and every broker may stop', outputs.status.summary]
}

export function* seriesAgreeWithMayStop({ outputs }: Moment): Iterable<Objection> {
  for (const { id } of outputs.brokers.filter(({ state }) => state === 'up')) {
    const { answer, reasons, text } = outputs.mayStop(`broker=${id}`)
    const valueOf = (name: string): number | undefined => outputs.series.get(`${name}{broker="${id}"}`)
    const allowed = valueOf('broker_stop_allowed')
    if (allowed !== { yes: 1, no: 0, unknown: undefined }[answer])
      yield ['broker_stop_allowed differs from may-stop', `${allowed} for broker ${id}: ${text}`]
    const lost =
      (valueOf('broker_loss_leaderless_partitions') ?? 0) + (valueOf('broker_loss_unwritable_partitions') ?? 0)
    if (answer === 'yes' && reasons.length === 0 && lost > 0)
      yield ['may-stop says yes, the series name a loss', `${lost} partitions for broker ${id}: ${text}`]
  }
}

/** docs/reference/api.md: the plan has a `text` "if the first round must wait". */
export function* planAgreesWithMayStop({ truth, outputs }: Moment): Iterable<Objection> {
  const { steps: [first] = [], text } = outputs.plan
  // The plan needs facts that were just read, so it notices a failure sooner than a question to may-stop does.
  if (first === undefined || truth.cluster.now < truth.unnoticedUntil) return
  // Without a broker to ask, the plan lacks those facts, while an answer that takes no turn is provisional.
  const { cluster } = truth
  if (!cluster.brokers.some((each) => answersExporter(cluster, each))) return
  const query = [...first.brokers.map((id) => `broker=${id}`), ...first.accept.map((reason) => `accept=${reason}`)]
  const { answer, text: said } = outputs.mayStop(query.join('&'))
  if (text === undefined && answer !== 'yes') yield ['may-stop refuses the first round', `${first.text}: ${said}`]
  // The plan also needs a new response of the controller, which cannot come while no controller acts.
  if (text !== undefined && answer === 'yes' && cluster.now >= truth.noFailoverUntil)
    yield ['the first round waits, may-stop says yes', `${first.text}: ${text}`]
}

/** docs/may-stop.md, "What a yes means": may-stop allows a recommended stop "even if it interrupts writes". */
export function stepsAgreeWithMayStop(moment: Moment): Iterable<Objection> {
  return refusedStep(moment, [...partitionReasons, 'not-replicating'])
}

/** Apart from the other reasons, because may-stop also gives this one during an ordinary election. */
export function stepsAgreeOnFailover(moment: Moment): Iterable<Objection> {
  return refusedStep(moment, ['no-failover'])
}

function* refusedStep({ truth, outputs }: Moment, refusals: readonly string[]): Iterable<Objection> {
  const { nextSteps } = outputs.status
  const first = nextSteps.find(({ action }) => [...stopActions, 'start', 'resume', 'bring_back'].includes(action))
  // A later stop waits for the steps before it.
  if (first?.kind !== 'broker' || !stopActions.includes(first.action) || isTurnHeld(truth, outputs)) return
  const { reasons, text } = outputs.mayStop(`broker=${first.targets[0]}`)
  const refusal = reasons.find(({ reason, isAccepted }) => !isAccepted && refusals.includes(reason))
  if (refusal !== undefined)
    yield [`a step says ${first.action}, may-stop says ${refusal.reason}`, `${first.text} ${text}`]
}
