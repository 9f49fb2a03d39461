/**
 * Records a cluster's processes in its directory, which is named after the owning process. If the owner is killed, the
 * next testbed finds and removes the leftovers.
 */
import { appendFileSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { releaseDisks } from '../faults/disks.ts'
import { removeServerDirectory } from '../helpers/evidence.ts'
import { hasExited, identify, killNow, type ProcessIdentity } from '../helpers/process-identity.ts'

const PREFIX = 'kafka-ha-testbed-'
const OWNER = 'owner.json'
const PROCESSES = 'processes.jsonl'

export function createDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), `${PREFIX}${process.pid}-`))
  writeFileSync(join(directory, OWNER), JSON.stringify(identify(process.pid)))
  return directory
}

export function recordProcess(directory: string, pid: number): void {
  appendFileSync(join(directory, PROCESSES), `${JSON.stringify(identify(pid))}\n`)
}

export function recordedProcesses(directory: string): ProcessIdentity[] {
  const file = join(directory, PROCESSES)
  if (!existsSync(file)) return []
  const lines = readFileSync(file, 'utf8').split('\n')
  // The last line may be incomplete if the owner was killed while writing it.
  return lines.filter((line) => line.endsWith('}')).map((line) => JSON.parse(line) as ProcessIdentity)
}

/** Removes the directory. With KEEP_TESTBED=1 only the owner file is removed, so that later clean-ups skip the directory. */
export function releaseDirectory(directory: string): void {
  if (process.env['KEEP_TESTBED'] === '1') rmSync(join(directory, OWNER), { force: true })
  else removeServerDirectory(directory)
}

/** Kills the processes and removes the directories of owners that have exited. Returns the removed directories. */
export function clearLeftovers(root = tmpdir()): string[] {
  const leftovers = readdirSync(root)
    .filter((name) => name.startsWith(PREFIX))
    .map((name) => join(root, name))
    .filter(isLeftover)
  for (const directory of leftovers) {
    releaseDisks(directory)
    killNow(recordedProcesses(directory))
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
  }
  return leftovers
}

function isLeftover(directory: string): boolean {
  try {
    const owner = JSON.parse(readFileSync(join(directory, OWNER), 'utf8')) as ProcessIdentity
    return hasExited(owner)
  } catch {
    return false
  }
}
