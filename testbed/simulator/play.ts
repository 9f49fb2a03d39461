/** Plays a story against the exporter, one second at a time, and returns the violations. */
import { Prng } from '../helpers/prng.ts'
import { bounds } from './bounds.ts'
import { Checker, type Violation } from './checker.ts'
import type { Exporter, Status } from './exporter.ts'
import { createCluster, nameOf, stepMs, type Cluster } from './kafka/cluster.ts'
import { isPlanned } from './kafka/operations.ts'
import { step } from './kafka/step.ts'
import { Operator } from './operator.ts'
import type { Act, Story } from './story.ts'
import { Truth } from './truth.ts'
import { Watch } from './watch.ts'

export interface PlayOptions {
  /** Skips polls and checks while nothing changes. A violation that this finds must be confirmed by an exact run. */
  readonly isCoarse?: boolean
  /** Skips the invariants, for a caller that only takes samples. */
  readonly skipsInvariants?: boolean
  /** Ends the story at the first violation with this signature. */
  readonly until?: string
  /** Gets one line for each second. */
  readonly trace?: (line: string) => void
  /** Is called at the seconds that no run skips, so that two builds are sampled alike. */
  readonly sample?: (truth: Truth, exporter: Exporter) => void
  /** Is called at every second that is not skipped. The story ends when it returns true. */
  readonly isOver?: (truth: Truth, exporter: Exporter) => boolean
}

/** In quiet times, a coarse run shows the exporter only every fourth second. Its facts stay valid for five. */
export const coarseStepMs = 4_000

/** The operator looks at the restart plan before these acts. */
const repairs: readonly Act['do'][] = ['roll', 'follow-steps', 'heal']

export async function play(story: Story, options: PlayOptions = {}): Promise<readonly Violation[]> {
  const { isCoarse = false, skipsInvariants = false, until, trace, sample, isOver } = options
  const cluster = createCluster(story)
  const random = new Prng(story.setup.timing ?? 0)
  const readAtMs = random.below(stepMs)
  const truth = new Truth(cluster)
  const watch = new Watch(truth, random, isCoarse)
  const operator = new Operator(truth, watch.exporters)
  const checker = new Checker(truth, isCoarse)

  const schedule = scheduleOf(story)
  const endsAt = Math.max(0, ...schedule.keys())
  // A plan makes the sources poll. Asking for one every second would hide their lag from the other invariants.
  const asksForPlan = (): boolean =>
    cluster.now === endsAt || (schedule.get(cluster.now + stepMs) ?? []).some((act) => repairs.includes(act.do))
  let actedAt = -Infinity
  try {
    watch.start(story.acts.some((act) => act.do === 'reload'))
    while (cluster.now < endsAt) {
      const acts = schedule.get(cluster.now + stepMs) ?? []
      for (const act of acts) {
        if (act.do === 'reload') watch.reload()
        else if (act.do === 'restart-exporter') watch.stop(act)
        else operator.perform(act, checker.status)
        truth.isAllPlanned &&= isPlanned(act)
        actedAt = cluster.now
      }
      operator.startStoppedBrokers()
      step(cluster)
      if (await watch.restartIfDue((restart) => checker.checkRestart(restart))) {
        checker.noteRestart()
        actedAt = cluster.now
      }
      const [{ pollers }, [exporter, fresh]] = [watch, watch.exporters]
      truth.observe(pollers.brokers.staleMinIsr)
      if (exporter === undefined) {
        checker.status = undefined
        trace?.(traceLine(cluster, acts))
        continue
      }
      pollers.beginSecond()
      const isSkipped = isCoarse && !checker.isWaiting && !asksForPlan() && canSkip(truth, actedAt)
      if (isSkipped) continue
      pollers.pollUntil(cluster.now + readAtMs)
      const isComparable = cluster.isCanaryWriting !== (story.setup.canary === true) && !operator.haveTurnsDiverged
      const plans = asksForPlan() ? await Promise.all(pollers.exporters.map((each) => each.restartPlan())) : []
      const check = (): void => {
        if (skipsInvariants) checker.status = exporter.status()
        else checker.check(exporter, isComparable ? fresh : undefined, plans)
        if (cluster.now % coarseStepMs === 0) sample?.(truth, exporter)
      }
      // Both exporters must judge at the same times.
      exporter.atOneInstant(() => (fresh === undefined ? check() : fresh.atOneInstant(check)))
      if ((until !== undefined && checker.violations.has(until)) || isOver?.(truth, exporter) === true) break
      trace?.(traceLine(cluster, acts, checker.status))
      if (operator.isBusy) await operator.requestTurns((question, answer) => checker.checkTurn(question, answer))
      pollers.pollUntil(cluster.now + stepMs - 1)
      for (const each of pollers.exporters) await each.tick()
    }
    checker.checkRestart(await watch.restartAtEnd())
  } catch (error) {
    checker.record('error', [String(error), error instanceof Error ? (error.stack ?? '') : ''])
  } finally {
    watch.close()
  }
  return [...checker.violations.values()]
}

/** A failure needs the bound for a stall to show. Any other change shows in a few seconds. */
export function canSkip({ cluster, writes }: Truth, actedAt: number): boolean {
  const { now, changedAt } = cluster
  const isShowing = writes.some(({ outcome, since }) => outcome !== 'ok' && now - since <= bounds.stallMs)
  return !isShowing && now - Math.max(changedAt, actedAt + stepMs) > 2 * stepMs && now % coarseStepMs !== 0
}

/** Time -> the acts that take effect in the second that begins then. */
export function scheduleOf({ acts }: Pick<Story, 'acts'>): ReadonlyMap<number, readonly Act[]> {
  const schedule = new Map<number, readonly Act[]>()
  let at = 0
  for (const { after, ...act } of acts) {
    at = Math.max(stepMs, at + after * stepMs)
    schedule.set(at, [...(schedule.get(at) ?? []), act])
  }
  return schedule
}

function traceLine({ now, brokers, partitions, quorumLeader }: Cluster, acts: readonly Act[], status?: Status): string {
  const processes = brokers.flatMap(({ id, process }) => (process === 'running' ? [] : [`${id} ${process}`]))
  const unhealthy = partitions
    .filter(({ write, isr, replicas }) => write !== 'ok' || isr.length < replicas.length)
    .map((p) => `${nameOf(p)} ${p.leader}/${p.isr.join('')} ${p.write}`)
  const kafka = [...(quorumLeader === undefined ? ['no quorum'] : []), ...processes, ...unhealthy].join(', ')
  const steps = status?.nextSteps.map(({ action, targets, reason }) => `${action} ${targets.join()} (${reason})`) ?? []
  const done = acts.map((act) => `${Object.values(act).join(' ')}! `).join('')
  const said = status === undefined ? 'the exporter is down' : `${status.level}: ${status.summary} ${steps.join('; ')}`
  return `${now / stepMs} s: ${done}${kafka} | ${said}`
}
