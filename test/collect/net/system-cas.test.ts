import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { afterAll, expect, it } from 'vitest'
import { withSystemCas } from '../../../src/collect/net/system-cas.ts'
import { pemOf } from '../../../src/model/helpers/pem.ts'
import { issue } from '../../support/certificates.ts'

const scratch = mkdtempSync(join(tmpdir(), 'system-cas-'))
const at = (name: string): string => join(scratch, name)
afterAll(() => rmSync(scratch, { recursive: true }))

const names = ['file', 'a/any-name', 'b/ca.pem', 'odd/huge']
for (const directory of ['a', 'b', 'odd', 'odd/directory']) mkdirSync(at(directory))
const cas = new Map(names.map((name) => [name, issue(name, { isCa: true }).cert]))
for (const [name, cert] of cas) writeFileSync(at(name), cert)
writeFileSync(at('root'), rootCertificates[0] ?? '')
truncateSync(at('odd/huge'), 2 ** 30)
writeFileSync(at('odd/text'), 'no certificate')
execFileSync('mkfifo', [at('odd/fifo')])

const absent = { SSL_CERT_FILE: at('absent'), SSL_CERT_DIR: at('absent') }

it.each<[why: string, env: NodeJS.ProcessEnv, added: string[]]>([
  ['a file', { SSL_CERT_FILE: at('file') }, ['file']],
  [
    'every file of each directory',
    { SSL_CERT_DIR: `${at('a')}:${at('absent')}:${at('b')}` },
    ['a/any-name', 'b/ca.pem'],
  ],
  ['a file beside others that are unusable', { SSL_CERT_FILE: at('file'), SSL_CERT_DIR: at('odd') }, ['file']],
])("adds %s to Node's CAs", (_, env, added) => {
  const trusted = withSystemCas({ ...absent, ...env }) ?? ''
  expect(names.filter((name) => trusted.includes(cas.get(name) ?? ''))).toEqual(added)
  expect(trusted.includes(pemOf('CERTIFICATE', rootCertificates[0] ?? ''))).toBe(true)
})

it.each<[why: string, env: NodeJS.ProcessEnv]>([
  ['without the variables', {}],
  ['for absent paths', absent],
  ['for a FIFO', { ...absent, SSL_CERT_FILE: at('odd/fifo') }],
  ['if Node has the CA already', { ...absent, SSL_CERT_FILE: at('root') }],
])("keeps Node's defaults %s", (_, env) => {
  expect(withSystemCas(env)).toBeUndefined()
})
