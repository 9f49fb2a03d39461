import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { stringify } from 'yaml'
import type { Config } from '../../../src/config/config.ts'
import { loadConfig, type Loaded } from '../../../src/config/load.ts'
import { checkOutput } from '../../../src/config/redacted.ts'
import { Secret } from '../../../src/config/values/secret.ts'
import { maxClusters } from '../../../src/model/settings/fleet.ts'
import { errorReport } from '../error-report.ts'

const FILES: Readonly<Record<string, string>> = {
  '/default': 'geheim-default\n',
  '/own': 'geheim-own\r\n',
  '/empty': '\n',
  '/lines': 'geheim\ngeheim\n',
  '/urls': 'http://one/geheim\n\nhttp://two/geheim\n',
}

interface Beside {
  readonly argv?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
}

const readerOf = (file: string) => (path: string) => {
  const text = path === 'c.yml' ? file : FILES[path]
  if (text === undefined) throw Object.assign(new Error(), { code: 'ENOENT' })
  return Buffer.from(text)
}

function load(file: string, { argv = [], env = {} }: Beside = {}): Loaded {
  return loadConfig(['--config.file=c.yml', ...argv], env, readerOf(file), () => false)
}

function valid(loaded: Loaded) {
  if (!loaded.ok) throw new Error(loaded.message)
  return { ...loaded, clusters: loaded.clusters ?? new Map<string, Config>() }
}

/** A file with the clusters a and b. `a` and `b` are further keys of their entries. */
const fleet = (top: string, a = '', b = ''): string =>
  `${top}\nclusters:\n  a: {kafka: {server: a}, ${a}}\n  b: {kafka: {server: b}, ${b}}\n`

/** Plain data, with the secrets revealed. */
function revealed(value: unknown): unknown {
  if (value instanceof Secret) return value.reveal()
  if (value instanceof Map) return revealed(Object.fromEntries(value))
  if (Array.isArray(value)) return value.map(revealed)
  if (typeof value !== 'object' || value === null || value instanceof RegExp) return value
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, revealed(item)]))
}

const SASL = 'sasl: {enabled: true, username: u, password: geheim-default}'
const SASL_FILE = 'sasl: {enabled: true, username: u, password-file: /default}'
const KERBEROS = 'sasl: {enabled: true, mechanism: gssapi, username: u, password: geheim}'
const HOOK = 'alert: {webhook: "http://hook/geheim"}'
const password = (text: string) => ({ kafka: { sasl: { password: `geheim-${text}` } } })

describe('a cluster and the defaults', () => {
  it.each<[why: string, file: string, a: object, b: object]>([
    [
      'the name is a label of series and alerts',
      fleet(HOOK),
      { name: 'a', labels: { kafka_cluster: 'a' }, alerts: { labels: { kafka_cluster: 'a' } } },
      { name: 'b', labels: { kafka_cluster: 'b' }, alerts: { labels: { kafka_cluster: 'b' } } },
    ],
    [
      'a password file replaces a default password',
      fleet(SASL, 'sasl: {password-file: /own}'),
      password('own'),
      password('default'),
    ],
    [
      'a password replaces a default file',
      fleet(SASL_FILE, 'sasl: {password: geheim-own}'),
      password('own'),
      password('default'),
    ],
    [
      'an empty file name keeps a default password',
      fleet(SASL, 'sasl: {password-file: ""}'),
      password('default'),
      password('default'),
    ],
    [
      'SASL is switched off',
      fleet(SASL, 'sasl: {enabled: false}'),
      { kafka: { sasl: undefined } },
      password('default'),
    ],
    [
      'TLS is switched off',
      fleet('tls: {enabled: true, server-name: x}', 'tls: {enabled: false}'),
      { kafka: { tls: undefined } },
      { kafka: { tls: { serverName: 'x' } } },
    ],
    [
      'a list is switched off',
      fleet(HOOK, 'alert: {webhook: []}'),
      { alerts: undefined },
      { alerts: { webhooks: ['http://hook/geheim'] } },
    ],
    [
      'a list from a file is switched off',
      fleet('alert: {webhook-file: /urls}', 'alert: {webhook-file: ""}'),
      { alerts: undefined },
      { alerts: { webhooks: ['http://one/geheim', 'http://two/geheim'] } },
    ],
    [
      'a team has its own receiver',
      fleet(HOOK, 'alert: {webhook: "http://team"}'),
      { alerts: { webhooks: ['http://team'] } },
      { alerts: { webhooks: ['http://hook/geheim'] } },
    ],
    [
      'the canary is switched off',
      fleet('canary: {topic: c, create-topic: true}', 'canary: {topic: ""}'),
      { sources: { canary: false } },
      { sources: { canary: true } },
    ],
    [
      "a default token file does not beat a cluster's token URL",
      fleet(
        'sasl: {enabled: true, mechanism: oauthbearer, oauthbearer-token-file: /default}',
        'sasl: {oauthbearer-token-url: "https://idp", username: u, password-file: /own}',
      ),
      { kafka: { sasl: { tokenUrl: 'https://idp', clientSecret: 'geheim-own' } } },
      { kafka: { sasl: { tokenFile: '/default' } } },
    ],
    [
      'a default peer is asked about the same cluster, an own peer as written',
      fleet(
        'alert: {webhook: "http://h", peer: "https://u:geheim@p:1/proxy/"}',
        '',
        'alert: {peer: "http://single:1"}',
      ),
      { alerts: { peers: ['https://u:geheim@p:1/proxy/clusters/a'] } },
      { alerts: { peers: ['http://single:1'] } },
    ],
    [
      'waits are merged by name',
      fleet('alert: {webhook: "http://h", wait: {KafkaBrokerDown: 5m}}', 'alert: {wait: {KafkaDiskFullSoon: never}}'),
      { alerts: { waits: { KafkaBrokerDown: 300_000, KafkaDiskFullSoon: Infinity } } },
      { alerts: { waits: { KafkaBrokerDown: 300_000 } } },
    ],
    [
      'each has its own files in the state directory',
      fleet('state: {directory: /s/}', 'logs: {kafka: /a.log}', 'state: {file: /b.json}, logs: {kafka: /b.log}'),
      { stateFile: '/s/a.json', logs: { positions: '/s/a.positions.json' } },
      { stateFile: '/b.json', logs: { positions: '/s/b.positions.json' } },
    ],
    [
      'the Kerberos service may differ',
      fleet(KERBEROS, 'sasl: {service-name: other}'),
      { kafka: { sasl: { service: 'other' } } },
      { kafka: { sasl: { service: 'kafka' } } },
    ],
    [
      'anchors and merge keys',
      fleet(
        `x-auth: &auth {enabled: true, username: u, password-file: /default}`,
        'sasl: {<<: *auth, password-file: /own}',
        'sasl: *auth',
      ),
      password('own'),
      password('default'),
    ],
  ])('%s', (_, file, a, b) => {
    const loaded = valid(load(file))
    expect(revealed(loaded.clusters)).toMatchObject({ a, b })
    expect(loaded.warnings).toEqual([])
    expect(checkOutput(loaded)).not.toContain('geheim')
  })

  it.each([
    ['are merged by name', '{dc: b, team: t}', { env: 'prod', dc: 'b', team: 't' }],
    ['an empty value removes one', '{dc: ""}', { env: 'prod' }],
    ['an empty mapping removes all', '{}', {}],
    ['may repeat the name', '{kafka_cluster: a}', { env: 'prod', dc: 'a' }],
  ])('labels: %s', (_, own, labels) => {
    const loaded = valid(
      load(`kafka: {labels: {env: prod, dc: a}}\nclusters: {a: {kafka: {server: a, labels: ${own}}}}`),
    )
    expect(loaded.clusters.get('a')?.labels).toEqual({ ...labels, kafka_cluster: 'a' })
    expect(loaded.config.labels).toEqual({ env: 'prod', dc: 'a' })
  })

  it("signs for each cluster's own AWS region, and not for that of the process", () => {
    const file = `tls: {enabled: true}\nsasl: {enabled: true, mechanism: awsiam}\nclusters:
      a: {kafka: {server: b-1.a.kafka.us-east-1.amazonaws.com}}
      b: {kafka: {server: b}}`
    expect(revealed(valid(load(file, { env: { AWS_REGION: 'eu-west-1' } })).clusters)).toMatchObject({
      a: { kafka: { sasl: { region: 'us-east-1' } } },
      b: { kafka: { sasl: { region: 'eu-west-1' } } },
    })
  })

  it('keeps names as they are written', () => {
    const names = ['prod.eu-1', 'PROD_us', '007', '1.10', 'null', 'no', 'constructor', 'kafka']
    const loaded = valid(load(`clusters:\n${names.map((name, i) => `  ${name}: {kafka: {server: k${i}}}\n`).join('')}`))
    expect([...loaded.clusters.keys()]).toEqual(names)
    expect([...valid(load(loaded.file)).clusters.keys()]).toEqual(names)
  })

  it('reads a shared file once, in the largest fleet with an alias in each entry', () => {
    const entries = Array.from({ length: maxClusters }, (_, i) => `  c${i}: {kafka: {server: k${i}}, sasl: *s}\n`)
    const read = readerOf(`x-s: &s {enabled: true, username: u, password-file: /own}\nclusters:\n${entries.join('')}`)
    const paths: string[] = []
    const loaded = valid(loadConfig(['--config.file=c.yml'], {}, (path) => (paths.push(path), read(path))))
    expect([loaded.clusters.size, paths]).toEqual([maxClusters, ['c.yml', '/own']])
  })
})

describe('without clusters', () => {
  it('--state.directory holds the state file and the positions', () => {
    const loaded = load('{state: {file: /old.json}, logs: {kafka: /k.log}}', { argv: ['--state.directory=/s'] })
    const config = { stateFile: '/s/state.json', logs: { positions: '/s/positions.json' } }
    expect(loaded).toMatchObject({ clusters: undefined, config })
  })

  it.each<[why: string, file: string, beside: Beside]>([
    ['a flag replaces the password of the file', SASL, { argv: ['--sasl.password-file=/own'] }],
    ['a variable replaces the password file', SASL_FILE, { env: { SASL_USER_PASSWORD: 'geheim-own' } }],
  ])('%s', (_, file, beside) => {
    expect(revealed(valid(load(file, beside)).config)).toMatchObject(password('own'))
  })
})

it('refuses what cannot differ or cannot be shared, and names the cluster', async () => {
  const laughs = Array.from({ length: 9 }, (_, i) => `x-${i + 1}: &l${i + 1} [${`*l${i},`.repeat(9)}]`).join('\n')
  const files = [
    'clusters:',
    'clusters: {}',
    'clusters: [{name: a, kafka: {server: a}}]',
    'cluster: {a: {kafka: {server: a}}}',
    'clusters: {a: }',
    'clusters: {a: "a:9092"}',
    'clusters: {a: {name: a, bootstrap-brokers: "a:9092"}}',
    'clusters: {a: {kafka: {server: []}}}',
    'clusters: {a: {kafka: {server: a}}, a: {kafka: {server: b}}}',
    'clusters: {a: {kafka: {server: a}}, A: {kafka: {server: b}}}',
    'clusters: {../a: {}, "a b": {}, "": {}, __proto__: {}, .a: {}}',
    fleet('kafka: {server: k}\nzookeeper: {server: z}\nlogs: {kafka: /k.log}'),
    fleet('kafka: {labels: {kafka_cluster: a}}'),
    fleet(HOOK, 'alert: {labels: {kafka_cluster: b}}'),
    'clusters: {a: {kafka: {server: a, labels: kafka_cluster=b}}}',
    fleet('', 'web: {listen-address: ":1"}, log: {level: debug}', 'config: {watch: true}, evictions: {cert-file: x}'),
    fleet('web: {telemetry-path: /sd}'),
    fleet('', 'logs: {kafka: "-"}'),
    fleet('state: {file: /s.json}'),
    fleet('', 'state: {file: /d/../s.json}', 'logs: {kafka: /k.log, positions: /s.json}'),
    fleet(KERBEROS, 'sasl: {username: other, password: geheim}'),
    fleet(KERBEROS, 'sasl: {password: geheim-2}'),
    fleet(KERBEROS, 'sasl: {kerberos-config-path: /default}'),
    fleet(
      'sasl: {enabled: true, mechanism: awsiam, aws-region: eu-west-1}',
      'sasl: {aws-role-arn: x}',
      'sasl: {username: AKIA}',
    ),
    fleet('sasl: {enabled: true, username: u}', 'sasl: {password: geheim}'),
    fleet('sasl: {enabled: true, password: geheim}'),
    fleet(SASL, 'sasl: {username: v}'),
    fleet('alertmanager: {url: "https://one", bearer-token-file: /default}', 'alertmanager: {url-file: /urls}'),
    fleet(SASL, 'sasl: {password: geheim, password-file: /own}'),
    fleet(SASL, 'sasl: {password-file: /missing}', 'sasl: {password-file: /empty}'),
    fleet(SASL, 'sasl: {password-file: /lines}', 'alert: {webhook-file: /lines}'),
    fleet('alert: {webhook: "http://h", peer: "http://u:geheim@p/clusters/a"}'),
    fleet('', 'tls: false', 'topic: {filter: "("}'),
    'x-a: &a {b: *a}',
    `x-0: &l0 [a]\n${laughs}`,
  ]
  const report = errorReport(files, (file) => load(file))
  expect(report.split('\n').filter((line) => line.startsWith('  ') && line.includes('geheim'))).toEqual([])
  await expect(report).toMatchFileSnapshot('__snapshots__/fleet-errors.txt')
})

describe('a default secret', () => {
  const OAUTH =
    'sasl: {enabled: true, mechanism: oauthbearer, username: u, password: geheim, oauthbearer-token-url: "https://one"}'
  const TOKEN = 'alertmanager: {url: "https://one", bearer-token-file: /default}'
  const ANYONE = 'sasl: {enabled: true, password: geheim}'

  it.each<[why: string, top: string, a: string, b: string, option: string | undefined]>([
    ['for another user', SASL, '', 'sasl: {username: v}', 'sasl.username'],
    ['for another user, on purpose', SASL_FILE, '', 'sasl: {username: v, password-file: /default}', undefined],
    ['without a default user, for two users', ANYONE, 'sasl: {username: u}', 'sasl: {username: v}', 'sasl.username'],
    ['without a default user, for one user', ANYONE, 'sasl: {username: u}', 'sasl: {username: u}', undefined],
    ['with another mechanism of the brokers', SASL, '', 'sasl: {mechanism: scram-sha512}', undefined],
    ['a client secret as a password', OAUTH, '', 'sasl: {mechanism: plain}', 'sasl.mechanism'],
    ['a Kerberos password for the brokers', KERBEROS, '', 'sasl: {mechanism: plain}', 'sasl.mechanism'],
    ['for another provider', OAUTH, '', 'sasl: {oauthbearer-token-url: "https://two"}', 'sasl.oauthbearer-token-url'],
    ['unused beside a token file', OAUTH, '', 'sasl: {username: v, oauthbearer-token-file: /own}', undefined],
    ['for another Alertmanager', TOKEN, '', 'alertmanager: {url: "https://two"}', 'alertmanager.url'],
    ['for another path of the Alertmanager', TOKEN, '', 'alertmanager: {url: "https://one/b"}', undefined],
    ['switched off', TOKEN, '', 'alertmanager: {url: "https://two", bearer-token-file: ""}', undefined],
  ])('%s', (_, top, a, b, option) => {
    const loaded = load(fleet(top, a, b))
    expect(loaded.ok ? undefined : /^clusters\.b\.(\S+) .*would get the default[^\n]*$/.exec(loaded.message)?.[1]).toBe(
      option,
    )
    expect(loaded.ok).toBe(option === undefined)
  })
})

it('states the limit of clusters', () => {
  const clusters = Array.from({ length: maxClusters + 1 }, (_, i) => [`c${i}`, { kafka: { server: `k${i}` } }] as const)
  const loaded = load(stringify({ clusters: Object.fromEntries(clusters) }))
  expect(loaded.ok || loaded.message).toContain(`at most ${maxClusters}`)
})

it.each<[why: string, file: string, warning: RegExp]>([
  [
    'a default password that one cluster sends without TLS',
    fleet(`tls: {enabled: true}\n${SASL}`, 'tls: {enabled: false}'),
    /^clusters\.a\.tls\.enabled .*default password is sent without encryption/,
  ],
  ['a default that no cluster uses', fleet('tls: {server-name: x}'), /^tls\.server-name .*has no effect/],
  [
    "a cluster's own setting without effect",
    fleet('', 'tls: {server-name: x}'),
    /^clusters\.a\.tls\.server-name .*has no effect/,
  ],
  [
    'a copied entry',
    'clusters: {a: {kafka: {server: k}}, b: {kafka: {server: K}}}',
    /^clusters\.b: k:9092 .* cluster a$/,
  ],
  ['one ensemble without chroots', fleet('', 'zookeeper: {server: z}', 'zookeeper: {server: z}'), /chroot/],
  [
    'a password in an anchor that is cut at #',
    fleet('x-s:\n  password: abc #def'),
    /^x-s\.password .*ends before the #/,
  ],
])('warns of %s', (_, file, warning) => {
  expect(valid(load(file)).warnings).toEqual([expect.stringMatching(warning)])
})

describe('any fleet', () => {
  type Options = Readonly<Record<string, string>>
  const some = (values: Readonly<Record<string, readonly string[]>>): fc.Arbitrary<Options> =>
    fc.record(Object.fromEntries(Object.entries(values).map(([name, list]) => [name, fc.constantFrom(...list)])), {
      requiredKeys: [],
    }) as fc.Arbitrary<Options>
  const options = some({
    'kafka.client-id': ['x', 'no', '007'],
    'tls.enabled': ['true', 'false'],
    'tls.server-name': ['x', 'y'],
    'sasl.enabled': ['true', 'false'],
    'sasl.mechanism': ['plain', 'scram-sha-512'],
    'sasl.username': ['u', 'v'],
    'sasl.password-file': ['/default', '/own'],
    'topic.exclude': ['^_', 'a: #b'],
    'canary.topic': ['c', 'd'],
    'source.groups': ['true', 'false'],
    'alert.webhook-file': ['/urls'],
    'alert.severity': ['warning', 'critical'],
  })
  const switchedOff = some({ 'tls.server-name': [''], 'canary.topic': [''], 'alert.webhook-file': [''] })
  // A cluster's own user does not inherit a password.
  const entry = fc
    .tuple(options, switchedOff)
    .map(([set, off]) => ({ ...off, ...('sasl.username' in set && { 'sasl.password-file': '/own' }), ...set }))
  const fleets = fc.record({
    top: options,
    env: options,
    flags: options,
    entries: fc.array(entry, { minLength: 1, maxLength: 4 }),
  })
  const credentials = { 'sasl.username': 'u', 'sasl.password-file': '/default' }

  function nested(flat: Options): Record<string, Record<string, string>> {
    const tree: Record<string, Record<string, string>> = {}
    for (const [name, value] of Object.entries(flat)) {
      const [section = '', key = ''] = name.split('.')
      tree[section] = { ...tree[section], [key]: value }
    }
    return tree
  }
  const flagsOf = (flat: Options): string[] => Object.entries(flat).map(([name, value]) => `--${name}=${value}`)
  const variableOf = (name: string): string => `KAFKA_HA_${name.replaceAll(/[.-]/g, '_').toUpperCase()}`

  it('gives each cluster what a process of its own would have, and prints a file that loads to the same', async () => {
    const property = fc.property(fleets, ({ top, env, flags, entries }) => {
      const own = entries.map((options, i) => ({ ...options, 'kafka.server': `k${i}` }))
      const clusters = Object.fromEntries(own.map((options, i) => [`c${i}`, nested(options)]))
      const variables = Object.fromEntries(Object.entries(env).map(([name, value]) => [variableOf(name), value]))
      const file = stringify({ ...nested({ ...credentials, ...top }), clusters })
      const loaded = valid(load(file, { argv: flagsOf(flags), env: variables }))
      own.forEach((options, i) => {
        const name = `c${i}`
        const argv = flagsOf({
          ...credentials,
          ...top,
          ...env,
          ...flags,
          ...options,
          'kafka.labels': `kafka_cluster=${name}`,
        })
        expect(revealed(loaded.clusters.get(name))).toEqual(revealed({ ...valid(load('{}', { argv })).config, name }))
      })
      const printed = checkOutput(loaded)
      expect(printed).not.toContain('geheim')
      expect(revealed(valid(load(printed)).clusters)).toEqual(revealed(loaded.clusters))
    })
    await fc.assert(property, { seed: 1, numRuns: 40 })
  })

  it('is loaded or refused, whatever an entry holds', async () => {
    const key = fc.constantFrom(
      'kafka',
      'server',
      'labels',
      'sasl',
      'password-file',
      'alert',
      'peer',
      'wait',
      'clusters',
      'web',
    )
    const value = fc.anything({ key, maxDepth: 3, values: [fc.constantFrom('', 'a', '/own', 1, true, null)] })
    const property = fc.property(value, value, (top, a) => {
      const loaded = load(stringify({ alert: top, clusters: { a } }))
      expect(loaded.ok ? loaded.file : loaded.message).not.toMatch(/^$|geheim|undefined/)
    })
    await fc.assert(property, { seed: 1, numRuns: 100 })
  })
})

describe('advice for a slip in the file', () => {
  const a = 'clusters:\n  a:\n    kafka: {server: a}\n'

  it.each([
    ['a cluster at the top level', `${a}b:\n  kafka: {server: b}`, /^b \(in c.yml\): .*indent it under clusters$/],
    ["the same, with a section's name", `${a}logs:\n  kafka: {server: b}`, /^logs .*indent it under clusters$/],
    ['defaults in a wrapper', `${a}defaults:\n  tls: {enabled: true}`, /move its contents to the top level$/],
    ['settings beside their cluster', `${a}  tls: {enabled: true}`, /^clusters.tls .*under the name of its cluster$/],
    ['an open list', 'kafka:\n  server: [a\ntls: {}', /line 3, column 1: a closing \] is missing/],
    ['an open list at the end', 'kafka:\n  server: [a\n', /a closing \] is missing/],
    ['an open list in a mapping', 'kafka: { server: [a }\n', /line 1, .*a closing \] is missing/],
    ['an open mapping', 'kafka: { server: a\ntls: {}', /a closing \} is missing/],
    ['wrong indentation', 'kafka:\n    server: [a]\n  client-id: b', /wrong indentation$/],
  ])('%s', (_, file, message) => {
    expect(load(file)).toEqual({ ok: false, message: expect.stringMatching(message) as string })
  })

  it("a cluster may have a section's name", () => {
    expect([...valid(load(`${a}  logs: {kafka: {server: b}}`)).clusters.keys()]).toEqual(['a', 'logs'])
  })

  const missing = (key: string): string =>
    `${key} (in c.yml): there is no directory "/no": create it, or the state cannot be saved`

  it.each<[why: string, file: string, warnings: readonly string[]]>([
    ['once for a fleet', fleet('state: {directory: /no}'), [missing('state.directory')]],
    ['for one cluster', 'state: {directory: /no}', [missing('state.directory')]],
    ['for the directory of a file', fleet('', 'state: {file: /no/a.json}'), [missing('clusters.a.state.file')]],
    ['not if it exists', fleet('state: {directory: /s}'), []],
  ])('--config.check warns of a missing state directory: %s', (_, file, warnings) => {
    const loaded = loadConfig(['--config.file=c.yml', '--config.check'], {}, readerOf(file), (path) => path === '/s')
    expect(valid(loaded).warnings).toEqual(warnings)
  })
})
