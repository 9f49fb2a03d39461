/** Writes JKS, because unit tests have no Java. test/suites/integration/logins.test.ts reads what keytool writes. */
import { createHash, createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'

/** The path of a trusted certificate, or the paths of a key and its chain. */
export type Entry = string | { readonly key: string; readonly chain: readonly string[]; readonly password?: string }

const number = (value: number, bytes = 4): Buffer => Buffer.from(value.toString(16).padStart(bytes * 2, '0'), 'hex')
const sized = (content: Buffer, bytes = 4): Buffer => Buffer.concat([number(content.length, bytes), content])
const der = (tag: number, ...parts: readonly Buffer[]): Buffer =>
  Buffer.concat([Buffer.of(tag, 0x82), sized(Buffer.concat(parts), 2)])
const digest = (password: string, ...parts: readonly Buffer[]): Buffer =>
  createHash('sha1').update(Buffer.from(password, 'utf16le').swap16()).update(Buffer.concat(parts)).digest()

function certificate(path: string): Buffer {
  return Buffer.concat([sized(Buffer.from('X.509'), 2), sized(new X509Certificate(readFileSync(path)).raw)])
}

function encrypted(path: string, password: string): Buffer {
  const key = createPrivateKey(readFileSync(path)).export({ type: 'pkcs8', format: 'der' })
  let pad = Buffer.alloc(20, 7)
  while (pad.length < key.length + 20) pad = Buffer.concat([pad, digest(password, pad.subarray(-20))])
  const hidden = Buffer.from(key.map((byte, at) => byte ^ pad.readUInt8(at + 20)))
  const algorithm = Buffer.from('300e060a2b060104012a021101010500', 'hex')
  return der(0x30, algorithm, der(0x04, pad.subarray(0, 20), hidden, digest(password, key)))
}

export function jks(entries: readonly Entry[], password = 'geheim'): Buffer {
  const parts = entries.flatMap((entry, index) => {
    const aliasAndDate = [sized(Buffer.from(`entry-${index}`), 2), number(0, 8)]
    if (typeof entry === 'string') return [number(2), ...aliasAndDate, certificate(entry)]
    const key = sized(encrypted(entry.key, entry.password ?? password))
    return [number(1), ...aliasAndDate, key, number(entry.chain.length), ...entry.chain.map(certificate)]
  })
  const content = Buffer.concat([number(0xfeedfeed), number(2), number(entries.length), ...parts])
  return Buffer.concat([content, digest(password, Buffer.from('Mighty Aphrodite'), content)])
}
