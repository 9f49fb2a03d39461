/**
 * Sends a page or a JSON document, compressed if the client accepts gzip. It compresses on the main thread, because a
 * hung disk and a DNS outage can occupy all of Node's worker threads just when the pages are needed.
 */
import { pipeline } from 'node:stream'
import { constants } from 'node:zlib'
import type { Response } from 'express'
import { nextSlice } from '../../../collect/net/event-loop.ts'
import { acceptsGzip, gzipped } from './gzip.ts'

/** A shorter body fits into one packet, so compressing it saves nothing. */
const minCompressedLength = 1_024
/** How much is compressed without a pause. That takes a few milliseconds. */
const sliceBytes = 128 * 1_024

/** The caller sets the status and the content type first. */
export function sendBody(response: Response, body: string): void {
  response.vary('Accept-Encoding')
  if (body.length < minCompressedLength || !acceptsGzip(response.req)) {
    response.send(body)
    return
  }
  response.set('Content-Encoding', 'gzip')
  // The only possible error is a client that has disconnected, which is normal.
  pipeline(gzipped(slicesOf(Buffer.from(body)), constants.Z_DEFAULT_COMPRESSION), response, () => undefined)
}

async function* slicesOf(bytes: Buffer): AsyncGenerator<Buffer> {
  for (let start = 0; start < bytes.length; start += sliceBytes) {
    if (start > 0) await nextSlice()
    yield bytes.subarray(start, start + sliceBytes)
  }
}
