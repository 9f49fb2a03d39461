/**
 * The broker configs that a KRaft controller reads from its own file. A migration does not copy them, so the controller's
 * defaults replace the brokers' values when it takes over. They are those that ControllerServer, ControllerApis,
 * ControllerConfigurationValidator and ConfigurationControlManager of Kafka 3.9 read, apart from listeners and tuning.
 */

/** Config key -> Kafka's default. An empty string means that the config is not set. */
export const controllerDefaults = {
  'default.replication.factor': '1',
  'num.partitions': '1',
  'delete.topic.enable': 'true',
  'unclean.leader.election.enable': 'false',
  'min.insync.replicas': '1',
  'auto.leader.rebalance.enable': 'true',
  'leader.imbalance.check.interval.seconds': '300',
  'broker.session.timeout.ms': '9000',
  'create.topic.policy.class.name': '',
  'alter.config.policy.class.name': '',
  'remote.log.storage.system.enable': 'false',
  'controller.quota.window.num': '11',
  'controller.quota.window.size.seconds': '1',
  'client.quota.callback.class': '',
  'authorizer.class.name': '',
  'super.users': '',
  'allow.everyone.if.no.acl.found': '',
  'principal.builder.class': 'org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder',
  'delegation.token.secret.key': '',
  'delegation.token.master.key': '',
  'delegation.token.max.lifetime.ms': '604800000',
  'delegation.token.expiry.time.ms': '86400000',
  'delegation.token.expiry.check.interval.ms': '3600000',
  'password.encoder.secret': '',
  'password.encoder.keyfactory.algorithm': '',
  'password.encoder.cipher.algorithm': 'AES/CBC/PKCS5Padding',
  'password.encoder.key.length': '128',
  'password.encoder.iterations': '4096',
  'zookeeper.set.acl': 'false',
  'zookeeper.ssl.client.enable': 'false',
} as const

export type SettingKey = keyof typeof controllerDefaults
export const settingKeys = Object.keys(controllerDefaults) as readonly SettingKey[]

/** Stands for a value that is set, and that Kafka or the exporter does not reveal. */
export const hiddenValue = '(hidden)'

/** One server's values. A cluster-wide dynamic default is absent, because the migration copies it. */
export type ControllerSettings = ReadonlyMap<SettingKey, string>

/** Whether a setting matters only while the server uses ZooKeeper. */
export const isForZookeeper = (key: SettingKey): boolean => /^(zookeeper|password\.encoder)\./.test(key)
