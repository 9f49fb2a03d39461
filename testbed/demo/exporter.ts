/** Runs the built exporter against a testbed cluster, with its output in a file. */
import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { recordProcess } from '../ledger.ts'
import { logPatternsOf } from '../log-files.ts'
import { freePorts, isFree } from '../ports.ts'
import type { Cluster } from '../types.ts'
import { PermanentFailure, waitUntil, withDeadline } from '../wait.ts'
import { scrape } from './watch.ts'

const DEFAULT_PORT = 10_308
const READY_DEADLINE_MS = 60_000
const END_DEADLINE_MS = 10_000

export interface Exporter {
  /** The URL of /metrics. */
  readonly url: string
  readonly outputFile: string
  /** Resolves with the exit cause when the process exits for any reason. */
  readonly exited: Promise<string>
  stop(): Promise<void>
}

/**
 * Starts the exporter with the cluster's addresses and logs, plus the `further` flags. Resolves after its first
 * successful scrape.
 */
export async function startExporter(
  cluster: Cluster,
  program: string,
  further: readonly string[] = [],
  webhook?: string,
): Promise<Exporter> {
  const port = (await isFree(DEFAULT_PORT)) ? DEFAULT_PORT : ((await freePorts(1))[0] ?? 0)
  const servers = [
    ...cluster.bootstrap.map((address) => `--kafka.server=${address}`),
    ...cluster.zookeepers.map(({ host, port }) => `--zookeeper.server=${host}:${port}`),
    ...cluster.controllers.map(({ host, port: at }) => `--kafka.controller=${host}:${at}`),
  ]
  const logs = logPatternsOf(cluster)
  const followed = [
    ...logs.kafka.map((pattern) => `--logs.kafka=${pattern}`),
    ...logs.zookeeper.map((pattern) => `--logs.zookeeper=${pattern}`),
  ]
  const outputFile = join(cluster.directory, 'exporter.txt')
  const output = openSync(outputFile, 'a')
  // The process is detached, like the servers, so that Ctrl-C reaches only the demo, which then stops them all.
  const flags = [...servers, ...followed, `--web.listen-address=127.0.0.1:${port}`, ...further]
  // The exporter reads every KAFKA_HA_* variable as a setting, and exits on an unknown one.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('KAFKA_HA_')))
  const child = spawn(process.execPath, [program, ...flags], {
    detached: true,
    stdio: ['ignore', output, output],
    // A webhook's URL is a secret, and other users can read a command line.
    env: { ...env, KAFKA_HA_ALERT_WEBHOOK: webhook },
  })
  closeSync(output)
  if (child.pid !== undefined) recordProcess(cluster.directory, child.pid)

  let end: string | undefined
  const exited = new Promise<string>((resolve) => {
    const conclude = (reason: string): void => resolve((end = reason))
    child.once('error', (error) => conclude(error.message))
    child.once('exit', (code, signal) =>
      conclude(`${code === null ? (signal ?? '') : `exit code ${code}`}\n${tail(outputFile)}`),
    )
  })
  const url = `http://127.0.0.1:${port}/metrics`
  const answers = async (): Promise<boolean> => {
    if (end !== undefined) throw new PermanentFailure(`the exporter exited: ${end}`)
    // On a busy machine fetch can outlast its abort signal.
    await withDeadline('a scrape', scrape(url), END_DEADLINE_MS)
    return true
  }
  await waitUntil(`the exporter to serve ${url}`, answers, READY_DEADLINE_MS)
  const stop = async (): Promise<void> => {
    child.kill('SIGTERM')
    const killer = setTimeout(() => child.kill('SIGKILL'), END_DEADLINE_MS)
    await exited
    clearTimeout(killer)
  }
  return { url, outputFile, exited, stop }
}

function tail(file: string): string {
  return readFileSync(file, 'utf8').trimEnd().split('\n').slice(-10).join('\n')
}
