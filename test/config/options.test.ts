import { describe, expect, it } from 'vitest'
import { stringify } from 'yaml'
import { parseFlags } from '../../src/config/input/flags.ts'
import { fullHelpText, helpText, versionText } from '../../src/config/help.ts'
import { loadConfig } from '../../src/config/load.ts'
import { environmentName, OPTION_NAMES, type OptionName, optionNamed } from '../../src/config/options.ts'

/** A non-default value for each option. Switches are inverted instead. A missing entry fails the test below. */
const VALUES: Partial<Record<OptionName, string>> = {
  'kafka.server': 'a:1,b:2',
  'kafka.service': 'automq',
  'kafka.labels': 'dc=north',
  'kafka.client-id': 'me',
  'kafka.broker-retention': '1h',
  'canary.topic': 'canary',
  'canary.interval': '5s',
  'kafka.version': '3.0.0',
  'tls.server-name': 'broker',
  'sasl.mechanism': 'scram-sha-512',
  'sasl.username': 'u',
  'sasl.password': 'p',
  'sasl.oauthbearer-token-url': 'https://idp/token',
  'sasl.oauthbearer-extensions': 'logicalCluster=lkc-1',
  'sasl.oauthbearer-scopes': 'a,b',
  'topic.filter': 'a|b',
  'topic.exclude': '^c',
  'topic.config': 'retention.ms',
  'group.filter': 'd+',
  'group.exclude': '(?i)e',
  'group.granularity': 'topic',
  'group.max-lag': '10m',
  'group.limits': '[{group: payments, max-lag: 1m}]',
  'topic.limits': '[{topic: payments, max-silence: 10m}]',
  'web.listen-address': '127.0.0.1:1',
  'web.telemetry-path': '/m',
  'web.external-url': 'https://ops/kafka',
  'evictions.listen-address': '127.0.0.1:2',
  'evictions.service': 'webhook.monitoring.svc:443',
  'kubernetes.lease': 'turns',
  'kubernetes.pod-namespace': 'kafka,zookeeper',
  'logs.pod-namespace': 'kafka,zookeeper',
  'web.admin': 'user:alice',
  'config.reload-socket': '/run/reload.sock',
  'alertmanager.url': 'http://a:9093,http://b:9093',
  'logs.sidecar': 'http://{host}:10310,http://b:10310',
  'logs.ignore-error': 'Broken pipe,SnappyError',
  'alert.peer': 'http://exporter-2:10308',
  'alert.webhook': 'https://hooks.slack.com/services/x',
  'alert.severity': 'critical',
  'alert.wait': 'KafkaBrokerDown=5m,KafkaDiskFullSoon=never',
  'alert.labels': 'job=kafka',
  'alert.runbook-url': 'https://wiki/kafka',
  'log.level': 'debug',
  'log.format': 'json',
  'refresh.metadata': '1m',
  'topic.workers': '7',
  'group.workers': '7',
  'group.metrics.timeout': '1m',
  verbosity: '3',
  'kafka.controller': 'c:9093',
  'command-config': 'client.properties',
  'controller-command-config': 'controller.properties',
  'zookeeper.server': 'y:2181,z:2182/kafka',
  'zookeeper.admin-server': 'http://y:8080',
  'zookeeper.tls.server-name': 'keeper',
  'zookeeper.kerberos-service': 'zookeeper',
  'logs.kafka': '/a/*.log,/b/{x,y}.log',
  'logs.zookeeper': '/z.log,-',
  'logs.positions': '/var/positions.json',
  'state.directory': '/var/lib/exporter',
  'logs.time-zone': 'Europe/Berlin',
  'sasl.aws-region': 'eu-central-1',
  'sasl.kerberos-auth-type': 'keytabAuth',
  'sasl.keytab-path': '/etc/exporter.keytab',
  'sasl.realm': 'EXAMPLE.COM',
  'sasl.service-name': 'broker',
  'sasl.kerberos-config-path': '/etc/other/krb5.conf',
}
const FILE_OPTIONS = OPTION_NAMES.filter((name) => name.endsWith('-file') || name.endsWith('.file'))
const WEB_FILE = { basic_auth_users: { alice: `$2b$04$${'.'.repeat(53)}` } }
const ALWAYS_ON = ['source.liveness', 'source.topology']

function valueOf(name: OptionName): string {
  const { type, default: byDefault, noEffect } = optionNamed(name)
  if (type.switch) return ALWAYS_ON.includes(name) ? byDefault : String(byDefault !== 'true')
  return VALUES[name] ?? (noEffect ? 'x' : '')
}

function load(argv: string[], env: Record<string, string> = {}, content: object = {}) {
  const files = { ...env, KAFKA_HA_CONFIG_FILE: 'c.yml' }
  return loadConfig(argv, files, (path) => Buffer.from(stringify(path === 'web.yml' ? WEB_FILE : content)))
}

function nested(name: string, value: unknown): object {
  return name.split('.').reduceRight<unknown>((inner, key) => ({ [key]: inner }), value) as object
}

const RECEIVER = ['--alert.webhook=http://a']

/** The flags that each of these options needs to have an effect. */
const COMPANIONS: Partial<Record<OptionName, string[]>> = {
  'command-config': ['--kafka.server=b'],
  'web.admin': ['--web.config.file=web.yml'],
  'tls.server-name': ['--tls.enabled'],
  'tls.insecure-skip-tls-verify': ['--tls.enabled'],
  'zookeeper.tls.server-name': ['--zookeeper.server=z', '--zookeeper.tls.enabled'],
  'zookeeper.tls.insecure-skip-tls-verify': ['--zookeeper.server=z', '--zookeeper.tls.enabled'],
  'zookeeper.kerberos-service': [
    '--zookeeper.server=z',
    '--sasl.enabled',
    '--sasl.mechanism=gssapi',
    '--sasl.username=x',
    '--sasl.password=y',
  ],
  'logs.positions': ['--logs.kafka=a.log'],
  'logs.from-start': ['--logs.kafka=a.log'],
  'logs.time-zone': ['--logs.kafka=a.log'],
  'source.logs': ['--logs.kafka=a.log'],
  'sasl.enabled': ['--sasl.username=x', '--sasl.password=y'],
  'alert.severity': RECEIVER,
  'alert.wait': RECEIVER,
  'alert.labels': RECEIVER,
  'alert.runbook-url': RECEIVER,
  'sasl.kerberos-auth-type': ['--sasl.mechanism=gssapi', '--sasl.keytab-path=/k'],
  'sasl.keytab-path': ['--sasl.mechanism=gssapi', '--sasl.kerberos-auth-type=keytabAuth'],
  'sasl.realm': ['--sasl.mechanism=gssapi'],
  'sasl.service-name': ['--sasl.mechanism=gssapi'],
  'sasl.kerberos-config-path': ['--sasl.mechanism=gssapi'],
}
const SASL = ['--sasl.enabled', '--sasl.username=x', '--sasl.password=y']

describe('the three spellings', () => {
  const names = OPTION_NAMES.filter((name) => !FILE_OPTIONS.includes(name) && name !== 'config.check')

  it.each(names)('%s means the same as a flag, in the environment and in the file', (name) => {
    const value = valueOf(name)
    expect(value, 'VALUES needs a row for this option').not.toBe('')
    const { type } = optionNamed(name)
    const saslSwitch = name.startsWith('sasl.') && name !== 'sasl.enabled' ? SASL : []
    const besides = [...(COMPANIONS[name] ?? []), ...saslSwitch.filter((flag) => !flag.startsWith(`--${name}=`))]
    if (name === 'server.tls.enabled') {
      const messages = [
        load([`--${name}`]),
        load([], { [environmentName(name)]: 'true' }),
        load([], {}, nested(name, true)),
      ].map((loaded) => (loaded.ok ? '' : loaded.message))
      expect(new Set(messages).size).toBe(1)
      return
    }
    const flag = type.switch ? (value === 'true' ? `--${name}` : `--no-${name}`) : `--${name}=${value}`
    const byFlag = load([...besides, flag])
    const byEnvironment = load(besides, { [environmentName(name)]: value })
    const byFile = load(besides, {}, nested(name, type.switch ? value === 'true' : value))
    const configs = [byFlag, byEnvironment, byFile].map((loaded) => {
      if (!loaded.ok) throw new Error(loaded.message)
      return loaded.config
    })
    expect(configs[1]).toEqual(configs[0])
    expect(configs[2]).toEqual(configs[0])
  })

  it('never collide', () => {
    const variables = OPTION_NAMES.map(environmentName)
    expect(new Set(variables).size).toBe(OPTION_NAMES.length)
    expect(environmentName('kafka.client-id')).toBe('KAFKA_HA_KAFKA_CLIENT_ID')
    // YAML could not express an option whose name is also a section.
    expect(OPTION_NAMES.filter((name) => OPTION_NAMES.some((other) => other.startsWith(`${name}.`)))).toEqual([])
  })
})

describe('--help', () => {
  it('fits a screen, and names --help-all', () => {
    const lines = helpText().split('\n')
    expect(lines.length).toBeLessThanOrEqual(24)
    expect(lines.filter((line) => line.length >= 80)).toEqual([])
    expect(helpText()).toContain('--help-all')
  })

  it.each([
    ['--help', 'help'],
    ['--help-all', 'help-all'],
    ['--help-long', 'help-all'],
    ['--help-man', 'help-all'],
    ['--help-all -h --version', 'help-all'],
  ])('%s selects %s', (words, info) => {
    expect(parseFlags(words.split(' '))).toMatchObject({ info, problems: [] })
  })
})

describe('--help-all', () => {
  const help = fullHelpText()

  it('has every option with its variable, and every default', () => {
    for (const name of OPTION_NAMES) {
      const { type, default: byDefault, alias } = optionNamed(name)
      const toggle = type.alwaysOn === true ? `\n  --${name}\n` : `\n  --[no-]${name}\n`
      expect(help).toContain(type.switch ? toggle : `\n  --${name}=${byDefault}`)
      expect(help.replaceAll(/\s+/g, ' ')).toContain(
        `[${environmentName(name)}${alias === undefined ? '' : `, ${alias}`}]`,
      )
    }
  })

  it('fits 100 columns', () => {
    expect(help.split('\n').filter((line) => line.length > 100)).toEqual([])
  })
})

it('--version prints the version, the revision and the Node version', () => {
  expect(versionText({ version: '1.2.3', revision: 'abc' })).toBe(
    `kafka-ha-exporter, version 1.2.3 (revision abc, node ${process.versions.node})`,
  )
})
