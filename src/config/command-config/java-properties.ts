/** Parses a properties file as `java.util.Properties.load(InputStream)` does, which is how Kafka's tools read it. */
import { decodeText } from '../../model/helpers/pem.ts'
import type { Invalid } from '../values/invalid.ts'

export interface Property {
  readonly key: string
  readonly value: string
  /** The value with its backslashes as they were written. */
  readonly literal: string
  /** The number of its first line. */
  readonly line: number
}

/**
 * Java reads ISO 8859-1. It takes a byte order mark for a part of the first key, and so drops that setting; here the
 * mark is skipped, and UTF-16 is decoded. Returns undefined for binary data.
 */
export function decodeProperties(bytes: Uint8Array): string | undefined {
  const latin1 = Buffer.from(bytes).toString('latin1')
  const text = /^(\xff\xfe|\xfe\xff)/.test(latin1) ? decodeText(bytes) : latin1.replace(/^\xef\xbb\xbf/, '')
  return text?.includes('\0') ? undefined : text
}

/** All properties in the file's order. Of several with one key, Java uses the last. Errors never quote the file. */
export function parseProperties(text: string): readonly Property[] | Invalid {
  const properties: Property[] = []
  for (const { content, line } of logicalLines(text)) {
    const keyEnd = endOfKey(content)
    const literal = content.slice(keyEnd).replace(/^[ \t\f]*[=:]?[ \t\f]*/, '')
    const [key, value] = [unescape(content.slice(0, keyEnd)), unescape(literal)]
    if (key === undefined || value === undefined)
      return { problem: `has \\u without four hexadecimal digits in line ${line}: write a backslash as \\\\` }
    properties.push({ key, value, literal, line })
  }
  return properties
}

/** Skips comments and blank lines, and joins each line that ends with a backslash to the next. */
function* logicalLines(text: string): Generator<{ readonly content: string; readonly line: number }> {
  let [content, line] = ['', 0]
  for (const [index, natural] of text.split(/\r\n|\r|\n/).entries()) {
    const part = natural.replace(/^[ \t\f]+/, '')
    if (content === '' && /^[#!]/.test(part)) continue
    if (content === '') line = index + 1
    const continues = endsWithEscape(part)
    content += continues ? part.slice(0, -1) : part
    if (continues || content === '') continue
    yield { content, line }
    content = ''
  }
  if (content !== '') yield { content, line }
}

function endsWithEscape(line: string): boolean {
  let backslashes = 0
  while (line[line.length - 1 - backslashes] === '\\') backslashes++
  return backslashes % 2 === 1
}

function endOfKey(content: string): number {
  for (let at = 0; at < content.length; at++) {
    if (content[at] === '\\') at++
    else if ('=: \t\f'.includes(content.charAt(at))) return at
  }
  return content.length
}

const controls: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' }

/** Returns undefined for a malformed Unicode escape. */
function unescape(text: string): string | undefined {
  const malformed: string[] = []
  const plain = text.replaceAll(/\\(u[0-9a-fA-F]{4}|[^])/g, (_, escape: string) => {
    if (escape === 'u') malformed.push(escape)
    return escape.length > 1 ? String.fromCharCode(parseInt(escape.slice(1), 16)) : (controls[escape] ?? escape)
  })
  return malformed.length > 0 ? undefined : plain
}
