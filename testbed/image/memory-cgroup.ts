/** A control group with a memory limit and no swap, as a container runtime makes it. Needs root. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { waitUntil } from '../helpers/wait.ts'

export interface MemoryCgroup {
  add(pid: number): void
  /** How many processes the kernel has killed for lack of memory. */
  oomKills(): number
  /** Waits until its processes have exited. */
  remove(): Promise<void>
}

const root = '/sys/fs/cgroup'

export function createMemoryCgroup(limitBytes: number): MemoryCgroup {
  const ownInV1 = /^\d+:memory:(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1]
  // In version 2, only the root may have both processes and children with limits.
  const { parent, limit, swap, swapLimit, events } =
    ownInV1 === undefined
      ? { parent: root, limit: 'max', swap: 'swap.max', swapLimit: 0, events: 'events' }
      : {
          parent: join(root, 'memory', ownInV1),
          limit: 'limit_in_bytes',
          swap: 'memsw.limit_in_bytes',
          swapLimit: limitBytes,
          events: 'oom_control',
        }
  const directory = join(parent, `kafka-ha-exporter-${process.pid}`)
  const fileOf = (name: string): string => join(directory, `memory.${name}`)
  mkdirSync(directory)
  writeFileSync(fileOf(limit), String(limitBytes))
  if (existsSync(fileOf(swap))) writeFileSync(fileOf(swap), String(swapLimit))
  return {
    add: (pid) => writeFileSync(join(directory, 'cgroup.procs'), String(pid)),
    oomKills: () => Number(/^oom_kill (\d+)$/m.exec(readFileSync(fileOf(events), 'utf8'))?.[1]),
    async remove() {
      await waitUntil(
        `${directory} to be empty`,
        () => readFileSync(join(directory, 'cgroup.procs')).length === 0,
        30_000,
      )
      rmdirSync(directory)
    },
  }
}
