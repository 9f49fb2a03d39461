import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KeyPair, PemFile } from '../../../../src/config/config.ts'
import { Secret } from '../../../../src/config/values/secret.ts'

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
  const openssl = (...args: string[]) => execFileSync('openssl', args, { stdio: 'pipe' })
  const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes']
  for (const name of ['ca', 'otherCa']) {
    openssl(
      'req',
      '-x509',
      ...newKey,
      '-keyout',
      at(`${name}.key`),
      '-out',
      at(`${name}.pem`),
      '-days',
      '2',
      '-subj',
      `/CN=${name}`,
    )
  }
  return {
    directory,
    ca: at('ca.pem'),
    otherCa: at('otherCa.pem'),
    issue(name, by = 'ca') {
      const [cert, key] = [at(`${name}.pem`), at(`${name}.key`)]
      openssl(
        'req',
        '-x509',
        ...newKey,
        '-keyout',
        key,
        '-out',
        cert,
        '-days',
        '2',
        '-subj',
        `/CN=${name}`,
        '-addext',
        'subjectAltName=DNS:localhost,IP:127.0.0.1',
        '-addext',
        'basicConstraints=critical,CA:FALSE',
        '-CA',
        at(`${by}.pem`),
        '-CAkey',
        at(`${by}.key`),
      )
      return { cert, key }
    },
    remove() {
      rmSync(directory, { recursive: true, force: true })
    },
  }
}
