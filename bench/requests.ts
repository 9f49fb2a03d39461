/** Requests to a measured exporter, at a fixed rate. */
import { get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import type { Exporter } from '../testbed/exporter/exporter.ts'

const deadlineMs = 60_000

/** Runs `work` at a fixed rate until `endAt`, which is on the clock of `performance.now`. */
export async function repeat(everyMs: number, endAt: number, work: () => unknown): Promise<void> {
  for (let due = performance.now(); due < endAt && performance.now() < endAt; due += everyMs) {
    await work()
    await sleep(Math.max(0, Math.min(due + everyMs, endAt) - performance.now()))
  }
}

interface Requests {
  readonly path: string
  readonly everyMs: number
  readonly seconds: number
  readonly gzip: boolean
  /** Gets each body as it was sent. Decompressing it would take CPU time from the measurement. */
  readonly onBody?: (body: Buffer, tookMs: number) => void
}

/** The times of repeated requests, each until its last byte. One that fails counts as Infinity. */
export async function timeRequests(exporter: Exporter, requests: Requests): Promise<readonly number[]> {
  const times: number[] = []
  await repeat(requests.everyMs, performance.now() + requests.seconds * 1_000, async () =>
    times.push(await timeRequest(exporter, requests).catch(() => Infinity)),
  )
  return times
}

function timeRequest({ url }: Exporter, { path, gzip, onBody }: Requests): Promise<number> {
  const startedAt = performance.now()
  const headers = { 'accept-encoding': gzip ? 'gzip' : 'identity' }
  return new Promise((resolve, reject) => {
    get(new URL(path, url), { agent: false, headers, signal: AbortSignal.timeout(deadlineMs) }, (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk))
      response.once('error', reject).once('end', () => {
        if (response.statusCode === 200) {
          const tookMs = performance.now() - startedAt
          resolve(tookMs)
          onBody?.(Buffer.concat(chunks), tookMs)
        } else reject(new Error(`status ${response.statusCode ?? 0}`))
      })
    }).once('error', reject)
  })
}

export async function levelOf(exporter: Exporter): Promise<string> {
  return z.object({ level: z.string() }).parse(JSON.parse(await exporter.text('/api/v1/status', deadlineMs))).level
}
