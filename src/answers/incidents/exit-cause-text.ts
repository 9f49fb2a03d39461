/**
 * The wording of each exit cause. The status page, the failover records and `analyze` all take it from here.
 */
import type { ExitCause } from '../../model/facts/exit-lines.ts'

const withDetail =
  (text: string) =>
  (detail?: string): string =>
    detail === undefined ? text : `${text} (${detail})`

/** Removes a message's final period, because the surrounding sentence adds its own. */
const withoutPeriod = (message?: string): string | undefined => message?.replace(/(?<!\.)\.$/, '')

/**
 * Each phrase follows a colon, as in `exited: disk full (/data)`. `detail` is a path, a port or a message from the
 * broker's log. Failover records keep only the detail of a failed start, or of an error without a name.
 */
export const exitCauseText: Readonly<Record<ExitCause, (detail?: string) => string>> = {
  disk_full: withDetail('disk full'),
  disk_failed: withDetail('log directory failed'),
  port_taken: withDetail('port already in use'),
  wrong_disk: () => 'the cluster id or broker id on its disk is not the expected one',
  out_of_memory: () => 'out of memory',
  allocation_refused: () => 'the operating system refused it memory, a memory mapping or a thread',
  too_many_files: () => 'too many open files',
  no_rights: () => 'not authorized in ZooKeeper',
  wrong_setting: (message) => withoutPeriod(message) ?? 'invalid configuration',
  id_in_use: () => 'its id was still registered in ZooKeeper (NodeExists)',
  quorum_timeout: withDetail('it could not register with ZooKeeper or the controllers'),
  start_interrupted: () => 'a signal ended its start',
  start_failed: (message) => withoutPeriod(message) ?? 'it exited during startup',
  fatal_error: (message) => withoutPeriod(message) ?? 'a fatal error',
  oom_killed: (report = 'OOMKilled') => report,
  evicted: (report = 'its pod was evicted') => report,
  container_exit: (report = 'its container exited') => report,
  pod_waiting: (report = 'its pod is waiting') => report,
}
