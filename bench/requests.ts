/** Requests to a measured exporter, at a fixed rate. */
import { get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import type { Exporter } from '../testbed/exporter/exporter.ts'

const deadlineMs = 60_000

/** `endAt` is on the clock of `performance.now`. */
export async function repeat(everyMs: number, endAt: number, work: () => Promise<unknown>): Promise<void> {
  for (let due = performance.now(); due < endAt && performance.now() < endAt; due += everyMs) {
    await work()
    await sleep(Math.max(0, Math.min(due + everyMs, endAt) - performance.now()))
  }
}

/** Resolves with the time until the last byte. The body is dropped without decompressing it. `sizes` gets its length from gzip's trailer. */
export function timeRequest({ url }: Exporter, path: string, gzip = false, sizes?: number[]): Promise<number> {
  const startedAt = performance.now()
  const headers = { 'accept-encoding': gzip ? 'gzip' : 'identity' }
  return new Promise((resolve, reject) => {
    get(new URL(path, url), { agent: false, headers, signal: AbortSignal.timeout(deadlineMs) }, (response) => {
      if (response.statusCode !== 200) reject(new Error(`status ${response.statusCode ?? 0}`))
      let trailer = Buffer.alloc(4)
      response.on('data', (chunk: Buffer) => (trailer = Buffer.concat([trailer, chunk.subarray(-4)]).subarray(-4)))
      response.once('error', reject).once('end', () => {
        sizes?.push(trailer.readUInt32LE())
        resolve(performance.now() - startedAt)
      })
    }).once('error', reject)
  })
}

/** The times of repeated requests with gzip. One that fails counts as Infinity. */
export async function timeRequests(
  exporter: Exporter,
  path: string,
  everyMs: number,
  seconds: number,
  sizes?: number[],
): Promise<readonly number[]> {
  const times: number[] = []
  await repeat(everyMs, performance.now() + seconds * 1_000, async () =>
    times.push(await timeRequest(exporter, path, true, sizes).catch(() => Infinity)),
  )
  return times
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  return ((sorted[Math.floor(middle)] ?? NaN) + (sorted[Math.ceil(middle)] ?? NaN)) / 2
}

export async function levelOf(exporter: Exporter): Promise<string> {
  return z.object({ level: z.string() }).parse(JSON.parse(await exporter.text('/api/v1/status', deadlineMs))).level
}
