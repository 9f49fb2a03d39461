/**
 * A name server for the isolation bench, and the namespaces in which the system resolver uses it. It never responds for
 * names in `deadDomain`, and gives one address for every other name.
 */
import { spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export const deadDomain = 'dead.test'
export const searchDomain = 'live.test'

const insideVariable = 'ISOLATION_BENCH_NAMESPACE'
export const isInNamespaces = process.env[insideVariable] !== undefined

/** Runs this program again, with a network and an /etc/resolv.conf of its own. Returns its exit code. */
export function rerunInNamespaces(): number {
  const directory = mkdtempSync(join(tmpdir(), 'resolver-'))
  const file = join(directory, 'resolv.conf')
  writeFileSync(file, `nameserver 127.0.0.1\nsearch ${searchDomain}\n`)
  // The resolver returns IPv4 addresses only if the machine has one besides 127.0.0.1.
  const setUp =
    'ip link set lo up && ip address add 127.0.0.2/8 dev lo && mount --bind "$0" /etc/resolv.conf && exec "$@"'
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const { status } = spawnSync(
    'unshare',
    ['--map-root-user', '--net', '--mount', 'sh', '-c', setUp, file, ...program],
    {
      stdio: 'inherit',
      env: { ...process.env, [insideVariable]: 'yes' },
    },
  )
  rmSync(directory, { recursive: true })
  return status ?? 1
}

const headerBytes = 12
const typeA = 1

/** Resolves with the port, and a function that stops the server. `addressOf` returns undefined for an unknown name. */
export async function startNameServer(
  port: number,
  addressOf: (name: string) => string | undefined,
): Promise<{ readonly port: number; readonly stop: () => void }> {
  const socket = createSocket('udp4')
  socket.on('message', (query, from) => {
    const labels: string[] = []
    let at = headerBytes
    for (let length = query[at] ?? 0; length > 0; length = query[at] ?? 0) {
      labels.push(query.toString('latin1', at + 1, at + 1 + length))
      at += 1 + length
    }
    const name = labels.join('.').toLowerCase()
    if (name.includes(deadDomain)) return
    socket.send(responseTo(query.subarray(0, at + 5), addressOf(name)), from.port, from.address)
  })
  await once(socket.bind(port, '127.0.0.1'), 'listening')
  return { port: socket.address().port, stop: () => void socket.close() }
}

/** `query` ends with the type and the class of its one question (RFC 1035, section 4.1). */
function responseTo(query: Buffer, address: string | undefined): Buffer {
  const hasAnswer = address !== undefined && query.readUInt16BE(query.length - 4) === typeA
  const head = Buffer.from(query)
  head.writeUInt16BE(address === undefined ? 0x8183 : 0x8180, 2) // NXDOMAIN or NOERROR
  head.writeUInt16BE(Number(hasAnswer), 6)
  head.writeUInt32BE(0, 8) // no authority records and no additional records
  if (!hasAnswer) return head
  // A pointer to the question's name, type A, class IN, a TTL of 0, and four bytes of address.
  const record = [0xc0, headerBytes, 0, typeA, 0, 1, 0, 0, 0, 0, 0, 4, ...address.split('.').map(Number)]
  return Buffer.concat([head, Buffer.from(record)])
}
