/**
 * Decides what to do about a log directory that is filling up or offline. The steps recommend a broker restart for an
 * offline directory, because Kafka retries such a directory only at startup. Brokers are restarted one at a time. A
 * restart is deferred if waiting would make it safer.
 */
import { maxIsrShrinkMs } from '../../engine/questions/brokers/failover-timing.ts'
import { stallCauses } from '../../engine/questions/partitions/stall-causes.ts'
import { logDirProblems } from '../../engine/questions/brokers/log-dirs.ts'
import type { Situation } from '../../engine/situation.ts'
import { canFailOverWithout } from '../../engine/questions/what-if/quorums.ts'
import { costsOfStopping } from '../../engine/questions/what-if/without.ts'
import type { DiskProblem } from '../../engine/subjects/brokers/disk-problem.ts'
import { failedDirAction, recoverBrokers } from './recovery.ts'
import type { ObjectionCause } from '../../engine/questions/what-if/objections.ts'
import { degradedAdvice, stopsBroker } from './replication-faults.ts'
import { brokerStep, type Action, type StepReason, type Step } from '../../wording/step.ts'
import { fillingSteps } from '../../wording/filling-steps.ts'

/** Why the restart of a broker with an offline log directory has to wait. */
export type Deferral =
  | { readonly until: 'failover_works' }
  /** Another member of an ISR may not work, and it is not known yet whether it does. */
  | { readonly until: 'others_replicate' }
  /**
   * `partitions` partitions need this broker until other replicas are in sync. The brokers in `down` must start first.
   * `faulty` is in the ISR, but does not replicate.
   */
  | {
      readonly until: 'in_sync'
      readonly partitions: number
      readonly down: readonly number[]
      readonly faulty?: number | undefined
    }
  | { readonly until: 'restarted'; readonly broker: number }

export interface DiskAdvice {
  readonly disk: DiskProblem
  readonly steps: readonly Step[]
  readonly deferral: Deferral | undefined
}

/** The advice for each log directory with a problem. */
export function diskAdvice(situation: Situation): readonly DiskAdvice[] {
  const all = logDirProblems(situation)
  const offlineOn = new Set(all.flatMap(({ broker, state }) => (state === 'filling' ? [] : [broker])))
  // Find the degraded broker that the steps stop, if any. It needs no restart for an offline log directory: it stays
  // down until it is repaired, and retries the directory when it starts.
  const stopped = degradedAdvice(situation).find(({ steps }) => steps.some(stopsBroker))?.broker
  const deferrals = deferralsOf(
    situation,
    [...offlineOn].filter((id) => id !== stopped),
    stopped,
  )
  return all.map((disk): DiskAdvice => {
    const { broker, path, state, error } = disk
    const step = (action: Action, reason: StepReason): Step => ({
      ...brokerStep(action, [broker], reason),
      detail: path,
    })
    if (state === 'filling') return { disk, steps: fillingSteps(situation, disk), deferral: undefined }
    const reason = state === 'full' ? 'disk_full' : 'disk_failed'
    const deferral = deferrals.get(broker)
    const starts = deferral?.until === 'in_sync' ? recoverBrokers(situation, deferral.down, 'down') : []
    const next = deferral === undefined && broker !== stopped ? [step('restart', reason)] : starts
    const repair = state === 'full' ? 'make_room' : failedDirAction(situation, broker, error)
    return { disk, steps: [{ ...step(repair, reason), error }, ...next], deferral }
  })
}

/** The advice for the offline log directories that stall writes. */
export function stallingDirs(situation: Situation): readonly DiskAdvice[] {
  const { logDirs } = stallCauses(situation)
  return diskAdvice(situation).filter(({ disk }) =>
    logDirs.some(({ broker, path }) => broker === disk.broker && path === disk.path),
  )
}

/** Lets at most one of these brokers restart now. For each of the others, returns the reason why it has to wait. */
function deferralsOf(
  situation: Situation,
  brokers: readonly number[],
  stopped: number | undefined,
): ReadonlyMap<number, Deferral> {
  const deferrals = new Map<number, Deferral>()
  let chosen = stopped
  for (const broker of brokers) {
    const deferral = deferralOf(situation, broker)
    if (deferral !== undefined) deferrals.set(broker, deferral)
    else if (chosen === undefined) chosen = broker
    else deferrals.set(broker, { until: 'restarted', broker: chosen })
  }
  return deferrals
}

/**
 * The objections to a stop (its costs) that defer a restart, because they go away when other replicas come back.
 * Waiting cannot help a partition that has no other replicas, or whose other replicas are all in offline log
 * directories. The objection for such a partition is not in this list, so it does not defer the restart.
 */
const avoidableCosts: readonly ObjectionCause[] = ['leaderless', 'unwritable', 'faulty_replica']

/**
 * The objections that defer a restart because another replica may not be working. A stall is such an objection only for
 * as long as Kafka needs to remove a faulty replica from the ISR. If this broker's directory still stalls writes after
 * that time, the restart is the cure.
 */
function uncertainCausesOf(situation: Situation, broker: number): readonly ObjectionCause[] {
  const { logDirs, lastedMs } = stallCauses(situation)
  const isCause = logDirs.some((disk) => disk.broker === broker) && lastedMs >= maxIsrShrinkMs(situation, broker)
  return isCause ? ['silent_replica'] : ['stalled', 'canary_failing', 'silent_replica']
}

function deferralOf(situation: Situation, broker: number): Deferral | undefined {
  if (!canFailOverWithout(situation, broker)) return { until: 'failover_works' }
  const all = costsOfStopping(situation, broker)
  const costs = all.filter(({ cause }) => avoidableCosts.includes(cause))
  if (costs.length === 0)
    return all.some(({ cause }) => uncertainCausesOf(situation, broker).includes(cause))
      ? { until: 'others_replicate' }
      : undefined
  const isDown = (id: number): boolean => situation.judgement.brokers.get(id)?.state === 'down'
  const down = new Set(costs.flatMap(({ missing = [] }) => missing.filter(isDown)))
  // Count the partitions that the restart would make leaderless or unwritable. Count those with a faulty replica only
  // if that is the only cost, because the same partition could otherwise be counted twice.
  const losses = costs.filter(({ cause }) => cause !== 'faulty_replica')
  const partitions = (losses.length > 0 ? losses : costs).reduce((sum, cost) => sum + (cost.partitions?.count ?? 0), 0)
  const faulty = costs.find(({ cause }) => cause === 'faulty_replica')?.brokers?.[0]
  return { until: 'in_sync', partitions, down: [...down].sort((a, b) => a - b), faulty }
}
