/** Parses the entries of `group.limits`. */
import type { GroupLimit } from '../../model/settings/group-limits.ts'
import { show, type Invalid } from './invalid.ts'
import { entryList, type EntryReader, type Written } from './limit-entries.ts'
import { parseNames } from './limit-names.ts'
import { duration, type ValueType } from './values.ts'

export interface LimitEntry extends Omit<GroupLimit, 'maxLagMs'>, Written {
  /**
   * The entry's own lag limit, if it sets one. The default from `--group.max-lag` is filled in later, because it can
   * differ between the clusters that share a list.
   */
  readonly maxLagMs: number | undefined
}

/** The lowest allowed lag limit: the time of two polls of the groups. */
const minLagMs = 30_000

const example = '[{group: payments, max-lag: 5m}]'
const limitKeys = ['max-lag', 'max-records', 'wait', 'severity', 'labels'] as const
const keys = ['group', 'topic', ...limitKeys, 'ignore'] as const
export type LimitKey = (typeof keys)[number]

const hints: ReadonlyMap<string, string> = new Map([
  ...['name', 'consumergroup', 'match'].map((key) => [key, 'did you mean group?'] as const),
  ...['lag', 'limit', 'threshold'].map((key) => [key, 'did you mean max-lag?'] as const),
  ['max-silence', 'that key belongs in topic.limits'],
  ['for', 'did you mean wait?'],
])

export function lagLimit(): ValueType<number> {
  const { parse, placeholder, shape } = duration()
  return {
    placeholder,
    shape,
    parse: (given) => {
      const ms = parse(given)
      if (typeof ms !== 'number' || ms >= minLagMs) return ms
      return { problem: `${show(given)} is too short: at least ${minLagMs / 1_000}s` }
    },
  }
}

/** The value type of `group.limits`. */
export function limitEntries(): ValueType<readonly LimitEntry[]> {
  return entryList({ shape: 'limits', example, keys, hints, about: 'group', parseEntry })
}

function parseEntry({ written, read, readIgnore, readRouting }: EntryReader<LimitKey>): LimitEntry {
  const isIgnored = readIgnore(limitKeys)
  return {
    ...written,
    groups: read<readonly string[]>('group', (names) => parseNames(names, 'group')) ?? [],
    topics: read<readonly string[]>('topic', (names) => parseNames(names, 'topic')) ?? [],
    maxLagMs: read<number>('max-lag', parseMaxLag),
    maxRecords: read<number>('max-records', parseCount),
    waitMs: read<number>('wait', parseWait),
    ...readRouting(),
    isIgnored,
  }
}

function parseMaxLag(given: unknown): number | Invalid | readonly Invalid[] {
  if (typeof given !== 'number') return lagLimit().parse(given)
  return { problem: `${show(given)} has no unit: write a time such as 5m, or use max-records` }
}

function parseWait(given: unknown): number | Invalid | readonly Invalid[] {
  return given === 'never' ? { problem: 'for no alert, write ignore: true' } : duration().parse(given)
}

function parseCount(given: unknown): number | Invalid {
  const count = typeof given === 'string' && /^\d[\d_]*$/.test(given) ? Number(given.replaceAll('_', '')) : given
  const isCount = typeof count === 'number' && Number.isSafeInteger(count) && count > 0
  return isCount ? count : { problem: `${show(given)} is not a whole number above 0: write only digits, as in 50000` }
}
