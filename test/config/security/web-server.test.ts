import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Loaded, loadConfig } from '../../../src/config/load.ts'
import { keyPair, makeTlsMaterial, pemFile, type TlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { errorReport } from '../error-report.ts'

let files: TlsMaterial
let server: { cert: string; key: string }
const writeFile = (name: string, text: string) => {
  const path = join(files.directory, name)
  writeFileSync(path, text)
  return path
}

beforeAll(() => {
  files = makeTlsMaterial()
  server = files.issue('own')
})
afterAll(() => files.remove())

function messageOf(loaded: Loaded): string {
  return loaded.ok ? 'no problem' : loaded.message.replaceAll(files.directory, '')
}

function configOf(loaded: Loaded) {
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded.config
}

describe('TLS of the web server', () => {
  it('can be configured with flags', () => {
    const argv = [
      '--server.tls.enabled',
      `--server.tls.cert-file=${server.cert}`,
      `--server.tls.key-file=${server.key}`,
    ]
    const tls = {
      pair: keyPair(server),
      ca: undefined,
      clientAuth: 'none',
      minVersion: 'TLSv1.2',
    }
    expect(configOf(loadConfig(argv, {})).web.tls).toEqual(tls)
    const mutual = [...argv, '--server.tls.mutual-auth-enabled']
    expect(messageOf(loadConfig(mutual, {}))).toBe(
      '--server.tls.ca-file: is required with --server.tls.mutual-auth-enabled',
    )
    expect(configOf(loadConfig([...mutual, `--server.tls.ca-file=${files.ca}`], {})).web.tls).toEqual({
      ...tls,
      ca: pemFile(files.ca),
      clientAuth: 'require_and_verify',
    })
  })

  it("can be configured in exporter-toolkit's file, with paths relative to that file", () => {
    const path = writeFile(
      'web.yml',
      `tls_server_config: {cert_file: own.pem, key_file: own.key, client_auth_type: RequireAndVerifyClientCert, client_ca_file: ca.pem, min_version: TLS13}
basic_auth_users: {alice: "$2y$10$${'a'.repeat(53)}"}`,
    )
    const { web } = configOf(loadConfig([`--web.config.file=${path}`], {}))
    expect(web.tls).toEqual({
      pair: keyPair(server),
      ca: pemFile(files.ca),
      clientAuth: 'require_and_verify',
      minVersion: 'TLSv1.3',
    })
    expect(web.users?.['alice']?.reveal()).toMatch(/^\$2y\$10\$a+$/)
  })

  const pair = 'cert_file: own.pem, key_file: own.key'
  const INVALID: string[] = [
    'tls_server_config: {cert_fle: a}',
    'tls_server: {}',
    'rate_limit: {}',
    `tls_server_config: {${pair}, max_version: TLS12}`,
    `tls_server_config: {${pair}, min_version: TLS10}`,
    `tls_server_config: {cert_file: [a], key_file: b}`,
    'tls_server_config: yes',
    '- a',
    'basic_auth_users: {alice: secret}',
    `basic_auth_users: {alice: "$2y$20$${'a'.repeat(53)}"}`,
    `basic_auth_users: {"a:b": "$2y$10$${'a'.repeat(53)}"}`,
  ]
  it('rejects an invalid web configuration file', async () => {
    const load = (text: string): Loaded => loadConfig([`--web.config.file=${writeFile('bad.yml', text)}`], {})
    const report = errorReport(INVALID, load).replaceAll(files.directory, '')
    await expect(report).toMatchFileSnapshot('__snapshots__/web-config-errors.txt')
  })

  it("ignores exporter-toolkit's settings that change nothing here", () => {
    const path = writeFile(
      'fleet.yml',
      `tls_server_config: {${pair}, max_version: TLS13, prefer_server_cipher_suites: true, cipher_suites: []}
http_server_config: {http2: true}
basic_auth_users:`,
    )
    const loaded = loadConfig([`--web.config.file=${path}`], {})
    expect(configOf(loaded).web).toMatchObject({ tls: { pair: { cert: { path: server.cert } } }, users: undefined })
    expect(loaded).toMatchObject({
      warnings: [
        expect.stringContaining('http_server_config has no effect'),
        expect.stringContaining('without authentication'),
      ],
    })
    expect(
      configOf(loadConfig([`--web.config.file=${writeFile('sample.yml', 'tls_server_config:\n')}`], {})).web.tls,
    ).toBe(undefined)
  })

  it('rejects inconsistent client certificate policies, missing files, and TLS from both flags and file', () => {
    const refused = (text: string, ...argv: string[]) =>
      messageOf(
        loadConfig([`--web.config.file=${writeFile('policy.yml', `tls_server_config: {${text}}`)}`, ...argv], {}),
      )
    expect(refused(`${pair}, client_auth_type: RequireAndVerifyClientCert`)).toBe(
      '--web.config.file: this client_auth_type requires client_ca_file',
    )
    expect(refused(`${pair}, client_ca_file: ca.pem`)).toBe(
      '--web.config.file: client_ca_file has no effect unless client_auth_type is RequireAndVerifyClientCert or VerifyClientCertIfGiven',
    )
    expect(refused('cert_file: nope.pem, key_file: own.key')).toBe(
      '--web.config.file: cannot read "/nope.pem": no such file',
    )
    const flags = [
      '--server.tls.enabled',
      `--server.tls.cert-file=${server.cert}`,
      `--server.tls.key-file=${server.key}`,
    ]
    expect(refused(pair, ...flags)).toBe(
      '--web.config.file: sets tls_server_config, and --server.tls.enabled is also set: choose one',
    )
  })
})

it.each(['', '\n', '# to do\n', '---\n', '{}', 'tls_server_config:\n', 'basic_auth_users: {}'])(
  'a web configuration file that protects nothing gives a warning: %j',
  (text) => {
    expect(loadConfig([`--web.config.file=${writeFile('empty.yml', text)}`], {})).toMatchObject({
      ok: true,
      warnings: [expect.stringMatching(/^--web.config.file: .* served without TLS and without a password$/)],
    })
  },
)
