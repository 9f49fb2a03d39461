/** released-messages.json has the fixed `msg` texts of release 3a07be0. Users search their logs for them: never edit one. */
import { readdirSync, readFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import { journalKindOf } from '../../../src/answers/journal/kinds.ts'
import type { Logger } from '../../../src/answers/journal/logger.ts'
import { logStartupMessage } from '../../../src/answers/journal/released-wording.ts'
import { listenError } from '../../../src/outputs/web/http/server.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'

const released = JSON.parse(readFileSync(new URL('released-messages.json', import.meta.url), 'utf8')) as Readonly<
  Record<'journal' | 'literals' | 'warnings', readonly string[]>
>

/** Command lines that together cause every configuration warning of release 3a07be0 that has a fixed text. */
const sasl = ['--sasl.enabled', '--sasl.username=u', '--sasl.password=p']
const gssapi = [...sasl, '--sasl.mechanism=gssapi']
const oauth = [...sasl, '--sasl.mechanism=oauthbearer']

const commandLines: readonly (readonly string[])[] = [
  ...['kafka.version', 'refresh.metadata', 'topic.workers', 'topic.config'].map((name) => [`--${name}=1`]),
  ...['group.workers', 'group.metrics.timeout', 'verbosity'].map((name) => [`--${name}=1`]),
  ['--kafka.allow-auto-topic-creation', '--offset.show-all', '--concurrent.enable', '--log.enable-sarama'],
  ['--use.consumelag.zookeeper', '--sasl.handshake', '--sasl.disable-PA-FX-FAST'],
  ['--tls.server-name=a', '--sasl.username=u', '--server.tls.cert-file=a'],
  ['--evictions.listen-address=:1', '--alert.severity=critical', '--zookeeper.per-namespace', '--logs.from-start'],
  ['--zookeeper.server=', '--logs.kafka='],
  ['--zookeeper.server=zk', '--zookeeper.tls.server-name=a'],
  ['--logs.kafka=-', '--logs.from-start'],
  ['--logs.kafka=/logs/server.log'],
  ['--sasl.enabled', '--sasl.mechanism=awsiam', '--sasl.aws-region=eu-central-1', '--sasl.username=u'],
  [...sasl, '--sasl.keytab-path=/k', '--sasl.aws-region=eu-central-1'],
  [...gssapi, '--sasl.keytab-path=/k'],
  [...gssapi, '--sasl.kerberos-auth-type=keytabAuth', '--sasl.keytab-path=/k'],
  [...oauth, '--sasl.oauthbearer-token-url=http://idp/token'],
  [...oauth, '--sasl.oauthbearer-token-file=token'],
  ...['a\n', '“a”', 'username="a"', '${A}', '"a"'].map((value) => [
    '--sasl.enabled',
    '--sasl.password=p',
    `--sasl.username=${value}`,
  ]),
  ['--sasl.enabled', '--sasl.username=u', '--sasl.password= p'],
  ['--kafka.labels=prod'],
  ['--web.config.file=web.yml'],
]

const files: Readonly<Record<string, string>> = {
  '/proc/self/mountinfo': '1 2 8:1 /server.log /logs/server.log rw - ext4 /dev/sda1 rw\n',
  token: 'a',
  'web.yml': 'http_server_config: {http2: false}\nbasic_auth_users:\n',
}

function logged(text: string): { readonly msg: string; readonly detail?: string } {
  let line = { msg: '' }
  const write = (fields: object, msg: string): void => {
    line = { ...fields, msg }
  }
  logStartupMessage({ warn: write } as unknown as Logger, 'warn', text)
  return line
}

it('the journal has every released message', () => {
  expect(released.journal.filter((message) => journalKindOf(message) === undefined)).toEqual([])
})

it('every other fixed message is still a string literal in src/', () => {
  const root = new URL('../../../src/', import.meta.url)
  const paths = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.ts'))
  const source = paths.map((path) => readFileSync(new URL(path, root), 'utf8')).join('')
  const isLiteral = (text: string): boolean => source.includes(`'${text}'`) || source.includes(`"${text}"`)
  expect(released.literals.filter((message) => !isLiteral(message))).toEqual([])
  // The renewal's warning has a variable subject.
  expect(source.includes('} cannot be used, the old ones stay in use`')).toBe(true)
  expect(['the renewed TLS files', 'renewed files'].filter((subject) => !isLiteral(subject))).toEqual([])
})

it('configuration warnings are logged with their released text', () => {
  const material = makeTlsMaterial()
  onTestFinished(() => material.remove())
  const { cert, key } = material.issue('own')
  const tls = ['enabled', `cert-file=${cert}`, `key-file=${key}`, 'ca-file=a'].map((flag) => `--server.tls.${flag}`)
  const readFile = (path: string): Uint8Array => {
    if (path === cert || path === key) return readFileSync(path)
    const text = files[path]
    if (text === undefined) throw Object.assign(new Error('absent'), { code: 'ENOENT' })
    return Buffer.from(text)
  }
  const messages = [...commandLines, tls].flatMap((argv) => {
    const loaded = loadConfig(argv, {}, readFile, () => false)
    if (!loaded.ok) throw new Error(loaded.message)
    return loaded.warnings.map((warning) => logged(warning).msg)
  })
  expect(released.warnings.filter((message) => !messages.includes(message))).toEqual([])
})

it.each([
  ['EADDRINUSE', 'something else listens there already'],
  ['EACCES', 'this user may not listen there (ports below 1024 are special)'],
  ['EADDRNOTAVAIL', 'this machine has no such address'],
  ['ENOTFOUND', 'there is no such host'],
])('the listen error %s is logged with its released text', (code, reason) => {
  expect(logged(listenError(':80', code)).msg).toBe(`cannot listen on :80: ${reason}`)
})

it('the current wording follows as detail, only if it differs', () => {
  const reworded = 'KAFKA_HA_SASL_KEYTAB_PATH has no effect: the SASL mechanism is scram-sha512'
  expect(logged(reworded)).toEqual({
    msg: 'KAFKA_HA_SASL_KEYTAB_PATH has no effect: it is for gssapi with keytabAuth',
    detail: reworded,
  })
  expect(logged('a new warning')).toEqual({ msg: 'a new warning' })
})
