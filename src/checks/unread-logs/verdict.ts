/** The fault of remote logs that cannot be read although their server runs. */
import type { LogOrigin } from '../../model/facts/logs.ts'
import type { ServerName } from '../../model/records/turns.ts'
import { serversOfOrigin } from '../../engine/questions/log-files.ts'
import { allProcesses, failedServersOf, processesOn } from '../../engine/questions/servers/processes.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Detection } from '../../engine/tracking/faults/fault.ts'
import type { FaultSubject } from '../../engine/records/faults.ts'

/**
 * How long logs may be unreadable, or a server be back, before the fault is reported. A sidecar may stop before its
 * server, and start after it.
 */
const graceMs = 60_000

export interface UnreadOrigin extends LogOrigin {
  readonly servers: readonly ServerName[]
}

export function logsUnread(situation: Situation): readonly Detection<UnreadOrigin>[] {
  return (situation.view.logs?.value.origins ?? [])
    .filter(({ failure }) => failure !== undefined && situation.at.mono - failure.since >= graceMs)
    .filter((origin) => hasRunningServer(situation, origin))
    .map((origin) => ({ ...origin, servers: serversOfOrigin(situation, origin.name) }))
    .map((detail) => ({ subject: { address: detail.name }, holds: true, isShown: true, detail }))
}

/**
 * Whether the servers on the origin's host are all up, and have been for `graceMs`. A host that is down has its own
 * alert. If a sidecar's host has another name than its server, any server may be there, so all must be up.
 */
function hasRunningServer(situation: Situation, { host, isListed }: LogOrigin): boolean {
  const onHost = processesOn(situation, host)
  const servers = onHost.length === 0 && isListed ? allProcesses(situation) : onHost
  const justBack = failedServersOf(situation).filter(({ backAt = -Infinity }) => situation.at.wall - backAt < graceMs)
  return (
    servers.length > 0 &&
    servers.every(
      ({ kind, id, state }) => state === 'up' && !justBack.some((loss) => loss.kind === kind && loss.id === id),
    )
  )
}

export function areLogsRead({ view }: Situation, { address }: FaultSubject): boolean {
  const origins = (view.logs?.value.origins ?? []).filter(({ name }) => name === (address ?? name))
  return view.logs !== undefined && origins.every(({ up, failure }) => up === true && failure === undefined)
}
