/**
 * Splits a JSON object that arrives in chunks into small pieces, so that a large file is never in memory as a whole. A
 * piece is a top-level member, or one element ("row") of a top-level array. Only the outer two levels are validated
 * here: JSON.parse validates each piece.
 */

/** One top-level member of the object, or one element of a top-level array. */
export type Piece =
  | { readonly kind: 'value' | 'row'; readonly key: string; readonly text: string; readonly heapBytes: number }
  | { readonly kind: 'array'; readonly key: string }

export type JsonFault = 'not_an_object' | 'syntax' | 'trailing_text' | 'too_large'

export class JsonError extends Error {
  readonly fault: JsonFault

  constructor(fault: JsonFault) {
    super(fault)
    this.fault = fault
  }
}

type Expected =
  'object' | 'first_key' | 'key' | 'colon' | 'value' | 'after_value' | 'first_row' | 'row' | 'after_row' | 'nothing'

/** For each parser state: the punctuation that may come next, and the state that follows it. */
const punctuation: Readonly<Record<Expected, Readonly<Partial<Record<string, Expected>>>>> = {
  object: { '{': 'first_key' },
  first_key: { '}': 'nothing' },
  key: {},
  colon: { ':': 'value' },
  value: { '[': 'first_row' },
  after_value: { ',': 'key', '}': 'nothing' },
  first_row: { ']': 'after_value' },
  row: {},
  after_row: { ',': 'row', ']': 'after_value' },
  nothing: {},
}

/** Upper estimates of the heap that V8 needs to parse a text. `[{},{}]` takes twenty times its length. */
const heapCost = { character: 3, container: 64, element: 32, property: 96 }

const whitespace = ' \t\r\n'

/** A key, value or array element whose end has not been read yet. */
interface OpenPiece {
  readonly kind: 'key' | 'value' | 'row'
  text: string
  depth: number
  isInString: boolean
  isEscaped: boolean
  heapBytes: number
}

export class JsonSplitter {
  readonly #freeHeapBytes: () => number
  #expected: Expected = 'object'
  #key = ''
  #open: OpenPiece | undefined

  /** `freeHeapBytes` returns how much heap the next piece may take. */
  constructor(freeHeapBytes: () => number) {
    this.#freeHeapBytes = freeHeapBytes
  }

  /** Whether the closing brace of the object has been read. */
  get isComplete(): boolean {
    return this.#expected === 'nothing'
  }

  /** Yields the pieces that end in this chunk. Throws a JsonError if the text is invalid or too large. */
  *take(chunk: string): Generator<Piece> {
    let at = 0
    while (at < chunk.length) {
      const open = this.#open
      if (open !== undefined) {
        at = scan(open, chunk, at)
        if (open.heapBytes > this.#freeHeapBytes()) throw new JsonError('too_large')
        if (at < chunk.length) yield* this.#close(open)
        continue
      }
      const character = chunk.charAt(at)
      const next = punctuation[this.#expected][character]
      if (next === 'first_row') yield { kind: 'array', key: this.#key }
      if (next !== undefined) this.#expected = next
      if (next !== undefined || whitespace.includes(character)) at++
      else
        this.#open = {
          kind: this.#kindOfPiece(),
          text: '',
          depth: 0,
          isInString: false,
          isEscaped: false,
          heapBytes: 0,
        }
    }
  }

  #kindOfPiece(): OpenPiece['kind'] {
    const expected = this.#expected
    if (expected === 'first_key' || expected === 'key') return 'key'
    if (expected === 'first_row' || expected === 'row') return 'row'
    if (expected === 'value') return 'value'
    if (expected === 'object') throw new JsonError('not_an_object')
    throw new JsonError(expected === 'nothing' ? 'trailing_text' : 'syntax')
  }

  *#close({ kind, text, heapBytes }: OpenPiece): Generator<Piece> {
    this.#open = undefined
    if (kind === 'key') {
      const key = parseJson(text)
      if (typeof key !== 'string') throw new JsonError('syntax')
      this.#key = key
      this.#expected = 'colon'
      return
    }
    this.#expected = kind === 'row' ? 'after_row' : 'after_value'
    yield { kind, key: this.#key, text, heapBytes }
  }
}

/** Like JSON.parse, but throws a JsonError: the message of JSON.parse quotes the text, which may contain a secret. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw new JsonError('syntax')
  }
}

/**
 * Appends text from the chunk to the piece. Returns the index of the punctuation that ends the piece, or the chunk's
 * length if the piece continues.
 */
function scan(piece: OpenPiece, chunk: string, from: number): number {
  let at = from
  for (; at < chunk.length; at++) {
    const character = chunk[at]
    if (piece.isInString) {
      piece.isInString = piece.isEscaped || character !== '"'
      piece.isEscaped = !piece.isEscaped && character === '\\'
    } else if (character === '"') {
      piece.isInString = true
    } else if (character === '[' || character === '{') {
      piece.depth++
      piece.heapBytes += heapCost.container
    } else if (character === ']' || character === '}') {
      if (piece.depth === 0) break
      piece.depth--
    } else if (character === ',' || character === ':') {
      if (piece.depth === 0) break
      piece.heapBytes += character === ',' ? heapCost.element : heapCost.property
    }
  }
  piece.text += chunk.slice(from, at)
  piece.heapBytes += (at - from) * heapCost.character
  return at
}
