/** Runs a sidecar for one node of a cluster. */
import { join } from 'node:path'
import { sidecarPath, sidecarPort } from '../../src/model/facts/sidecar-page.ts'
import { commandOf, Exporter } from './exporter.ts'
import { freePorts } from '../helpers/ports.ts'
import type { Cluster, Server } from '../types.ts'

const READY_DEADLINE_MS = 60_000

export interface Sidecar {
  readonly url: string
  readonly process: Exporter
}

/** Starts a node's sidecar, which ends with the cluster. In a network namespace it listens on its default port. */
export async function startSidecar(
  cluster: Cluster,
  node: number,
  further: readonly string[] = [],
  main?: string,
  ownPort?: number,
): Promise<Sidecar> {
  const { brokers, controllers, zookeepers, directory } = cluster
  const filesOf = (servers: readonly Server[]): readonly string[] => servers[node - 1]?.logFiles ?? []
  const { host = '127.0.0.1', namespace } = brokers[node - 1] ?? {}
  const [defaultPort = sidecarPort] = namespace === undefined ? await freePorts(1) : []
  const port = ownPort ?? defaultPort
  const flags = [
    ...[...filesOf(brokers), ...filesOf(controllers)].map((file) => `--logs.kafka=${file}`),
    ...filesOf(zookeepers).map((file) => `--logs.zookeeper=${file}`),
    `--logs.positions=${join(directory, `sidecar${node}.json`)}`,
    `--web.listen-address=${host}:${port}`,
  ]
  const sidecar = await Exporter.launch(['sidecar', ...flags, ...further], {
    name: `the sidecar of node ${node}`,
    command: [...(namespace === undefined ? [] : ['ip', 'netns', 'exec', namespace]), ...commandOf(main)],
    port,
    hasListenFlag: false,
    output: join(directory, `sidecar${node}.txt`),
    ledger: directory,
  })
  const url = `http://${host}:${port}`
  await sidecar.waitUntilReady(() => sidecar.text(`${url}${sidecarPath}`), READY_DEADLINE_MS)
  return { url, process: sidecar }
}
