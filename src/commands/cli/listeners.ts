/** Asks Linux at which addresses a running program listens, so that the health check needs no configuration. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { endianness } from 'node:os'
import type { Address } from '../../model/helpers/address.ts'

/** The state LISTEN in /proc/net/tcp. */
const listening = '0A'

/**
 * The addresses at which the processes of this container that run one of `programs` can be reached. Empty if there
 * is no such process, or if /proc does not show it.
 */
export function listenersOf(programs: readonly string[]): readonly Address[] {
  const sockets = new Set(processesOf(programs).flatMap(openFilesOf))
  const rows = ['tcp', 'tcp6'].flatMap((table) => textOf(`/proc/self/net/${table}`).split('\n'))
  return rows.flatMap((row) => {
    const [, local = '', , state, , , , , , inode = ''] = row.trim().split(/\s+/)
    return state === listening && sockets.has(`socket:[${inode}]`) ? addressOf(local) : []
  })
}

/**
 * The PIDs in this container that run one of `programs`. PID 1 may be an init process, so all are searched. Containers
 * may share their process list, as in a pod, so the mount namespace must match.
 */
function processesOf(programs: readonly string[]): readonly string[] {
  const containerOf = (pid: string): string => targetOf(`/proc/${pid}/ns/mnt`)
  const own = containerOf('self')
  return entriesOf('/proc').filter(
    (pid) =>
      /^\d+$/.test(pid) &&
      containerOf(pid) === own &&
      textOf(`/proc/${pid}/cmdline`)
        .split('\0')
        .some((word) => programs.includes(word)),
  )
}

function openFilesOf(pid: string): readonly string[] {
  return entriesOf(`/proc/${pid}/fd`).map((descriptor) => targetOf(`/proc/${pid}/fd/${descriptor}`))
}

/** Parses `0100007F:2844`. The kernel prints an address as 32-bit words in the machine's byte order. */
function addressOf(local: string): Address {
  const [words = '', hexPort = ''] = local.split(':')
  const port = Number.parseInt(hexPort, 16)
  const bytes = Buffer.from(words, 'hex')
  if (endianness() === 'LE') bytes.swap32()
  // Use 127.0.0.1 for any wildcard address. Node's IPv6 wildcard also accepts IPv4, and a container may have no ::1.
  if (bytes.every((byte) => byte === 0)) return { host: '127.0.0.1', port }
  return { host: bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').replaceAll(/(.{4})(?!$)/g, '$1:'), port }
}

function textOf(path: string): string {
  return orElse(() => readFileSync(path, 'utf8'), '')
}

function targetOf(link: string): string {
  return orElse(() => readlinkSync(link), '')
}

function entriesOf(directory: string): readonly string[] {
  return orElse(() => readdirSync(directory), [])
}

/**
 * Ignores errors, because processes and descriptors disappear while they are listed, and those of other users cannot be
 * read.
 */
function orElse<Value>(read: () => Value, otherwise: Value): Value {
  try {
    return read()
  } catch {
    return otherwise
  }
}
