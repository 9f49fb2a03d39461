/** Parses YAML configuration files strictly, with errors that give a position but never quote the file. */
import {
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  Parser,
  visit,
  type Alias,
  type CST,
  type Document,
  type YAMLError,
} from 'yaml'
import { invisibleIn, type Invalid } from '../values/invalid.ts'

const maxDepth = 50
/**
 * The most YAML aliases in a file: ten for each cluster of the largest fleet. The parser's time grows with the square
 * of their number.
 */
const maxAliases = 2_000
/** What all aliases together may add to a document, in characters. Each node counts as `nodeSize` more. */
const maxAliasedSize = 2_000_000
const nodeSize = 10

/** Messages for the parser's error codes. The parser's own messages quote the line, which may contain a password. */
const reasons: Readonly<Record<string, string>> = {
  DUPLICATE_KEY: 'duplicate key',
  TAB_AS_INDENT: 'indented with a tab: YAML allows only spaces',
  MISSING_CHAR: 'a quote, bracket, comma or colon is missing',
  BAD_INDENT: 'wrong indentation',
  BAD_ALIAS: 'an alias without an anchor before it (quote a value that starts with *)',
  LARGE_ALIAS: 'the aliases are too many, too large, or refer to themselves',
  NON_STRING_KEY: 'a key that is not a string',
  BAD_SCALAR_START: 'quote a value that starts with @ or `',
  MULTIPLE_DOCS: 'more than one document',
  TAG_RESOLVE_FAILED: 'tags are not supported (quote a value that starts with !)',
  BLOCK_AS_IMPLICIT_KEY: 'unexpected colon (quote a value that contains ": ")',
}

/** The parser notices an open bracket only at the next line that is indented less, and blames that line. */
function unclosedReason({ code, message }: YAMLError): string | undefined {
  const bracket = code === 'BAD_INDENT' ? /end with a ([\]}])$/.exec(message)?.[1] : undefined
  return bracket && `a closing ${bracket} is missing before this point, or the line is indented too little`
}

export interface Yaml {
  readonly value: unknown
  /**
   * Dotted keys whose value is followed by ` #word`. YAML reads that as a comment, but the user may have meant it as
   * part of a password.
   */
  readonly cutAtHash: readonly string[]
}

/** Parses one YAML 1.2 document with string keys, anchors and merge keys (`<<`). Rejects tags. */
export function parseYaml(given: string): Yaml | Invalid {
  const text = given.replaceAll(/\r\n?/g, '\n')
  const lines = new LineCounter()
  const errorAt = (offset: number, code: string, known = reasons[code]): Invalid => {
    const { line, col } = lines.linePos(offset)
    const hasNoBreakSpace = text.split('\n', line)[line - 1]?.includes('\u00a0') === true
    const reason = hasNoBreakSpace ? 'the line contains a no-break space (U+00A0)' : (invisibleSyntax(text) ?? known)
    return {
      problem: `is not valid YAML: line ${line}, column ${col}: ${reason ?? code.toLowerCase().replaceAll('_', ' ')}`,
    }
  }
  try {
    if (isTooDeep(text)) return { problem: 'is not valid YAML: nested too deeply' }
    const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, stringKeys: true, merge: true })
    const [error] = [...document.errors, ...document.warnings]
    if (error) return errorAt(error.pos[0], error.code, unclosedReason(error))
    const alias = findBadAlias(document)
    if (alias) return errorAt(alias.offset, alias.code)
    const value: unknown = document.toJS({ maxAliasCount: -1 })
    recordWritten(document, value, text.trim().includes('\n') ? lines : undefined)
    return { value, cutAtHash: findCuts(document) }
  } catch {
    return { problem: 'is not valid YAML: it cannot be parsed' }
  }
}

/**
 * Checks the nesting depth before `parseDocument` runs, using the non-recursive token parser. On deeply nested input,
 * `parseDocument` would recurse until the stack is full. If V8 has to compile a regular expression at that moment, it
 * aborts the process.
 */
function isTooDeep(text: string): boolean {
  const rest: [CST.Token, number][] = [...new Parser().parse(text)].map((token) => [token, 0])
  for (let next = rest.pop(); next; next = rest.pop()) {
    const [token, depth] = next
    if (depth > maxDepth) return true
    const children = 'items' in token ? token.items.flatMap(({ key, value }) => [key, value]) : []
    if (token.type === 'document') children.push(token.value)
    for (const child of children) if (child) rest.push([child, depth + 1])
  }
  return false
}

interface Extent {
  readonly size: number
  readonly depth: number
}

/**
 * Finds the first alias that has no anchor, or with which the document would outgrow the limits. It measures the
 * expansion without performing it, because a few aliases can expand a small file enormously.
 */
function findBadAlias(document: Document): { readonly offset: number; readonly code: string } | undefined {
  const anchors = new Map<string, Extent>()
  const added = { aliases: 0, size: 0 }
  let bad: ReturnType<typeof findBadAlias>
  measure(document.contents)
  return bad

  function measure(node: unknown): Extent {
    if (isAlias(node)) return expand(node)
    const anchor = isNode(node) ? node.anchor : undefined
    // Count the anchor as infinitely large until it has been measured, because an alias inside its own anchor expands
    // without end.
    if (anchor !== undefined) anchors.set(anchor, { size: Infinity, depth: Infinity })
    const children = isCollection(node) ? node.items : isPair(node) ? [node.key, node.value] : []
    const extent = { size: nodeSize + (isScalar(node) ? String(node.value).length : 0), depth: 0 }
    for (const { size, depth } of children.map(measure)) {
      extent.size += size
      extent.depth = Math.max(extent.depth, depth + (isPair(node) ? 0 : 1))
    }
    if (anchor !== undefined) anchors.set(anchor, extent)
    return extent
  }

  function expand({ source, range }: Alias): Extent {
    const extent = anchors.get(source)
    const offset = range?.[0] ?? 0
    added.aliases++
    added.size += extent?.size ?? 0
    if (extent === undefined) bad ??= { offset, code: 'BAD_ALIAS' }
    else if (added.aliases > maxAliases || added.size > maxAliasedSize || extent.depth > maxDepth)
      bad ??= { offset, code: 'LARGE_ALIAS' }
    return extent ?? { size: 0, depth: 0 }
  }
}

function findCuts(document: Document): readonly string[] {
  const cut: string[] = []
  visit(document, {
    Scalar: (position, { type, comment }, path) => {
      if (position === 'key' || type !== 'PLAIN' || !/^\S/.test(comment ?? '')) return
      cut.push(path.flatMap((node) => (isPair(node) ? String(node.key) : [])).join('.'))
    },
  })
  return cut
}

/** How a mapping was written, which its parsed value no longer shows. A text of one line has no line numbers. */
export interface Written {
  readonly line: number | undefined
  /** `number` is the text of a value that was read as a number. */
  readonly keys: ReadonlyMap<string, { readonly line: number | undefined; readonly number: string | undefined }>
}

const written = new WeakMap<object, Written>()

/** Returns how a mapping was written. It works for any mapping within a value from `parseYaml`. */
export const writtenAs = (mapping: object): Written | undefined => written.get(mapping)

function recordWritten(document: Document, root: unknown, lines: LineCounter | undefined): void {
  const anchors = new Map<string, Written['keys']>()
  const lineOf = (node: unknown) => (isNode(node) && node.range ? lines?.linePos(node.range[0]).line : undefined)
  record(document.contents, root)

  function record(node: unknown, value: unknown): void {
    if (typeof value !== 'object' || value === null) return
    if (isSeq(node)) for (const [i, item] of node.items.entries()) record(item, Reflect.get(value, i))
    if (!isMap(node)) return
    const nameOf = (key: unknown): string => (isScalar(key) ? (key.source ?? '') : '')
    const merged = node.items.find(({ key }) => nameOf(key) === '<<')?.value
    const keys = new Map(isAlias(merged) ? anchors.get(merged.source) : undefined)
    for (const { key, value: child } of node.items) {
      const number = isScalar(child) && typeof child.value === 'number' ? child.source : undefined
      keys.set(nameOf(key), { line: lineOf(key), number })
      record(child, Reflect.get(value, nameOf(key)))
    }
    if (node.anchor !== undefined) anchors.set(node.anchor, keys)
    written.set(value, { line: lineOf(node), keys })
  }
}

/**
 * Reports the first invisible character in the indentation, in a key or right after a key's colon. YAML reads such a
 * character as text, so the resulting error would appear elsewhere or under another name.
 */
export function invisibleSyntax(text: string): string | undefined {
  for (const [i, line] of text.split(/\r\n?|\n/).entries()) {
    const invisible = invisibleIn(/^[^:#'"]*(?::\s*)?/.exec(line)?.[0] ?? '')
    if (invisible !== undefined)
      return `line ${i + 1} contains ${invisible}, which YAML reads as text: type the line again`
  }
  return undefined
}
