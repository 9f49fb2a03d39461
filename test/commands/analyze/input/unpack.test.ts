import { Readable } from 'node:stream'
import { constants, gzipSync, zstdCompressSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { unpack } from '../../../../src/commands/analyze/input/unpack.ts'
import { tarOf, zipOf } from '../archives.ts'
import { run, type AnalyzeJson } from '../../../../testbed/exporter/analyze.ts'

const lost =
  '[2026-11-22 17:31:33,166] INFO [Controller id=3] Broker failure callback for 1 (kafka.controller.KafkaController)\n'
const zip = zipOf({ 'server.log': lost })

/** The pre-POSIX format has no `ustar` magic. */
async function oldTar(): Promise<Buffer> {
  const tar = await tarOf({ 'server.log': lost })
  tar.fill(0, 257, 265).fill(' ', 148, 156)
  const checksum = tar.subarray(0, 512).reduce((sum, byte) => sum + byte, 0)
  tar.write(`${checksum.toString(8).padStart(6, '0')}\0`, 148)
  return tar
}

/** A frame with one uncompressed block. */
function zstdFrame(content: string | Buffer, windowLog = 20): Buffer {
  const header = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, (windowLog - 10) << 3, 0, 0, 0])
  header.writeUIntLE((content.length << 3) | 1, 6, 3)
  return Buffer.concat([header, Buffer.from(content)])
}
/** Its content is too short to be compressed, so only the checksum shows a change. */
const withChecksum = zstdCompressSync('0123456789', { params: { [constants.ZSTD_c_checksumFlag]: 1 } })
const skippable = Buffer.from('502a4d180400000001020304', 'hex')

describe('an archive on standard input', () => {
  it.each<[name: string, build: () => Buffer | Promise<Buffer>, file: string]>([
    ['zip', () => zip, '-/server.log'],
    ['zip in zip', () => zipOf({ 'logs.zip': zip }), '-/logs.zip/server.log'],
    ['zip in gzip', () => gzipSync(zip), '-/server.log'],
    ['zip in tar.gz', async () => gzipSync(await tarOf({ 'logs.zip': zip })), '-/logs.zip/server.log'],
    ['tar in zip', async () => zipOf({ 'logs.tar': await tarOf({ 'a.log': lost }) }), '-/logs.tar/a.log'],
    ['zip with a name above its root', () => zipOf({ '../logs/server.log': lost }), '-/../logs/server.log'],
    ['zip with an absolute name', () => zipOf({ '/var/log/server.log': lost }), '-//var/log/server.log'],
    ['zstd with the largest window', () => zstdFrame(lost, 27), '-'],
    [
      'zstd from pzstd',
      () => Buffer.concat([skippable, zstdFrame(lost.slice(0, 5)), skippable, zstdFrame(lost.slice(5))]),
      '-',
    ],
    ['tar of the old format', oldTar, '-/server.log'],
  ])('is read: %s', async (_, build, file) => {
    const { code, out } = await run(['--format=json', '-'], await build())
    const { files, incidents, incomplete } = JSON.parse(out) as AnalyzeJson
    expect([code, files.map((one) => one.file), incidents.length, incomplete]).toEqual([0, [file], 1, null])
  })

  it.each([
    ['526172211a0700', 'unrar x'],
    ['04224d1864', 'lz4 -d'],
    ['1f9d90', 'uncompress'],
  ])('that begins with %s is refused with the command %s', async (head, tool) => {
    const { code, err } = await run(['-'], Buffer.from(head, 'hex'))
    expect([code, err]).toEqual([1, expect.stringContaining(`extract the file first (${tool})`)])
  })

  it.each([
    ['a large window', zstdFrame(lost, 30), 'exceeds 128 MiB: extract the file first (zstd -d --long=31)'],
    ['a large window in a later frame', Buffer.concat([zstdFrame('\n'), zstdFrame(lost, 28)]), 'exceeds 128 MiB'],
    ['a large single segment', Buffer.from('28b52ffda000000040', 'hex'), 'exceeds 128 MiB'],
    ['two of the largest windows', zstdFrame(zstdFrame(lost, 27), 27), 'exceeds 64 MiB'],
    ['an oversized block', Buffer.from('28b52ffd0088faffff0a', 'hex'), 'corruption'],
    ['no end', zstdFrame(lost).subarray(0, 20), 'unexpected end of file'],
    ['a flipped bit', withChecksum.with(-10, withChecksum.readUInt8(withChecksum.length - 10) ^ 1), 'checksum'],
  ])('is refused if it is zstd with %s', async (_, bytes, reason) => {
    const { code, err } = await run(['-'], Buffer.from(bytes))
    expect([code, err]).toEqual([1, expect.stringContaining(reason)])
  })

  it('is refused if it is nested too deeply', async () => {
    let bytes = Buffer.from(lost)
    for (let level = 0; level < 9; level++) bytes = gzipSync(bytes)
    const { code, err } = await run(['-'], bytes)
    expect([code, err]).toEqual([1, expect.stringContaining('nested more than 8 levels')])
  })

  it('is not decompressed beyond the limit', async () => {
    const bomb = gzipSync(gzipSync(Buffer.alloc(4_000_000)))
    const read = async (): Promise<number> => {
      let length = 0
      const work = { read: () => undefined, failed: () => undefined, skipped: () => undefined }
      for await (const { bytes } of unpack('-', Readable.from([bomb]), work, 1_000_000)) {
        for await (const some of bytes) length += some.length
      }
      return length
    }
    await expect(read()).rejects.toThrow('it decompresses to more than')
  })
})

it('the size of a small log is reported', async () => {
  const { out } = await run(['--format=json', '-'], lost)
  expect((JSON.parse(out) as AnalyzeJson).files.map(({ bytes }) => bytes)).toEqual([lost.length])
})

it('decompresses zstd in steps, so that a highly compressed file is never held in memory at once', async () => {
  /** A block that repeats one byte 128 KiB times. */
  const block = Buffer.from('0200100a', 'hex')
  const reserved = Buffer.from('06000000', 'hex')
  const bytes = Buffer.concat([Buffer.from('28b52ffd0038', 'hex'), ...Array<Buffer>(300).fill(block), reserved])
  const work = { read: (): void => undefined, failed: (): void => undefined, skipped: (): void => undefined }
  let length = 0
  const readAll = async (): Promise<void> => {
    for await (const file of unpack('-', Readable.from([bytes]), work)) {
      for await (const some of file.bytes) length += some.length
    }
  }
  // The first blocks must be yielded before the damaged last block is reached.
  await expect(readAll()).rejects.toThrow()
  expect(length).toBeGreaterThan(0)
})
