import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { loadConfig } from '../../../src/config/load.ts'
import { checkOutput, describeConfig } from '../../../src/config/redacted.ts'

const MARKER = 'xyzzy-hunter2'
const HASH = `$2b$10$${'a'.repeat(53)}`

interface Given {
  readonly argv?: string[]
  readonly env?: Record<string, string>
  readonly file?: string
  readonly web?: string
}

function load({ argv = [], env = {}, file, web }: Given) {
  const named = [
    ...(file === undefined ? [] : ['--config.file=c.yml']),
    ...(web === undefined ? [] : ['--web.config.file=w.yml']),
  ]
  return loadConfig([...argv, ...named], env, (path) => Buffer.from((path === 'c.yml' ? file : web) ?? ''))
}

const VALID: [string, Given][] = [
  ['a flag', { argv: ['--sasl.enabled', '--sasl.username=u', `--sasl.password=${MARKER}`] }],
  ['a variable', { argv: ['--sasl.enabled', '--sasl.username=u'], env: { KAFKA_HA_SASL_PASSWORD: MARKER } }],
  ["kafka_exporter's variable", { argv: ['--sasl.enabled', '--sasl.username=u'], env: { SASL_USER_PASSWORD: MARKER } }],
  ['the file', { file: `sasl: {enabled: true, username: u, password: ${MARKER}}` }],
  ['a password without SASL', { argv: [`--sasl.password=${MARKER}`] }],
  [
    'oauthbearer',
    {
      argv: [
        '--sasl.enabled',
        '--sasl.mechanism=oauthbearer',
        '--sasl.username=u',
        '--sasl.oauthbearer-token-url=http://i',
      ],
      env: { KAFKA_HA_SASL_PASSWORD: MARKER },
    },
  ],
  ['hashes', { web: `basic_auth_users: {u: "${HASH}"}` }],
]

const INVALID: [string, Given][] = [
  ['a misspelled flag', { argv: [`--sasl.pasword=${MARKER}`] }],
  ['a misspelled flag and its value', { argv: ['--sasl.pasword', MARKER] }],
  ['a password with a space', { argv: ['--sasl.password', 'a', MARKER] }],
  ['a password given twice', { argv: [`--sasl.password=${MARKER}`, `--sasl.password=${MARKER}`] }],
  ['a misspelled variable', { env: { KAFKA_HA_SASL_PASWORD: MARKER } }],
  ['a misspelled key', { file: `sasl: {pasword: ${MARKER}}` }],
  ['a password of the wrong type', { file: `sasl: {password: {a: ${MARKER}}}` }],
  ['a password as a list', { file: `sasl: {password: [${MARKER}]}` }],
  ['a section with a value', { file: `sasl: ${MARKER}` }],
  ['an unquoted *', { file: `sasl: {password: *${MARKER}}` }],
  ['an unquoted !', { file: `sasl: {password: !${MARKER}}` }],
  ['an unquoted &', { file: `sasl:\n  password: &${MARKER} &b c` }],
  ['an unquoted %', { file: `%${MARKER}\nsasl: 1` }],
  ['an unquoted @', { file: `sasl: {password: @${MARKER}}` }],
  ['a quote that is not closed', { file: `sasl: {password: "${MARKER}` }],
  ['a bad escape', { file: `sasl: {password: "\\q${MARKER}"}` }],
  ['a password as a block of keys', { file: `sasl: {password: ${MARKER}: ${MARKER}: x}` }],
  ['a whole file that is the password', { file: MARKER }],
  ['credentials in a URL', { argv: [`--sasl.oauthbearer-token-url=https://u:${MARKER}@idp`] }],
  ['a plain password for a hash', { web: `basic_auth_users: {u: ${MARKER}}` }],
  ['a hash of the wrong type', { web: `basic_auth_users: {u: [${MARKER}]}` }],
  ['users as a list', { web: `basic_auth_users: [${MARKER}]` }],
  ['a key inline', { web: `tls_server_config: {cert_file: a, key_file: b, key: ${MARKER}}` }],
  ['a whole web file that is the password', { web: MARKER }],
]

describe('a secret is never printed', () => {
  it.each(VALID)('for a valid configuration with %s', (_, given) => {
    const loaded = load(given)
    if (!loaded.ok) throw new Error(loaded.message)
    const { config, warnings } = loaded
    const shown = [
      JSON.stringify(config),
      inspect(config, { depth: 20, showHidden: true }),
      loaded.file,
      describeConfig(config),
      warnings.join(),
    ].join('\n')
    expect(shown).not.toContain(MARKER)
    expect(shown).not.toContain(HASH)
  })

  it.each(INVALID)('in the error about %s', (_, given) => {
    const loaded = load(given)
    expect(loaded.ok).toBe(false)
    expect(loaded.ok || loaded.message).toMatch(/.{10}/)
    expect(JSON.stringify(loaded)).not.toContain('hunter2')
  })
})

it('prints a placeholder for a secret', () => {
  const loaded = load(VALID[0]?.[1] ?? {})
  if (!loaded.ok) throw new Error('not loaded')
  expect(parse(describeConfig(loaded.config))).toMatchObject({
    kafka: { servers: ['kafka:9092'], sasl: { username: 'u', password: '<secret>' } },
    topics: { filter: '.*' },
    web: { listen: ':10308' },
  })
})

it('hides the query of a token URL, which may contain the client secret', () => {
  const flags = ['--sasl.enabled', '--sasl.mechanism=oauthbearer', '--sasl.username=u', '--sasl.password=p']
  const loaded = load({ argv: [...flags, `--sasl.oauthbearer-token-url=https://i/token?client_secret=${MARKER}`] })
  if (!loaded.ok) throw new Error('not loaded')
  expect(describeConfig(loaded.config)).toContain('https://i/token?<secret>')
  expect(describeConfig(loaded.config) + loaded.file).not.toContain(MARKER)
})

it.each<Given>([
  { file: `sasl: {username: u, password:${MARKER}}` },
  { file: `sasl: {password: abc,${MARKER}}` },
  { file: `sasl: {pasword: abc,${MARKER}}` },
  { file: `sasl: {password: abc,${MARKER}: x}` },
  { file: 'sasl: {password: abc,xyzzy: x}' },
  { file: `zookeeper: {server: "user:${MARKER}"}` },
  { file: `sasl: {password=${MARKER}}` },
  { file: `sasl: {username: u password:${MARKER}}` },
  { file: `sasl:\n  mechanism: plain\n    password:${MARKER}` },
  { file: `clusters: {a: {kafka: {server: k}, sasl: {password: a,aws-secret${MARKER}}}}` },
  { file: `alert: {webhook: https://chat/a,${MARKER}}` },
  { file: `kafka: {server: user:${MARKER}@host}` },
  { file: `kafka: {server: [user:${MARKER},x@host]}` },
  { argv: [`--zookeeper.server=user:${MARKER}/x@host`] },
  { argv: [`--kafka.server=Endpoint=sb://a/;SharedAccessKey=${MARKER}`] },
  { argv: [`--kafka.server=k:1 --sasl.password ${MARKER}!`] },
  { argv: [`--web.listen-address=http://u:${MARKER}@host`] },
  { argv: [`--sasl.oauthbearer-token-url=idp/token?client_secret=${MARKER}`] },
  { argv: [`--sasl.username=PlainLoginModule required password="${MARKER}";`] },
  { argv: ['--tls.enabled', '--tls.cert-file=c', `--tls.key-file=-----BEGIN PRIVATE KEY-----\n${MARKER}`] },
  { argv: ['--sasl.password', `-${MARKER}`] },
  { argv: ['--sasl.password=a', `-${MARKER}`] },
  { argv: [`--sasl.password ${MARKER}`] },
  { argv: [`--sasl.password${MARKER}`] },
  { argv: [`user:${MARKER}`] },
  { env: { [`KAFKA_HA_SASL_PASSWORD: ${MARKER}`]: '' } },
  { web: `basic_auth_users: {admin:${MARKER}}` },
  { web: `basic_auth_users: {admin: a,${MARKER}}` },
])('a misplaced secret is not printed: %j', (given) => {
  const loaded = load(given)
  expect(loaded.ok ? [checkOutput(loaded), ...loaded.warnings].join() : loaded.message).not.toMatch(/xyzzy|hunter/)
})

it.each(['sasl.password', 'alert.webhook'])('a secret in place of the path of --%s-file is not printed', (name) => {
  const message = `--${name}-file: cannot read the file: no such file`
  expect(loadConfig([`--${name}-file=${MARKER}`], {})).toEqual({ ok: false, message })
})
