/**
 * Loads the exporter's modules in parts, and lets the web server respond in between. One import of them all would block
 * the event loop for many seconds under a CPU limit of 100m. The list affects only timing: `npm run bench -- start`.
 */
import { setTimeout as pause } from 'node:timers/promises'

/** Each part comes after the parts that it imports. */
const parts: readonly (() => Promise<unknown>)[] = [
  () => import('../answers/journal/logger.ts'),
  () => import('../outputs/metrics/process.ts'),
  () => import('express'),
  () => import('../engine/store.ts'),
  () => import('./create-sources.ts'),
  () => import('./cluster.ts'),
]

/**
 * The iterations of the event loop that one liveness probe needs. Accepting the connection, each step of a TLS
 * handshake, and the request take one each.
 */
const iterationsOfProbe = 5

export async function preload(): Promise<void> {
  for (const load of parts) {
    await yieldToProbes()
    await load()
  }
  await yieldToProbes()
}

export async function yieldToProbes(): Promise<void> {
  for (let i = 0; i < iterationsOfProbe; i++) await pause(1)
}
