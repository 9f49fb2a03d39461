/**
 * Detects messages that the parser could not read: in base64, after a custom field, or in a second field of a JSON
 * record. They yield no events. They are counted so that an unreadable log is not mistaken for a quiet one.
 */
import { endOf } from './head.ts'
import { levelPattern } from './levels.ts'
import type { Matcher } from './matcher.ts'

const minBase64Length = 24
const onlyBase64 = /^[A-Za-z0-9+/]+={0,2}$/
const decodedLength = 400

/** Whether the whole message is base64-encoded text. Keys, hashes and ids do not decode to words. */
export function isBase64Text(message: string): boolean {
  const start = message.slice(0, decodedLength)
  if (start.length < minBase64Length || !onlyBase64.test(start)) return false
  const decoded = Buffer.from(start, 'base64').toString('latin1')
  return decoded.includes(' ') && /^[\t\r\n -~]+$/.test(decoded)
}

/** A custom layout field: `[tenant=a] `, or a word with other characters than letters, such as `tenant-a ` or `{} `. */
const customField = /\[[^\]]{0,200}\] |[A-Za-z]{0,80}[^\sA-Za-z[]\S{0,200} /y
const maxCustomFields = 3
/** Kafka's own message prefixes, such as `[Controller id=3]` or `[Log partition=a-0, dir=/data]`. */
const messagePrefix = /\[[A-Z][A-Za-z]{1,60} (?:id|nodeId|brokerId|replicaId|broker|partition)=/y

/** Whether the text at `at` could be a custom layout field instead of the start of the message. */
export function beginsWithField(text: string, at: number): boolean {
  return text[at] === '[' ? endOf(messagePrefix, text, at) === at : endOf(customField, text, at) > at
}

/**
 * Whether a known message directly follows custom layout fields. Other positions are not searched, because a client id
 * could contain the text of a known message.
 */
export function isKnownBehindField(matcher: Matcher, text: string, start: number, end: number): boolean {
  for (let at = start, fields = 0; fields < maxCustomFields; fields++) {
    const next = endOf(customField, text, at)
    if (next === at || next >= end) return false
    // Skip the position after a single bracketed field, which the matcher has already tried.
    const isNewPosition = fields > 0 || text[at] !== '[' || text[next] === '['
    if (isNewPosition && matcher.isKnown(text, next, end) && matcher.isQuotedIn(text.slice(next, end), 1)) return true
    at = next
  }
  return false
}

const logLine = new RegExp(`^.{0,40}\\d:\\d\\d:\\d\\d.{0,40}\\b${levelPattern}`)
const maxDepth = 4
/**
 * The minimum message length for treating another field that contains the message as a copy of the same line. A shorter
 * message could appear in that field by chance.
 */
const minRepeatedLength = 20

/** Whether a JSON record has a known log line in a field other than its message. */
export function hasLineBesideMessage(matcher: Matcher, fields: object, message: string): boolean {
  const trimmed = message.trim()
  const hasLine = (value: unknown, depth: number): boolean => {
    if (typeof value === 'object' && value !== null) {
      return depth < maxDepth && Object.values(value).some((inner) => hasLine(inner, depth + 1))
    }
    if (typeof value !== 'string' || value === message || !logLine.test(value)) return false
    // Ignore a field that contains the message. Log collectors often keep the original line as well as the message that
    // they extracted from it.
    if (trimmed.length >= minRepeatedLength && value.includes(trimmed)) return false
    return value.split('\n').some((line) => matcher.isQuotedIn(line))
  }
  return hasLine(fields, 0) && !matcher.isQuotedIn(message)
}
