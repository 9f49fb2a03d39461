/** Invariant 17: each recorded change was an operator's act. No fault, and no restart of the exporter, records one. */
import type { ChangeKind } from '../../../src/model/records/changes.ts'
import { stepMs } from '../kafka/cluster.ts'
import type { Act } from '../story.ts'
import type { Moment, Objection } from './invariant.ts'
import { storyTimeOf } from '../wire/addresses.ts'

const reassignments = ['move', 'drain', 'set-replication-factor'] as const

/** The acts that can explain each kind. The model has none for the other kinds. */
const explainedBy: Readonly<Partial<Record<ChangeKind, readonly Act['do'][]>>> = {
  config: ['set-min-isr'],
  created: ['create-topic'],
  partitions_added: ['add-partition'],
  replicas_added: reassignments,
  replicas_removed: reassignments,
  added: ['add-broker'],
  removed: ['remove-broker', 'leave'],
  unregistered: ['unregister'],
  empty_disk: ['roll'],
  offsets_reset: ['reset-to-earliest'],
  // A consumer that starts and exits between two polls looks like a reset, and the sentence says so.
  offsets_jumped: ['reset-to-latest', 'reset-to-earliest', 'start-consumers'],
}

/** These happen at the moment of their act. The others can follow it much later, as the end of a reassignment does. */
const immediate: readonly ChangeKind[] = ['config', 'created', 'partitions_added', 'replicas_added', 'offsets_reset']

export function* changesWereActs({ truth, outputs }: Moment): Iterable<Objection> {
  for (const { subject, kind, key = '', from, until, items } of outputs.exporter.state.changes.entries) {
    // A broker without replicas that stops and starts looks like one that is removed and added again.
    const seemedRemoved = ({ name }: { readonly name: string }): boolean =>
      truth.chronicle.seemedRemoved.some(({ id, at }) => String(id) === name && at <= storyTimeOf(until))
    if (subject === 'broker' && (kind === 'removed' || kind === 'added') && items.every(seemedRemoved)) continue
    const what = `${subject} ${kind}`
    const detail = `${key} ${JSON.stringify(items)} between ${storyTimeOf(from)} and ${storyTimeOf(until)} ms`
    const acts = truth.acts.filter((act) => explainedBy[kind]?.includes(act.do) === true)
    if (acts.length === 0) yield [`a change without an act: ${what}`, detail]
    if (acts.length === 0 || truth.sight.hasClockStepped) continue
    const earliest = immediate.includes(kind) ? storyTimeOf(from) - stepMs : -Infinity
    if (!acts.some(({ at }) => at >= earliest && at <= storyTimeOf(until)))
      yield [`a change whose times miss its act: ${what}`, detail]
  }
}
