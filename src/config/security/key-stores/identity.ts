/** Chooses the client's key and certificate chain among the entries of a key store. */
import { X509Certificate, type KeyObject } from 'node:crypto'
import { pemBlocks } from '../../../model/helpers/pem.ts'
import type { KeyStore } from './store.ts'

export interface TlsIdentity {
  readonly key: KeyObject
  readonly certificate: X509Certificate
  /** Begins with `certificate`. */
  readonly chain: readonly X509Certificate[]
}

const clientAuth = '1.3.6.1.5.5.7.3.2'
/**
 * The maximum number of keys to consider. It bounds the work, because the chain of each key is searched among all
 * certificates.
 */
const maxKeys = 20

/**
 * Chooses the key that a broker is most likely to accept. Java chooses during the handshake, by the CAs that the broker
 * names, but Node has to choose before it. `trusted` is the PEM text of the trust store.
 */
export function identityIn(store: KeyStore, trusted: string, now: number): TlsIdentity | undefined {
  const all = store.keys.slice(0, maxKeys).flatMap((key) => {
    const chain = chainOf(key, store)
    return chain.slice(0, 1).map((certificate): TlsIdentity => ({ key, certificate, chain }))
  })
  if (all.length < 2) return all[0]
  const authorities = pemBlocks(trusted).map(({ pem }) => new X509Certificate(pem).subject)
  const preferences: readonly ((identity: TlsIdentity) => boolean)[] = [
    ({ certificate: { validFrom, validTo } }) => Date.parse(validFrom) <= now && now <= Date.parse(validTo),
    // Despite its type, keyUsage is undefined for a certificate that may be used for anything.
    ({ certificate }) => (certificate.keyUsage as readonly string[] | undefined)?.includes(clientAuth) ?? true,
    ({ certificate }) => !certificate.ca,
    ({ chain }) => chain.some(({ issuer }) => authorities.includes(issuer)),
    ({ certificate }) => certificate.issuer !== certificate.subject,
  ]
  return preferences.reduce((left, isPreferred) => (left.some(isPreferred) ? left.filter(isPreferred) : left), all)[0]
}

/** Java's limit for a chain in a TLS handshake. Each link is searched among all certificates of the store. */
const maxChainLength = 10

/** The key's certificate, followed by its issuers as far as the store has them. */
function chainOf(key: KeyObject, { certificates }: KeyStore): readonly X509Certificate[] {
  // Search the certificates of the store's own keys first, because an older certificate of the same key may be among
  // the trusted ones.
  const all = certificates.toSorted((a, b) => Number(b.hasKey) - Number(a.hasKey)).map(({ certificate }) => certificate)
  const chain: X509Certificate[] = []
  let next = all.find((certificate) => certificate.checkPrivateKey(key))
  while (next !== undefined && !chain.includes(next) && chain.length < maxChainLength) {
    const last = next
    chain.push(last)
    next = all.find((issuer) => last.checkIssued(issuer) && last.verify(issuer.publicKey))
  }
  return chain
}
