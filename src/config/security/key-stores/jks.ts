/**
 * Reads Java's own key stores, JKS and JCEKS. They differ in their magic number and in the cipher of the private keys.
 *
 *     store        magic version count entry... checksum
 *     entry        1 alias date encrypted_key count certificate...  |  2 alias date certificate
 *     certificate  type (version 2 only) der
 */
import { createDecipheriv, createHash, hash, X509Certificate, type KeyObject } from 'node:crypto'
import { childrenOf, elementOf, integerOf, Malformed, objectIdOf, octetsOf, type Element } from './ber.ts'
import { spend, Unsupported, type Work } from './passwords.ts'
import { maxEntries, privateKeyIn, type Passwords, type KeyStore, type StoreFailure } from './store.ts'

const entryTags = { privateKey: 1, trustedCertificate: 2, secretKey: 3 } as const
const jceksMagic = 0xcececece
const dateBytes = 8
const sha1Bytes = 20
const checksumSalt = Buffer.from('Mighty Aphrodite')
const keyCiphers = { jks: '1.3.6.1.4.1.42.2.17.1.1', jceks: '1.3.6.1.4.1.42.2.19.1' } as const

/** Throws for a file that it cannot read. */
export function readJks(bytes: Buffer, passwords: Passwords): KeyStore | StoreFailure {
  const { certificates, encryptedKeys, content, checksum } = partsOf(bytes)
  // Certificates are not encrypted. Like Java, skip the checksum if there is no password.
  if (passwords.store !== undefined && !sha1(utf16(passwords.store), checksumSalt, content).equals(checksum))
    return { failure: 'checksum' }
  const work: Work = { iterations: 0 }
  const keys = passwords.keys.length === 0 ? [] : encryptedKeys.map((key) => keyOf(key, passwords.keys, work))
  if (!keys.every((key) => key !== undefined)) return { failure: 'key password' }
  return {
    certificates: certificates.map(({ der, ...use }) => ({ certificate: new X509Certificate(der), ...use })),
    keys,
  }
}

function partsOf(bytes: Buffer) {
  let at = 0
  const take = (length: number): Buffer => {
    if (at + length > bytes.length) throw new Malformed()
    at += length
    return bytes.subarray(at - length, at)
  }
  const int = (): number => take(4).readUInt32BE()
  const skipText = (): void => void take(take(2).readUInt16BE())

  const [magic, version, count] = [int(), int(), int()]
  if (version !== 1 && version !== 2) throw new Malformed()
  const certificates: { readonly der: Buffer; readonly isTrusted: boolean; readonly hasKey: boolean }[] = []
  const encryptedKeys: Buffer[] = []
  const certificate = (): Buffer => {
    if (version === 2) skipText()
    return take(int())
  }
  for (let entry = 0; entry < count; entry++) {
    const tag = int()
    // A secret key is a serialized Java object without a length, so it cannot be skipped.
    if (tag === entryTags.secretKey && magic === jceksMagic) throw new Unsupported('a secret key entry')
    skipText()
    take(dateBytes)
    if (tag === entryTags.trustedCertificate) {
      certificates.push({ der: certificate(), isTrusted: true, hasKey: false })
    } else if (tag === entryTags.privateKey) {
      encryptedKeys.push(take(int()))
      for (let link = 0, links = int(); link < links; link++)
        certificates.push({ der: certificate(), isTrusted: false, hasKey: link === 0 })
    } else {
      throw new Malformed()
    }
    if (certificates.length + encryptedKeys.length > maxEntries)
      throw new Unsupported(`more than ${maxEntries} entries`)
  }
  const [content, checksum] = [bytes.subarray(0, at), take(sha1Bytes)]
  // Allow a few trailing bytes, such as an added line break. Anything longer may be entries that a damaged count has
  // left out.
  if (bytes.length - at > sha1Bytes) throw new Malformed()
  return { certificates, encryptedKeys, content, checksum }
}

function keyOf(encryptedKey: Buffer, passwords: readonly string[], work: Work): KeyObject | undefined {
  const [algorithm, encrypted] = childrenOf(elementOf(encryptedKey))
  const [id, parameters] = childrenOf(algorithm)
  const cipher = objectIdOf(id)
  if (cipher !== keyCiphers.jks && cipher !== keyCiphers.jceks) throw new Unsupported(`the algorithm ${cipher}`)
  const bytes = octetsOf(encrypted)
  for (const password of passwords) {
    const key = privateKeyIn(
      cipher === keyCiphers.jks ? decryptJks(bytes, password) : decryptJceks(bytes, password, parameters, work),
    )
    if (key !== undefined) return key
  }
  return undefined
}

/** `bytes` is a salt, the key XORed with a chain of digests that starts at the salt, and a digest of the key. */
function decryptJks(bytes: Buffer, password: string): Buffer | undefined {
  const secret = utf16(password)
  const key = Buffer.from(bytes.subarray(sha1Bytes, -sha1Bytes))
  let pad = bytes.subarray(0, sha1Bytes)
  for (let at = 0; at < key.length; at++) {
    if (at % sha1Bytes === 0) pad = sha1(secret, pad)
    key[at] = key.readUInt8(at) ^ pad.readUInt8(at % sha1Bytes)
  }
  return sha1(secret, key).equals(bytes.subarray(-sha1Bytes)) ? key : undefined
}

/** Java's PBEWithMD5AndTripleDES: each half of the salt yields 16 bytes of the cipher's key and IV. */
function decryptJceks(
  bytes: Buffer,
  password: string,
  parameters: Element | undefined,
  work: Work,
): Buffer | undefined {
  const [salt, count] = childrenOf(parameters)
  const secret = Buffer.from(password)
  const derive = (half: Buffer): string => {
    const input = Buffer.concat([Buffer.alloc(16), secret])
    let digest = hash('md5', Buffer.concat([half, secret]))
    for (let left = spend(work, integerOf(count)) - 1; left > 0; left--) {
      input.write(digest, 'hex')
      digest = hash('md5', input)
    }
    return digest
  }
  const derived = Buffer.from(derive(octetsOf(salt).subarray(0, 4)) + derive(octetsOf(salt).subarray(4)), 'hex')
  try {
    const decipher = createDecipheriv('des-ede3-cbc', derived.subarray(0, 24), derived.subarray(24))
    return Buffer.concat([decipher.update(bytes), decipher.final()])
  } catch {
    return undefined
  }
}

function utf16(password: string): Buffer {
  return Buffer.from(password, 'utf16le').swap16()
}

function sha1(...parts: readonly Buffer[]): Buffer {
  return createHash('sha1').update(Buffer.concat(parts)).digest()
}
