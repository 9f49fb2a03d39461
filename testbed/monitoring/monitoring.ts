/** Starts a real Prometheus and Alertmanager with the shipped rules and routes. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePorts } from '../helpers/ports.ts'
import { ServerProcess } from '../servers/server-process.ts'
import { alertmanagerConfig, prometheusConfig } from './configuration.ts'
import { findPrograms, type Programs } from './programs.ts'

const RULES = fileURLToPath(new URL('../../alerts/kafka-ha.rules.yaml', import.meta.url))
const ANSWER_DEADLINE_MS = 2_000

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

/**
 * Starts Alertmanager with the shipped routes. The receiver's name becomes the webhook's path. Undefined if it is not
 * installed.
 */
export async function startAlertmanager(
  { directory, files, webhook, routing, programs = findPrograms() }: Omit<MonitoringOptions, 'exporters'>,
  name = 'alertmanager',
): Promise<{ readonly address: string; readonly stop: () => Promise<void> } | undefined> {
  if (programs.alertmanager === undefined) return undefined
  const [port = 0] = await freePorts(1)
  // An empty cluster address disables gossip and its port.
  const flags = ['--storage.path=DATA', '--cluster.listen-address=']
  const config = routing ?? alertmanagerConfig(webhook)
  const server = await startServer({ name, program: programs.alertmanager, directory, files, config, flags, port })
  return { address: `127.0.0.1:${port}`, stop: () => server.stop() }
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
        alertmanager: alertmanager?.address,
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
