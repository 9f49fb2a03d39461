import { expect, it } from 'vitest'
import { decodeText } from '../../../src/model/text/decode.ts'

it.each<[encoding: string, bytes: Buffer, text: string | undefined]>([
  ['UTF-8', Buffer.from('pässword'), 'pässword'],
  ['UTF-8 with a byte order mark', Buffer.from('\ufeffpässword'), 'pässword'],
  ['UTF-16LE with a byte order mark', Buffer.from('\ufeffpässword', 'utf16le'), 'pässword'],
  ['UTF-16BE with a byte order mark', Buffer.from('\ufeffpässword', 'utf16le').swap16(), 'pässword'],
  ['an empty file', Buffer.alloc(0), ''],
  ['ISO 8859-1', Buffer.from('pässword', 'latin1'), undefined],
  ['UTF-16LE without a mark', Buffer.from('password', 'utf16le'), undefined],
  ['UTF-16BE without a mark', Buffer.from('password', 'utf16le').swap16(), undefined],
  ['UTF-32', Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]), undefined],
])('gives the right text or none for %s', (_, bytes, text) => {
  expect(decodeText(bytes)).toBe(text)
})
