/** What a soak does to which cluster: the faults, and the configuration after each reload. */
import type { Command } from '../../testbed/fake-kafka/cluster/commands.ts'
import { clusterName, type Settings } from '../fleet/exporter.ts'

export const clusterCount = 20

/**
 * Indexes of clusters. The faults stay with a few clusters, so that their bounded histories fill up early, and the
 * others show whether a neighbour's trouble reaches them.
 */
export const roles = {
  faulty: [0, 1, 2, 3],
  churning: [3, 4, 5],
  /** Their settings change with reloads. */
  changed: [2, 6],
  /** Removed by one reload, and added under a new name by the next. */
  replaced: [7, 8],
}

export interface Fault {
  readonly name: string
  readonly begin: readonly Command[]
  readonly end: readonly Command[]
}

const all = [1, 2, 3]

export function faultOf(round: number): Fault {
  const broker = 1 + (round % 3)
  const others = all.filter((id) => id !== broker)
  const kill = (id: number): Command => ({ do: 'kill', broker: id, elect: true })
  const revive = (ids: readonly number[]): Command[] => [
    ...ids.map((id): Command => ({ do: 'revive', broker: id })),
    { do: 'heal' },
  ]
  const faults: readonly [Fault, ...Fault[]] = [
    { name: 'a killed broker', begin: [kill(broker)], end: revive([broker]) },
    { name: 'a hung broker', begin: [{ do: 'hang', broker }], end: [{ do: 'release', broker }] },
    { name: 'two killed brokers', begin: others.map(kill), end: revive(others) },
    { name: 'a killed cluster', begin: all.map((id) => ({ do: 'kill', broker: id })), end: revive(all) },
    {
      name: 'a hung cluster',
      begin: all.map((id) => ({ do: 'hang', broker: id })),
      end: all.map((id) => ({ do: 'release', broker: id })),
    },
  ]
  return faults[round % faults.length] ?? faults[0]
}

/** The reloads repeat in this order. */
export const reloads = ['change', 'remove', 'add', 'invalid'] as const

/** Name -> settings after the given number of reloads. `prefix` goes before every name. */
export function clustersAfter(
  reloaded: number,
  servers: readonly (readonly string[])[],
  prefix = '',
): Record<string, Settings> {
  const timesDone = (reload: (typeof reloads)[number]): number =>
    Math.ceil((reloaded - reloads.indexOf(reload)) / reloads.length)
  const entries = servers.flatMap((server, index): [string, Settings][] => {
    const name = prefix + clusterName(index)
    if (roles.changed.includes(index))
      return [[name, { kafka: { server, 'client-id': `soak-${timesDone('change')}` } }]]
    if (!roles.replaced.includes(index)) return [[name, { kafka: { server } }]]
    return timesDone('remove') > timesDone('add') ? [] : [[`${name}-${timesDone('add')}`, { kafka: { server } }]]
  })
  return Object.fromEntries(entries)
}
