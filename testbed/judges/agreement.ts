/** The outputs agree: the series have the figures of the status, and the level is not OK beside an outage. */
import type { Status } from '../../src/answers/status/status-json.ts'
import { about, objection, type Finding } from './finding.ts'
import type { Run, Snapshot } from './run.ts'

const compared =
  /^kafka_ha_((?:(?:unavailable|leaderless|unreachable_isr|under_min_isr|under_replicated|stalled)_partitions|broker_(?:up|degraded|failure_margin)|quorum_available)(?:\{\S*\})?) (\S+)$/gm

/** The series that the judge compares, without the prefix `kafka_ha_`. */
export const comparedSeriesIn = (exposition: string): Snapshot['series'] =>
  Object.fromEntries(exposition.matchAll(compared).map(([, series = '', value]) => [series, Number(value)]))

/** The status as figures, with the series. It has no sentences or times, so it changes only if the cluster does. */
export function snapshotOf(
  { level, partitions, margin, quorums, nodes }: Status,
  series: Snapshot['series'],
): Snapshot {
  const { unavailable, leaderless, unreachableIsr, underMinIsr, underReplicated, stalled } = partitions
  return {
    level,
    partitions: { unavailable, leaderless, unreachableIsr, underMinIsr, underReplicated, stalled },
    margin: { leader: margin?.leader, acksAll: margin?.acksAll },
    quorums: quorums.map(({ kind, available, decides }) => ({ kind, available, decides })),
    brokers: nodes
      .flatMap(({ servers }) => servers.filter(({ kind }) => kind === 'broker'))
      .map(({ id, state, degraded }) => ({ id, state, degraded })),
    series,
  }
}

type Disagreement = readonly [kind: string, text: string]

function* seriesDiffer({ partitions, margin, quorums, brokers, series }: Snapshot): Iterable<Disagreement> {
  const expected: (readonly [series: string, value: number | undefined])[] = [
    ['unavailable_partitions', partitions.unavailable],
    ['leaderless_partitions', partitions.leaderless],
    ['unreachable_isr_partitions', partitions.unreachableIsr],
    ['under_min_isr_partitions', partitions.underMinIsr],
    ['under_replicated_partitions', partitions.underReplicated],
    ['broker_failure_margin{guarantee="leader",scope="all"}', margin.leader],
    ['broker_failure_margin{guarantee="acks_all",scope="all"}', margin.acksAll],
  ]
  // docs/reference/metrics.md: this series is "absent instead of 0 while a leader's offsets cannot be read".
  if (partitions.stalled !== 0 || 'stalled_partitions' in series)
    expected.push(['stalled_partitions', partitions.stalled])
  for (const { kind, available } of quorums)
    expected.push([`quorum_available{kind="${kind}"}`, available === undefined ? undefined : Number(available)])
  for (const { id, state, degraded } of brokers) {
    expected.push([`broker_up{broker="${id}"}`, { up: 1, down: 0, unknown: undefined }[state]])
    if (degraded !== undefined) expected.push([`broker_degraded{broker="${id}",reason="${degraded}"}`, 1])
  }
  for (const [name, value] of expected)
    if (series[name] !== value)
      yield [
        `${name.replace(/\{.*/, '')} differs from the status`,
        `${name} is ${series[name]}, the status has ${value}`,
      ]
}

export function* levelDiffers({ level, partitions, quorums }: Snapshot): Iterable<Disagreement> {
  if (level !== 'ok') return
  for (const key of ['unavailable', 'stalled', 'underMinIsr'] as const)
    if ((partitions[key] ?? 0) > 0) yield [`the level is ok with ${key} partitions`, JSON.stringify(partitions)]
  if (quorums.some(({ available, decides }) => decides && available === false))
    yield ['the level is ok without a quorum', JSON.stringify(quorums)]
}

/** Objects to each disagreement. Without any, there is one finding for the whole run. */
export function judgeAgreement({ snapshots }: Pick<Run, 'snapshots'>): Finding[] {
  const objections = snapshots.flatMap(({ at, doubt, ...snapshot }) =>
    [...seriesDiffer(snapshot), ...levelDiffers(snapshot)].map(([kind, text]) =>
      objection('agreement', at, kind, text, doubt),
    ),
  )
  if (objections.length > 0) return objections
  return snapshots.slice(0, 1).map(({ at }) => about('agreement', at).held(`in ${snapshots.length} snapshots`))
}
