/** The progress of planned work: an upgrade, a reassignment, a new broker. The types are part of the public JSON. */
import { emptyBrokers, reassignmentProgress } from '../../engine/questions/partitions/reassignment-progress.ts'
import { brokerVersions, unfinalizedUpgrade, type Unfinalized } from '../../engine/questions/servers/versions.ts'
import type { State } from '../../engine/store.ts'
import { naturalOrder } from '../../model/text/natural-order.ts'
import { brokers, bytesText, capitalize, count, durationText } from '../../model/text/text.ts'
import type { Wording } from '../../wording/sentences.ts'

export interface VersionStatus {
  readonly version: string
  readonly brokers: readonly number[]
}

/** The oldest version first. undefined if no broker's version is known. */
export function versionsOf(state: State): readonly VersionStatus[] | undefined {
  const versions = [...Map.groupBy([...brokerVersions(state)], ([, version]) => version)]
    .map(([version, same]) => ({ version, brokers: same.map(([id]) => id) }))
    .sort((a, b) => naturalOrder(a.version, b.version))
  return versions.length === 0 ? undefined : versions
}

export function mixedVersionsText(state: State): Wording | undefined {
  const versions = versionsOf(state) ?? []
  if (versions.length < 2) return undefined
  const unknown = [...state.judgement.brokers.keys()].filter((id) => !brokerVersions(state).has(id))
  const parts = [...versions, ...(unknown.length === 0 ? [] : [{ version: 'not known', brokers: unknown }])]
  return {
    text: `Brokers run different Kafka versions: ${parts.map((each) => `${each.version} on ${brokers(each.brokers)}`).join('; ')}.`,
  }
}

export interface UnfinalizedStatus extends Unfinalized {
  readonly text: string
  readonly advice: string
}

export function unfinalizedOf(state: State): UnfinalizedStatus | undefined {
  const found = unfinalizedUpgrade(state)
  if (found === undefined) return undefined
  const { setting, value, supported, brokers: ids } = found
  const how =
    setting === 'metadata.version' ? 'raise it with kafka-features.sh upgrade' : 'raise it with a rolling restart'
  return {
    ...found,
    text: `The upgrade is not finalized: ${setting} is ${value}, and ${brokers(ids)} ${ids.length === 1 ? 'supports' : 'support'} ${supported}.`,
    advice: `Once all servers run the new release, and if you will not downgrade, ${how}. That usually cannot be undone.`,
  }
}

export interface ReassignmentStatus {
  readonly partitions: number
  /** The brokers that receive new replicas. */
  readonly to: readonly number[]
  readonly bytesLeft?: number | undefined
  /** Absent unless the copying has a steady rate. */
  readonly endsAt?: string | undefined
  readonly text: string
}

export function reassignmentOf(state: State): ReassignmentStatus | undefined {
  const progress = reassignmentProgress(state)
  if (progress === undefined) return undefined
  const { partitions, to, bytesLeft, endsAt } = progress
  const where = to.length === 0 ? '' : ` to ${brokers(to)}`
  const left = bytesLeft === undefined || bytesLeft === 0 ? '' : `, with about ${bytesText(bytesLeft)} left to copy`
  const end =
    endsAt === undefined
      ? ''
      : ` At the recent rate, it ends in about ${durationText(Math.ceil((endsAt - state.at.wall) / 10_000) * 10)}.`
  return {
    partitions,
    to,
    bytesLeft,
    endsAt: endsAt === undefined ? undefined : new Date(endsAt).toISOString(),
    text: `Kafka is reassigning ${count(partitions, 'partition')}${where}${left}.${end}`,
  }
}

export function emptyBrokersText(state: State): Wording | undefined {
  const ids = emptyBrokers(state)
  if (ids.length === 0) return undefined
  const [has, it] = ids.length === 1 ? ['has', 'it'] : ['have', 'them']
  return {
    text: `${capitalize(brokers(ids))} ${has} no partitions of your topics.`,
    advice: `Kafka moves no existing partition to a new broker. To use ${it}, reassign partitions.`,
  }
}
