import { Readable } from 'node:stream'
import { describe, expect, it } from 'vitest'
import { linesOf } from '../../../../src/commands/analyze/input/lines.ts'

async function read(bytes: Buffer, chunkBytes: number): Promise<string> {
  const chunks: Buffer[] = []
  for (let at = 0; at < bytes.length; at += chunkBytes) chunks.push(bytes.subarray(at, at + chunkBytes))
  let text = ''
  for await (const block of linesOf(Readable.from(chunks))) {
    expect(block.at(-1)).toBe('\n')
    text += block
  }
  return text
}

/** Longer than the sample used for format detection. */
const log = '[2026-11-22 17:31:33,166] INFO Zürich, 東京 id=1\n'.repeat(500)

describe.each([7, 65_536])('in chunks of %i bytes', (chunkBytes) => {
  it.each([
    ['UTF-8', Buffer.from(log)],
    ['UTF-8 with a byte order mark', Buffer.from(`\ufeff${log}`)],
    ['UTF-16LE with a byte order mark', Buffer.from(`\ufeff${log}`, 'utf16le')],
    ['UTF-16BE with a byte order mark', Buffer.from(`\ufeff${log}`, 'utf16le').swap16()],
    ['CR line ends', Buffer.from(log.replaceAll('\n', '\r'))],
    ['some CR line ends', Buffer.from(log.replace('\n', '\r'))],
    ['no last line end', Buffer.from(log.slice(0, -1))],
    ['NULs that a crash left', Buffer.from(`${log}\0\0\0\0`)],
  ])('reads %s', async (_, bytes) => {
    expect(await read(bytes, chunkBytes)).toBe(log)
  })

  it.each([
    ['an encoded email', [Buffer.from(`Content-Transfer-Encoding: quoted-printable\n\n${log}`)], 'encoded email'],
    ['UTF-8 behind UTF-16', [Buffer.from(`\ufeff${log}`, 'utf16le'), Buffer.from(log)], 'save the whole log as UTF-8'],
  ])('reports %s', async (_, parts, cause) => {
    await expect(read(Buffer.concat(parts), chunkBytes)).rejects.toThrow(cause)
  })
})

it('yields nothing for an empty file', async () => {
  expect(await read(Buffer.alloc(0), 1)).toBe('')
})

it('yields the lines of a small file before the error that ends it', async () => {
  function* cutOff(): Generator<Buffer> {
    yield Buffer.from('first\nsecond\n')
    throw new Error('unexpected end of file')
  }
  const blocks = linesOf(Readable.from(cutOff(), { highWaterMark: 0 }))
  expect((await blocks.next()).value).toBe('first\nsecond\n')
  await expect(blocks.next()).rejects.toThrow('unexpected end of file')
})
