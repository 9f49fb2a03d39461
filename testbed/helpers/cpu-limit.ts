/** Holds a process to a share of a core with a control group, as Kubernetes does for `limits.cpu`. Needs root on Linux. */
import { existsSync, mkdtempSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The period of the CPU quota, at the kubelet's default. */
const periodMicroseconds = 100_000

/** Returns the function that removes the control group, once the process has exited. */
export function limitCpu(pid: number, cores: number): () => void {
  const isVersion1 = existsSync('/sys/fs/cgroup/cpu/cpu.cfs_quota_us')
  const group = mkdtempSync(join('/sys/fs/cgroup', isVersion1 ? 'cpu' : '', 'kafka-ha-bench-'))
  const quota = Math.round(cores * periodMicroseconds)
  if (isVersion1) writeFileSync(join(group, 'cpu.cfs_quota_us'), `${quota}`)
  else writeFileSync(join(group, 'cpu.max'), `${quota} ${periodMicroseconds}`)
  writeFileSync(join(group, 'cgroup.procs'), `${pid}`)
  return () => rmdirSync(group)
}
