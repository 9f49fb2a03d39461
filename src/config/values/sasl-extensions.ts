/** The type of `--sasl.oauthbearer-extensions`. The rules for names and values are those of RFC 7628. */
import type { Invalid } from './invalid.ts'
import { isMapping, type ValueType } from './values.ts'

type Extensions = Readonly<Record<string, string>>

export function saslExtensions(): ValueType<Extensions> {
  return { placeholder: 'NAME=VALUE', shape: 'pairs', repeatable: true, parse }
}

function parse(given: unknown): Extensions | Invalid {
  const pairs = isMapping(given) ? Object.entries(given) : [given].flat().flatMap(pairsIn)
  const extensions: Record<string, string> = {}
  for (const [name, value] of pairs) {
    if (!/^[A-Za-z]+$/.test(name) || name === 'auth')
      return { problem: 'the name of a SASL extension must have only letters, and must not be auth' }
    if (typeof value !== 'string' || !/^[ -~\t\r\n]+$/.test(value))
      return { problem: 'each SASL extension needs ASCII text as its value: write NAME=VALUE' }
    extensions[name] = value
  }
  return extensions
}

/**
 * Splits `a=b,c=d` into pairs. A value may contain commas, as a list of Confluent's identity pools does. librdkafka
 * escapes those with a backslash.
 */
function pairsIn(list: unknown): readonly (readonly [string, unknown])[] {
  if (typeof list !== 'string') return [['', list]]
  const items = list.split(/(?<!\\),(?=[^,=]*=|\s*$)/).filter((item) => item.trim() !== '')
  return items.map((item) => {
    const [name = '', ...value] = item.split('=')
    return [name.trim(), value.join('=').replaceAll('\\,', ',').trim()]
  })
}
