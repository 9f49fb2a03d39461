/**
 * A doubt about unreachable brokers while another fault affects clients. Not all of the impact can be taken back then,
 * so this keeps a second account, of what does not depend on these brokers. It is not saved: after a restart of the
 * exporter, all of the impact stays counted.
 *
 * Example: topic A is offline from 0 s to 100 s. From 20 s to 60 s the exporter cannot reach the leader of topic B. If
 * that broker proves to have worked, the second account replaces the first: A keeps its 100 s, and B's 40 s are
 * dropped.
 */
import { memoize } from '../../model/helpers/memoize.ts'
import { offsetsTopic } from '../../model/facts/groups.ts'
import { nothingAffected, type AffectedByName } from '../../engine/tracking/ledger/account.ts'
import type { CertainImpact } from './certain-impact.ts'
import { ClientImpact, type Dating, type SavedImpact } from './client-impact.ts'
import { confirmationOf, type Confirmation, type Doubt } from './confirmation.ts'
import { maxItems, type Loss, type Run } from './record.ts'
import type { Sample } from './sample.ts'

const limitedTo = memoize(
  (affected: AffectedByName, before: AffectedByName): AffectedByName =>
    new Map([...affected].filter(([name]) => before.has(name))),
)

export class OverlappingDoubt {
  readonly impactIfRefuted: ClientImpact
  /** The topics that take no writes however the doubt ends. */
  certainTopics = nothingAffected
  readonly #doubt: Doubt
  readonly #groupsBefore: AffectedByName
  readonly #runs = new Map<string, Run>()

  constructor(doubt: Doubt, impact: SavedImpact, groupsBefore = nothingAffected) {
    this.#doubt = doubt
    this.#groupsBefore = groupsBefore
    this.impactIfRefuted = new ClientImpact(impact)
  }

  get doubt(): Doubt {
    return this.#doubt
  }

  /** The runs of `impactIfRefuted` during the doubt, the oldest first. */
  get runs(): readonly Run[] {
    return [...this.#runs.values()]
  }

  observe(sample: Sample, { unwritable, unreadable }: CertainImpact, dating: Dating): void {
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
    const limited = { ...sample, unwritable: unwritable.open, unreadable: unreadable.open, groups, counts }
    this.impactIfRefuted.observe(limited, dating)
    if (this.#runs.size >= maxItems.periods) return
    for (const run of this.impactIfRefuted.latestRuns) this.#runs.set(`${run.severity} ${run.from}`, run)
  }

  /** A second failure is likely in a cluster that is failing, so the impact stays shown until it is refuted. */
  judge(losses: readonly Loss[]): Exclude<Confirmation, 'improbable'> {
    const confirmation = confirmationOf(this.#doubt, losses)
    return confirmation === 'improbable' ? 'probable' : confirmation
  }
}
