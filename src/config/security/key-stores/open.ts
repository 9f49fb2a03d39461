/** Opens a key store of any format, and memoizes the result. */
import { createHash } from 'node:crypto'
import { isJavaKeyStore } from '../certificate-formats.ts'
import { readJks } from './jks.ts'
import { Unsupported } from './passwords.ts'
import { readPkcs12 } from './pkcs12.ts'
import type { Passwords, KeyStore, StoreFailure } from './store.ts'

/**
 * The most opened stores that are memoized: two for each cluster of the largest fleet. Opening a store blocks the
 * process for 20 to 400 ms, and each reload validates the stores of all clusters.
 */
const maxMemoized = 400
const memoized = new Map<string, KeyStore | StoreFailure>()

/** Never throws. */
export function openStore(bytes: Uint8Array, passwords: Passwords): KeyStore | StoreFailure {
  const id = createHash('sha256').update(JSON.stringify(passwords)).update(bytes).digest('base64')
  const store = memoized.get(id) ?? tryToRead(Buffer.from(bytes), passwords)
  // A Map keeps the order of insertion, so its first entry is the least recently used.
  memoized.delete(id)
  memoized.set(id, store)
  const [oldest = ''] = memoized.keys()
  if (memoized.size > maxMemoized) memoized.delete(oldest)
  return store
}

function tryToRead(bytes: Buffer, passwords: Passwords): KeyStore | StoreFailure {
  try {
    return (isJavaKeyStore(bytes) ? readJks : readPkcs12)(bytes, passwords)
  } catch (error) {
    return error instanceof Unsupported ? { failure: 'unsupported', what: error.message } : { failure: 'malformed' }
  }
}
