import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KeyPair, PemFile } from '../../../../src/config/config.ts'
import { Secret } from '../../../../src/config/values/secret.ts'
import { issue, type Issued } from '../../../support/certificates.ts'

/** Paths of certificates that are generated for one test run, so that no key is ever committed. */
export interface TlsMaterial {
  readonly directory: string
  readonly ca: string
  readonly otherCa: string
  /** Issues a certificate for localhost and 127.0.0.1, signed by the given CA, and returns its paths. */
  issue(name: string, by?: 'ca' | 'otherCa'): { readonly cert: string; readonly key: string }
  remove(): void
}

export function pemFile(path: string): PemFile {
  return { path, pem: readFileSync(path, 'utf8') }
}

export function keyPair({ cert, key }: ReturnType<TlsMaterial['issue']>): KeyPair {
  return { cert: pemFile(cert), keyPath: key, key: new Secret(readFileSync(key, 'utf8')) }
}

export function makeTlsMaterial(): TlsMaterial {
  const directory = mkdtempSync(join(tmpdir(), 'tls-'))
  const at = (name: string) => join(directory, name)
  const save = (name: string, { cert, key }: Issued) => {
    writeFileSync(at(`${name}.pem`), cert)
    writeFileSync(at(`${name}.key`), key, { mode: 0o600 })
    return { cert: at(`${name}.pem`), key: at(`${name}.key`) }
  }
  const cas = { ca: issue('ca', { isCa: true }), otherCa: issue('otherCa', { isCa: true }) }
  return {
    directory,
    ca: save('ca', cas.ca).cert,
    otherCa: save('otherCa', cas.otherCa).cert,
    issue: (name, by = 'ca') => save(name, issue(name, { by: cas[by], hasLocalhost: true })),
    remove() {
      rmSync(directory, { recursive: true, force: true })
    },
  }
}
