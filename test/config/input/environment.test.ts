import { expect, it } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'

const login = ['--sasl.enabled', '--sasl.username=reader']
const files: Readonly<Record<string, string>> = {
  secret: 'from file',
  fleet: 'clusters: {a: {kafka: {server: a}}}',
}

function saslOf(flags: readonly string[], env: Readonly<Record<string, string>>) {
  const loaded = loadConfig([...login, ...flags], env, (path) => Buffer.from(files[path] ?? ''))
  return loaded.ok ? loaded.config.kafka.sasl : loaded.message
}

it.each<[why: string, flags: string[], password: string]>([
  ['an empty flag leaves it in force', ['--sasl.password='], 'from variable'],
  ['an empty argument leaves it in force', ['--sasl.password', ''], 'from variable'],
  ['a flag with a value overrides it', ['--sasl.password=from flag'], 'from flag'],
  ['a file beside an empty flag overrides it', ['--sasl.password=', '--sasl.password-file=secret'], 'from file'],
])('SASL_USER_PASSWORD: %s', (_, flags, password) => {
  const sasl = saslOf(flags, { SASL_USER_PASSWORD: 'from variable' })
  expect(typeof sasl === 'object' && 'password' in sasl && sasl.password?.reveal()).toBe(password)
})

it('an empty flag leaves SASL_OAUTHBEARER_TOKEN_URL in force', () => {
  const flags = ['--sasl.mechanism=oauthbearer', '--sasl.oauthbearer-token-url=']
  const tokenUrl = 'https://idp.example/token'
  expect(saslOf(flags, { SASL_OAUTHBEARER_TOKEN_URL: tokenUrl })).toMatchObject({ tokenUrl })
})

it.each<[what: string, flags: string[], variable: string]>([
  ["the exporter's own variable", [], 'KAFKA_HA_SASL_PASSWORD'],
  ["kafka_exporter's variable in a fleet", ['--config.file=fleet'], 'SASL_USER_PASSWORD'],
])('an empty flag switches off %s', (_, flags, variable) => {
  expect(saslOf(['--sasl.password=', ...flags], { [variable]: 'p' })).toContain('is required with --sasl.enabled')
})
