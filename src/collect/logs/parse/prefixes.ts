/**
 * Learns the prefixes that a container runtime, syslog or grep puts before each line. A stack trace line has no time or
 * level, so its prefix can be found only by comparison with earlier lines.
 */
import { isDigit } from './log-time.ts'
import { owned } from './owned.ts'

/** A file has several prefixes if several processes write to it. */
const maxPrefixes = 32
const maxSourceLength = 120
/**
 * Matches the remains of a log line that a crash cut short. The next log line follows on the same line, so the remains
 * could be mistaken for a prefix.
 */
const cutLine = /^\[[\d :,-]*$|^[\d-]+ $|[\w,.]$/
const composePrefix = /^[\w.-]{1,80} {1,40}\| /

export class Prefixes {
  /** The newest first. */
  #known: readonly string[] = []

  add(prefix: string): void {
    if (!cutLine.test(prefix)) this.#known = [owned(prefix), ...this.#known.slice(0, maxPrefixes - 1)]
  }

  /** The length of the known prefix that the line begins with, or 0. */
  lengthIn(line: string): number {
    for (const prefix of this.#known) {
      const length = matchedLength(prefix, line)
      if (length > 0) return length
    }
    return 0
  }
}

/**
 * The length of a Docker Compose prefix such as `kafka1  | `, or 0. This prefix is recognized without an earlier log
 * line, because a JVM that fails to start writes no log lines.
 */
export function composePrefixLength(line: string): number {
  return composePrefix.exec(line)?.[0].length ?? 0
}

/** Compares a prefix with the start of a line, allowing their numbers to differ. Returns the matched length, or 0. */
function matchedLength(prefix: string, line: string): number {
  let at = 0
  for (let i = 0; i < prefix.length; i++) {
    if (isDigit(prefix.charCodeAt(i)) && isDigit(line.charCodeAt(at))) {
      while (isDigit(prefix.charCodeAt(i + 1))) i++
      while (isDigit(line.charCodeAt(at))) at++
    } else if (line[at] === prefix[i] || (isGrepMark(prefix[i]) && isGrepMark(line[at]))) at++
    else return 0
  }
  return at
}

/** grep writes `server.log:97:` before a match, and `server.log-98-` before its context. */
const isGrepMark = (character: string | undefined): boolean => character === ':' || character === '-'

const streamOrLevel = /^(?:std(?:out|err)|[FP]|info|warn(?:ing)?|error|debug|trace|fatal)$/i
const monthOrWeekday = /^(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec|mon|tue|wed|thu|fri|sat|sun)[a-z]{0,6}$/i

/**
 * A prefix that is a shell prompt, and so names no source. In a terminal, the output of a server that runs in the
 * background follows the prompt.
 */
const shellPrompt = /[$#%] $/

/** The container, host and file names from a line's prefix. */
export function sourceOf(prefix: string): string {
  if (shellPrompt.test(prefix)) return ''
  const words = prefix.match(/(?<![\w.:/-])\/?[A-Za-z][\w./-]*/g) ?? []
  const names = words
    .map((word) => word.replace(/(?:-\d+)?-$/, ''))
    .filter((word) => !streamOrLevel.test(word) && !monthOrWeekday.test(word))
  return owned(names.join(' ').slice(0, maxSourceLength))
}
