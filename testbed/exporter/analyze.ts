import { Readable, Writable } from 'node:stream'
import { analyze } from '../../src/commands/analyze/analyze.ts'
import type { AnalyzeJson } from '../../src/commands/analyze/report/json-types.ts'

export interface Run {
  readonly code: number
  readonly out: string
  readonly err: string
}

/** Runs the subcommand in this process. */
export async function run(
  argv: readonly string[],
  input: string | Buffer | readonly Buffer[] = '',
  maxEvents?: number,
): Promise<Run> {
  const out = new Collected()
  const err = new Collected()
  const pieces = [input].flat().map((piece) => Buffer.from(piece))
  const code = await analyze(argv, { in: Readable.from(pieces), out, err }, maxEvents)
  return { code, out: out.text, err: err.text }
}

class Collected extends Writable {
  text = ''
  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString('utf8')
    done()
  }
}

export type { AnalyzeJson }

async function jsonReport(argv: readonly string[], input?: string): Promise<AnalyzeJson> {
  const { out, code, err } = await run(['--format=json', '--time-zone=UTC', ...argv], input)
  if (code !== 0) throw new Error(err)
  return JSON.parse(out) as AnalyzeJson
}

/** The JSON report of these files, read in UTC. Throws unless the exit code is 0. */
export const analyzeFiles = (...argv: readonly string[]): Promise<AnalyzeJson> => jsonReport(argv)

/** Like `analyzeFiles`, for a log on standard input. */
export const analyzeInput = (text: string): Promise<AnalyzeJson> => jsonReport(['-'], text)

/** ZooKeeper's log line for an expired session. */
export const expired = (time: string, session = '0x300138012d60000'): string =>
  `[2024-02-23 ${time}] INFO Expiring session ${session}, timeout of 18000ms exceeded (org.apache.zookeeper.server.ZooKeeperServer)\n`
