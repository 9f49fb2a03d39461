/** What the readers of all formats of key stores share. */
import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto'

export interface StoredCertificate {
  readonly certificate: X509Certificate
  /** Whether keytool lists it as a trustedCertEntry. */
  readonly isTrusted: boolean
  /** Whether it is the certificate of one of the store's private keys. */
  readonly hasKey: boolean
}

export interface KeyStore {
  readonly certificates: readonly StoredCertificate[]
  readonly keys: readonly KeyObject[]
}

export type StoreFailure =
  | { readonly failure: 'store password' | 'key password' | 'malformed' }
  /**
   * The password is wrong or the file is damaged. JKS has one checksum for both, so the two cannot be distinguished.
   */
  | { readonly failure: 'checksum' }
  | { readonly failure: 'unsupported'; readonly what: string }

export interface Passwords {
  readonly store: string | undefined
  /** The passwords to try on each private key. With none, the keys are not read. */
  readonly keys: readonly string[]
}

/**
 * The most entries in a store. Each takes up to a millisecond to parse, and a bundle of all public CAs has about 150.
 */
export const maxEntries = 1_000

export function privateKeyIn(der: Buffer | undefined): KeyObject | undefined {
  try {
    return der && createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })
  } catch {
    return undefined
  }
}
