/** Prints the changes of /metrics, with one line for each family. */
import type { Timeline } from './timeline.ts'

/** Families about the process, and values that ZooKeeper's `mntr` supplies and no verdict touches. */
const omitted =
  /^(?:process_|nodejs_|zk_|kafka_ha_(?:requests_total|build_info|source_duration_seconds|source_last_success_)|kafka_exporter_build_info)/
/** Families whose values move with time or with traffic. Only a change from or to 0 is printed at once. */
const drifting =
  /_(?:seconds|offset|lag|bytes|records|ratio|bucket|sum|count)(?:_|$)|_(?:lines|errors|writes|attempts)_total$/

export function showSeries(timeline: Timeline, exposition: string, isExact: boolean): void {
  const values = new Map<string, string>()
  for (const line of exposition.split('\n')) {
    if (line === '' || line.startsWith('#') || omitted.test(line)) continue
    const space = line.lastIndexOf(' ')
    values.set(line.slice(0, space), line.slice(space + 1))
  }
  const canWait = (series: string, before: string, now: string): boolean =>
    !isExact && before !== '0' && now !== '0' && drifting.test(nameOf(series))
  const { changed, gone } = timeline.changes('series', values, canWait)
  const all = [...changed, ...gone.map((series) => [series, 'gone'] as const)]
  for (const [family, ofFamily] of groupBy(all, ([series]) => familyOf(series))) {
    const parts = [...groupBy(ofFamily, ([, value]) => rounded(value))].map(([value, ofValue]) =>
      [...ofValue.map(([series]) => labelValuesOf(series)), value === 'gone' ? value : `= ${value}`].join(' ').trim(),
    )
    timeline.note(`${family} ${parts.join('; ')}`)
  }
}

function nameOf(series: string): string {
  return series.split('{', 1)[0] ?? ''
}

/** `name{topic,partition}` */
function familyOf(series: string): string {
  return series.replace(/="(?:[^"\\]|\\.)*"/g, '')
}

/** `orders/0` */
function labelValuesOf(series: string): string {
  return Array.from(series.matchAll(/="((?:[^"\\]|\\.)*)"/g), ([, value]) => value).join('/')
}

function rounded(value: string): string {
  return value.includes('.') ? `${Number(Number(value).toFixed(3))}` : value
}

function groupBy<Item>(items: readonly Item[], keyOf: (item: Item) => string): ReadonlyMap<string, readonly Item[]> {
  const groups = new Map<string, Item[]>()
  for (const item of items) groups.set(keyOf(item), [...(groups.get(keyOf(item)) ?? []), item])
  return groups
}
