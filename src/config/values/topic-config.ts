/** `--topic.config`: which numeric configs of each topic are exported. */
import { exportableTopicKeys } from '../../model/facts/configs.ts'
import { show } from './invalid.ts'
import type { ValueType } from './values.ts'

const meansAll = ['all', 'true']
const meansNone = ['', 'false']

/** Refuses no value, because earlier releases accepted and ignored any. */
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
    keys: exportableTopicKeys.filter((key) => isAll || words.includes(key)),
    ignored: words
      .filter((word) => !meansAll.includes(word) && !exportableTopicKeys.includes(word))
      .map((word) => show(word)),
  }
}
