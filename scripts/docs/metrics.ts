/** Generates the tables of docs/reference/metrics.md from the catalogue and the table of sources. */
import { catalogue } from '../../src/outputs/metrics/catalogue.ts'
import { fleetFamilies, reloadFamilies } from '../../src/outputs/metrics/exporter.ts'
import type { Family } from '../../src/outputs/metrics/family.ts'
import { factNames, sources, type FactName } from '../../src/model/sources.ts'
import { table, withParts } from './markdown.ts'

const ofCluster = catalogue({
  wantsTopic: () => true,
  offsetsMaxAgeMs: 1,
  build: { version: '', revision: '', node: '' },
})
const ofProcess = [...reloadFamilies({ isSuccessful: true, succeededAt: 0 }), ...fleetFamilies(() => [])]
export const families = new Map([...ofCluster, ...ofProcess].map((family) => [family.name, family]))
/** The rows of each table of families. */
const tables = /(?<=^\| family .*\n\| ---.*\n)(?:\|.*\n)+/gm
const namesIn = (rows: string): string[] => [...rows.matchAll(/^\| `?(\w+)/gm)].map(([, name = '']) => name)

/** Matches the sentence of a help text that says how to aggregate several exporters. The table shows it as a column. */
const aggregationSentence = /\s*(?:Aggregate exporters with (\w+)\.|Do not aggregate exporters\.)/

function row({ name, type, labels, help }: Family): string {
  const [sentence = '', operator = '-'] = aggregationSentence.exec(help) ?? []
  const meaning = help.replace(sentence, '').replaceAll('|', '\\|')
  return `| \`${name}\`${type === 'histogram' ? ' (histogram)' : ''} | ${labels.join(', ')} | ${meaning} | ${operator} |`
}

/** `interval` replaces the pace of a source that decides in each poll which requests are due. */
const sourceTexts: Readonly<Record<FactName, { polls: string; interval?: string; stale?: string }>> = {
  liveness: { polls: 'half of the brokers and bootstrap servers in turn: Metadata without topics' },
  topology: { polls: 'one broker for all topics; every broker while they disagree' },
  offsets: {
    polls: 'each leader: start offsets, log end offsets and high watermarks',
    stale: ', or when the leader is down; then [held](#held-values)',
  },
  groups: {
    polls: 'each coordinator for its groups, then leaders for end offsets',
    stale: ', or when the coordinator or leader is down; then [held](#held-values)',
  },
  coordinators: { polls: 'a new group, transaction or share coordinator: whether it is still loading' },
  transactions: { polls: 'each leader: last stable offsets, and the producers that block them' },
  timestamps: {
    polls: 'each leader, with `--topic.record-times`: the [times of records](#how-old-are-the-records) that are due',
  },
  disks: {
    polls:
      'each broker: log directories; also at the first topology change after a calm minute, and for new offline replicas',
  },
  reassignments: { polls: 'the controller (KRaft: any broker): ongoing reassignments' },
  replicas: {
    polls:
      'each broker: log end offsets, for partitions that are stalled or have an out-of-sync or unreachable replica, and a sample of others',
  },
  epochs: {
    polls:
      'leaders: OffsetForLeaderEpoch, only after an epoch change or a falling high watermark, and at start-up for out-of-sync replicas',
    stale: '; stored high watermarks never',
  },
  configs: {
    polls: 'one broker for topic configs, each broker for its own configs',
    interval: '60 s, in a large cluster 300 s; unhealthy topics 15 s; under min ISR 2 s; new topics at once',
  },
  quorum: { polls: 'each `--kafka.controller`, or else one broker: the KRaft quorum' },
  elr: { polls: 'one broker: eligible leader replicas of unhealthy partitions (KRaft 4.x)' },
  certificates: {
    polls: 'with TLS, each server: a handshake without a request',
    interval: '60 s; 5 s around an expiry; at once when a server returns',
  },
  zookeeper: { polls: 'each server: `mntr`, or else `srvr`' },
  sessions: {
    polls: 'the leader: `dump`; each server: `cons`',
    interval: '`dump` 10 s, `cons` 60 s; faster during changes',
    stale: '; connections 75 s',
  },
  znodes: { polls: 'one server, in a read-only session: registrations and controller' },
  logs: { polls: 'the followed log files', stale: '; counters never' },
  canary: {
    polls: 'each leader of `--canary.topic`: writes a record and reads it back',
    interval: '`--canary.interval`',
  },
}

function sourceRow(name: FactName): readonly string[] {
  const { calmMs, alertMs, maxAgeMs } = sources[name].pace
  const seconds = (ms: number): string => `${ms / 1_000} s`
  const { polls, interval = [...new Set([calmMs, alertMs])].map(seconds).join(' / '), stale = '' } = sourceTexts[name]
  return [`\`${name}\``, polls, interval, seconds(maxAgeMs) + stale]
}

/**
 * Throws if the page lists an unknown metric family, or lists one twice. The page itself chooses the section and the
 * order of the families that it lists.
 */
function checkListed(listed: readonly string[]): void {
  const problems = [
    ...listed.filter((name) => !families.has(name)).map((name) => `${name} is not a metric family`),
    ...listed.filter((name, index) => listed.indexOf(name) !== index).map((name) => `${name} is listed twice`),
  ]
  if (problems.length > 0) throw new Error(problems.join('; '))
}

/** A listed family, and the families that follow it in the catalogue and are not on the page yet. */
function withUnlisted(name: string, listed: readonly string[]): readonly string[] {
  const names = [...families.keys()]
  const firstListed = names.find((each) => listed.includes(each))
  const neighbourOf = (index: number) => names.slice(0, index).findLast((each) => listed.includes(each)) ?? firstListed
  return [name, ...names.filter((each, index) => !listed.includes(each) && neighbourOf(index) === name)]
}

export function metricsPage(current: string): string {
  const listed = [...current.matchAll(tables)].flatMap(([rows]) => namesIn(rows))
  if (listed.length === 0) throw new Error('the page has no table of families')
  checkListed(listed)
  const written = current.replaceAll(tables, (rows) =>
    namesIn(rows)
      .flatMap((name) => withUnlisted(name, listed))
      .flatMap((name) => families.get(name) ?? [])
      .map((family) => `${row(family)}\n`)
      .join(''),
  )
  return withParts(written, {
    sources: table(['source', 'polls', 'interval (calm / after a change)', 'stale after'], factNames.map(sourceRow)),
  })
}
