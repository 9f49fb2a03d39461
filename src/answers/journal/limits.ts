/** Logs the limits that match nothing, once after the start and once after each change of the cluster's settings. */
import { unmatchedLimitText } from '../advice/limit-text.ts'
import type { GroupLimits } from '../../model/settings/group-limits.ts'
import type { State } from '../../engine/store.ts'
import { configuredLimits, unmatchedLimits } from '../../engine/questions/groups/unmatched-limits.ts'
import { entry, type Entry } from './kinds.ts'

const polledAt = ({ sources }: State): number | undefined => sources.get('groups')?.lastSuccess?.mono

export class LimitsJournal {
  #ready: GroupLimits | undefined
  #checked: GroupLimits | undefined

  entries(before: State, after: State): readonly Entry[] {
    if (configuredLimits(after) === this.#checked || polledAt(after) === polledAt(before)) return []
    const unmatched = unmatchedLimits(after)
    // Wait for the second poll of the groups. Only that one is sure to have begun with all brokers known, and with the
    // filters of a reload.
    const wasReady = this.#ready === configuredLimits(after)
    this.#ready = unmatched && configuredLimits(after)
    if (unmatched === undefined || !wasReady) return []
    this.#checked = configuredLimits(after)
    return unmatched.map((limit) => entry('limit_unmatched', { entry: limit.entry, detail: unmatchedLimitText(limit) }))
  }
}
