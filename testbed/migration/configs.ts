/** The configs of brokers and controllers at each step of a migration. */
import { listenersOf, type Settings } from '../servers/config-files.ts'
import { controllerId, type Node } from '../servers/layout.ts'
import { aclSettings } from './acls.ts'

/** `migrating`: with the migration flag. A controller in mode `kraft` has neither the flag nor ZooKeeper. */
export type ServerMode = 'zookeeper' | 'migrating' | 'kraft'

export interface Layout {
  readonly kafka: string
  readonly hasAcls: boolean
  readonly zookeeper: string
  readonly nodes: readonly Node[]
  /** The nodes that have a controller. */
  readonly voters: readonly Node[]
}

export const controllerAddressOf = ({ host, controllerPort }: Node): string => `${host}:${controllerPort}`

/** The brokers' settings that a KRaft controller replaces with its own. */
export const TOPIC_SETTINGS: Settings = {
  'default.replication.factor': '3',
  'num.partitions': '6',
  'delete.topic.enable': 'false',
  'min.insync.replicas': '2',
}

function common({ zookeeper, voters }: Layout, mode: ServerMode): Settings {
  return {
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'inter.broker.listener.name': 'PLAINTEXT',
    ...(mode !== 'kraft' && { 'zookeeper.connect': zookeeper, 'zookeeper.connection.timeout.ms': '10000' }),
    ...(mode === 'migrating' && { 'zookeeper.metadata.migration.enable': 'true' }),
    ...(mode !== 'zookeeper' && {
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': voters
        .map((node) => `${controllerId(node, true)}@${controllerAddressOf(node)}`)
        .join(),
    }),
  }
}

export function brokerConfig(layout: Layout, node: Node, mode: ServerMode): Settings {
  return {
    ...common(layout, mode),
    ...TOPIC_SETTINGS,
    'offsets.topic.num.partitions': '1',
    'group.initial.rebalance.delay.ms': '0',
    'auto.create.topics.enable': 'false',
    'log.cleaner.dedupe.buffer.size': '2097152',
    listeners: listenersOf(node),
    ...(mode === 'kraft'
      ? { 'process.roles': 'broker', 'node.id': `${node.id}` }
      : { 'broker.id': `${node.id}`, 'inter.broker.protocol.version': layout.kafka.replace(/\.\d+$/, '') }),
    ...(layout.hasAcls && aclSettings(node, mode !== 'kraft')),
  }
}

/** A controller's config, as minimal as the sample in Kafka's manual. */
export function controllerConfig(layout: Layout, node: Node, mode: ServerMode): Settings {
  return {
    ...common(layout, mode),
    ...(layout.hasAcls && aclSettings(node, false)),
    'process.roles': 'controller',
    'node.id': `${controllerId(node, true)}`,
    listeners: `CONTROLLER://${controllerAddressOf(node)}`,
  }
}
