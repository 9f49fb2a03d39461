/** Groups the servers of a status by process. The `status` command loads this file, so it imports no engine code. */
import type { ServerStatus } from './server-status.ts'

/** The roles of one process: a single server, or the broker and the controller of a combined node. */
export type ProcessRoles = readonly [ServerStatus, ...ServerStatus[]]

export function processesOf(servers: readonly ServerStatus[]): readonly ProcessRoles[] {
  const brokerIds = new Set(servers.flatMap(({ kind, id }) => (kind === 'broker' ? (id ?? []) : [])))
  const isSecondRole = ({ kind, id }: ServerStatus): boolean => kind === 'controller' && brokerIds.has(id ?? -1)
  const secondRoles = servers.filter(isSecondRole)
  return servers
    .filter((server) => !isSecondRole(server))
    .map((server) => [server, ...secondRoles.filter(({ id }) => server.kind === 'broker' && id === server.id)])
}
