/**
 * Serves `POST /-/reload` on the Unix socket of `--config.reload-socket`. Unlike a signal, a request learns whether the
 * reload succeeded. A second process cannot check the files instead, because systemd hides a service's credentials
 * from its reload command.
 */
import { once } from 'node:events'
import { chmod, lstat, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import type { Reload } from '../../outputs/web/fleet-contract.ts'

const timeoutMs = 5_000

/** Resolves with a function that closes the socket. Rejects with an error that is fit to show to the user. */
export async function serveReloads(path: string, reload: Reload): Promise<() => void> {
  const server = createServer({ headersTimeout: timeoutMs, requestTimeout: timeoutMs }, ({ method, url }, response) => {
    if (method !== 'POST' || url !== '/-/reload') response.writeHead(404).end()
    else void reload().then(({ ok, text }) => response.writeHead(ok ? 200 : 500).end(`${text}\n`))
  })
  try {
    if (await isLeftOver(path)) await rm(path)
    await once(server.listen({ path }).unref(), 'listening')
    await chmod(path, 0o600)
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    const reason = code === 'EADDRINUSE' ? 'the path is in use' : `its directory must exist and be writable (${code})`
    throw new Error(`--config.reload-socket: cannot listen on ${path}: ${reason}`, { cause: error })
  }
  // A connection that cannot be accepted fails its client, and must not end the exporter.
  server.on('error', () => undefined)
  return () => void server.close()
}

/** Whether the path is a socket on which nothing listens, as a killed exporter leaves behind. */
async function isLeftOver(path: string): Promise<boolean> {
  const file = await lstat(path).catch(() => undefined)
  if (file?.isSocket() !== true) return false
  const probe = connect({ path })
  try {
    await once(probe, 'connect', { signal: AbortSignal.timeout(timeoutMs) })
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED'
  } finally {
    probe.destroy()
  }
}
