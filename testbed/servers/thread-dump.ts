/** Takes a thread dump of a server. SIGQUIT prints the same stacks as `jstack`, which a JRE lacks. */
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { waitUntil } from '../helpers/wait.ts'
import type { Cluster, Unit } from '../types.ts'
import { unitDirectoryOf } from './layout.ts'

const DEADLINE_MS = 30_000
const LAST_LINE = 'JNI global ref'

export async function threadDump(cluster: Cluster, unit: Unit): Promise<string> {
  const pid = cluster.pidOf(unit)
  if (pid === undefined) throw new Error(`${unit} is not running`)
  const output = join(unitDirectoryOf(cluster.directory, unit), 'output.txt')
  const from = statSync(output).size
  const read = (): string => readFileSync(output).subarray(from).toString()
  process.kill(pid, 'SIGQUIT')
  await waitUntil(`the thread dump of ${unit}`, () => read().includes(LAST_LINE), DEADLINE_MS)
  return read()
}
