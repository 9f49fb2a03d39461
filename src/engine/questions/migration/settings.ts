/** Compares the brokers' settings with those of the KRaft controllers, whose values apply from the takeover on. */
import {
  controllerDefaults,
  isForZookeeper,
  settingKeys,
  type SettingKey,
} from '../../../model/facts/controller-settings.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import { isOfOtherCluster } from '../../subjects/migration/memory.ts'
import { migrationOf, type MigrationController } from './phase.ts'

type IsHarmful = (ofBroker: string, ofController: string) => boolean

const isDropped: IsHarmful = (ofBroker, ofController) => ofBroker !== '' && ofController === ''
const isEnabled: IsHarmful = (ofBroker, ofController) => ofBroker === 'false' && ofController === 'true'
const isDisabled: IsHarmful = (ofBroker, ofController) => ofBroker === 'true' && ofController === 'false'

/** The differences that can cost data or remove a protection. Any other may be intended. */
const harms = {
  'default.replication.factor': (ofBroker, ofController) => Number(ofController) < Number(ofBroker),
  'delete.topic.enable': isEnabled,
  'unclean.leader.election.enable': isEnabled,
  'create.topic.policy.class.name': isDropped,
  'alter.config.policy.class.name': isDropped,
  'remote.log.storage.system.enable': isDisabled,
  'authorizer.class.name': isDropped,
  'zookeeper.set.acl': isDisabled,
} satisfies Partial<Record<SettingKey, IsHarmful>>

export type HarmfulKey = keyof typeof harms

export interface BrokerSetting {
  readonly key: SettingKey
  /** More than one if the brokers disagree. */
  readonly values: readonly string[]
}

export interface SettingDifference extends BrokerSetting {
  readonly controllers: readonly string[]
}

export interface SettingsComparison {
  readonly areBrokersRead: boolean
  /** Every controller has been compared with the brokers. */
  readonly isComplete: boolean
  /** The controllers that have not described their settings. */
  readonly unread: readonly MigrationController[]
  /**
   * The settings that the controllers' config has to contain. A setting is listed if a broker's value is not Kafka's
   * default, or if a controller has a weaker value.
   */
  readonly needed: readonly BrokerSetting[]
  readonly differences: readonly SettingDifference[]
  /**
   * The differences that can cost data or remove a protection. `values` has only the brokers' values that a controller
   * weakens.
   */
  readonly harmful: readonly (SettingDifference & { readonly key: HarmfulKey })[]
}

export const compareSettings = memoize((situation: Situation): SettingsComparison => {
  const controllers = (migrationOf(situation)?.controllers ?? []).filter(
    ({ clusterId }) => !isOfOtherCluster(situation.view, clusterId),
  )
  const ofBrokers = settingKeys
    .map((key) => ({ key, values: brokerValues(situation, key) }))
    .filter(({ values }) => values.length > 0)
  const differences = ofBrokers.flatMap((setting) => differenceIn(setting, controllers))
  const harmful = ofBrokers.flatMap((setting) => harmIn(setting, controllers))
  const unread = controllers.filter(({ settings }) => settings === undefined)
  return {
    areBrokersRead: ofBrokers.length > 0,
    isComplete: ofBrokers.length > 0 && controllers.length > 0 && unread.length === 0,
    unread,
    needed: ofBrokers.filter(
      ({ key, values }) =>
        values.some((value) => value !== controllerDefaults[key]) || harmful.some((each) => each.key === key),
    ),
    differences,
    harmful,
  }
})

export function brokerValues({ view }: Situation, key: SettingKey): readonly string[] {
  const brokers = [...(view.configs?.value.brokers.values() ?? [])].filter(
    ({ values }) => !isForZookeeper(key) || (values.get('process.roles') ?? '') === '',
  )
  return [...new Set(brokers.flatMap(({ forControllers }) => forControllers?.get(key) ?? []))].sort()
}

function namesWhere(
  controllers: readonly MigrationController[],
  key: SettingKey,
  matches: (value: string) => boolean,
): readonly string[] {
  return controllers.flatMap(({ name, settings, isReady }) => {
    const value = isForZookeeper(key) && isReady !== true ? undefined : settings?.get(key)
    return value !== undefined && matches(value) ? [name] : []
  })
}

function differenceIn(
  { key, values }: BrokerSetting,
  all: readonly MigrationController[],
): readonly SettingDifference[] {
  // For the authorizer, compare only whether one is set, because KRaft needs a different class than ZooKeeper mode
  // does.
  const isSame = (a: string, b: string): boolean =>
    key === 'authorizer.class.name' ? (a === '') === (b === '') : a === b
  const controllers = namesWhere(all, key, (own) => values.some((value) => !isSame(value, own)))
  return controllers.length === 0 ? [] : [{ key, values, controllers }]
}

export const canHarm = (key: SettingKey): key is HarmfulKey => key in harms

function harmIn({ key, values }: BrokerSetting, all: readonly MigrationController[]): SettingsComparison['harmful'] {
  if (!canHarm(key)) return []
  const weakening = (value: string) => namesWhere(all, key, (own) => harms[key](value, own))
  const weakened = values.filter((value) => weakening(value).length > 0)
  return weakened.length === 0
    ? []
    : [{ key, values: weakened, controllers: [...new Set(weakened.flatMap(weakening))] }]
}
