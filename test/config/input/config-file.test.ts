import { describe, expect, it } from 'vitest'
import { type Loaded, loadConfig } from '../../../src/config/load.ts'

const FILE = 'kafka:\n  server: [b:9093]\nsasl:\n  enabled: true\n  username: ü\n  password: geheim\n'

function load(file: string | Uint8Array, env: Record<string, string> = {}, argv: string[] = []): Loaded {
  return loadConfig(['--config.file=c.yml', ...argv], env, () => Buffer.from(file || '{}'))
}

function valid(loaded: Loaded) {
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded
}

function passwordOf(loaded: Loaded): string | undefined {
  const { sasl } = valid(loaded).config.kafka
  return sasl?.mechanism === 'plain' ? sasl.password.reveal() : undefined
}

describe('configuration file encodings', () => {
  it.each([
    ['with a byte-order mark', `\ufeff${FILE}`],
    ['with CR line endings', FILE.replaceAll('\n', '\r')],
    ['with CRLF line endings', FILE.replaceAll('\n', '\r\n')],
    ['in UTF-16', Buffer.from(`\ufeff${FILE}`, 'utf16le')],
    ['in big-endian UTF-16', Buffer.from(`\ufeff${FILE}`, 'utf16le').swap16()],
    [
      'as JSON',
      '{\n\t"kafka": {"server": ["b:9093"]},\n\t"sasl": {"enabled": "yes", "username": "ü", "password": "geheim"}\n}',
    ],
    ['with "on" for true and a string for a list', FILE.replace('true', 'on').replace('[b:9093]', '"b:9093  b:9093"')],
  ])('a file %s yields the same configuration', (_, file) => {
    expect(valid(load(file)).config).toEqual(valid(load(FILE)).config)
    expect(valid(load(file)).warnings).toEqual([])
  })

  const FIXED = 'kafka: {server: [b:1]}\n'
  const KEYS: [string, string, string][] = [
    ['KAFKA_HA_KAFKA_SERVER: b:1', 'unknown key: write kafka: {server: ...}', FIXED],
    ['--kafka.server: b:1', 'keys are nested: write kafka: {server: ...}', FIXED],
    ['bootstrap.servers: b:1', 'keys are nested: write kafka: {server: ...}', FIXED],
    ['kafka: {bootstrap-servers: b:1}', 'unknown key: write kafka: {server: ...}', FIXED],
    ['kafka: {clientId: me}', 'unknown key: write kafka: {client-id: ...}', 'kafka: {client-id: me}'],
    ['config: {kafka: {server: b:1}}', 'remove this key and move its contents to the top level', FIXED],
    [
      'exporter: {config: {kafka: {server: b:1}}}',
      'remove this key and move its contents to the top level',
      'config: {}',
    ],
    ['kafka: {retention: 2h}', 'unknown key: write kafka: {broker-retention: ...}', 'kafka: {broker-retention: 2h}'],
    ['no-source: {groups: true}', 'unknown key: write source: {groups: false}', 'source: {groups: false}'],
    ['source: {no-groups: }', 'unknown key: write source: {groups: false}', 'source: {groups: false}'],
    ['sorce: {groups: false}', 'unknown key; did you mean source.groups?', 'source: {groups: false}'],
    [
      'zookeeper: zk1:2181',
      'must be a mapping of keys to values: write zookeeper: {server: ...}',
      'zookeeper: {server: zk1:2181}',
    ],
    ['kafka: {tls: {enabled: true}}', 'belongs at the top level, not under kafka', 'tls: {enabled: true}'],
    [
      'sasl: {password: #x}\n}',
      'has no value: set one (quoted if it starts with #) or remove the key',
      'sasl: {password: "#x"}',
    ],
  ]
  it.each(KEYS)('%s gets a suggestion that fixes the error', (file, advice, fixed) => {
    const loaded = load(file)
    expect(loaded.ok ? '' : loaded.message.replace(/^\S+ \(in c\.yml\): /, '')).toBe(advice)
    expect(load(fixed).ok).toBe(true)
  })
})

describe('copy-and-paste mistakes in a value', () => {
  const sasl = ['--sasl.enabled', '--sasl.username=u']
  const quotes = `the value includes typographic quotes; use ' or " instead`
  const VALUES: [string, string, Record<string, string>, string, string][] = [
    [
      'a trailing newline from YAML',
      'sasl:\n  password: |\n    geheim\n',
      {},
      'geheim',
      'the trailing newline was removed',
    ],
    [
      'a trailing newline from echo',
      '',
      { SASL_USER_PASSWORD: 'geheim\n' },
      'geheim',
      'the trailing newline was removed',
    ],
    ['typographic quotes', 'sasl: {password: “geheim”}', {}, '“geheim”', quotes],
    [
      'the quotes of an env file',
      '',
      { SASL_USER_PASSWORD: '"geheim"' },
      '"geheim"',
      'the value includes its quotes; remove them, because only a shell or YAML strips quotes',
    ],
    [
      'a trailing space',
      '',
      { SASL_USER_PASSWORD: 'geheim ' },
      'geheim ',
      'the value has leading or trailing whitespace',
    ],
    [
      'an unquoted #',
      'sasl:\n  password: ge #heim # from the vault\n',
      {},
      'ge',
      'ends before the #, where YAML begins a comment; put the value in quotes if it goes on',
    ],
    ['a comment after it', 'sasl:\n  password: geheim # from the vault\n', {}, 'geheim', ''],
  ]
  it.each(VALUES)('%s: the warning, if any, omits the value', (_, file, env, password, warning) => {
    const loaded = load(file, env, sasl)
    expect(passwordOf(loaded)).toBe(password)
    const origin = file === '' ? 'SASL_USER_PASSWORD' : 'sasl.password (in c.yml)'
    expect(valid(loaded).warnings).toEqual(warning === '' ? [] : [`${origin}: ${warning}`])
  })

  const jaas = 'the value is a JAAS line; pass only the text inside its quotes'
  const variable = 'the value contains an unexpanded variable; the exporter does not expand variables'
  const quotesOfList = 'the value includes its quotes; remove them, because only a shell or YAML strips quotes'
  it.each([
    ['KAFKA_HA_SASL_PASSWORD', 'org.apache.kafka.X.ScramLoginModule required username="u" password="geheim";', jaas],
    ['KAFKA_HA_SASL_PASSWORD', 'password="geheim";', jaas],
    ['KAFKA_HA_SASL_USERNAME', 'username="u"', jaas],
    ['SASL_USER_PASSWORD', '${KAFKA_PASSWORD}', variable],
    ['SASL_USER_PASSWORD', '${KAFKA_PASSWORD:-geheim}', variable],
    ['SASL_USER_PASSWORD', '$(KAFKA_PASSWORD)', variable],
    ['SASL_USER_PASSWORD', '{{ .Values.password }}', variable],
    ['KAFKA_HA_KAFKA_CLIENT_ID', 'exporter-$(POD_NAME)', variable],
    ['KAFKA_HA_KAFKA_LABELS', 'dc=fra,host=${HOSTNAME}', variable],
    ['KAFKA_HA_KAFKA_LABELS', 'dc="fra"', quotesOfList],
    ['KAFKA_HA_KAFKA_LABELS', "a=b, dc='Frankfurt am Main',c=d", quotesOfList],
    ['KAFKA_HA_LOGS_KAFKA', '"/a.log","/b.log"', quotesOfList],
  ])('%s=%s causes a warning that omits the value', (name, value, warning) => {
    const env = { KAFKA_HA_SASL_USERNAME: 'u', KAFKA_HA_SASL_ENABLED: 'true', [name]: value }
    if (!name.includes('PASSWORD')) Object.assign(env, { SASL_USER_PASSWORD: 'p' })
    expect(valid(loadConfig([], env)).warnings).toEqual([`${name}: ${warning}`])
  })

  it.each([
    ...[
      'pa$$word',
      '$ecret',
      '$SECRET',
      'a${b}c',
      '$(x',
      'ends in "',
      '"begins',
      "it's",
      'a="b"',
      'x{{y}}',
      'required',
      '$',
    ],
  ])('the password %s causes no warning', (password) => {
    expect(valid(load('', { SASL_USER_PASSWORD: password }, sasl)).warnings).toEqual([])
  })

  it.each([
    ['--topic.filter=^a$|(b){2}$', '--group.exclude=^(x|y)$'],
    ['--kafka.labels=url=a=b,quote=5"', '--logs.kafka=/a/{x,y}.log'],
  ])('%s %s causes no warning', (...argv) => {
    expect(valid(load('', {}, argv)).warnings).toEqual([])
  })

  it('the warning is added to the error if the value is invalid', () => {
    expect(load('kafka: {server: “b:1”}')).toEqual({
      ok: false,
      message: `kafka.server (in c.yml): "“b:1”" is not an address: write HOST:PORT or [IPV6]:PORT\nkafka.server (in c.yml): ${quotes}`,
    })
  })
})

it.each([
  '# of the application\r\nbootstrap.servers=b1:9092,b2:9092\r\n',
  'security.protocol = SASL_SSL',
  'ssl.keystore.password=geheim',
  'sasl.jaas.config=X required \\\n  password="geheim: #1";',
])('a client.properties file is rejected with the option that reads it, without its secrets: %j', (text) => {
  const message = '--config.file: "c.yml" is a Java properties file, not YAML: pass it with --command-config'
  expect(load(text)).toEqual({ ok: false, message })
})

it('a webhook URL without its flag is not printed', () => {
  const loaded = loadConfig(['https://chat.example.com/hooks/geheim'], {})
  expect(loaded).toMatchObject({ ok: false, message: expect.stringContaining('belongs to no flag') as string })
  expect(JSON.stringify(loaded)).not.toContain('geheim')
})

it('--config.check prints a loadable configuration file without secrets', () => {
  const argv = ['--kafka.server=a:1,b:2', '--kafka.labels=dc=north', '--no-source.offsets', '--topic.exclude=']
  const before = valid(loadConfig([...argv, '--sasl.enabled', '--sasl.username=u'], { SASL_USER_PASSWORD: 'geheim' }))
  expect(before.file).not.toContain('geheim')
  expect(load(before.file)).toMatchObject({ ok: false, message: '--sasl.password: is required with --sasl.enabled' })
  const after = valid(load(before.file, { SASL_USER_PASSWORD: 'geheim' }))
  expect(after.config).toEqual({ ...before.config, reload: { ...before.config.reload, file: 'c.yml' } })
  expect(after.warnings).toEqual([])
  expect(after.file).toBe(before.file)
})

it.each([
  [['--config.file=c.yml'], '', '--config.file: "c.yml" sets no option'],
  [['--config.file=c.yml'], '# kafka: { server: k1 }\n', '--config.file: "c.yml" sets no option'],
  [['--config.file='], '', '--config.file has no effect: the value is empty'],
])('warns of an empty configuration file: %j with %j', (argv, content, warning) => {
  expect(loadConfig(argv, {}, () => Buffer.from(content))).toMatchObject({ ok: true, warnings: [warning] })
})
