/** Decides whether a ZooKeeper cluster may begin its migration, by the conditions of Kafka 3.6 to 3.9. */
import { hiddenValue } from '../../../model/facts/controller-settings.ts'
import { probeResponsesOf, respondingAddresses } from '../../../model/facts/liveness.ts'
import type { Situation } from '../../situation.ts'
import { releaseIn } from './problems.ts'
import { compareSettings } from './settings.ts'

export type ReadinessConditionName =
  | 'brokers'
  | 'version'
  | 'latest_version'
  | 'known_bugs'
  | 'protocol_version'
  | 'log_dirs'
  | 'jbod'
  | 'broker_ids'
  | 'authorizer'
  | 'leftovers'
  | 'deletions'
  | 'controller_settings'

export interface ReadinessCondition {
  readonly name: ReadinessConditionName
  /** `advice`: Kafka allows the migration, but something needs attention. */
  readonly state: 'met' | 'advice' | 'unknown' | 'blocked'
  /** The brokers that are in this state. */
  readonly brokers: readonly number[]
}

type ReadinessState = ReadinessCondition['state']

const worstFirst: readonly ReadinessState[] = ['blocked', 'unknown', 'advice', 'met']
/** The default of reserved.broker.max.id. Kafka generates the ids above it. */
const maxReservedId = 1_000

const required = (isMet: boolean | undefined, otherwise: ReadinessState = 'blocked'): ReadinessState =>
  isMet === undefined ? 'unknown' : isMet ? 'met' : otherwise

/**
 * The condition that the controllers' settings match the brokers'. The readiness check runs before the controllers'
 * first start, so controllers that were not compared do not block it.
 */
export function settingsCondition(situation: Situation): ReadinessCondition {
  const { areBrokersRead, isComplete, needed, differences, harmful } = compareSettings(situation)
  const areEqual = isComplete && differences.length === 0 && !needed.some(({ values }) => values.includes(hiddenValue))
  const state = required(areBrokersRead ? areEqual : undefined, harmful.length > 0 ? 'blocked' : 'advice')
  return { name: 'controller_settings', state, brokers: [] }
}

export function readinessConditions(situation: Situation): readonly ReadinessCondition[] {
  const { view, judgement } = situation
  const responses = probeResponsesOf(view.liveness?.value)
  const addresses = respondingAddresses(view.knownBrokers, view.liveness?.value)
  const releaseOf = (id: number) => responses.get(addresses.get(id) ?? '')?.migration?.release
  const configOf = (id: number, key: string) => view.configs?.value.brokers.get(id)?.values.get(key)
  // A broker that denies the request lists no directory.
  const dirsOf = (id: number) =>
    view.disks?.value.brokers.get(id)?.length ? view.disks.value.brokers.get(id) : undefined
  const newest = [...addresses.keys()]
    .flatMap((id) => releaseOf(id) ?? [])
    .sort()
    .at(-1)
  const ofBrokers = (
    name: ReadinessConditionName,
    stateOf: (id: number) => ReadinessState,
    ids = [...addresses.keys()],
  ): ReadinessCondition => {
    const state = worstFirst.find((each) => ids.some((id) => stateOf(id) === each)) ?? 'unknown'
    return { name, state, brokers: ids.filter((id) => stateOf(id) === state).sort((a, b) => a - b) }
  }
  const { migration, deletions } = view.znodes?.value ?? {}
  const hasNoLeftover =
    migration && (migration.state === 'absent' || (migration.state === 'present' && migration.offset < 0))
  return [
    ofBrokers('brokers', (id) => required(addresses.has(id)), [...judgement.brokers.keys()]),
    ofBrokers('version', (id) => required(newest !== undefined && releaseOf(id) === newest)),
    ofBrokers('latest_version', (id) => required(releaseOf(id) === '3.9', 'advice')),
    // Judged by the minor release alone, because brokers do not reveal their patch release.
    ofBrokers('known_bugs', (id) => required((releaseOf(id) ?? '') >= '3.8', 'advice')),
    ofBrokers('protocol_version', (id) => {
      const version = configOf(id, 'inter.broker.protocol.version')
      return required(version === undefined ? undefined : releaseIn(version) === releaseOf(id))
    }),
    ofBrokers('log_dirs', (id) => required(dirsOf(id)?.every(({ isOnline }) => isOnline))),
    ofBrokers('jbod', (id) =>
      required(
        dirsOf(id) === undefined ? undefined : dirsOf(id)?.length === 1,
        (releaseOf(id) ?? '') < '3.7' ? 'blocked' : 'advice',
      ),
    ),
    ofBrokers('broker_ids', (id) => required(id <= maxReservedId, 'advice')),
    ofBrokers('authorizer', (id) => {
      const authorizer = configOf(id, 'authorizer.class.name')
      return required(authorizer === undefined ? undefined : authorizer === '', 'advice')
    }),
    { name: 'leftovers', state: required(hasNoLeftover), brokers: [] },
    {
      name: 'deletions',
      state: required(deletions === undefined ? undefined : deletions.size === 0, 'advice'),
      brokers: [],
    },
    settingsCondition(situation),
  ]
}
