/**
 * Reads ASN.1 in the Basic Encoding Rules. DER would not do, because Bouncy Castle and Windows write key stores with
 * indefinite lengths and with strings in pieces. Every function throws `Malformed` for input that it cannot read.
 */

export class Malformed extends Error {}

export interface Element {
  readonly tag: number
  readonly content: Buffer
  /** The element with its tag and length. */
  readonly encoded: Buffer
}

export const tags = { integer: 0x02, objectId: 0x06, sequence: 0x30 } as const

const constructed = 0x20
const indefiniteLength = 0x80
const endMarkerBytes = 2
/** The limit for nesting. A real key store nests about ten levels deep. */
const maxDepth = 32
/**
 * The most children of one element. Bouncy Castle cuts a string into pieces of 1,000 bytes, and a store has at most 1
 * MiB.
 */
const maxChildren = 5_000

/** The element at the start of `bytes`. */
export function elementOf(bytes: Buffer): Element {
  const end = endOf(bytes, 0, 0)
  const contentEnd = bytes[1] === indefiniteLength ? end - endMarkerBytes : end
  const content = bytes.subarray(2 + lengthBytesOf(bytes.readUInt8(1)), contentEnd)
  return { tag: bytes.readUInt8(0), content, encoded: bytes.subarray(0, end) }
}

/** Allocates nothing, because an element of indefinite length is skipped once for each level above it. */
function endOf(bytes: Buffer, at: number, depth: number): number {
  const first = bytes[at + 1]
  if (first === undefined || depth > maxDepth) throw new Malformed()
  const lengthBytes = lengthBytesOf(first)
  let end = at + 2 + lengthBytes
  if (lengthBytes > 4 || end > bytes.length) throw new Malformed()
  if (first === indefiniteLength) {
    while (bytes[end] !== 0) end = endOf(bytes, end, depth + 1)
    end += endMarkerBytes
  } else {
    end += lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes)
  }
  if (end > bytes.length) throw new Malformed()
  return end
}

/** How many more bytes a length with this first byte has. */
function lengthBytesOf(first: number): number {
  return Math.max(0, first - indefiniteLength)
}

export function childrenOf(parent: Element | undefined): readonly Element[] {
  if (parent === undefined || (parent.tag & constructed) === 0) throw new Malformed()
  const children: Element[] = []
  for (let at = 0; at < parent.content.length;) {
    if (children.length === maxChildren) throw new Malformed()
    const child = elementOf(parent.content.subarray(at))
    children.push(child)
    at += child.encoded.length
  }
  return children
}

/** The bytes of a string, which may be in pieces or inside an explicit tag. */
export function octetsOf(element: Element | undefined, depth = 0): Buffer {
  if (element === undefined || depth > maxDepth) throw new Malformed()
  if ((element.tag & constructed) === 0) return element.content
  return Buffer.concat(childrenOf(element).map((piece) => octetsOf(piece, depth + 1)))
}

export function integerOf(element: Element | undefined): number {
  if (element?.tag !== tags.integer || element.content.length < 1 || element.content.length > 6) throw new Malformed()
  return element.content.readUIntBE(0, element.content.length)
}

/** In dotted form, such as 1.2.840.113549.1.7.1. */
export function objectIdOf(element: Element | undefined): string {
  if (element?.tag !== tags.objectId || element.content.length > 32) throw new Malformed()
  const numbers: number[] = []
  let number = 0
  for (const byte of element.content) {
    number = number * 128 + (byte & 0x7f)
    if (byte >= 0x80) continue
    numbers.push(number)
    number = 0
  }
  const [firstTwo = 0, ...rest] = numbers
  const first = Math.min(2, Math.floor(firstTwo / 40))
  return [first, firstTwo - first * 40, ...rest].join('.')
}
