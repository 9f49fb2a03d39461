import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { gzipped } from '../../../../src/outputs/web/http/gzip.ts'

it.each([
  ['no chunk', []],
  ['text, bytes and empty chunks', ['größe 1\n', '', Buffer.alloc(0), Buffer.from('up 1\n'.repeat(200_000)), 'end\n']],
])('writes valid gzip for %s', async (_, chunks) => {
  expect(gunzipSync(await buffer(gzipped(chunks))).toString()).toBe(chunks.join(''))
})
