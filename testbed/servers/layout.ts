/** The addresses, ports and directories of a cluster's nodes. */
import { join } from 'node:path'
import { freePorts } from '../helpers/ports.ts'
import type { Server } from '../types.ts'

/** The address and ports of one node. */
export interface Node {
  readonly id: number
  readonly host: string
  readonly kafkaPort: number
  readonly clientPort: number
  readonly peerPort: number
  readonly electionPort: number
  readonly controllerPort: number
  /** The port of ZooKeeper's AdminServer, if that is enabled. */
  readonly adminPort: number
  /** The node's network namespace. */
  readonly namespace?: string
}

const KAFKA_LOGS = ['server.log', 'controller.log', 'state-change.log', 'log-cleaner.log', 'kafka-authorizer.log']

/** A broker and a separate controller on the same node need different node ids. */
const SEPARATE_CONTROLLERS_FROM = 100

export function controllerId(node: Pick<Node, 'id'>, isSeparate: boolean): number {
  return isSeparate ? SEPARATE_CONTROLLERS_FROM + node.id : node.id
}

const portsEach = 6

/** Only Linux routes all of 127.0.0.0/8 to loopback by default. */
export const hasManyLoopbackHosts = process.platform === 'linux'

/** Nodes with free ports on 127.0.0.1. With `ownHosts` each node has its own address, starting at 127.0.0.11. */
export async function loopbackNodes(count: number, ownHosts = false): Promise<Node[]> {
  const ports = await freePorts(count * portsEach)
  return Array.from({ length: count }, (_, index) => {
    const nodePorts = ports.slice(index * portsEach, (index + 1) * portsEach)
    const [kafkaPort = 0, clientPort = 0, peerPort = 0, electionPort = 0, controllerPort = 0, adminPort = 0] = nodePorts
    return {
      id: index + 1,
      host: ownHosts ? `127.0.0.${11 + index}` : '127.0.0.1',
      kafkaPort,
      clientPort,
      peerPort,
      electionPort,
      controllerPort,
      adminPort,
    }
  })
}

/** Nodes with their own addresses and the default ports. */
export function networkNodes(addresses: readonly { host: string; namespace: string }[]): Node[] {
  const zookeeper = { clientPort: 2181, peerPort: 2888, electionPort: 3888, adminPort: 8080 }
  const ports = { kafkaPort: 9092, ...zookeeper, controllerPort: 9093 }
  return addresses.map((address, index) => ({ id: index + 1, ...address, ...ports }))
}

export function unitDirectoryOf(directory: string, unit: string): string {
  return join(directory, unit)
}

export function logsOf(directory: string, unit: string): string {
  return join(directory, unit, 'logs')
}

export function brokerServer(directory: string, node: Node): Server {
  const logs = logsOf(directory, `kafka${node.id}`)
  return server(
    node,
    node.kafkaPort,
    KAFKA_LOGS.map((name) => join(logs, name)),
  )
}

/** A separate controller has its own log files. A combined controller writes to the broker's. */
export function controllerServer(directory: string, node: Node, isSeparate: boolean): Server {
  const logs = logsOf(directory, `${isSeparate ? 'controller' : 'kafka'}${node.id}`)
  const files = KAFKA_LOGS.map((name) => join(logs, name))
  return { ...server(node, node.controllerPort, files), id: controllerId(node, isSeparate) }
}

export function zookeeperServer(directory: string, node: Node): Server {
  const logs = [join(logsOf(directory, `zk${node.id}`), 'zookeeper.log')]
  return { ...server(node, node.clientPort, logs), adminUrl: `http://${node.host}:${node.adminPort}` }
}

function server(node: Node, port: number, logFiles: readonly string[]): Server {
  const place = node.namespace === undefined ? {} : { namespace: node.namespace }
  return { id: node.id, host: node.host, port, logFiles, ...place }
}
