/** Checks what the clusters of one process must not share, and what must not differ between them. */
import { resolve } from 'node:path'
import { addressText, type Address } from '../../model/helpers/address.ts'
import type { Config } from '../config.ts'
import { show } from '../values/invalid.ts'
import type { ConfigFindings } from '../input/layer.ts'

interface Unshared {
  readonly kind: 'problems' | 'warnings'
  readonly valuesOf: (config: Config) => readonly string[]
  readonly text: (value: string, other: string) => string
}

const unshared: readonly Unshared[] = [
  {
    kind: 'problems',
    valuesOf: ({ stateFile, logs }) => [stateFile, logs.positions].flatMap((path) => (path ? resolve(path) : [])),
    text: (path, other) =>
      `would overwrite ${show(path)} of the cluster ${other}: set state.directory instead, which gives each cluster its own files`,
  },
  // The remaining conflicts are only warnings, because one cluster may be watched twice on purpose, with different
  // filters.
  {
    kind: 'warnings',
    valuesOf: ({ kafka }) => [...kafka.servers, ...kafka.controllers].map(addressKey),
    text: (server, other) => `${server} is also a server of the cluster ${other}`,
  },
  {
    kind: 'warnings',
    valuesOf: ({ zookeeper }) => zookeeper.servers.map((server) => `${addressKey(server)}${zookeeper.chroot}`),
    text: (server, other) => `${server} is also the ZooKeeper of the cluster ${other}: is a chroot missing?`,
  },
  {
    kind: 'warnings',
    valuesOf: ({ logs }) => logs.kafka.map((path) => resolve(path)),
    text: (path, other) => `${show(path)} is also a log of the cluster ${other}: its events count for both`,
  },
  {
    kind: 'warnings',
    valuesOf: ({ remoteLogs }) =>
      (remoteLogs?.sidecars ?? []).flatMap((url) =>
        url.reveal().includes('{host}') ? [] : new URL(url.reveal()).host,
      ),
    text: (sidecar, other) => `${sidecar} is also a sidecar of the cluster ${other}: its events count for both`,
  },
]

function addressKey(address: Address): string {
  return addressText(address).toLowerCase()
}

export function checkBetweenClusters(clusters: ReadonlyMap<string, Config>, findings: ConfigFindings): void {
  for (const { kind, valuesOf, text } of unshared) {
    const owners = new Map<string, string>()
    for (const [name, config] of clusters) {
      const values = valuesOf(config)
      const taken = values.find((value) => owners.has(value))
      if (taken !== undefined) findings[kind].push(`clusters.${name}: ${text(taken, owners.get(taken) ?? '')}`)
      for (const value of values) if (!owners.has(value)) owners.set(value, name)
    }
  }
}
