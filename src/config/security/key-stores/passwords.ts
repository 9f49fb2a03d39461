/** What a password does in a PKCS#12 file: it authenticates the file (RFC 7292), and decrypts its parts (also RFC 8018). */
import { createDecipheriv, createHash, createHmac, hash, pbkdf2Sync } from 'node:crypto'
import { childrenOf, integerOf, Malformed, objectIdOf, octetsOf, tags, type Element } from './ber.ts'
import { decryptRc2 } from './rc2.ts'

/** The message says what the file uses. */
export class Unsupported extends Error {}

/**
 * The limit for the iterations of all key derivations in one file. They block the process for about a second per
 * million. keytool needs 30,000 for a key store, and its older versions 350,000.
 */
const maxIterations = 2_000_000

export interface Work {
  iterations: number
}

const digests: Readonly<Record<string, string>> = {
  '1.3.14.3.2.26': 'sha1',
  '2.16.840.1.101.3.4.2.4': 'sha224',
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
}

const hmacDigests: Readonly<Record<string, string>> = {
  '1.2.840.113549.2.7': 'sha1',
  '1.2.840.113549.2.8': 'sha224',
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
}

interface Cipher {
  readonly name: string
  readonly keyBytes: number
}

const pbes2 = '1.2.840.113549.1.5.13'
const pbkdf2 = '1.2.840.113549.1.5.12'

const pbes2Ciphers: Readonly<Record<string, Cipher>> = {
  '2.16.840.1.101.3.4.1.2': { name: 'aes-128-cbc', keyBytes: 16 },
  '2.16.840.1.101.3.4.1.22': { name: 'aes-192-cbc', keyBytes: 24 },
  '2.16.840.1.101.3.4.1.42': { name: 'aes-256-cbc', keyBytes: 32 },
  '1.2.840.113549.3.7': { name: 'des-ede3-cbc', keyBytes: 24 },
}

/** The schemes of PKCS#12 itself, which all derive their keys with SHA-1. */
const legacyCiphers: Readonly<Record<string, Cipher>> = {
  '1.2.840.113549.1.12.1.3': { name: 'des-ede3-cbc', keyBytes: 24 },
  '1.2.840.113549.1.12.1.4': { name: 'des-ede-cbc', keyBytes: 16 },
  '1.2.840.113549.1.12.1.5': { name: 'rc2', keyBytes: 16 },
  '1.2.840.113549.1.12.1.6': { name: 'rc2', keyBytes: 5 },
}

const purposes = { key: 1, iv: 2, mac: 3 } as const

function lookUp<Value>(table: Readonly<Record<string, Value>>, id: Element | undefined): Value {
  const value = table[objectIdOf(id)]
  if (value === undefined) throw new Unsupported(`the algorithm ${objectIdOf(id)}`)
  return value
}

export function spend(work: Work, iterations: number): number {
  work.iterations += iterations
  if (iterations < 1) throw new Malformed()
  if (work.iterations > maxIterations) throw new Unsupported(`more than ${maxIterations} iterations for its password`)
  return iterations
}

/** UTF-16 in big-endian order, with a terminating zero. */
function bmpString(password: string): Buffer {
  return Buffer.from(`${password}\0`, 'utf16le').swap16()
}

interface Derivation {
  readonly digest: string
  readonly password: Buffer
  readonly salt: Buffer
  readonly iterations: number
  readonly work: Work
}

/** The key derivation of RFC 7292, appendix B.2, which Node does not expose. */
function derive({ digest, password, salt, iterations, work }: Derivation, purpose: number, length: number): Buffer {
  const blockBytes = digest === 'sha384' || digest === 'sha512' ? 128 : 64
  const repeated = (bytes: Buffer): Buffer =>
    bytes.length === 0 ? bytes : Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes)
  const input = Buffer.concat([repeated(salt), repeated(password)])
  let derived = Buffer.alloc(0)
  while (derived.length < length) {
    let hashed = Buffer.concat([Buffer.alloc(blockBytes, purpose), input])
    // A digest as text is several times faster than one as a Buffer, which Node allocates outside the heap.
    for (let left = spend(work, iterations); left > 0; left--) hashed = Buffer.from(hash(digest, hashed), 'hex')
    derived = Buffer.concat([derived, hashed])
    const addend = repeated(hashed)
    for (let block = 0; block < input.length; block += blockBytes) {
      for (let i = blockBytes - 1, carry = 1; i >= 0; i--, carry >>= 8) {
        carry += input.readUInt8(block + i) + addend.readUInt8(i)
        input[block + i] = carry & 0xff
      }
    }
  }
  return derived.subarray(0, length)
}

/** Whether the file's MAC over `content` was made with this password. */
export function isAuthentic(macData: Element, content: Buffer, password: string, work: Work): boolean {
  const [digestInfo, salt, count] = childrenOf(macData)
  const [algorithm, expected] = childrenOf(digestInfo)
  const digest = lookUp(digests, childrenOf(algorithm)[0])
  const iterations = count === undefined ? 1 : integerOf(count)
  const derivation = { digest, password: bmpString(password), salt: octetsOf(salt), iterations, work }
  const key = derive(derivation, purposes.mac, createHash(digest).digest().length)
  return createHmac(digest, key).update(content).digest().equals(octetsOf(expected))
}

interface Keyed {
  readonly cipher: Cipher
  readonly key: Buffer
  readonly iv: Buffer
}

function keyedByPbes2(parameters: Element | undefined, password: string, work: Work): Keyed {
  const [derivation, encryption] = childrenOf(parameters)
  const [derivationId, derivationParameters] = childrenOf(derivation)
  if (objectIdOf(derivationId) !== pbkdf2) throw new Unsupported(`the algorithm ${objectIdOf(derivationId)}`)
  const [salt, count, ...optional] = childrenOf(derivationParameters)
  const hmac = optional.find(({ tag }) => tag === tags.sequence)
  const digest = hmac === undefined ? 'sha1' : lookUp(hmacDigests, childrenOf(hmac)[0])
  const [cipherId, iv] = childrenOf(encryption)
  const cipher = lookUp(pbes2Ciphers, cipherId)
  const key = pbkdf2Sync(password, octetsOf(salt), spend(work, integerOf(count)), cipher.keyBytes, digest)
  return { cipher, key, iv: octetsOf(iv) }
}

function keyedByLegacy(cipher: Cipher, parameters: Element | undefined, password: string, work: Work): Keyed {
  const [salt, count] = childrenOf(parameters)
  const iterations = integerOf(count)
  const derivation = { digest: 'sha1', password: bmpString(password), salt: octetsOf(salt), iterations, work }
  return { cipher, key: derive(derivation, purposes.key, cipher.keyBytes), iv: derive(derivation, purposes.iv, 8) }
}

/** Returns undefined if the padding shows that the password is wrong. About one wrong password in 256 returns noise. */
export function decrypt(
  algorithm: Element | undefined,
  encrypted: Buffer,
  password: string,
  work: Work,
): Buffer | undefined {
  const [id, parameters] = childrenOf(algorithm)
  const { cipher, key, iv } =
    objectIdOf(id) === pbes2
      ? keyedByPbes2(parameters, password, work)
      : keyedByLegacy(lookUp(legacyCiphers, id), parameters, password, work)
  try {
    if (cipher.name === 'rc2') return decryptRc2(key, iv, encrypted)
    const decipher = createDecipheriv(cipher.name, key, iv)
    return Buffer.concat([decipher.update(encrypted), decipher.final()])
  } catch {
    return undefined
  }
}
