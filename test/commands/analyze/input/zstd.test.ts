import { Readable } from 'node:stream'
import { expect, it } from 'vitest'
import { unzstd } from '../../../../src/commands/analyze/input/zstd.ts'

const MiB = 2 ** 20

/** A frame whose blocks each repeat one byte 128 KiB times. */
function frameOf(windowLog: number, contentBytes: number, declaresSize: boolean): Buffer {
  const size = Buffer.alloc(declaresSize ? 4 : 0)
  if (declaresSize) size.writeUInt32LE(contentBytes)
  const header = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, declaresSize ? 0x80 : 0, (windowLog - 10) << 3, ...size])
  const blocks = Array<Buffer>(contentBytes / (MiB / 8) - 1).fill(Buffer.from('0200100a', 'hex'))
  return Buffer.concat([header, ...blocks, Buffer.from('0300100a', 'hex')])
}

const refusal = 'its zstd window and its content both exceed 32 MiB: extract the file first (zstd -d --long=31)'

it.each([
  ['a large window and a declared large content: nothing', frameOf(27, 33 * MiB, true), 0, refusal],
  ['a large window and a large content from a pipe: what is certain', frameOf(26, 33 * MiB, false), 32, refusal],
  ['a large window and a small content: all', frameOf(27, MiB, true), 1, undefined],
  ['the largest safe window and a large content: all', frameOf(25, 33 * MiB, true), 33, undefined],
])('yields of a frame with %s', { timeout: 60_000 }, async (_, frame, mebibytes, reason) => {
  let length = 0
  const read = async (): Promise<undefined> => {
    for await (const some of unzstd(Readable.from([frame]), 128 * MiB)) length += some.length
  }
  const failure = await read().catch((error: unknown) => (error as Error).message)
  expect([length / MiB, failure]).toEqual([mebibytes, reason])
})
