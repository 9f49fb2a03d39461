/** Starts a real ZooKeeper ensemble without Kafka brokers. */
import { writeZookeeperConfig, type Settings } from './config-files.ts'
import { getDistribution, jettyJars } from './distribution.ts'
import { atExit } from '../helpers/at-exit.ts'
import { loopbackNodes, type Node } from './layout.ts'
import { clearLeftovers, createDirectory, recordedProcesses, releaseDirectory } from './ledger.ts'
import { zookeeperServes } from './probes.ts'
import { killAndWait, killNow } from '../helpers/process-identity.ts'
import { zookeeperOf } from './servers.ts'
import type { ServerProcess } from './server-process.ts'
import { waitUntil } from '../helpers/wait.ts'

export interface EnsembleOptions {
  /** The Kafka version whose bundled ZooKeeper is used. */
  readonly kafka: string
  readonly servers: number
  /** Extra or overriding lines of one server's zoo.cfg. */
  readonly configOf: (node: Node, all: readonly Node[]) => Settings
}

export interface Ensemble {
  readonly nodes: readonly Node[]
  /** The server processes, by server id. */
  readonly processes: ReadonlyMap<number, ServerProcess>
  destroy(): Promise<void>
}

/**
 * Starts the servers on 127.0.0.1, and resolves when each serves on its plaintext port. Each node's Kafka ports stay
 * free for other listeners, such as TLS.
 */
export async function startEnsemble({ kafka, servers, configOf }: EnsembleOptions): Promise<Ensemble> {
  const distribution = await getDistribution(kafka)
  const furtherJars = await jettyJars(distribution)
  clearLeftovers()
  const nodes = await loopbackNodes(servers)
  const directory = createDirectory()
  const place = { distribution, furtherJars, directory, logsBySize: undefined }
  const processes = new Map<number, ServerProcess>()
  for (const node of nodes) {
    const zooCfg = writeZookeeperConfig(directory, nodes, node, configOf(node, nodes))
    processes.set(node.id, zookeeperOf(place, node, zooCfg))
  }
  const cancelCleanUp = atExit(() => {
    killNow(recordedProcesses(directory))
    releaseDirectory(directory)
  })
  const destroy = async (): Promise<void> => {
    await Promise.all([...processes.values()].filter((server) => server.isRunning).map((server) => server.kill()))
    await killAndWait(recordedProcesses(directory))
    releaseDirectory(directory)
    cancelCleanUp()
  }
  try {
    await Promise.all([...processes.values()].map((server) => server.start()))
    const serving = nodes.map(({ id, host, clientPort }) =>
      waitUntil(`server ${id} to serve`, () => zookeeperServes(host, clientPort), 60_000),
    )
    await Promise.all(serving)
  } catch (error) {
    await destroy()
    throw error
  }
  return { nodes, processes, destroy }
}
