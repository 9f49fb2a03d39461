/**
 * Supports filters that mix Go syntax with JavaScript syntax, such as `\u0041`, `\k<name>` or `a{2000}`. Go rejects
 * such filters, but existing configurations contain them. This file translates the Go parts and compiles a JavaScript
 * RegExp.
 */

/** Go's POSIX classes, as in `[[:alpha:]]`. */
const posixClasses: Readonly<Record<string, string>> = {
  alnum: '0-9A-Za-z',
  alpha: 'A-Za-z',
  digit: '0-9',
  lower: 'a-z',
  punct: '!-\\/:-@\\[-`\\{-~',
  space: '\\t\\n\\v\\f\\r ',
  upper: 'A-Z',
  word: '0-9A-Za-z_',
  xdigit: '0-9A-Fa-f',
}
/**
 * Rejected in filters that mix Go and JavaScript syntax: lookaround, numbered backreferences and inline flags. No
 * earlier release accepted these either. Flags at the very start, such as `(?i)`, are allowed.
 */
const unsupported = /^(?:\(\?<?[=!]|\(\?[a-zA-Z-]+[:)]|\\[1-9])/

/**
 * Translates the Go syntax in a pattern and compiles the result. Returns undefined if the pattern is invalid.
 *
 * Without translation, JavaScript would silently read `\A` as the letter A, and `[[:alpha:]]` as a few letters and
 * brackets. The `u` flag makes JavaScript reject any Go syntax that is left.
 */
export function parseMixedRegex(text: string): RegExp | undefined {
  const [prefix = '', flags = ''] = /^\(\?([ims]+)\)/.exec(text) ?? []
  const source = translate(text.slice(prefix.length))
  if (source === undefined) return undefined
  try {
    return new RegExp(source, ['u', ...new Set(flags)].join(''))
  } catch {
    return undefined
  }
}

function translate(pattern: string): string | undefined {
  let out = ''
  let at = 0
  while (at < pattern.length) {
    const rest = pattern.slice(at)
    if (unsupported.test(rest)) return undefined
    const piece = rest.startsWith('[') ? translateBracket(rest) : translateOutside(rest)
    if (piece === undefined) return undefined
    out += piece.out
    at += piece.length
  }
  return out
}

/** The JavaScript translation of the next `length` characters of the pattern. */
interface Piece {
  readonly out: string
  readonly length: number
}

function translateOutside(rest: string): Piece {
  if (rest.startsWith('\\Q')) {
    const end = rest.indexOf('\\E')
    const literal = rest.slice(2, end < 0 ? undefined : end)
    return { out: literal.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&'), length: end < 0 ? rest.length : end + 2 }
  }
  if (rest.startsWith('(?P<')) return { out: '(?<', length: 4 }
  if (rest.startsWith('\\')) return translateEscape(rest, false)
  const repeat = /^\{\d+(?:,\d*)?\}/.exec(rest)
  if (repeat) return { out: repeat[0], length: repeat[0].length }
  // Go treats an unmatched brace or closing bracket as a literal character.
  if (/^[{}\]]/.test(rest)) return { out: `\\${rest.slice(0, 1)}`, length: 1 }
  return { out: rest.slice(0, 1), length: 1 }
}

function translateEscape(rest: string, inBracket: boolean): Piece {
  const property = /^\\([pP])([A-Z])/.exec(rest)
  if (property) return { out: `\\${property[1] ?? ''}{${property[2] ?? ''}}`, length: 3 }
  const codePoint = /^\\x\{([0-9A-Fa-f]+)\}/.exec(rest)
  if (codePoint) return { out: `\\u{${codePoint[1] ?? ''}}`, length: codePoint[0].length }
  if (!inBracket && rest.startsWith('\\A')) return { out: '(?<![\\s\\S])', length: 2 }
  if (!inBracket && rest.startsWith('\\z')) return { out: '(?![\\s\\S])', length: 2 }
  if (rest.startsWith('\\a')) return { out: '\\x07', length: 2 }
  const punctuation = /^\\([^A-Za-z0-9])/u.exec(rest)?.[1]
  if (punctuation !== undefined) {
    const special = inBracket ? /[\\\]^[-]/ : /[\\^$.*+?()[\]{}|/]/
    return { out: special.test(punctuation) ? `\\${punctuation}` : punctuation, length: 1 + punctuation.length }
  }
  return { out: rest.slice(0, 2), length: 2 }
}

/** Translates a character class, including POSIX classes. Go treats a `]` directly after `[` as a literal. */
function translateBracket(rest: string): Piece | undefined {
  const opening = /^\[\^?\]?/.exec(rest)?.[0] ?? '['
  let out = opening.replace(']', '\\]')
  let at = opening.length
  while (at < rest.length && rest[at] !== ']') {
    const here = rest.slice(at)
    const posix = /^\[:(\^?\w*):\]/.exec(here)
    const ranges = posix ? posixClasses[posix[1] ?? ''] : undefined
    if (posix && ranges === undefined) return undefined
    const piece = posix && ranges !== undefined ? { out: ranges, length: posix[0].length } : translateInside(here)
    out += piece.out
    at += piece.length
  }
  return at < rest.length ? { out: `${out}]`, length: at + 1 } : undefined
}

function translateInside(here: string): Piece {
  if (here.startsWith('\\')) return translateEscape(here, true)
  return { out: here.startsWith('[') ? '\\[' : here.slice(0, 1), length: 1 }
}
