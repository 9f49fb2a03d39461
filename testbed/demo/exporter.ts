/** Starts an exporter for a person to look at: on its usual port if that is free, and with its output in a file. */
import { join } from 'node:path'
import { flagsOf } from '../exporter/exporter-flags.ts'
import { commandOf, Exporter } from '../exporter/exporter.ts'
import { isFree } from '../helpers/ports.ts'
import { startSidecar } from '../exporter/sidecar.ts'
import type { Cluster } from '../types.ts'
import { withDeadline } from '../helpers/wait.ts'
import { scrape } from './watch.ts'

export const DEFAULT_PORT = 10_308
const READY_DEADLINE_MS = 60_000
const SCRAPE_DEADLINE_MS = 10_000

export const exporterLogOf = (cluster: Pick<Cluster, 'directory'>): string => join(cluster.directory, 'exporter.txt')

/** The exporter gets the cluster's addresses, a sidecar for each node, and the `further` flags. Resolves after its first scrape. */
export async function startExporter(
  cluster: Cluster,
  program: string,
  further: readonly string[] = [],
  webhook?: string,
  port?: number,
): Promise<Exporter> {
  // Read the logs from their start: all nodes share one host, so only the ids in the first lines distinguish their
  // servers.
  const sidecars = await Promise.all(cluster.brokers.map(({ id }) => startSidecar(cluster, id, ['--logs.from-start'])))
  const logs = sidecars.map(({ url }) => `--logs.sidecar=${url}`)
  const flags = [...flagsOf(cluster, { withoutLogs: true }), ...logs, ...further]
  return launchExporter(cluster, program, flags, webhook, port)
}

/** The exporter gets only `flags`. Resolves after its first scrape. */
export async function launchExporter(
  cluster: Pick<Cluster, 'directory'>,
  program: string,
  flags: readonly string[],
  webhook?: string,
  port?: number,
): Promise<Exporter> {
  const exporter = await Exporter.launch(flags, {
    command: commandOf(program),
    port: port ?? ((await isFree(DEFAULT_PORT)) ? DEFAULT_PORT : undefined),
    output: exporterLogOf(cluster),
    ledger: cluster.directory,
    // Pass the webhook in the environment: its URL is a secret, and other users can read a command line.
    env: { KAFKA_HA_ALERT_WEBHOOK: webhook },
  })
  // On a busy machine fetch can outlast its abort signal.
  const scrapes = () => withDeadline('a scrape', scrape(exporter.url), SCRAPE_DEADLINE_MS)
  await exporter.waitUntilReady(scrapes, READY_DEADLINE_MS)
  return exporter
}
