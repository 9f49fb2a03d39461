/** `--topic.config`: which configs of each topic are exported. */
import { exportableTopicKeys } from '../../model/facts/configs.ts'
import { show } from './invalid.ts'
import type { ValueType } from './values.ts'

const meansAll = ['all', 'true']
/** Matches the key of a topic config. Every key but `preallocate` has a dot. */
const keyPattern = /^(?:preallocate|[a-z][\w-]{0,60}\.[\w.-]{1,200})$/
const meansNone = ['', 'false']

/** Parses the keys to export. In YAML, `true` and `false` stand for all and none. */
export const topicConfigKeys: ValueType<readonly string[]> = {
  placeholder: 'KEY',
  shape: 'any',
  repeatable: true,
  ifBare: 'all',
  parse(given) {
    const words = [given ?? []]
      .flat()
      .flatMap((item) => (typeof item === 'string' ? item : JSON.stringify(item)).split(/[\s,]+/))
      .filter((word) => !meansNone.includes(word))
    const named = words.filter((word) => !meansAll.includes(word))
    const wrong = named.find((word) => !keyPattern.test(word))
    if (wrong !== undefined) return { problem: `${show(wrong)} is not a topic config, such as retention.ms` }
    return [...new Set([...(named.length < words.length ? exportableTopicKeys : []), ...named.sort()])]
  },
}
