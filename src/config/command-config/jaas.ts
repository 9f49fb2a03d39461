/**
 * Parses the value of `sasl.jaas.config` with the tokens of Java's StreamTokenizer, as Kafka does:
 * `MODULE required name="value" ...;`. Errors never quote it, because any part of a broken line may be the password.
 */
import { isInvalid, type Invalid } from '../values/invalid.ts'

export interface Jaas {
  /** The login module's class without its package, which differs in shaded clients. */
  readonly module: string
  readonly options: ReadonlyMap<string, string>
}

interface Token {
  readonly kind: 'text' | 'sign'
  readonly text: string
}

const controlFlags = ['required', 'requisite', 'sufficient', 'optional']
/** Matches a token that Java would read as a number, and not as a name. */
const startsAsNumber = /^[\d.-]/

export function parseJaas(config: string): Jaas | Invalid {
  const jaas = loginOf(tokensOf(config))
  // Point out no-break spaces, which look like blanks. Text that was copied from a web page often has them.
  const hasNoBreakSpace = isInvalid(jaas) && config.includes('\xa0')
  return hasNoBreakSpace ? { problem: `${jaas.problem}; replace its no-break spaces with ordinary ones` } : jaas
}

/** Reads the section `KafkaClient { ... };`. */
export function parseJaasFile(text: string): Jaas | Invalid {
  const tokens = tokensOf(text)
  const start = tokens.findIndex((token, at) => token.text === 'KafkaClient' && tokens[at + 1]?.text === '{')
  const end = tokens.findIndex((token, at) => at > start && token.kind === 'sign' && token.text === '}')
  return start < 0 || end < 0
    ? { problem: 'has no section KafkaClient { ... };' }
    : loginOf(tokens.slice(start + 2, end))
}

function loginOf(tokens: readonly Token[]): Jaas | Invalid {
  const isSign = (at: number, sign: string): boolean => tokens[at]?.kind === 'sign' && tokens[at].text === sign
  const textAt = (at: number): string | undefined => (tokens[at]?.kind === 'text' ? tokens[at].text : undefined)
  if (isSign(1, '{')) return { problem: 'is a section of a JAAS file: keep only the text between its braces' }
  const module = textAt(0)
  if (module === undefined || !controlFlags.includes(textAt(1)?.toLowerCase() ?? ''))
    return { problem: 'must begin with a login module and the word required, without quotes around the whole value' }
  const options = new Map<string, string>()
  let at = 2
  for (; !isSign(at, ';'); at += 3) {
    if (at >= tokens.length)
      return { problem: 'does not end with a semicolon; a continued line must end with \\, with no blank after it' }
    const [name, value] = [textAt(at), textAt(at + 2)]
    if (name === undefined || startsAsNumber.test(name) || !isSign(at + 1, '=') || value === undefined) {
      const where = options.size === 0 ? 'its first option' : `what follows option ${options.size}`
      return { problem: `${where} is not name="value": use straight quotes, and write a quote in a value as \\\\"` }
    }
    options.set(name, value)
  }
  if (at + 1 < tokens.length) return { problem: 'goes on after its semicolon: a client has one login module' }
  return { module: module.slice(module.lastIndexOf('.') + 1), options }
}

/** Blanks, a block comment, or a comment to the end of the line, which even a single slash begins. */
const ignored = /[^!-\uffff]+|\/\*[^]*?(?:\*\/|$)|\/[^\r\n]*/y
const word = /[\w$.\xa0-\uffff-]+/y

function tokensOf(config: string): readonly Token[] {
  const tokens: Token[] = []
  const lengthOf = (pattern: RegExp, at: number): number => {
    pattern.lastIndex = at
    return pattern.exec(config)?.[0].length ?? 0
  }
  for (let at = 0; at < config.length;) {
    const [first, skipped, wordLength] = [config.charAt(at), lengthOf(ignored, at), lengthOf(word, at)]
    if (skipped > 0) {
      at += skipped
    } else if (first === '"' || first === "'") {
      const end = endOfQuoted(config, at)
      tokens.push({ kind: 'text', text: unescape(config.slice(at + 1, end)) })
      at = end + 1
    } else {
      const text = config.slice(at, at + Math.max(1, wordLength))
      tokens.push({ kind: wordLength > 0 ? 'text' : 'sign', text })
      at += text.length
    }
  }
  return tokens
}

/** The index at which a quoted text ends: its closing quote, or a line break. */
function endOfQuoted(config: string, start: number): number {
  const ends = `${config.charAt(start)}\r\n`
  let at = start + 1
  while (at < config.length && !ends.includes(config.charAt(at))) at += config[at] === '\\' ? 2 : 1
  return at
}

const controls: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }

function unescape(text: string): string {
  return text.replaceAll(/\\([0-3][0-7]{0,2}|[4-7][0-7]?|[^])/g, (_, escape: string) =>
    /^[0-7]/.test(escape) ? String.fromCharCode(parseInt(escape, 8)) : (controls[escape] ?? escape),
  )
}
