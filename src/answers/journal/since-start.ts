/**
 * Distinguishes what the exporter finds when it starts from what happens afterwards. A broker that died ten minutes
 * before a restart of the exporter must not be listed with the time of that restart.
 */
import { wallOf } from '../../model/time/instant.ts'
import type { State } from '../../engine/store.ts'
import { ifKnown } from '../../engine/subjects/partitions/health.ts'
import { seemsAvailable } from '../../engine/subjects/quorum/quorum.ts'
import { hasFreshData } from '../../engine/questions/freshness.ts'
import { wasProbed } from '../../engine/tracking/transitions.ts'
import type { ConditionName } from '../../engine/records/faults.ts'
import type { Entry, KindName } from './kinds.ts'

/**
 * For how long after the start an entry may describe an older state. Within this time every source has reported, and
 * stalls and degraded brokers that already existed have been detected.
 */
const startupMs = 60_000

type Fields = Entry['fields']

/** How to recognize the first observation of a state. */
interface Subject {
  /** Whether the previous state already said something about the subject. If so, the entry is a real change. */
  readonly wasKnown: (before: State, fields: Fields) => boolean
  /** When the fault began according to the state file, in Unix ms. */
  readonly since?: (after: State, fields: Fields) => number | undefined
  /** The entry reports a normal state, which is no news at the start. */
  readonly isNormal?: boolean
  /** An earlier entry of this kind shows that the fault is new, even if the state was unknown in between. */
  readonly opposite?: KindName
}

const sinceCondition =
  (...names: readonly ConditionName[]) =>
  ({ conditions, at }: State, { broker = '', kind = '' }: Fields): number | undefined => {
    const times = conditions
      .filter((state) => names.includes(state.condition) && state.broker === String(broker) && state.kind === kind)
      .flatMap(({ since, heldSince }) => since ?? heldSince ?? [])
    return times.length === 0 ? undefined : wallOf(Math.min(...times), at)
  }

function sinceFailure({ failovers }: State, { broker, address }: Fields): number | undefined {
  const id = String(broker ?? address)
  const members = failovers.records.flatMap((record) => (record.until === undefined ? record.members : []))
  return members.findLast((member) => member.id === id && member.backAt === undefined)?.lostAt
}

const wasAddressProbed = (before: State, { address }: Fields): boolean => wasProbed(before, String(address))
const werePartitionsKnown = ({ judgement: { health } }: State): boolean =>
  health !== undefined && ifKnown(health.leaderless + health.unreachableLeader, health) !== undefined
const quorumOf = ({ judgement }: State, { kind }: Fields) =>
  judgement.quorums.get(kind === 'kraft' ? 'kraft' : 'zookeeper')
const wasQuorumKnown = (before: State, fields: Fields): boolean =>
  seemsAvailable(quorumOf(before, fields)) !== undefined
const wasEnsembleRead = (before: State): boolean => hasFreshData(before, 'zookeeper')
/**
 * The `wasKnown` of a fault that takes time to detect. It always counts as new, unless the state file shows that it is
 * older than this process.
 */
const isDetectedLate = (): boolean => true

const lostQuorum: Subject = {
  wasKnown: wasQuorumKnown,
  since: sinceCondition('quorum_lost'),
  opposite: 'quorum_leader',
}

const subjects: Readonly<Partial<Record<KindName, Subject>>> = {
  cluster_answers: { wasKnown: ({ judgement }) => judgement.reachable !== undefined, isNormal: true },
  broker_answers: {
    wasKnown: (before, fields) =>
      wasAddressProbed(before, fields) && before.judgement.brokers.has(Number(fields['broker'])),
    isNormal: true,
  },
  controller: { wasKnown: ({ judgement }) => judgement.controller !== undefined, isNormal: true },
  quorum_leader: { wasKnown: wasQuorumKnown, isNormal: true },

  broker_silent: {
    wasKnown: wasAddressProbed,
    since: (after, fields) => sinceFailure(after, fields) ?? sinceCondition('broker_down')(after, fields),
  },
  zookeeper_silent: { wasKnown: wasEnsembleRead, since: sinceFailure },
  zookeeper_refuses: { wasKnown: wasEnsembleRead },
  controller_refuses: { wasKnown: (before) => hasFreshData(before, 'quorum') },
  no_controller: { wasKnown: ({ judgement }) => judgement.controller !== undefined },
  partitions_unavailable: { wasKnown: werePartitionsKnown, since: sinceCondition('leaderless', 'unreachable_leader') },
  partitions_wait: {
    // Known partitions count as knowledge of this subject too, because `partitions_unavailable` has then already
    // reported what the exporter found.
    wasKnown: (before) => before.judgement.awaited !== undefined || werePartitionsKnown(before),
    since: sinceCondition('leaderless'),
  },
  partitions_moving: { wasKnown: ({ judgement }) => judgement.moves !== undefined },
  quorum_lost: lostQuorum,
  quorum_lost_kafka_serves: lostQuorum,
  quorum_lost_not_needed: lostQuorum,
  quorum_without_margin: { wasKnown: (before, fields) => quorumOf(before, fields)?.failureMargin !== undefined },
  voters_absent: { wasKnown: wasQuorumKnown },
  writes_stalled: { wasKnown: isDetectedLate, since: sinceCondition('writes_stalled') },
  broker_degraded: { wasKnown: isDetectedLate, since: sinceCondition('broker_degraded') },
}

/**
 * The subjects that count as known if any earlier state knew them, and not only the previous one. They have no entry
 * while all is well, and a dying server can make them unknown just before the fault shows.
 */
const clusterWide: readonly (readonly [KindName, Fields])[] = [
  ...(['partitions_unavailable', 'partitions_wait', 'partitions_moving', 'no_controller'] as const).map(
    (name) => [name, {}] as const,
  ),
  ['voters_absent', { kind: 'kraft' }],
  ['quorum_without_margin', { kind: 'kraft' }],
  ['quorum_without_margin', { kind: 'zookeeper' }],
]

const subjectKey = (name: KindName, { kind }: Fields): string => [name, kind].join(' ')

export class StartupEntries {
  /** The subjects that have had an entry. Only the first entry about a subject can describe the state at the start. */
  readonly #seen = new Set<string>()
  /** Those of `clusterWide` that any earlier state knew. */
  readonly #onceKnown = new Set<string>()

  /** Sets `Entry.found` on the entries that describe the state at the start. */
  mark(entries: readonly Entry[], before: State, after: State): readonly Entry[] {
    const { startedAt } = after.judgement
    if (after.at.mono - startedAt > startupMs) return entries
    for (const [name, fields] of clusterWide)
      if (subjects[name]?.wasKnown(before, fields) === true) this.#onceKnown.add(subjectKey(name, fields))
    return entries.map((entry): Entry => {
      const { kind, fields } = entry
      const subject = subjects[kind]
      const keyOf = (name: KindName): string => [name, fields['broker'], fields['address'], fields['kind']].join(' ')
      if (subject === undefined || this.#seen.has(keyOf(kind))) return entry
      this.#seen.add(keyOf(kind))
      const since = subject.since?.(after, fields)
      if (since !== undefined && since < wallOf(startedAt, after.at)) return { ...entry, found: { since } }
      const wasSeenHealthy = subject.opposite !== undefined && this.#seen.has(keyOf(subject.opposite))
      return wasSeenHealthy || this.#onceKnown.has(subjectKey(kind, fields)) || subject.wasKnown(before, fields)
        ? entry
        : { ...entry, found: subject.isNormal === true ? 'normal' : 'undated' }
    })
  }
}
