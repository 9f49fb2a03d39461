/**
 * Families for ZooKeeper servers. The `zk_` families have the names and labels of dabealu/zookeeper-exporter. They also
 * have the same values, except while the quorum is lost: dabealu's values are wrong then.
 */
import { canHoldSessions, serverStates, type Ensemble, type EnsembleServer } from '../../model/facts/zookeeper.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import type { State } from '../../engine/store.ts'
import { aggregation, gauge, perKey, series, type Family, type Omitting, type Row } from './family.ts'

export const zookeeperFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_zookeeper_server_state',
    `1 for the server's current state, 0 for the other states. ${aggregation.max}`,
    ['server', 'state'],
    ({ view }) =>
      [...(view.zookeeper?.value.servers ?? [])].flatMap(([server, { state: current }]) =>
        serverStates.map((state) => series({ server, state }, Number(state === current))),
      ),
  ),
  perServer('zk_up', '1 if the server is serving; 0 if it is down or has no quorum', ({ state }) =>
    canHoldSessions(state),
  ),
  perServer('zk_server_leader', '1 if the server is the leader, 0 if it reports another role', ({ state }) =>
    ['unreachable', 'hung'].includes(state) ? undefined : state === 'leader',
  ),
  perServer('zk_ruok', '1 if the server responds with imok, even without a quorum', ({ ruok }) => ruok),
  serverInfo(
    'zk_peer_state',
    'Always 1. The peer state that the server reports',
    'state',
    ({ peerState = '' }) => /^\S+/.exec(peerState)?.[0],
  ),
  serverInfo(
    'zk_version',
    "Always 1. The server's version",
    'version',
    ({ version = '' }) => /^[^-,\s]+/.exec(version)?.[0],
  ),
]

/** Counts the `mntr` values that are omitted, because there are too many or their metric names collide. */
export const omittedMntrValues: Omitting = {
  family: { name: 'zk_*' },
  omitted: ({ view }) => (view.zookeeper === undefined ? 0 : mntrValuesOf(view.zookeeper.value).omitted),
}

function perServer(name: string, help: string, holds: (server: EnsembleServer) => boolean | undefined): Family {
  return gauge(name, `${help}. ${aggregation.max}`, ['zk_host'], ({ view }) =>
    perKey('zk_host', view.zookeeper?.value.servers ?? [], (server) => {
      const isTrue = holds(server)
      return isTrue === undefined ? undefined : Number(isTrue)
    }),
  )
}

function serverInfo(
  name: string,
  help: string,
  label: string,
  wordOf: (server: EnsembleServer) => string | undefined,
): Family {
  return gauge(name, `${help}. ${aggregation.max}`, ['zk_host', label], ({ view }) =>
    [...(view.zookeeper?.value.servers ?? [])].flatMap(([server, report]) => {
      const word = wordOf(report)
      return word === undefined ? [] : series({ zk_host: server, [label]: word }, 1)
    }),
  )
}

/** Names of the families above. An `mntr` value that would get one of these names is omitted. */
const reservedNames = new Set(['zk_up', 'zk_server_leader', 'zk_ruok', 'zk_peer_state', 'zk_version'])

const mntrValuesOf = memoize(gather)

/**
 * Exports every numeric `mntr` value as `zk_KEY`. ZooKeeper reports no types, so the families are untyped, as in
 * dabealu/zookeeper-exporter.
 */
export function mntrFamilies({ view }: State): readonly Family[] {
  return view.zookeeper === undefined ? [] : mntrValuesOf(view.zookeeper.value).families
}

function gather({ servers }: Ensemble): { readonly families: readonly Family[]; readonly omitted: number } {
  const keys = new Set<string>()
  for (const { metrics } of servers.values()) for (const key of metrics.keys()) keys.add(key)
  const keyOf = new Map<string, string>()
  // If several `mntr` keys map to one metric name, prefer the key that needed no escaping. If all needed escaping, take
  // the first in sort order.
  for (const key of [...keys].sort()) {
    const name = metricName(key)
    if (!reservedNames.has(name) && (!keyOf.has(name) || name === `zk_${key}`)) keyOf.set(name, key)
  }
  const families: Family[] = []
  let shown = 0
  for (const [name, key] of keyOf) {
    const rows: Row[] = []
    for (const [server, { metrics }] of servers) {
      const value = metrics.get(key)
      if (value !== undefined) rows.push(series({ zk_host: server }, value))
    }
    shown += rows.length
    const help = `${key.replaceAll('_', ' ')}, as reported by ZooKeeper's mntr or srvr. ${aggregation.max}`
    families.push({ name, help, type: 'untyped', labels: ['zk_host'], rows: () => rows })
  }
  const all = [...servers.values()].reduce((sum, { metrics, omitted }) => sum + metrics.size + omitted, 0)
  return { families, omitted: all - shown }
}

function metricName(key: string): string {
  return `zk_${key.replaceAll(/[^a-zA-Z0-9_]/g, '_')}`
}
