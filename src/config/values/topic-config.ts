/** `--topic.config`: which configs of each topic are exported. */
import { exportableTopicKeys } from '../../model/facts/configs.ts'
import { show } from './invalid.ts'
import type { ValueType } from './values.ts'

const meansAll = ['all', 'true']
/** Matches the key of a topic config. Every key but `preallocate` has a dot. */
const keyPattern = /^(?:preallocate|[a-z][\w-]{0,60}\.[\w.-]{1,200})$/
const meansNone = ['', 'false']

/** The type of `--topic.config`. It accepts every value, because earlier releases accepted and ignored any. */
export const topicConfigWords: ValueType<readonly string[]> = {
  placeholder: 'KEY',
  shape: 'any',
  repeatable: true,
  ifBare: 'all',
  parse: (given) =>
    [given ?? []]
      .flat()
      .flatMap((item) => (typeof item === 'string' ? item : JSON.stringify(item)).split(/[\s,]+/))
      .filter((word) => !meansNone.includes(word)),
}

export interface ExportedKeys {
  readonly keys: readonly string[]
  /** The words that name nothing which can be exported, quoted. */
  readonly ignored: readonly string[]
}

export function exportedKeysOf(words: readonly string[]): ExportedKeys {
  const isAll = words.some((word) => meansAll.includes(word))
  return {
    keys: [
      ...new Set([...(isAll ? exportableTopicKeys : []), ...words.filter((word) => keyPattern.test(word)).sort()]),
    ],
    ignored: words.filter((word) => !meansAll.includes(word) && !keyPattern.test(word)).map((word) => show(word)),
  }
}
