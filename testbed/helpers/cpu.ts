/** The CPU time of this process in ms, which does not depend on the machine's load. */
export function cpuMsSince(start: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(start)
  return (user + system) / 1000
}

export function cpuMsOf(work: () => unknown): number {
  const start = process.cpuUsage()
  work()
  return cpuMsSince(start)
}

/**
 * Whether `measure` passes in any of 50 runs. Expensive work fails every run, whereas JIT compilation, garbage
 * collection and a cold cache spoil only some runs.
 */
export function isCheap(measure: () => boolean): boolean {
  return Array.from({ length: 50 }).some(measure)
}
