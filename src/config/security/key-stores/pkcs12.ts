/**
 * Reads the certificates and private keys of a PKCS#12 file (RFC 7292). Node's option `pfx` cannot be used: it rejects
 * a trust store, which has no key, and the ciphers of older versions of keytool, and it trusts the CAs of a key store.
 */
import { X509Certificate, type KeyObject } from 'node:crypto'
import { childrenOf, elementOf, objectIdOf, octetsOf, type Element } from './ber.ts'
import { decrypt, isAuthentic, Unsupported, type Work } from './passwords.ts'
import {
  maxEntries,
  privateKeyIn,
  type Passwords,
  type KeyStore,
  type StoredCertificate,
  type StoreFailure,
} from './store.ts'

const ids = {
  data: '1.2.840.113549.1.7.1',
  encryptedData: '1.2.840.113549.1.7.6',
  keyBag: '1.2.840.113549.1.12.10.1.1',
  shroudedKeyBag: '1.2.840.113549.1.12.10.1.2',
  certificateBag: '1.2.840.113549.1.12.10.1.3',
  localKeyId: '1.2.840.113549.1.9.21',
  trustedByJava: '2.16.840.1.113894.746875.1.1',
} as const

export function readPkcs12(bytes: Buffer, passwords: Passwords): KeyStore | StoreFailure {
  const work: Work = { iterations: 0 }
  const [, authenticated, macData] = childrenOf(elementOf(bytes))
  const content = octetsOf(childrenOf(authenticated)[1])
  const parts = childrenOf(elementOf(content)).map((part) => childrenOf(part))
  const password = passwords.store ?? ''
  // Like Java, read a store without its password if its certificates are not encrypted.
  const needsPassword = passwords.store !== undefined || parts.some(([type]) => objectIdOf(type) !== ids.data)
  if (macData !== undefined && needsPassword && !isAuthentic(macData, content, password, work))
    return { failure: 'store password' }
  const bags: Bag[] = []
  for (const [type, body] of parts) {
    const plain = plainTextOf(objectIdOf(type), body, password, work)
    if (plain === undefined) return { failure: 'store password' }
    for (const bag of childrenOf(elementOf(plain))) bags.push(bagOf(bag))
    if (bags.length > maxEntries) throw new Unsupported(`more than ${maxEntries} entries`)
  }
  const keyBags = bags.filter(({ type }) => type === ids.keyBag || type === ids.shroudedKeyBag)
  const keys = passwords.keys.length === 0 ? [] : keyBags.map((bag) => keyOf(bag, passwords.keys, work))
  if (!keys.every((key) => key !== undefined)) return { failure: 'key password' }
  const certificates = bags.filter(({ type }) => type === ids.certificateBag).map(certificateOf)
  return { certificates, keys }
}

function plainTextOf(type: string, body: Element | undefined, password: string, work: Work): Buffer | undefined {
  if (type === ids.data) return octetsOf(body)
  if (type !== ids.encryptedData) throw new Unsupported(`the content type ${type}`)
  const [, encryptedContent] = childrenOf(childrenOf(body)[0])
  const [, algorithm, encrypted] = childrenOf(encryptedContent)
  return decrypt(algorithm, octetsOf(encrypted), password, work)
}

interface Bag {
  readonly type: string
  readonly value: Element | undefined
  /** The object ids of its attributes. */
  readonly attributes: readonly string[]
}

function bagOf(bag: Element): Bag {
  const [type, value, attributes] = childrenOf(bag)
  return {
    type: objectIdOf(type),
    value: childrenOf(value)[0],
    attributes: (attributes ? childrenOf(attributes) : []).map((attribute) => objectIdOf(childrenOf(attribute)[0])),
  }
}

function certificateOf({ value, attributes }: Bag): StoredCertificate {
  return {
    certificate: new X509Certificate(octetsOf(childrenOf(value)[1])),
    isTrusted: attributes.includes(ids.trustedByJava),
    hasKey: attributes.includes(ids.localKeyId),
  }
}

function keyOf({ type, value }: Bag, passwords: readonly string[], work: Work): KeyObject | undefined {
  if (type === ids.keyBag) return privateKeyIn(value?.encoded)
  const [algorithm, encrypted] = childrenOf(value)
  for (const password of passwords) {
    const key = privateKeyIn(decrypt(algorithm, octetsOf(encrypted), password, work))
    if (key !== undefined) return key
  }
  return undefined
}
