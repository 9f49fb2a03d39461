/** Readiness probes for brokers and ZooKeeper servers. */
import { connect } from 'node:net'

/** ApiVersions v0 with correlation id 1 and no client id. Every broker responds to it without authentication. */
const API_VERSIONS = Buffer.from('0000000a0012000000000001ffff', 'hex')

/**
 * Sends a request and returns the response once it is `enough` (a byte count or a predicate) or the peer closes.
 * Rejects at the deadline.
 */
export function exchange(
  host: string,
  port: number,
  request: Buffer,
  enough: number | ((bytes: Buffer) => boolean),
  deadlineMs = 1_000,
): Promise<Buffer> {
  const isEnough = typeof enough === 'number' ? (bytes: Buffer): boolean => bytes.length >= enough : enough
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    const socket = connect({ host, port })
    const timer = setTimeout(() => socket.destroy(new Error(`${host}:${port}: no response`)), deadlineMs)
    const done = (): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(Buffer.concat(chunks))
    }
    socket.on('connect', () => (enough === 0 ? done() : socket.write(request)))
    socket.on('data', (chunk: Buffer) => {
      chunks.push(chunk)
      if (isEnough(Buffer.concat(chunks))) done()
    })
    socket.on('end', done)
    socket.on('error', (error) => {
      clearTimeout(timer)
      reject(error)
    })
  })
}

export async function accepts(host: string, port: number): Promise<boolean> {
  await exchange(host, port, Buffer.alloc(0), 0)
  return true
}

/** A broker binds its port seconds before it is registered, but responds only afterwards. */
export async function brokerResponds(host: string, port: number): Promise<boolean> {
  return (await exchange(host, port, API_VERSIONS, 8)).length >= 8
}

/** `srvr` has a Mode line only if the server is serving. If the whitelist forbids `srvr`, any response counts as serving. */
export async function zookeeperServes(host: string, port: number): Promise<boolean> {
  const answer = (await exchange(host, port, Buffer.from('srvr'), Infinity)).toString()
  return answer.includes('Mode: ') || answer.includes('not in the whitelist')
}
