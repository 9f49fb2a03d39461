/** Finds free TCP ports for servers. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'

/**
 * The port of a stopped server looks free. Remember the ports, so that parallel clusters in this process never share
 * one.
 */
const handedOut: number[] = []
const MAX_TRACKED_PORTS = 2_000

/**
 * Returns distinct free ports below the ephemeral range. An outgoing connection could take an ephemeral port while its
 * server is down.
 */
export async function freePorts(count: number): Promise<number[]> {
  const [bottom, top] = range()
  const found = new Set<number>()
  for (let tries = 0; found.size < count && tries < count * 200; tries++) {
    const port = bottom + Math.floor(Math.random() * (top - bottom))
    if (handedOut.includes(port)) continue
    handedOut.push(port)
    if (await isFree(port)) found.add(port)
  }
  handedOut.splice(0, Math.max(0, handedOut.length - MAX_TRACKED_PORTS))
  if (found.size < count) throw new Error(`no ${count} free ports between ${bottom} and ${top}`)
  return [...found]
}

/**
 * The range of ports that this process may use. Two steps of .ci/run run at a time, and each gets its own half, because
 * neither knows the ports of the other's stopped servers.
 */
function range(): readonly [bottom: number, top: number] {
  const top = firstEphemeralPort()
  const bottom = Math.max(1_024, top - 16_000)
  const middle = Math.floor((bottom + top) / 2)
  const half = process.env['TESTBED_PORTS']
  return [half === 'upper' ? middle : bottom, half === 'lower' ? middle : top]
}

function firstEphemeralPort(): number {
  try {
    const first = Number(readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'utf8').split(/\s+/)[0])
    return first > 4_096 ? first : 32_768
  } catch {
    return 32_768
  }
}

export function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => server.close(() => resolve(true)))
  })
}
