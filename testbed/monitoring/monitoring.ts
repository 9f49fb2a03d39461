/** Starts a real Prometheus and Alertmanager with the shipped rules and routes. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePorts } from '../helpers/ports.ts'
import { waitUntil } from '../helpers/wait.ts'
import { ServerProcess } from '../servers/server-process.ts'
import { alertmanagerConfig, prometheusConfig } from './configuration.ts'
import { findPrograms, type Programs } from './programs.ts'

const RULES = fileURLToPath(new URL('../../alerts/kafka-ha.rules.yaml', import.meta.url))
const ANSWER_DEADLINE_MS = 2_000
const GOSSIP_DEADLINE_MS = 60_000

export interface Monitoring {
  /** `http://127.0.0.1:port`. */
  readonly prometheus: string
  readonly prometheusProcess: ServerProcess
  /** Undefined: not installed. */
  readonly alertmanager: string | undefined
  stop(): Promise<void>
}

export interface MonitoringOptions {
  /** The directory of a testbed cluster. The processes are recorded there, so that they are cleaned up with the cluster. */
  readonly directory: string
  /** Where the servers keep their files. Default: `directory`. */
  readonly files?: string
  /** `host:port` of each exporter. */
  readonly exporters: readonly string[]
  /** Further scrape jobs, as in prometheus.yml. */
  readonly jobs?: readonly object[]
  /** Where Alertmanager sends its notifications. */
  readonly webhook?: string
  /** Alertmanager's whole configuration. Default: the shipped routes, with `webhook` as each receiver. */
  readonly routing?: string
  /** How many Alertmanagers run as one cluster. Default: 1. */
  readonly replicas?: number | undefined
  /** The scrape and evaluation interval; default 1 s. */
  readonly every?: `${number}s`
  /** Default: the shipped rules. */
  readonly ruleFile?: string
  readonly programs?: Programs
}

interface Server {
  readonly name: string
  readonly program: string
  readonly directory: string
  readonly files: string | undefined
  readonly config: string
  /** `DATA` in a flag is replaced with the server's data directory. */
  readonly flags: readonly string[]
  readonly port: number
}

async function startServer({ name, program, directory, files, config, flags, port }: Server): Promise<ServerProcess> {
  const serverDirectory = join(files ?? directory, name)
  mkdirSync(serverDirectory, { recursive: true })
  const configFile = join(serverDirectory, `${name}.yml`)
  writeFileSync(configFile, config)
  const server = new ServerProcess({
    name,
    command: program,
    args: [
      `--config.file=${configFile}`,
      `--web.listen-address=127.0.0.1:${port}`,
      '--log.level=warn',
      ...flags.map((flag) => flag.replace('DATA', join(serverDirectory, 'data'))),
    ],
    directory,
    outputFile: join(serverDirectory, 'output.txt'),
    isReady: () => isReady(`http://127.0.0.1:${port}/-/ready`),
  })
  await server.start()
  return server
}

interface Alertmanager {
  /** `host:port` of the first replica. */
  readonly address: string
  readonly addresses: readonly string[]
  readonly stop: () => Promise<void>
}

/**
 * Starts Alertmanager with the shipped routes. The receiver's name becomes the webhook's path. Undefined if it is not
 * installed.
 */
export async function startAlertmanager(
  { directory, files, webhook, routing, replicas = 1, programs = findPrograms() }: Omit<MonitoringOptions, 'exporters'>,
  name = 'alertmanager',
): Promise<Alertmanager | undefined> {
  const program = programs.alertmanager
  if (program === undefined) return undefined
  const ports = await freePorts(replicas)
  const peers = replicas === 1 ? [] : (await freePorts(replicas)).map((port) => `127.0.0.1:${port}`)
  const config = routing ?? alertmanagerConfig(webhook)
  const servers: ServerProcess[] = []
  const stop = async (): Promise<void> => {
    await Promise.all(servers.map((server) => server.stop()))
  }
  try {
    for (const [index, port] of ports.entries()) {
      const flags = [
        '--storage.path=DATA',
        // An empty cluster address disables gossip and its port.
        `--cluster.listen-address=${peers[index] ?? ''}`,
        ...peers.slice(0, index).map((peer) => `--cluster.peer=${peer}`),
      ]
      const own = index === 0 ? name : `${name}-${index + 1}`
      servers.push(await startServer({ name: own, program, directory, files, config, flags, port }))
    }
    const addresses = ports.map((port) => `127.0.0.1:${port}`)
    for (const address of replicas === 1 ? [] : addresses)
      await waitUntil(`${address} to see its peers`, () => hasSettled(address, replicas), GOSSIP_DEADLINE_MS, 1_000)
    return { address: addresses[0] ?? '', addresses, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

/** Whether a replica has joined the whole cluster. Until then, each replica would send every notification. */
async function hasSettled(address: string, replicas: number): Promise<boolean> {
  const response = await fetch(`http://${address}/api/v2/status`, { signal: AbortSignal.timeout(GOSSIP_DEADLINE_MS) })
  const { cluster } = (await response.json()) as { cluster: { status: string; peers?: readonly unknown[] } }
  return cluster.status === 'ready' && cluster.peers?.length === replicas
}

/**
 * Starts Prometheus, and Alertmanager if it is installed, on free ports of 127.0.0.1. Resolves when both are ready; the
 * first scrape follows within 6 s. Returns undefined without Prometheus, and rejects if a server exits during start-up.
 */
export async function startMonitoring(options: MonitoringOptions): Promise<Monitoring | undefined> {
  const { directory, files, exporters, jobs, every, ruleFile = RULES, programs = findPrograms() } = options
  if (programs.prometheus === undefined) return undefined
  const alertmanager = await startAlertmanager(options)
  try {
    const [port = 0] = await freePorts(1)
    const prometheus = await startServer({
      name: 'prometheus',
      program: programs.prometheus,
      directory,
      files,
      config: prometheusConfig({
        exporters,
        jobs,
        ruleFile,
        alertmanagers: alertmanager?.addresses ?? [],
        ...(every && { every }),
      }),
      flags: ['--storage.tsdb.path=DATA', '--storage.tsdb.retention.time=6h'],
      port,
    })
    return {
      prometheus: `http://127.0.0.1:${port}`,
      prometheusProcess: prometheus,
      alertmanager: alertmanager && `http://${alertmanager.address}`,
      stop: async () => {
        await Promise.all([prometheus.stop(), alertmanager?.stop()])
      },
    }
  } catch (error) {
    await alertmanager?.stop()
    throw error
  }
}

async function isReady(url: string): Promise<boolean> {
  return (await fetch(url, { signal: AbortSignal.timeout(ANSWER_DEADLINE_MS) })).ok
}
