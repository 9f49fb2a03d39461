/** Turns bytes into text. A byte order mark decides the encoding, as in WHATWG's "decode". Nothing is guessed. */
import { TextDecoder } from 'node:util'

const byteOrderMarks = { 'utf-8': [0xef, 0xbb, 0xbf], 'utf-16le': [0xff, 0xfe], 'utf-16be': [0xfe, 0xff] }

/** The encoding that the byte order mark declares, or undefined if the bytes start with none. */
export function declaredEncoding(start: Uint8Array): string | undefined {
  return Object.entries(byteOrderMarks).find(([, mark]) => mark.every((byte, i) => start[i] === byte))?.[0]
}

/** A decoder for the file that begins with `start`. Without a byte order mark, the file is UTF-8. */
export function decoderFor(start: Uint8Array, options?: { readonly fatal: boolean }): TextDecoder {
  return new TextDecoder(declaredEncoding(start) ?? 'utf-8', options)
}

/**
 * The text of a whole file. Returns undefined if the bytes are invalid in their encoding, or if the text has a NUL
 * character, as binary data and UTF-16 without a byte order mark do.
 */
export function decodeText(bytes: Uint8Array): string | undefined {
  try {
    const text = decoderFor(bytes, { fatal: true }).decode(bytes)
    return text.includes('\0') ? undefined : text
  } catch {
    return undefined
  }
}
