/** Names what each source reads, for the progress line and the result of `check`. */
import type { FactName } from '../../model/sources.ts'
import { fullList } from '../../model/text/text.ts'

const maxNamed = 3

const texts: Readonly<Partial<Record<FactName, string>>> = {
  liveness: 'the state of each broker',
  topology: 'metadata',
  disks: 'log directories',
  replicas: 'offsets',
  quorum: "the controllers' state",
  elr: 'eligible leader replicas',
  zookeeper: "ZooKeeper's state",
  sessions: "ZooKeeper's state",
  znodes: "ZooKeeper's state",
}

export function refusedText(names: readonly FactName[]): string {
  return `Brokers refuse the requests for ${factsText(names)}, so faults or risks may be missing.`
}

export function factsText(names: readonly FactName[]): string {
  const all = [...new Set(names.map((name) => texts[name] ?? name))]
  return fullList(all.length > maxNamed ? [...all.slice(0, maxNamed - 1), 'more'] : all)
}
