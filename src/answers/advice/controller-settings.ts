/** Words the broker settings that the KRaft controllers need too, and what happens if the controllers lack them. */
import { hiddenValue } from '../../model/facts/controller-settings.ts'
import { list } from '../../model/text/text.ts'
import type { BrokerSetting, HarmfulKey } from '../../engine/questions/migration/settings.ts'

export const settingEffects: Readonly<Record<HarmfulKey, string>> = {
  'default.replication.factor': 'gives new topics fewer replicas',
  'delete.topic.enable': 'allows topic deletion',
  'unclean.leader.election.enable': 'allows unclean leader elections',
  'create.topic.policy.class.name': 'skips the policy for new topics',
  'alter.config.policy.class.name': 'skips the policy for config changes',
  'remote.log.storage.system.enable': 'rejects the configs of tiered topics',
  'authorizer.class.name': 'checks no ACLs',
  'zookeeper.set.acl': 'creates unprotected znodes',
}

export const whySettingsAreUnread =
  'Controllers describe their settings from Kafka 3.7 on. With an authorizer, they know the ACLs only after the copy of the metadata.'

const standardAuthorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
const kafkasAuthorizers = ['kafka.security.authorizer.AclAuthorizer', standardAuthorizer]

/**
 * Chooses the value that the controllers should have for a setting. If the value is not certain, returns a hint
 * instead.
 */
function choose({ key, values }: BrokerSetting): { readonly value: string } | { readonly hint: string } {
  const [value = ''] = values
  if (values.includes(hiddenValue)) return { hint: "copy it from a broker's config" }
  if (key === 'authorizer.class.name' && value !== '')
    return values.every((each) => kafkasAuthorizers.includes(each))
      ? { value: standardAuthorizer }
      : { hint: `${value}, or its variant for KRaft` }
  if (values.length > 1)
    return { hint: `the brokers disagree: ${list(values.map((each) => (each === '' ? 'not set' : each)))}` }
  return value === '' ? { hint: 'not set on the brokers' } : { value }
}

/** The setting and its value, for use in a sentence. */
export function settingText(setting: BrokerSetting): string {
  const choice = choose(setting)
  return 'value' in choice ? `${setting.key}=${choice.value}` : `${setting.key} (${choice.hint})`
}

/** The setting as a line of controller.properties. The line is commented out if the value is not certain. */
export const propertyLine = (setting: BrokerSetting): string =>
  `${'value' in choose(setting) ? '' : '# '}${settingText(setting)}`
