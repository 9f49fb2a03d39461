/**
 * An unconfirmed failure of brokers while another fault affects clients. If the failure is refuted, only part of the
 * impact can be taken back. So this class keeps a second account, of the impact that does not depend on these brokers.
 * It is not saved: after a restart of the exporter, all of the impact stays counted.
 *
 * Example: topic A is offline from 0 s to 100 s. From 20 s to 60 s the exporter cannot reach the leader of topic B. If
 * that broker proves to have worked, the second account replaces the first: A keeps its 100 s, and B's 40 s are
 * dropped.
 */
import { memoize } from '../../model/helpers/memoize.ts'
import { offsetsTopic } from '../../model/facts/groups.ts'
import type { Confirmation } from '../../engine/records/failovers.ts'
import { isFinal } from '../../engine/tracking/failovers/confirmation.ts'
import { nothingAffected, type AffectedByName } from '../../engine/tracking/ledger/account.ts'
import type { CertainImpact } from './certain-impact.ts'
import { ClientImpact, type ImpactTiming, type SavedImpact } from './client-impact.ts'
import { confirmationOf, type UnconfirmedFailure } from './confirmation.ts'
import { maxItems, type ServerFailure, type ImpactRun } from './record.ts'
import type { ImpactSample } from './sample.ts'

const limitedTo = memoize(
  (affected: AffectedByName, before: AffectedByName): AffectedByName =>
    new Map([...affected].filter(([name]) => before.has(name))),
)

export class OverlappingUnconfirmedFailure {
  readonly impactIfRefuted: ClientImpact
  /** The topics that take no writes whether or not the failure proves real. */
  certainTopics = nothingAffected
  readonly #unconfirmed: UnconfirmedFailure
  readonly #groupsBefore: AffectedByName
  readonly #runs = new Map<string, ImpactRun>()

  constructor(unconfirmed: UnconfirmedFailure, impact: SavedImpact, groupsBefore = nothingAffected) {
    this.#unconfirmed = unconfirmed
    this.#groupsBefore = groupsBefore
    this.impactIfRefuted = new ClientImpact(impact)
  }

  get doubt(): UnconfirmedFailure {
    return this.#unconfirmed
  }

  /** The runs of `impactIfRefuted` during the unconfirmed failure, the oldest first. */
  get runs(): readonly ImpactRun[] {
    return [...this.#runs.values()]
  }

  observe(sample: ImpactSample, { unwritable, unreadable }: CertainImpact, timing: ImpactTiming): void {
    this.certainTopics = unwritable.open
    const isAnyCoordinatorFailing = this.#groupsBefore.size === 0 && unwritable.open.has(offsetsTopic)
    const groups = isAnyCoordinatorFailing
      ? sample.groups
      : sample.groups && limitedTo(sample.groups, this.#groupsBefore)
    const counts = {
      ...sample.counts,
      all_brokers_down: 0,
      unwritable: unwritable.count,
      unreadable: unreadable.count,
      stalled_groups: groups?.size ?? 0,
    }
    const limited = {
      ...sample,
      unwritable: unwritable.open,
      unreadable: unreadable.open,
      // The sample's partitions include those of the unconfirmed failure, unless the numbers are the same.
      offlineOf: unreadable.count === sample.counts.unreadable ? sample.offlineOf : undefined,
      isAllUnwritable: unwritable.count === sample.counts.unwritable && sample.isAllUnwritable,
      groups,
      counts,
    }
    this.impactIfRefuted.observe(limited, timing)
    if (this.#runs.size >= maxItems.periods) return
    for (const run of this.impactIfRefuted.latestRuns) this.#runs.set(`${run.severity} ${run.from}`, run)
  }

  /**
   * Whether the failure is real. It is never called improbable, because a second failure is likely in a failing
   * cluster. So its impact stays shown until it is refuted.
   */
  judge(failures: readonly ServerFailure[]): Confirmation {
    const confirmation = confirmationOf(this.#unconfirmed, failures)
    return isFinal({ confirmation }) ? confirmation : 'probable'
  }
}
