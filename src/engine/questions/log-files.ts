/** Decides which of the followed log files the exporter cannot read, or does not keep up with. */
import type { LogFile, Logs } from '../../model/facts/logs.ts'
import type { ServerName } from '../../model/records/turns.ts'
import type { Situation } from '../situation.ts'
import type { ServerLog } from '../subjects/server-lifecycle/server-logs.ts'
import { processesOn } from './servers/processes.ts'

/**
 * The number of unread bytes above which the exporter is behind in a log file. A smaller lag is normal, because servers
 * keep writing to their logs while the exporter reads them.
 */
const minLagBytes = 64 * 1024

export interface FollowedLogs {
  readonly files: number
  readonly unread: readonly LogFile[]
  readonly behind: readonly LogFile[]
  /** The newest events in these files. */
  readonly events: Logs['newest']
}

/** undefined if no logs are followed, or the last poll is too old. */
export function followedLogs({ view }: Situation): FollowedLogs | undefined {
  if (view.logs === undefined) return undefined
  const { newest } = view.logs.value
  const files = withUnreadOrigins(view.logs.value)
  return {
    files: files.length,
    unread: files.filter(({ up }) => !up),
    behind: files.filter(({ up, lagBytes }) => up && lagBytes > minLagBytes),
    events: newest,
  }
}

/** The servers whose logs come from the origin of this name. Empty if none is known by its host. */
export function serversOfOrigin(situation: Situation, name: string): readonly ServerName[] {
  const host = situation.view.logs?.value.origins?.find((origin) => origin.name === name)?.host
  return processesOn(situation, host).map(({ kind, id, nodeId = id }) => ({
    kind,
    id: kind === 'controller' ? String(nodeId) : id,
  }))
}

/**
 * The log files, plus a placeholder for each failed origin that has no file, so that such an origin is reported like an
 * unreadable file.
 */
export function withUnreadOrigins({ files, origins = [] }: Logs): readonly LogFile[] {
  const withFiles = new Set(files.map(({ origin }) => origin))
  const nothing = { up: false, lagBytes: 0, bytes: 0, rotations: 0, truncations: 0, cutLines: 0 }
  const unread = origins.filter(({ name, failure }) => failure !== undefined && !withFiles.has(name))
  return [...files, ...unread.map(({ name, failure }) => ({ ...nothing, path: name, failure: failure?.text }))]
}

export type LogAccess = 'current' | 'behind' | 'unreadable'

/** Whether the exporter would have seen a server's next line. A missing line is evidence only in a `current` log. */
export function accessTo({ history: { logs } }: Situation, log: ServerLog | undefined): LogAccess {
  if (log === undefined) return 'unreadable'
  const origin = logs?.origins?.find(({ host }) => host === log.host)
  if (origin?.up === false) return 'unreadable'
  const listed = (logs?.files ?? []).filter((file) => file.origin === origin?.name)
  if (listed.length === 0) return origin?.failure === undefined ? 'current' : 'unreadable'
  // Other files of the same host, such as another server's, say nothing about this log.
  const own = listed.filter(({ path }) => log.lines.some(({ event }) => event.file === path))
  const isStillFollowed = own.some(({ path }) => path === log.lines.at(-1)?.event.file)
  if (!isStillFollowed || own.some(({ up }) => !up)) return 'unreadable'
  return own.some(({ lagBytes }) => lagBytes > minLagBytes) ? 'behind' : 'current'
}
