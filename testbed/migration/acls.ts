/** With ACLs, the exporter authenticates and has only the ACLs of the manual. Servers and the producer are super users. */
import kafkajs from 'kafkajs'
import { withAdmin } from '../clients/client.ts'
import { listenersOf, type Settings } from '../servers/config-files.ts'
import type { Node } from '../servers/layout.ts'

const JAAS =
  'org.apache.kafka.common.security.plain.PlainLoginModule required username="server" password="testbed" user_server="testbed" user_exporter="testbed";'

export const SASL_FLAGS = ['--sasl.enabled', '--sasl.username=exporter', '--sasl.password=testbed']

/** The address of a node's SASL listener. It uses the port of ZooKeeper's AdminServer, which is off. */
export const saslAddressOf = ({ host, adminPort }: Node): string => `${host}:${adminPort}`

export function aclSettings(node: Node, isOnZookeeper: boolean): Settings {
  return {
    listeners: listenersOf(node, `CLIENT://${saslAddressOf(node)}`),
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.controller.protocol': 'PLAIN',
    'listener.name.client.plain.sasl.jaas.config': JAAS,
    'listener.name.controller.plain.sasl.jaas.config': JAAS,
    'super.users': 'User:server;User:ANONYMOUS',
    'authorizer.class.name': isOnZookeeper
      ? 'kafka.security.authorizer.AclAuthorizer'
      : 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  }
}

export async function grantExporter(bootstrap: readonly string[]): Promise<void> {
  const { CLUSTER, TOPIC, GROUP, TRANSACTIONAL_ID } = kafkajs.AclResourceTypes
  const { DESCRIBE, DESCRIBE_CONFIGS } = kafkajs.AclOperationTypes
  const acl = [
    ...[CLUSTER, TOPIC, GROUP, TRANSACTIONAL_ID].map((resourceType) => ({ resourceType, operation: DESCRIBE })),
    ...[CLUSTER, TOPIC].map((resourceType) => ({ resourceType, operation: DESCRIBE_CONFIGS })),
  ].map((grant) => ({
    ...grant,
    resourceName: grant.resourceType === CLUSTER ? 'kafka-cluster' : '*',
    resourcePatternType: kafkajs.ResourcePatternTypes.LITERAL,
    principal: 'User:exporter',
    host: '*',
    permissionType: kafkajs.AclPermissionTypes.ALLOW,
  }))
  await withAdmin(bootstrap, 'create ACLs', (admin) => admin.createAcls({ acl }))
}
