/**
 * A doubt about brokers that became unreachable while clients were already affected. Not all of the impact can be taken
 * back then, so this keeps a second account, of only those who were affected before. It is not saved: after a restart
 * of the exporter, all of the impact stays counted.
 */
import { memoize } from '../model/memoize.ts'
import { nothingAffected, type AffectedByName, type OpenPeriod } from '../verdicts/ledger/account.ts'
import { ClientImpact, type Dating, type SavedImpact } from './client-impact.ts'
import { confirmationOf, nextDoubt, type Confirmation, type Doubt } from './confirmation.ts'
import { maxItems, type Loss, type Run } from './record.ts'
import type { Observed, Sample } from './sample.ts'

const limitedTo = memoize((affected: AffectedByName, before: AffectedByName) => {
  const open = new Map<string, OpenPeriod>()
  let count = 0
  for (const [name, period] of affected) {
    const earlier = before.get(name)
    if (earlier === undefined) continue
    const partitions = Math.min(period.partitions, earlier.partitions)
    open.set(name, { ...period, partitions })
    count += partitions
  }
  return { open, count }
})

export class OverlappingDoubt {
  /** The last sample before the doubt. */
  readonly before: Sample
  readonly impactIfRefuted: ClientImpact
  #doubt: Doubt
  readonly #runs = new Map<string, Run>()

  constructor(doubt: Doubt, before: Sample, impact: SavedImpact) {
    this.#doubt = doubt
    this.before = before
    this.impactIfRefuted = new ClientImpact(impact)
  }

  get from(): number {
    return this.#doubt.from
  }

  /** The runs of `impactIfRefuted` during the doubt, the oldest first. */
  get runs(): readonly Run[] {
    return [...this.#runs.values()]
  }

  observe(sample: Sample, dating: Dating): void {
    const unwritable = limitedTo(sample.unwritable, this.before.unwritable)
    const unreadable = limitedTo(sample.unreadable, this.before.unreadable)
    const groups = sample.groups && limitedTo(sample.groups, this.before.groups ?? nothingAffected).open
    const counts = {
      ...sample.counts,
      unwritable: unwritable.count,
      unreadable: unreadable.count,
      stalled_groups: groups?.size ?? 0,
    }
    const limited = { ...sample, unwritable: unwritable.open, unreadable: unreadable.open, groups, counts }
    this.impactIfRefuted.observe(limited, dating)
    if (this.#runs.size >= maxItems.periods) return
    for (const run of this.impactIfRefuted.latestRuns) this.#runs.set(`${run.severity} ${run.from}`, run)
  }

  /** A second failure is likely in a cluster that is failing, so only a Kafka that was seen to work refutes it. */
  judge(losses: readonly Loss[], sample: Sample, state: Observed): Exclude<Confirmation, 'improbable'> {
    if (sample.counts.quorum_lost > 0 || sample.counts.all_brokers_down > 0) return 'confirmed'
    this.#doubt = nextDoubt(this.#doubt, losses, state)
    const confirmation = confirmationOf(this.#doubt, losses, sample, state)
    return confirmation === 'improbable' ? 'probable' : confirmation
  }
}
