/**
 * Extracts JSON values from text, even if they are concatenated, surrounded by other text, or printed by Python or
 * Ruby.
 */

/** Failed parses are expensive, so stop after this many in one text. */
const maxFailures = 8
const maxCutDepth = 32

export interface JsonValues {
  readonly values: readonly unknown[]
  /** False if a bracketed part is invalid or not closed. */
  readonly isComplete: boolean
}

export function valuesIn(text: string): JsonValues {
  const whole = parsed(text)
  if (whole !== undefined) return { values: [whole], isComplete: true }
  const { open, ends } = bracketsOf(text, 0)
  const values: unknown[] = []
  let from = 0
  let failures = 0
  for (const end of ends) {
    const part = text.slice(from, end).replace(/^[^{[]*/, '')
    const value = parsed(part) ?? parsed(asJson(part))
    if (value !== undefined) values.push(value)
    else if (++failures > maxFailures) break
    from = end
  }
  return { values, isComplete: failures === 0 && open === 0 }
}

/** Returns undefined if the text is not JSON. */
export function parsed(text: string): unknown {
  try {
    return JSON.parse(text) as unknown
  } catch {
    return undefined
  }
}

const doubleQuoted = /"[^"\\]*(?:\\.[^"\\]*)*"/
const singleQuoted = /'([^'\\]*(?:\\.[^'\\]*)*)'/
const literal = /=>|\b(?:None|nil|True|False)\b/
const bareTime = /\d{4}-\d\d-\d\dT[\d:.]{1,20}Z/
const trailingComma = /,(?=\s*[}\]])/
/**
 * Matches the non-JSON syntax that must be rewritten. It also matches double-quoted strings, so that nothing inside
 * them is rewritten.
 */
const token = new RegExp(
  [doubleQuoted, singleQuoted, literal, bareTime, trailingComma].map(({ source }) => source).join('|'),
  'g',
)
const replacements: ReadonlyMap<string, string> = new Map([
  ['=>', ':'],
  ['None', 'null'],
  ['nil', 'null'],
  ['True', 'true'],
  ['False', 'false'],
  [',', ''],
])

function asJson(text: string): string {
  return text.replace(token, (found, single: string | undefined) => {
    if (single !== undefined) return `"${single.replaceAll("\\'", "'").replace(/(?<!\\)"/g, '\\"')}"`
    return /^\d/.test(found) ? `"${found}"` : (replacements.get(found) ?? found)
  })
}

export interface Brackets {
  /** How many brackets are still open at the end of the text. */
  readonly open: number
  /** The position after each closing bracket at the top level. */
  readonly ends: readonly number[]
}

/** `openBefore` is the number of brackets left open by earlier lines. Strings never span lines. */
export function bracketsOf(text: string, openBefore: number): Brackets {
  const ends: number[] = []
  let open = openBefore
  let quote: string | undefined
  for (let at = 0; at < text.length; at++) {
    const character = text[at]
    if (quote !== undefined) {
      if (character === '\\') at++
      else if (character === quote) quote = undefined
    } else if (character === '{' || character === '[') open++
    else if (open === 0) continue
    else if (character === '"' || character === "'") quote = character
    else if ((character === '}' || character === ']') && --open === 0) ends.push(at + 1)
  }
  return { open, ends }
}

/** Parses truncated JSON as far as it goes. Returns undefined if nothing can be recovered. */
export function parsedBeginning(text: string): unknown {
  const closers: string[] = []
  let isInString = false
  /** The position after the last complete field or entry. */
  let wholeUpTo = 0
  for (let at = 0; at < text.length; at++) {
    const character = text[at]
    if (character === '"') isInString = !isInString
    else if (isInString) at += character === '\\' ? 1 : 0
    else if (character === ',') wholeUpTo = at
    else if (character === '{' || character === '[') {
      if (closers.push(character === '{' ? '}' : ']') > maxCutDepth) return undefined
      wholeUpTo = at + 1
    } else if (character === '}' || character === ']') {
      closers.pop()
      wholeUpTo = at + 1
    }
  }
  const end = closers.reverse().join('')
  const closed = isInString ? `${text.replace(/\\(?:u\w{0,3})?$/, '')}"` : text
  return parsed(closed + end) ?? parsed(text.slice(0, wholeUpTo) + end)
}
