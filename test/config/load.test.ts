import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import type { Config } from '../../src/config/config.ts'
import { parseFlags } from '../../src/config/input/flags.ts'
import { type Loaded, loadConfig } from '../../src/config/load.ts'
import { defaultGroupLimits } from '../../src/model/settings/group-limits.ts'
import { errorReport } from './error-report.ts'

const KAFKA_EXPORTER_FLAGS = readFileSync(
  new URL('../fixtures/config/kafka_exporter-flags.txt', import.meta.url),
  'utf8',
)

function load(argv: string[] = [], env: Record<string, string> = {}, file?: string): Loaded {
  const named = file === undefined ? {} : { KAFKA_HA_CONFIG_FILE: 'c.yml' }
  return loadConfig(argv, { ...env, ...named }, (path) => {
    if (path === 'c.yml' && file !== undefined) return Buffer.from(file)
    throw Object.assign(new Error('absent'), { code: 'ENOENT' })
  })
}

function configOf(loaded: Loaded): Config {
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded.config
}

function warningsOf(loaded: Loaded): readonly string[] {
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded.warnings
}

function messageOf(loaded: Loaded): string {
  return loaded.ok ? 'no problem' : loaded.message
}

describe('loadConfig', () => {
  it('has a default for everything', () => {
    const loaded = load()
    expect(loaded).toMatchObject({ ok: true, action: 'run', warnings: [] })
    expect(configOf(loaded)).toEqual({
      reload: { watch: false, lifecycle: false },
      kubernetes: { podNamespaces: [] },
      topicLimits: [],
      kafka: {
        servers: [{ host: 'kafka', port: 9092 }],
        clientId: 'kafka-ha-exporter',
        brokerRetentionMs: 86_400_000,
        tls: undefined,
        sasl: undefined,
        controllers: [],
      },
      zookeeper: { servers: [], chroot: '/', adminServers: [], perNamespace: false, tls: undefined },
      logs: {
        kafka: [],
        zookeeper: [],
        positions: undefined,
        fromStart: false,
        timeZone: undefined,
        ignoredErrors: [],
      },
      canary: { topic: '', createsTopic: false, intervalMs: 1_000 },
      labels: {},
      exportedTopicKeys: [],
      topics: { filter: /.*/u, exclude: /^$/u },
      groups: { filter: /.*/u, exclude: /^$/u, granularity: 'partition', members: false, limits: defaultGroupLimits },
      sources: {
        liveness: true,
        topology: true,
        offsets: true,
        groups: true,
        coordinators: true,
        epochs: true,
        disks: true,
        transactions: true,
        timestamps: false,
        reassignments: true,
        replicas: true,
        configs: true,
        quorum: true,
        elr: true,
        zookeeper: false,
        sessions: false,
        znodes: false,
        logs: false,
        canary: false,
        certificates: false,
      },
      web: {
        listen: { host: undefined, port: 10308 },
        telemetryPath: '/metrics',
        roles: { isReadOnly: false, allowsRemoteChanges: false },
        tls: undefined,
        users: undefined,
      },
      ruleWaits: new Map(),
      log: { level: 'info', format: 'logfmt' },
    })
  })

  it('applies the precedence flag, environment, file, default', () => {
    const file = 'kafka: {client-id: file}\nlog: {level: error, format: json}\nweb: {telemetry-path: /file}'
    const env = { KAFKA_HA_KAFKA_CLIENT_ID: 'env', KAFKA_HA_LOG_LEVEL: 'warn' }
    const config = configOf(load(['--kafka.client-id=flag'], env, file))
    expect([config.kafka.clientId, config.log, config.web.telemetryPath]).toEqual([
      'flag',
      { level: 'warn', format: 'json' },
      '/file',
    ])
  })

  it('replaces a list instead of appending to it', () => {
    const env = { KAFKA_HA_KAFKA_SERVER: 'env:1' }
    expect(configOf(load(['--kafka.server=a:1', '--kafka.server', 'b:2,A:1'], env)).kafka.servers).toEqual([
      { host: 'a', port: 1 },
      { host: 'b', port: 2 },
    ])
  })

  const SERVERS: [string, object[]][] = [
    ['kafka', [{ host: 'kafka', port: 9092 }]],
    [
      '[::1]:9093,[fe80::1]',
      [
        { host: '::1', port: 9093 },
        { host: 'fe80::1', port: 9092 },
      ],
    ],
    [
      '10.0.0.1:1, my_broker.example.:65535,',
      [
        { host: '10.0.0.1', port: 1 },
        { host: 'my_broker.example.', port: 65535 },
      ],
    ],
  ]
  it.each(SERVERS)('reads the brokers %s', (text, servers) => {
    expect(configOf(load([`--kafka.server=${text}`])).kafka.servers).toEqual(servers)
  })

  it.each([
    [':0', { host: undefined, port: 0 }],
    ['127.0.0.1:9308', { host: '127.0.0.1', port: 9308 }],
    ['[::1]:9308', { host: '::1', port: 9308 }],
  ])('listens on %s', (text, address) => {
    expect(configOf(load([`--web.listen-address=${text}`])).web.listen).toEqual(address)
  })

  it('accepts labels comma-separated, repeated, or as a mapping', () => {
    const labels = { dc: 'north', url: 'a=b' }
    expect(configOf(load(['--kafka.labels=dc=north,url=a=b'])).labels).toEqual(labels)
    expect(configOf(load(['--kafka.labels=dc=north', '--kafka.labels', 'url=a=b'])).labels).toEqual(labels)
    expect(configOf(load([], {}, 'kafka: {labels: {dc: north, url: a=b}}')).labels).toEqual(labels)
    expect(configOf(load(['--kafka.labels='])).labels).toEqual({})
    expect(configOf(load(['--kafka.labels=problem=x'])).labels).toEqual({ problem: 'x' })
  })

  it.each([
    ['0', 0],
    ['90s', 90_000],
    ['1h30m', 5_400_000],
    ['1.5s', 1_500],
    ['250ms', 250],
    ['7d', 604_800_000],
  ])('reads the duration %s', (text, ms) => {
    expect(configOf(load([`--kafka.broker-retention=${text}`])).kafka.brokerRetentionMs).toBe(ms)
  })

  it('ignores a bare cluster name in --kafka.labels like kafka_exporter, with a warning', () => {
    const loaded = load(['--kafka.labels=prod', '--kafka.labels=dc=north'])
    expect(configOf(loaded).labels).toEqual({ dc: 'north' })
    expect(loaded).toMatchObject({
      warnings: ['--kafka.labels: "prod" is not a label and is ignored: write NAME=VALUE'],
    })
  })

  it('accepts every spelling of a switch', () => {
    for (const off of [
      ['--no-source.offsets'],
      ['--source.offsets=false'],
      ['--source.offsets', '--no-source.offsets'],
    ]) {
      expect(configOf(load(off)).sources.offsets, off.join(' ')).toBe(false)
    }
    expect(configOf(load([], { KAFKA_HA_SOURCE_OFFSETS: '0' })).sources.offsets).toBe(false)
    // Env files keep trailing whitespace.
    const env = { KAFKA_HA_SOURCE_OFFSETS: 'no  ', KAFKA_HA_LOG_LEVEL: 'warn ', KAFKA_HA_KAFKA_BROKER_RETENTION: '1h ' }
    expect(configOf(load([], env))).toMatchObject({
      sources: { offsets: false },
      log: { level: 'warn' },
      kafka: { brokerRetentionMs: 3_600_000 },
    })
    expect(configOf(load([], {}, 'source: {offsets: false}')).sources.offsets).toBe(false)
  })

  it('recognises --help, --version and --config.check, and the first two despite invalid flags', () => {
    expect(parseFlags(['-h', '--nonsense']).info).toBe('help')
    expect(parseFlags(['--version', '--nonsense']).info).toBe('version')
    expect(load(['--config.check'])).toMatchObject({ ok: true, action: 'check' })
  })

  it('ignores an empty variable and an empty section', () => {
    expect(configOf(load([], { KAFKA_HA_KAFKA_SERVER: '' }, 'kafka:\n  # server: a\n')).kafka.servers).toHaveLength(1)
    expect(configOf(load([], {}, '')).kafka.servers).toHaveLength(1)
  })

  it('ignores the service variables that Kubernetes injects', () => {
    const env = {
      KAFKA_HA_EXPORTER_SERVICE_HOST: '10.0.0.1',
      KAFKA_HA_EXPORTER_SERVICE_PORT: '10308',
      KAFKA_HA_EXPORTER_SERVICE_PORT_HTTP_METRICS: '10308',
      KAFKA_HA_EXPORTER_PORT: 'tcp://10.0.0.1:10308',
      KAFKA_HA_EXPORTER_PORT_10308_TCP: 'tcp://10.0.0.1:10308',
      KAFKA_HA_EXPORTER_PORT_10308_TCP_PROTO: 'tcp',
      KAFKA_HA_SERVICE_HOST: '10.0.0.1',
    }
    expect(messageOf(load([], env))).toBe('no problem')
  })

  it("accepts every flag of kafka_exporter, with that exporter's default", () => {
    const lines = KAFKA_EXPORTER_FLAGS.trim().split('\n')
    expect(lines).toHaveLength(49)
    for (const line of lines) {
      const argument = `--${line.replace('[no-]', '')}`
      expect(messageOf(load([argument, ...neededBy(argument)])), argument).toBe('no problem')
    }
    expect(
      messageOf(
        load(lines.filter((line) => !line.includes('enabled')).map((line) => `--${line.replace('[no-]', 'no-')}`)),
      ),
    ).toBe('no problem')
  })

  it('warns once about each ignored option that was set, using the spelling of the user', () => {
    const loaded = load(
      ['--kafka.version=2.0.0', '--no-offset.show-all', '--tls.ca-file=/absent', '--no-tls.enabled'],
      { KAFKA_HA_TOPIC_WORKERS: '5' },
      'use: {consumelag: {zookeeper: true}}\nsasl: {realm: R, username: u}',
    )
    expect(
      warningsOf(loaded)
        .map((warning) => warning.split(' has no effect: ')[0])
        .sort(),
    ).toEqual([
      '--kafka.version',
      '--no-offset.show-all',
      '--tls.ca-file',
      'KAFKA_HA_TOPIC_WORKERS',
      'sasl.realm (in c.yml)',
      'sasl.username (in c.yml)',
      'use.consumelag.zookeeper (in c.yml)',
    ])
  })
})

/** Extra flags that this exporter requires. kafka_exporter starts without them, and then fails to connect. */
function neededBy(argument: string): string[] {
  if (argument === '--sasl.enabled') return ['--sasl.username=u', '--sasl.password=p']
  if (argument.startsWith('--server.tls.enabled')) return ['--no-server.tls.enabled']
  return []
}

describe('SASL', () => {
  const on = ['--sasl.enabled', '--sasl.username=u', '--sasl.password=p']

  it.each([
    ['', 'plain'],
    ['PLAIN', 'plain'],
    ['scram-sha256', 'scram-sha-256'],
    ['SCRAM-SHA-512', 'scram-sha-512'],
  ])('accepts the mechanism "%s"', (spelled, mechanism) => {
    const { sasl } = configOf(load([...on, `--sasl.mechanism=${spelled}`])).kafka
    expect(sasl).toMatchObject({ mechanism, username: 'u' })
    expect(sasl && 'password' in sasl && sasl.password?.reveal()).toBe('p')
  })

  it("reads kafka_exporter's password variable, with lower precedence than its own", () => {
    const password = (env: Record<string, string>) => {
      const { sasl } = configOf(load(['--sasl.enabled', '--sasl.username=u'], env)).kafka
      return sasl?.mechanism === 'plain' ? sasl.password.reveal() : undefined
    }
    expect(password({ SASL_USER_PASSWORD: 'a' })).toBe('a')
    expect(password({ SASL_USER_PASSWORD: 'a', KAFKA_HA_SASL_PASSWORD: 'b' })).toBe('b')
  })

  it.each([
    ['a keytab', ['--sasl.kerberos-auth-type=keytabAuth', '--sasl.keytab-path=/k'], undefined],
    ['a password', ['--sasl.kerberos-auth-type=userAuth', '--sasl.password=p'], 'p'],
    ['a password, as kafka_exporter does without a type', ['--sasl.password=p'], 'p'],
  ])("accepts kafka_exporter's Kerberos flags with %s", (_, flags, password) => {
    const kerberos = ['--sasl.enabled', '--sasl.mechanism=gssapi', '--sasl.username=u', '--sasl.realm=R', ...flags]
    const { sasl } = configOf(load([...kerberos, '--sasl.kerberos-config-path=/c'])).kafka
    expect(sasl).toMatchObject({ mechanism: 'gssapi', principal: 'u@R', service: 'kafka', configPath: '/c' })
    expect(sasl && 'password' in sasl && sasl.password?.reveal()).toBe(password)
  })

  it('warns about a missing keytab or krb5.conf', () => {
    const flags = [
      '--sasl.enabled',
      '--sasl.mechanism=gssapi',
      '--sasl.username=u',
      '--sasl.kerberos-auth-type=keytabAuth',
    ]
    expect(warningsOf(load([...flags, '--sasl.keytab-path=/k', '--sasl.kerberos-config-path=/c']))).toEqual([
      '--sasl.keytab-path: cannot read "/k": no such file',
      '--sasl.kerberos-config-path: cannot read "/c": no such file',
    ])
  })

  it('rejects ZooKeeper authentication without a Kerberos user', () => {
    expect(messageOf(load(['--zookeeper.server=z', '--zookeeper.kerberos-service=zookeeper']))).toBe(
      '--zookeeper.kerberos-service: requires --sasl.enabled and --sasl.mechanism=gssapi',
    )
  })

  it('does not append the realm to a principal that already has one', () => {
    const flags = ['--sasl.enabled', '--sasl.mechanism=gssapi', '--sasl.username=u@A', '--sasl.realm=R']
    expect(configOf(load([...flags, '--sasl.password=p'])).kafka.sasl).toMatchObject({ principal: 'u@A' })
  })

  it('accepts client credentials for oauthbearer', () => {
    const { sasl } = configOf(
      load([
        ...on,
        '--sasl.mechanism=oauthbearer',
        '--sasl.oauthbearer-token-url=https://idp/token',
        '--sasl.oauthbearer-scopes=a,b',
      ]),
    ).kafka
    expect(sasl).toMatchObject({
      mechanism: 'oauthbearer',
      tokenUrl: 'https://idp/token',
      clientId: 'u',
      scopes: ['a', 'b'],
    })
  })

  it('prefers a token file to the client credentials', () => {
    const argv = ['--sasl.enabled', '--sasl.mechanism=oauthbearer', '--sasl.oauthbearer-token-file=/run/token']
    const loaded = loadConfig([...argv, '--sasl.username=u'], {}, () => Buffer.from('abc\n'))
    expect(configOf(loaded).kafka.sasl).toEqual({ mechanism: 'oauthbearer', tokenFile: '/run/token', extensions: {} })
    expect(warningsOf(loaded)).toEqual([
      '--sasl.username has no effect: the token comes from --sasl.oauthbearer-token-file',
    ])
    expect(messageOf(load(argv))).toBe('--sasl.oauthbearer-token-file: cannot read "/run/token": no such file')
  })

  describe('awsiam', () => {
    const iam = ['--sasl.enabled', '--sasl.mechanism=awsiam', '--tls.enabled']
    const msk = (region: string): string => `--kafka.server=b-1.from-us-east-2.x1.c2.kafka.${region}.amazonaws.com:9098`

    it.each([
      ['the flag', ['--sasl.aws-region=us-west-2'], { AWS_REGION: 'eu-west-1' }],
      ['AWS_REGION', [], { AWS_REGION: 'us-west-2', AWS_DEFAULT_REGION: 'eu-west-1' }],
      ['AWS_DEFAULT_REGION', [], { AWS_DEFAULT_REGION: 'us-west-2' }],
      ["a broker's name", [msk('US-WEST-2')], {}],
      ["a serverless cluster's name", ['--kafka.server=boot-x.c1.kafka-serverless.us-west-2.amazonaws.com'], {}],
    ])('takes the region from %s', (_, argv, env: Record<string, string>) => {
      const loaded = load([...iam, ...argv], env)
      expect(configOf(loaded).kafka.sasl).toEqual({ mechanism: 'awsiam', region: 'us-west-2' })
      expect(warningsOf(loaded)).toEqual([])
    })

    it.each([
      [['--sasl.aws-region=eu-central-1a'], {}, 'eu-central-1a', 'a name such as eu-central-1'],
      [[], {}, '', 'a name such as eu-central-1'],
      [[msk('eu-west-1'), '--sasl.aws-region=us-west-2'], {}, 'us-west-2', 'eu-west-1'],
      [[msk('eu-west-1')], { AWS_REGION: 'us-west-2' }, 'us-west-2', 'eu-west-1'],
    ])('rejects a wrong region: %j %j', (argv, env: Record<string, string>, region, right) => {
      expect(messageOf(load([...iam, ...argv], env))).toBe(
        `--sasl.aws-region: "${region}" is not the brokers' region: use ${right} (the default is AWS_REGION)`,
      )
    })

    it('warns if TLS is off or a user name is set', () => {
      const argv = ['--sasl.enabled', '--sasl.mechanism=AWS_MSK_IAM', '--sasl.username=AKIA', msk('eu-west-1')]
      expect(warningsOf(load(argv))).toEqual([
        '--sasl.username has no effect: awsiam uses the default AWS credential chain',
        '--sasl.mechanism: Amazon MSK requires --tls.enabled with awsiam',
      ])
    })
  })
})

interface Given {
  readonly argv?: string[]
  readonly env?: Record<string, string>
  readonly file?: string | Uint8Array
}

function loadGiven({ argv = [], env = {}, file }: Given): Loaded {
  return loadConfig(file === undefined ? argv : ['--config.file=c.yml', ...argv], env, (path) => {
    if (path === 'c.yml' && file !== undefined) return Buffer.from(file)
    const code = path === '/secret.pem' ? 'EACCES' : path === '/etc' ? 'EISDIR' : 'ENOENT'
    throw Object.assign(new Error('no'), { code })
  })
}

const problems = (given: Given): string => messageOf(loadGiven(given))

const FLAGS: string[][] = [
  ['--kafka.srver=a:1'],
  ['--kafka.retention=2h'],
  ['-zk-list=a:1', '-bind-addr=:1', '--group.whitelist=a'],
  ['--help=x'],
  ['--version=1'],
  ['--no-source.offset'],
  ['--no-kafka.server'],
  ['-v'],
  ['kafka:9092'],
  ['sasl.password', 'geheim'],
  ['--log.level'],
  ['--log.level', '--log.format=json'],
  ['--log.level=info', '--log.level=warn'],
  ['--no-source.offsets=true'],
  ['--kafka.server='],
  ['--kafka.server=a:0'],
  ['--kafka.server=a:65536'],
  ['--kafka.server=a:x'],
  ['--kafka.server=[a]:1'],
  ['--kafka.server=::1'],
  ['--kafka.server=SASL_SSL://a:1'],
  ['--kafka.server=a/b,ok:1', '--kafka.server=c:'],
  ['--kafka.labels==dc'],
  ['--kafka.labels=1a=x'],
  ['--kafka.labels=topic=x'],
  ['--kafka.labels=__a=x'],
  ['--kafka.labels=a=1,a=2'],
  ['--kafka.client-id='],
  ['--kafka.broker-retention=24'],
  ['--kafka.broker-retention=366d'],
  ['--no-source.liveness'],
  ['--source.offsets=maybe'],
  ['--topic.filter=(a'],
  ['--web.listen-address=localhost'],
  ['--web.listen-address=:70000'],
  ['--web.telemetry-path=metrics'],
  ['--web.telemetry-path=/-/ready'],
  ['--log.level=loud'],
  ['--config.file=/nope.yml'],
  ['--config.file=/etc'],
  ['--sasl.enabled'],
  ['--sasl.mechanism=md5'],
  ['--sasl.enabled', '--sasl.mechanism=GSSAPI', '--sasl.username=u'],
  ['--sasl.enabled', '--sasl.mechanism=gssapi', '--sasl.username=u', '--sasl.kerberos-auth-type=keytabAuth'],
  [
    '--sasl.enabled',
    '--sasl.mechanism=gssapi',
    '--sasl.username=u',
    '--sasl.keytab-path=/k',
    '--sasl.kerberos-auth-type=ccache',
  ],
  ['\u2014kafka.server=a:1'],
  ['--log.level=info', 'analyse'],
  ['chek'],
  ['help'],
  ['--zk-tls-auth-cert=c'],
  ['--sasl.enabled', '--sasl.password=p'],
  ['--sasl.enabled', '--sasl.mechanism=awsiam'],
  ['--sasl.enabled', '--sasl.mechanism=oauthbearer', '--sasl.username=u', '--sasl.password=p'],
  ['--sasl.oauthbearer-token-url=ftp://x'],
  ['--tls.enabled', '--tls.ca-file=/nope.pem'],
  ['--tls.enabled', '--tls.key-file=/secret.pem'],
  ['--server.tls.enabled'],
  ['--web.config.file=/nope.yml'],
]

const ENVIRONMENTS: Record<string, string>[] = [
  { KAFKA_HA_KAFKA_SERVERS: 'a' },
  { KAFKA_HA_KAFKA_SERVER: 'a:0' },
  { KAFKA_HA_CONFIG_FILE: '/nope' },
]

const FILES: string[] = [
  'kafka: {sever: a}',
  'kafak: {server: a}',
  'kafka.server: a',
  'kafka: [a]',
  '- a',
  'kafka: {server: }',
  'kafka: {server: [a, 5]}',
  'kafka: {server: {a: 1}}',
  'kafka: {labels: {shard: 1}}',
  'kafka: {client-id: 007}',
  'source: {topology: false}',
  'source: {offsets: non}',
  'config: {file: d.yml}',
  '__proto__: {a: 1}',
  'a: 1\na: 2',
  'a: *x',
  'a:\n\tb: 1',
  'a: 1\n---\nb: 1',
  'a: "b',
  '[a]: 1',
]

describe('an invalid configuration', () => {
  it('is rejected on the command line', async () => {
    await expect(errorReport(FLAGS, (argv) => loadGiven({ argv }))).toMatchFileSnapshot('__snapshots__/flag-errors.txt')
  })

  it('is rejected in the environment', async () => {
    await expect(errorReport(ENVIRONMENTS, (env) => loadGiven({ env }))).toMatchFileSnapshot(
      '__snapshots__/environment-errors.txt',
    )
  })

  it('is rejected in the file', async () => {
    await expect(errorReport(FILES, (file) => loadGiven({ file }))).toMatchFileSnapshot('__snapshots__/file-errors.txt')
  })

  it('reports all errors together, one per line', () => {
    const lines = problems({
      argv: ['--nope', '--log.level=loud', '--tls.enabled', '--tls.ca-file=/nope'],
      env: { KAFKA_HA_NOPE: '1', KAFKA_HA_LOG_FORMAT: 'xml' },
      file: 'nope: 1\nkafka: {server: a:0}',
    }).split('\n')
    const keys = lines.map((line) => line.slice(0, line.indexOf(':')))
    expect(keys.sort()).toEqual([
      '--log.level',
      '--nope',
      '--tls.ca-file',
      'KAFKA_HA_LOG_FORMAT',
      'KAFKA_HA_NOPE',
      'kafka.server (in c.yml)',
      'nope (in c.yml)',
    ])
  })

  it('does not report errors that are only consequences of another error', () => {
    expect(problems({ argv: ['--sasl.enabled', '--sasl.mechanism=md5'] })).toBe(
      '--sasl.mechanism: "md5" is not one of plain, scram-sha-256, scram-sha-512, oauthbearer, gssapi, awsiam',
    )
  })

  it('gets a short error even for huge or deeply nested input', () => {
    expect(problems({ file: `#${'x'.repeat(1_048_576)}` })).toBe('--config.file: "c.yml" is larger than 1 MiB')
    expect(problems({ file: '['.repeat(100_000) })).toMatch(/^--config.file: "c.yml" is not valid YAML: .{5,80}$/)
    expect(problems({ file: Uint8Array.of(0x61, 0xff) })).toBe('--config.file: "c.yml" is not UTF-8 text')
    expect(problems({ argv: [`--log.level=${'x'.repeat(1e5)}`] }).length).toBeLessThan(150)
  })
})

describe("kafka_exporter's flags that have no effect", () => {
  const plain = ['--sasl.enabled', '--sasl.username=u', '--sasl.password=p']
  it.each([
    ['--sasl.kerberos-auth-type', 'keytab'],
    ['--sasl.keytab-path', '/k'],
    ['--sasl.realm', 'EXAMPLE.COM'],
    ['--sasl.service-name', 'kafka'],
    ['--sasl.kerberos-config-path', '/krb5.conf'],
    ['--sasl.aws-region', 'anywhere'],
  ])('%s=%s gives a warning, without SASL and with another mechanism', (flag, value) => {
    expect(warningsOf(load([`${flag}=${value}`]))).toEqual([`${flag} has no effect: SASL is off (--sasl.enabled)`])
    expect(warningsOf(load([...plain, `${flag}=${value}`]))).toEqual([
      `${flag} has no effect: the SASL mechanism is plain`,
    ])
  })
})

it('a list of paths is not split within braces, however deep they are nested', () => {
  expect(configOf(load(['--logs.kafka=/{a,{b,{c,d}}}.log,/e.log'])).logs.kafka).toEqual([
    '/{a,{b,{c,d}}}.log',
    '/e.log',
  ])
})
