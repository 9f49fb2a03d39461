/** The commands of zookeeper-shell.sh that a migration needs, without the cost of a JVM. */
import { exchange } from '../servers/probes.ts'

const DEADLINE_MS = 60_000
const ANY_VERSION = -1
const ALL_PERMISSIONS = 31
const CLOSE_SESSION = -11

type Field = number | string | Buffer

/** Jute's encoding: an int32, or bytes after their length. */
function encode(...fields: readonly Field[]): Buffer {
  const parts = fields.map((field) => {
    if (typeof field !== 'number') return Buffer.concat([encode(Buffer.byteLength(field)), Buffer.from(field)])
    const bytes = Buffer.alloc(4)
    bytes.writeInt32BE(field)
    return bytes
  })
  return Buffer.concat(parts)
}

/** Runs a command such as `delete /controller` in a session of its own. Returns the data of a `get`. */
export async function zookeeperShell(address: string, command: string): Promise<string> {
  const [verb = '', path = '', data = ''] = command.split(' ')
  const requests: Readonly<Record<string, readonly Field[]>> = {
    create: [1, path, data, 1, ALL_PERMISSIONS, 'world', 'anyone', 0],
    delete: [2, path, ANY_VERSION],
    get: [4, path, 0],
    set: [5, path, data, ANY_VERSION],
  }
  const request = requests[verb]
  if (request === undefined) throw new Error(`zookeeper-shell: unknown command: ${command}`)
  const connect = encode(0, 0, 0, DEADLINE_MS, 0, 0, Buffer.alloc(16))
  const frames = encode(connect, encode(1, ...request), encode(2, CLOSE_SESSION))
  const [host = '', port] = address.split(':')
  const responses = await exchange(host, Number(port), frames, Infinity, DEADLINE_MS)
  // Skips the response to the connect request, and then the length, the xid and the zxid.
  const reply = responses.subarray(4 + responses.readInt32BE(0) + 16)
  if (reply.readInt32BE(0) !== 0) throw new Error(`zookeeper-shell ${command}: error ${reply.readInt32BE(0)}`)
  return verb === 'get' ? reply.toString('utf8', 8, 8 + reply.readInt32BE(4)) : ''
}
