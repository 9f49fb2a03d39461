/** How old the offsets in a scrape were. Blocks for long, so call it after all measurements. */
import { gunzipSync } from 'node:zlib'
import { logEnd } from '../../testbed/fake-kafka/cluster/state.ts'
import { median } from '../figures.ts'

export interface Scrape {
  /** Unix ms. */
  readonly requestedAt: number
  /** The body as it was sent, which may be compressed. */
  readonly body: Buffer
}

/** The records written to each partition so far -> Unix ms at which more were written. */
export type OutdatedAt = ReadonlyMap<number, number>

export function agesOf(scrapes: readonly Scrape[], outdatedAt: OutdatedAt): Record<string, number> {
  const ages = scrapes.map(({ requestedAt, body }) => {
    const text = textOf(body)
    return {
      offsets: requestedAt - polledAt(text, 'offsets'),
      groups: requestedAt - polledAt(text, 'groups'),
      // A poll succeeds even if it misses some leaders. Only the values show that.
      outdated: Math.max(0, requestedAt - (outdatedAt.get(leastWritten(text)) ?? requestedAt)),
    }
  })
  const all = (key: keyof (typeof ages)[number]): number[] => ages.map((age) => age[key])
  const figures = {
    'median age of offsets, ms': median(all('offsets')),
    'highest age of offsets, ms': Math.max(...all('offsets')),
    'median age of commits, ms': median(all('groups')),
    'highest age of commits, ms': Math.max(...all('groups')),
    'oldest end offset: outdated for, ms': Math.max(...all('outdated')),
  }
  return Object.fromEntries(Object.entries(figures).filter(([, value]) => Number.isFinite(value)))
}

/** Unix ms at which the source's last successful poll began. NaN if there was none, as for kafka_exporter. */
function polledAt(text: string, source: string): number {
  const seconds = (name: string): number =>
    Number(new RegExp(`^kafka_ha_source_${name}_seconds\\{source="${source}"\\} (.+)`, 'm').exec(text)?.[1])
  const endedAt = seconds('last_success_timestamp')
  return endedAt > 0 ? (endedAt - seconds('duration')) * 1_000 : NaN
}

function leastWritten(text: string): number {
  const ends = text.matchAll(/^kafka_topic_partition_current_offset\{.*partition="(\d+)".* (.+)/gm)
  let least = Infinity
  for (const [, partition, offset] of ends) least = Math.min(least, Number(offset) - logEnd(Number(partition), 0))
  return least
}

export function textOf(body: Buffer): string {
  return (isGzip(body) ? gunzipSync(body) : body).toString('latin1')
}

export function isGzip(body: Buffer): boolean {
  return body[0] === 0x1f && body[1] === 0x8b
}
