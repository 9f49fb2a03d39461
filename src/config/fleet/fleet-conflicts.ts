/** Checks what the clusters of one process must not share, and what must not differ between them. */
import { resolve } from 'node:path'
import { addressText, type Address } from '../../model/helpers/address.ts'
import type { Config } from '../config.ts'
import { show } from '../values/invalid.ts'
import type { Findings } from '../input/layer.ts'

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
  // The rest are only warnings, because one cluster may be watched twice on purpose, with different filters.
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

export function checkBetweenClusters(clusters: ReadonlyMap<string, Config>, findings: Findings): void {
  for (const { kind, valuesOf, text } of unshared) {
    const owners = new Map<string, string>()
    for (const [name, config] of clusters) {
      const values = valuesOf(config)
      const taken = values.find((value) => owners.has(value))
      if (taken !== undefined) findings[kind].push(`clusters.${name}: ${text(taken, owners.get(taken) ?? '')}`)
      for (const value of values) if (!owners.has(value)) owners.set(value, name)
    }
  }
  findings.problems.push(...kerberosConflicts(clusters))
}

/** MIT Kerberos takes its ticket cache and krb5.conf from the environment. Only the service name may differ. */
function kerberosConflicts(clusters: ReadonlyMap<string, Config>): readonly string[] {
  const [first, ...others] = [...clusters].flatMap(
    ([
      name,
      {
        kafka: { sasl },
      },
    ]) => {
      if (sasl?.mechanism !== 'gssapi') return []
      const { principal, password, keytab, configPath } = sasl
      const login = { principal, keytab: password ? '' : keytab, password: password?.reveal(), 'krb5.conf': configPath }
      return { name, login: new Map(Object.entries(login)) }
    },
  )
  if (first === undefined) return []
  return others.flatMap(({ name, login }) => {
    const what = [...login.keys()].find((key) => login.get(key) !== first.login.get(key))
    if (what === undefined) return []
    return `clusters.${name}: the Kerberos ${what} differs from that of the cluster ${first.name}, but a process has only one Kerberos login: run one process for each`
  })
}
