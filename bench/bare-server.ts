/** The limit for a scrape's speed: a bare Node server that sends a finished body from memory. */
import { join } from 'node:path'
import type { Exporter } from '../testbed/exporter/exporter.ts'
import { launchMeasured } from './launch.ts'

const deadlineMs = 30_000

export async function startBareServer(node = process.execPath): Promise<Exporter> {
  const command = [node, join(import.meta.dirname, 'bare-server.mjs')]
  const server = await launchMeasured([], { name: 'bare server', command })
  await server.waitUntilReady(() => server.text('/'), deadlineMs)
  return server
}

/** Sets the body that the bare server sends from now on. */
export async function setBody({ url }: Exporter, body: Buffer): Promise<void> {
  await fetch(url, { method: 'PUT', body: new Uint8Array(body), signal: AbortSignal.timeout(deadlineMs) })
}
