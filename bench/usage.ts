/** Reads the CPU time and the memory of a process from /proc. Linux only. */
import { readdirSync, readFileSync } from 'node:fs'

export const mebibyte = 1_048_576

/** The resources that a process has used so far. */
export interface Usage {
  readonly cpuSeconds: number
  readonly rssBytes: number
  /** The peak resident memory. */
  readonly peakBytes: number
}

/** The unit of /proc/PID/stat on every Linux that Node runs on. */
const ticksPerSecond = 100

/** User plus system time of a process, including threads that have exited. Undefined if the text cannot be parsed. */
export function parseCpuSeconds(stat: string): number | undefined {
  // The command name is in parentheses, and may itself contain spaces and parentheses.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const ticks = Number(fields[11]) + Number(fields[12])
  return Number.isFinite(ticks) ? ticks / ticksPerSecond : undefined
}

/** `VmRSS` and the like of /proc/PID/status, in bytes. */
export function parseMemory(status: string, key: 'VmRSS' | 'VmHWM'): number | undefined {
  const kilobytes = new RegExp(`^${key}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1]
  return kilobytes === undefined ? undefined : Number(kilobytes) * 1_024
}

/** Throws if the process has exited. */
export function usageOf(pid: number): Usage {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return {
    cpuSeconds: known(parseCpuSeconds(readFileSync(`/proc/${pid}/stat`, 'utf8')), pid),
    rssBytes: known(parseMemory(status, 'VmRSS'), pid),
    peakBytes: known(parseMemory(status, 'VmHWM'), pid),
  }
}

function known(value: number | undefined, pid: number): number {
  if (value === undefined) throw new Error(`process ${pid} has exited, or /proc has an unknown format`)
  return value
}

/** The CPU time of all threads of a process. Uses the scheduler's nanoseconds, because clock ticks miss short bursts. */
export function cpuSeconds(pid: number | undefined): number {
  const tasks = `/proc/${pid ?? 0}/task`
  const nanoseconds = readdirSync(tasks).map((task) =>
    Number(readFileSync(`${tasks}/${task}/schedstat`, 'utf8').split(' ')[0]),
  )
  return nanoseconds.reduce((sum, spent) => sum + spent, 0) / 1e9
}

export interface Memory {
  readonly rssBytes: number
  /** Counts a page that N processes share as 1/N, so the sum over processes is what they take together. */
  readonly pssBytes: number
}

export function memoryOf(pid: number): Memory {
  const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8')
  const bytes = (field: string): number => Number(new RegExp(`^${field}: +(\\d+) kB`, 'm').exec(rollup)?.[1]) * 1_024
  return { rssBytes: bytes('Rss'), pssBytes: bytes('Pss') }
}
