/** Parses a properties file as `java.util.Properties.load(InputStream)` does, which is how Kafka's tools read it. */
import { declaredEncoding, decoderFor } from '../../model/text/decode.ts'
import { isInvalid, type Invalid } from '../values/invalid.ts'

export interface Property {
  readonly key: string
  readonly value: string
  /** The value with its backslashes as they were written. */
  readonly literal: string
  /** The number of its first line. */
  readonly line: number
}

export interface FileProperty extends Property {
  /** `literal` as librdkafka's tools read it: in UTF-8. */
  readonly utf8Literal: string
}

/**
 * Parses the file once in each format's own encoding: ISO 8859-1 for Java, and UTF-8 for librdkafka. A byte order mark
 * overrides both. The two readings have the same properties in the same order, because the syntax is ASCII.
 */
export function parsePropertiesFile(bytes: Uint8Array): readonly FileProperty[] | Invalid {
  const text = decoderFor(bytes).decode(bytes)
  if (text.includes('\0')) return { problem: 'is binary data, or UTF-16 without a byte order mark' }
  const inUtf8 = parseProperties(text)
  if (isInvalid(inUtf8)) return inUtf8
  const inJava = declaredEncoding(bytes) ? inUtf8 : parseProperties(Buffer.from(bytes).toString('latin1'))
  if (isInvalid(inJava)) return inJava
  return inJava.map((property, i) => ({ ...property, utf8Literal: inUtf8[i]?.literal ?? '' }))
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
