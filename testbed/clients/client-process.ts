/** Runs a Kafka client that reports in lines of JSON. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process'
import { createWriteStream } from 'node:fs'
import { createInterface } from 'node:readline'
import { recordProcess } from '../servers/ledger.ts'
import type { Cluster } from '../types.ts'

export type ClientProcess = ChildProcessWithoutNullStreams

interface Options {
  /** The process exits with this cluster. */
  readonly cluster: Cluster
  /** The file that receives stderr. */
  readonly logFile: string
  readonly onReport: (report: unknown) => void
  /** Called when the process exits, and also if it cannot be started or written to. */
  readonly onExit: () => void
}

export function startClient(command: string, args: readonly string[], options: Options): ClientProcess {
  const { cluster, logFile, onReport, onExit } = options
  const child = spawn(command, args, { detached: true })
  if (child.pid !== undefined) recordProcess(cluster.directory, child.pid)
  child.once('exit', onExit).once('error', onExit).stdin.on('error', onExit)
  child.stderr.pipe(createWriteStream(logFile))
  createInterface({ input: child.stdout }).on('line', (text) => {
    // Skip the JVM's own warnings, and a last line that was cut short.
    if (text.startsWith('{') && text.endsWith('}')) onReport(JSON.parse(text))
  })
  return child
}
