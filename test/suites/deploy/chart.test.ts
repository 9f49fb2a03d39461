import { X509Certificate } from 'node:crypto'
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parse, parseAllDocuments, stringify } from 'yaml'
import { acceptableReasons } from '../../../src/engine/questions/what-if/objections.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { restartOnly } from '../../../src/server/reload/restart-only.ts'
import { isPodOf } from '../../../src/outputs/web/evictions/drain-order.ts'
import { saveFilesOf } from '../docs/saved-files.ts'
import { printedRules, type Rule } from '../../outputs/rules/rules.ts'
import { promtoolTest } from '../../support/promtool.ts'

// Needs helm, kubeconform and KUBERNETES_SCHEMAS (scripts/chart-tools.sh).
const source = 'deploy/helm/kafka-ha-exporter'
const directory = mkdtempSync(join(tmpdir(), 'chart-'))
const { version: release } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly version: string }
// Every test renders the packaged chart, as a release publishes it.
const chart = join(directory, `kafka-ha-exporter-${release}.tgz`)
beforeAll(() => void execFileSync('helm', ['package', source, '--destination', directory], { stdio: 'pipe' }))
afterAll(() => rmSync(directory, { recursive: true }))

const kafka = { server: ['broker1:9092', 'broker2:9092'] }
const canary = { topic: 'kafka-ha-canary', 'create-topic': true }
const evictions = { enabled: true, namespaces: ['kafka'] }
const everything = {
  config: { kafka, canary, zookeeper: { server: ['zk1:2181'] }, sasl: { enabled: true, username: 'exporter' } },
  env: [{ name: 'SASL_USER_PASSWORD', valueFrom: { secretKeyRef: { name: 'user', key: 'password' } } }],
  volumes: [{ name: 'ca', secret: { secretName: 'kafka-ca' } }],
  volumeMounts: [{ name: 'ca', mountPath: '/etc/kafka-ca', readOnly: true }],
  imagePullSecrets: [{ name: 'registry' }],
  monitor: { enabled: true, labels: { release: 'monitoring' } },
  rules: { enabled: true, lagExporters: true, canarySlo: true },
  dashboards: { enabled: true, annotations: { folder: 'Kafka' } },
  networkPolicy: { enabled: true, from: [{ namespaceSelector: {} }] },
  evictions: { ...evictions, accept: ['single-replica'] },
  nodeSelector: { disk: 'ssd' },
  tolerations: [{ key: 'a', operator: 'Exists' }],
  affinity: { nodeAffinity: {} },
  priorityClassName: 'high',
  serviceAccountName: 'exporter',
}
const logs = { kafka: ['/var/log/kafka/*.log'] }
const at = (host: string) => ({ kafka: { server: [`${host}:9092`] } })
const secured = { sasl: { enabled: true, username: 'exporter', 'password-file': '/etc/passwords/payments' } }
const groups = {
  eu: { config: { clusters: { payments: { ...at('p.eu'), ...secured }, search: at('s.eu') } }, replicas: 2 },
  us: { config: { clusters: { payments: { ...at('p.us'), canary } } }, nodeSelector: { region: 'us' } },
}
const fleet = {
  groups,
  config: { group: { granularity: 'topic' } },
  volumes: [{ name: 'passwords', secret: { secretName: 'kafka-passwords' } }],
  volumeMounts: [{ name: 'passwords', mountPath: '/etc/passwords', readOnly: true }],
  persistence: { enabled: true, storageClassName: 'ssd' },
  monitor: { enabled: true },
  rules: { enabled: true, canarySlo: true },
  dashboards: { enabled: true },
  networkPolicy: { enabled: true },
  evictions,
}
const safe = { config: { kafka }, replicas: 2, evictions: { ...evictions, failurePolicy: 'Fail' } }
const valueSets = {
  'safe drains': safe,
  'groups of clusters': fleet,
  'minimal values': { config: { kafka } },
  everything,
  'logs, TLS and a password to read it': {
    config: { kafka, logs, web: { 'listen-address': ':9308', config: { file: '/etc/web/web.yaml' } } },
    positionsVolume: { persistentVolumeClaim: { claimName: 'positions' } },
  },
  'a sidecar': {
    mode: 'sidecar',
    config: { kafka, logs },
    monitor: { enabled: true, kafkaPods: { app: 'kafka' } },
    rules: { enabled: true },
  },
}

interface Resource {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly spec?: unknown
  readonly data?: Readonly<Record<string, string>>
}
interface Container {
  readonly env: readonly { readonly name: string; readonly value?: string }[]
  readonly livenessProbe: unknown
  readonly readinessProbe?: unknown
  readonly ports: readonly unknown[]
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[]
}

function run(
  command: string,
  args: readonly string[],
  input: string,
): { readonly output: string; readonly status: number } {
  const { error, stdout, stderr, status } = spawnSync(command, args, { input, encoding: 'utf8', timeout: 60_000 })
  if (error) throw error
  return { output: stdout + (status === 0 ? '' : stderr), status: status ?? 1 }
}

const helm = (command: readonly string[], values: object): { readonly output: string; readonly status: number } =>
  run('helm', [...command, chart, '--values', '-'], stringify(values))

// A helm binary built with `go install` defaults to Kubernetes 1.20, so the version must be explicit.
const template = (version: string): readonly string[] => ['template', 'kafka-ha-exporter', '--kube-version', version]

function render(values: object, command = template('1.37.0'), from = chart): readonly Resource[] {
  const { output, status } = run('helm', [...command, from, '--values', '-'], JSON.stringify(values))
  if (status !== 0) throw new Error(output)
  // Kubernetes reads YAML 1.1, in which y and off are booleans.
  return parseAllDocuments(output, { version: '1.1' }).flatMap((document) => (document.toJS() as Resource | null) ?? [])
}

/** `helm template` renders no notes, so this evaluates a pipeline in a further template of an unpacked copy. */
function evaluate(pipeline: string, values: object, version = '1.37.0'): string {
  const copy = mkdtempSync(join(directory, 'unpacked-'))
  execFileSync('tar', ['-xzf', chart, '-C', copy, '--strip-components=1'])
  writeFileSync(join(copy, 'templates/probe.yaml'), `kind: Probe\ntext: {{ ${pipeline} | toJson }}\n`)
  const args = [...template(version), copy, '--show-only', 'templates/probe.yaml', '--values', '-']
  const { output, status } = run('helm', args, stringify(values))
  if (status !== 0) throw new Error(output)
  return (parse(output) as { readonly text: string }).text
}

const notesOf = (values: object): string => evaluate('include (print .Template.BasePath "/NOTES.txt") .', values)

/** The token in the Secret of this name. */
const tokenIn = (resources: readonly Resource[], name: string): string => {
  const secret = resources.find(({ kind, metadata }) => kind === 'Secret' && metadata.name === name)
  return Buffer.from(secret?.data?.['token'] ?? '', 'base64').toString()
}
const evictionsToken = /[./][a-z]{40}$/

const containerOf = (resources: readonly Resource[]): Container => {
  const { spec } = resources.find(({ kind }) => kind === 'Deployment') as {
    readonly spec: { readonly template: { readonly spec: { readonly containers: readonly [Container] } } }
  }
  return spec.template.spec.containers[0]
}

describe.each(Object.entries(valueSets))('with %s', (_, values) => {
  it('passes helm lint', () => {
    expect(helm(['lint', '--strict'], values)).toMatchObject({ status: 0 })
  })

  it.each(['1.25.0', '1.37.0'])('renders resources that are valid for Kubernetes %s', (version) => {
    const schemas = process.env['KUBERNETES_SCHEMAS'] ?? ''
    const location = `${schemas}/{{.NormalizedKubernetesVersion}}-local-strict/{{.ResourceKind}}{{.KindSuffix}}.json`
    const resources = helm(template(version), values).output
    const args = [
      '-kubernetes-version',
      version,
      '-schema-location',
      location,
      '-ignore-missing-schemas',
      '-output',
      'json',
      '-summary',
    ]
    const { output, status } = run('kubeconform', args, resources)
    expect(status, output).toBe(0)
    // kubeconform skips resources without a schema. Only the Prometheus Operator's resources may be skipped.
    const { summary } = JSON.parse(output) as { readonly summary: { readonly valid: number; readonly skipped: number } }
    const custom = parseAllDocuments(resources).filter((document) =>
      String(document.get('apiVersion')).startsWith('monitoring'),
    )
    expect(summary.valid).toBeGreaterThan(0)
    expect(summary.skipped).toBe(custom.length)
  })
})

describe('the package', () => {
  it('has the rules and the dashboards, but not their tests and sources', () => {
    const paths = execFileSync('tar', ['-tzf', chart], { encoding: 'utf8' }).split('\n')
    const files = paths.filter((path) => path.includes('/files/'))
    expect(files.length).toBeGreaterThan(7)
    expect(
      files.filter((path) => !/\/(rules\.yaml|alerts\/[\w-]+\.rules\.yaml|dashboards\/[\w-]+\.json)$/.test(path)),
    ).toEqual([])
  })

  it('installs the image of this version', () => {
    const container = containerOf(render({ config: { kafka }, image: { repository: 'example.com/exporter' } }))
    expect(container).toMatchObject({ image: `example.com/exporter:${release}` })
  })
})

describe('the notes', () => {
  it.each([
    ['one replica', { config: { kafka } }, false],
    ['two replicas', safe, true],
    ['two replicas in one group', fleet, true],
    ['sidecars', valueSets['a sidecar'], true],
  ])('warn of plain rules only with several exporters: %s', (_, values, isWarned) => {
    const plain = { ...values, rules: { enabled: true, plain: true } }
    expect(notesOf(plain).includes('WARNING: rules.plain')).toBe(isWarned)
    expect(JSON.stringify(render(plain).filter(({ kind }) => kind === 'PrometheusRule'))).not.toContain('"record"')
  })

  it('have the container of the sidecar if the exporter reads one', () => {
    expect(notesOf({ config: { kafka, logs: { sidecar: ['http://{host}:10310'] } } })).toContain('args: [sidecar,')
    expect(notesOf(valueSets['a sidecar'])).not.toContain('args: [sidecar,')
  })

  const guaranteed = (cpu: string, memory: string) => ({ requests: { cpu, memory }, limits: { cpu, memory } })
  it.each([
    ['keep a pod Guaranteed with the log sidecar', 'logSidecar', { config: { kafka } }, guaranteed('200m', '192Mi')],
    [
      'keep a pod Guaranteed in mode sidecar',
      'sidecar',
      { config: { kafka }, mode: 'sidecar' },
      guaranteed('500m', '256Mi'),
    ],
    [
      "keep the user's resources in mode sidecar",
      'sidecar',
      { config: { kafka }, mode: 'sidecar', resources: { limits: { memory: '1Gi' } } },
      { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '1Gi' } },
    ],
  ])('%s', (_, name, values, resources) => {
    const spec: unknown = parse(evaluate(`include "exporter.${name}" .`, values, '1.28.0'))
    expect(spec).toHaveProperty('containers.0.resources', resources)
  })

  it.each([
    ['1.28.0', { containers: [expect.not.objectContaining({ restartPolicy: 'Always' })] }],
    ['1.29.0-eks-1', { initContainers: [expect.objectContaining({ restartPolicy: 'Always' })] }],
  ])('have a native sidecar where Kubernetes supports it: %s', (version, spec) => {
    expect(parse(evaluate('include "exporter.logSidecar" .', { config: { kafka } }, version))).toEqual(spec)
  })

  it("say how to keep kube-prometheus-stack from muting a team's alert", () => {
    const [rules, group] = [{ enabled: true }, { limits: [{ group: 'pay', severity: 'critical' }] }]
    expect(notesOf({ rules, config: { kafka, group } })).toContain(
      '[namespace, alertname, kafka_cluster, consumergroup]',
    )
    expect(notesOf({ rules, config: { kafka } })).not.toContain('inhibit_rules')
  })

  const config = { kafka }
  const persistence = { enabled: true }
  const claim = { persistentVolumeClaim: { claimName: 'state' } }
  it.each([
    ['the default volume', 'set persistence.enabled=true', { config }],
    [
      'an explicit emptyDir',
      'set persistence.enabled=true',
      { config, positionsVolume: { emptyDir: { medium: 'Memory' } } },
    ],
    [
      'one group without a claim',
      'set persistence.enabled=true',
      { groups: { ...groups, eu: { ...groups.eu, persistence } } },
    ],
    ['a sidecar, which has no persistence value', 'add a volumeClaimTemplate', { config, mode: 'sidecar' }],
  ])('say how to keep the state across pods with %s', (_, advice, values) => {
    expect(notesOf(values)).toContain(advice)
  })

  it.each([
    ['its own claim', { config, persistence }],
    ['an existing claim', { config, positionsVolume: claim }],
    ['a claim for every group', { groups, persistence }],
  ])('do not warn about the state with %s', (_, values) => {
    expect(notesOf(values)).not.toContain('To keep the state')
  })

  it('say that no registry has the default image', () => {
    expect(notesOf({ config })).toContain('names no registry')
    expect(notesOf({ config, image: { repository: 'example.com/exporter' } })).not.toContain('names no registry')
  })
})

describe('what it installs', () => {
  it('has the alert rules and dashboards of this repository', () => {
    const resources = render({ ...everything, monitor: { enabled: false } })
    const rules = resources.filter(({ kind }) => kind === 'PrometheusRule').map(({ spec }) => spec)
    const files = ['kafka-ha', 'lag-exporters', 'canary-slo'].map((name) =>
      readFileSync(`alerts/${name}.rules.yaml`, 'utf8'),
    )
    expect(rules).toEqual(files.map((text) => parse(text, { merge: true, maxAliasCount: -1 }) as unknown))
    const dashboards = resources
      .flatMap(({ data }) => Object.entries(data ?? {}))
      .filter(([name]) => name.endsWith('.json'))
    expect(dashboards.map(([name]) => name).sort()).toEqual(
      readdirSync('dashboards')
        .filter((name) => name.endsWith('.json'))
        .sort(),
    )
    for (const [name, text] of dashboards) {
      expect(JSON.parse(text)).toEqual(JSON.parse(readFileSync(`dashboards/${name}`, 'utf8')))
    }
  })

  it.each([
    [{}, []],
    [{ plain: null }, []],
    [{ plain: true }, ['--plain']],
    [{ extraAnnotations: false }, ['--no-extra-annotations']],
    [{ plain: true, extraAnnotations: false }, ['--plain', '--no-extra-annotations']],
  ])('has the rules that the rules command prints for the same settings, and %j', (form, formFlags) => {
    const selector = String.raw`region="eu", job=~"pay\\..*|$1",tier!="\"x\""`
    const rules = {
      ...everything.rules,
      ...form,
      lagExporters: false,
      runbooks: 'https://wiki.example.com/kafka?a=1&b=$1',
      selector,
      clusterLabels: ['region', 'cluster'],
      alertLabels: { team: 'streaming', paged: 'yes' },
      severities: { KafkaBrokerDown: 'page', KafkaHaLogsBehind: 'off', KafkaDiskFullSoon: false },
      interval: '1m',
      canaryObjective: 0.9995,
    }
    const flags = [
      `--runbook-url=${rules.runbooks}`,
      `--selector=${selector}`,
      '--cluster-labels=region,cluster',
      '--labels=team=streaming,paged=yes',
      '--severity=KafkaBrokerDown=page,KafkaHaLogsBehind=off,KafkaDiskFullSoon=off',
      '--interval=1m',
    ]
    const printed = [
      printedRules(...flags, ...formFlags),
      printedRules(...flags, '--canary-slo', '--canary-objective=0.9995'),
    ]
    const resources = render({ ...everything, monitor: { enabled: false }, rules })
    expect(resources.filter(({ kind }) => kind === 'PrometheusRule').map(({ spec }) => spec)).toEqual(
      printed.map((text) => parse(text, { version: '1.1', maxAliasCount: -1 }) as unknown),
    )
  })

  it("has the shipped plain rules, which link to the exporter's runbook, if no runbook is set", () => {
    const resources = render({ config: { kafka }, rules: { enabled: true, plain: true } })
    expect(resources.find(({ kind }) => kind === 'PrometheusRule')?.spec).toEqual(
      parse(printedRules('--plain'), { version: '1.1' }),
    )
  })

  it.each([
    [{ severities: { KafkaBrokersDown: 'off' } }, 'there is no alert KafkaBrokersDown'],
    [{ selector: 'env=prod' }, 'must be PromQL label matchers'],
    [{ selector: 'kafka_cluster="pay"' }, 'lack the label kafka_cluster'],
    [{ clusterLabels: ['broker'] }, 'use the label broker'],
    [{ alertLabels: { job: 'kafka' } }, 'would merge their alerts'],
    [{ interval: '2m' }, 'interval'],
  ])('refuses the rule settings %j', (settings, message) => {
    expect(() => render({ config: { kafka }, rules: { enabled: true, ...settings } })).toThrow(message)
  })

  it("refuses the canary's burn-rate rules without the canary", () => {
    const rules = { enabled: true, canarySlo: true }
    expect(() => render({ config: { kafka }, rules })).toThrow('requires config.canary.topic')
    const env = [{ name: 'KAFKA_HA_CANARY_TOPIC', value: canary.topic }]
    expect(render({ config: { kafka }, rules, env }).filter(({ kind }) => kind === 'PrometheusRule')).toHaveLength(2)
  })

  it('links alerts to the configured runbook URL', () => {
    const runbooks = 'https://wiki.example.com/kafka$1'
    const rules = render({ config: { kafka }, rules: { enabled: true, runbooks } }).find(
      ({ kind }) => kind === 'PrometheusRule',
    )
    const { groups } = rules?.spec as {
      readonly groups: readonly { readonly rules: readonly Rule[] }[]
    }
    const alerts = groups.flatMap((group) => group.rules)
    expect(alerts.map(({ annotations }) => annotations['runbook_url'])).toEqual(
      alerts.map(({ alert }) => `${runbooks}#${alert.toLowerCase()}`),
    )
  })

  const variable = (name: string, value: string) => ({ env: [{ name: `KAFKA_HA_${name}`, value }] })
  const toMetrics = { tcpSocket: { port: 'metrics' } }
  const byItself = { exec: { command: ['/nodejs/bin/node', '/app/dist/healthcheck.js'] } }
  it.each([
    ['plain HTTP', {}, { httpGet: { path: '/-/healthy', port: 'metrics' } }],
    ['no TLS', { server: { tls: { enabled: false } } }, { httpGet: { path: '/-/healthy', port: 'metrics' } }],
    ['TLS', { server: { tls: { enabled: true } } }, toMetrics],
    ['TLS or a password', { web: { config: { file: '/etc/web/web.yaml' } } }, toMetrics],
    ['TLS by a variable', variable('SERVER_TLS_ENABLED', 'true'), toMetrics],
    ['a file by a variable', variable('WEB_CONFIG_FILE', '/etc/web/web.yaml'), toMetrics],
    ['a loopback address', { web: { 'listen-address': '127.0.0.1:10308' } }, byItself],
    ['a loopback address in a variable', variable('WEB_LISTEN_ADDRESS', 'localhost:10308'), byItself],
  ])('uses a liveness probe that works with %s', (_, settings, probe) => {
    const values = 'env' in settings ? { config: { kafka }, ...settings } : { config: { kafka, ...settings } }
    expect(containerOf(render(values)).livenessProbe).toMatchObject(probe)
  })

  it('lets environment variables override the configuration file, as the exporter does', () => {
    const env = [
      { name: 'KAFKA_HA_KAFKA_SERVER', value: 'broker1:9092' },
      { name: 'KAFKA_HA_WEB_LISTEN_ADDRESS', value: ':9308' },
      { name: 'KAFKA_HA_WEB_TELEMETRY_PATH', value: '/m' },
      { name: 'KAFKA_HA_LOGS_KAFKA', valueFrom: { configMapKeyRef: { name: 'logs', key: 'kafka' } } },
    ]
    const resources = render({ config: { web: { 'listen-address': ':1' } }, env, monitor: { enabled: true } })
    const { ports, volumeMounts } = containerOf(resources)
    expect(ports).toEqual([{ name: 'metrics', containerPort: 9308 }])
    expect(volumeMounts.map(({ name }) => name)).toContain('kafka-ha-exporter-positions')
    expect(resources.find(({ kind }) => kind === 'ServiceMonitor')?.spec).toMatchObject({ endpoints: [{ path: '/m' }] })
  })

  it('runs as the service account that is given', () => {
    const podOf = (values: object): unknown => render(values).find(({ kind }) => kind === 'Deployment')?.spec
    const ofAccount = { template: { spec: { serviceAccountName: 'exporter' } } }
    expect(podOf(everything)).toMatchObject(ofAccount)
    expect(podOf({ config: { kafka } })).not.toMatchObject(ofAccount)
  })

  it('keeps positions where logs are followed', () => {
    const resources = render(valueSets['logs, TLS and a password to read it'])
    const config = resources.find(({ kind }) => kind === 'ConfigMap')?.data?.['config.yaml'] ?? ''
    expect(parse(config)).toMatchObject({ logs: { positions: '/var/lib/kafka-ha-exporter/positions.json' } })
    expect(containerOf(resources).volumeMounts.map(({ name }) => name)).toContain('kafka-ha-exporter-positions')
  })

  interface Webhook {
    readonly clientConfig: { readonly caBundle?: string; readonly service: object }
    readonly matchConditions?: readonly { readonly name: string }[]
  }
  const webhookOf = (resources: readonly Resource[]): Webhook | undefined => {
    const found = resources.find(({ kind }) => kind === 'ValidatingWebhookConfiguration')
    return (found as { readonly webhooks?: readonly Webhook[] } | undefined)?.webhooks?.[0]
  }

  it('points the eviction webhook at the exporter, with a matching certificate', () => {
    expect(webhookOf(render({ config: { kafka } }))).toBeUndefined()
    const accept = ['single-replica', 'strict-min-isr']
    const resources = render({ config: { kafka }, evictions: { ...evictions, accept } })
    const { clientConfig, matchConditions } = webhookOf(resources) ?? {}
    const path = `/api/v1/evictions/single-replica.strict-min-isr.${tokenIn(resources, 'kafka-ha-exporter-evictions-token')}`
    const service = { name: 'kafka-ha-exporter', namespace: 'default', port: 10309, path }
    expect(clientConfig?.service).toEqual(service)
    expect(matchConditions?.map(({ name }) => name)).toEqual(['not-the-exporter'])
    expect(containerOf(resources).ports).toContainEqual({ name: 'evictions', containerPort: 10309 })
    const data = resources.find(({ metadata }) => metadata.name === 'kafka-ha-exporter-evictions')?.data ?? {}
    const [certificate, authority] = [data['tls.crt'], clientConfig?.caBundle].map(
      (text = '') => new X509Certificate(Buffer.from(text, 'base64')),
    )
    expect(certificate?.checkHost('kafka-ha-exporter.default.svc')).toBeDefined()
    expect(authority && certificate?.verify(authority.publicKey)).toBe(true)
  })

  it("has a second webhook for the exporter's pod, which never blocks a drain if the exporter is down", () => {
    const resources = render({ config: { kafka }, evictions: { ...evictions, failurePolicy: 'Fail' } })
    expect(resources.find(({ kind }) => kind === 'ValidatingWebhookConfiguration')).toMatchObject({
      webhooks: [
        { failurePolicy: 'Fail' },
        {
          clientConfig: {
            service: {
              path: `/api/v1/evictions/exporter/kafka-ha-exporter.${tokenIn(resources, 'kafka-ha-exporter-evictions-token')}`,
            },
          },
          namespaceSelector: { matchExpressions: [{ values: ['default'] }] },
          matchConditions: [{ expression: "request.name.startsWith('kafka-ha-exporter-')" }],
          failurePolicy: 'Ignore',
        },
      ],
    })
  })

  it('accepts every reason that may-stop accepts', () => {
    const resources = render({ config: { kafka }, evictions: { ...evictions, accept: acceptableReasons } })
    expect(webhookOf(resources)?.clientConfig.service).toMatchObject({
      path: `/api/v1/evictions/${acceptableReasons.join('.')}.${tokenIn(resources, 'kafka-ha-exporter-evictions-token')}`,
    })
  })

  it('uses an existing certificate Secret', () => {
    const annotations = { 'cert-manager.io/inject-ca-from': 'default/webhook' }
    const resources = render({ config: { kafka }, evictions: { ...evictions, secretName: 'mine', annotations } })
    expect(resources.filter(({ data }) => data?.['tls.crt'] !== undefined)).toEqual([])
    expect(webhookOf(resources)?.clientConfig.caBundle).toBeUndefined()
    expect(stringify(resources)).toContain('secretName: mine')
  })

  it('provides a sidecar container that cannot make Kafka pods unready', () => {
    const text = render(valueSets['a sidecar']).find(({ kind }) => kind === 'ConfigMap')?.data?.['sidecar.yaml'] ?? ''
    const { containers, volumes } = parse(text) as {
      readonly containers: readonly [Container]
      readonly volumes: readonly { readonly name: string }[]
    }
    expect(containers[0].livenessProbe).toBeDefined()
    expect(containers[0].readinessProbe).toBeUndefined()
    expect(containers[0]).not.toHaveProperty('startupProbe')
    expect(containers[0]).toHaveProperty('securityContext.seccompProfile', { type: 'RuntimeDefault' })
    expect(containers[0].volumeMounts.map(({ name }) => name)).toEqual(volumes.map(({ name }) => name))
  })
})

describe('drain protection', () => {
  interface Webhook {
    readonly clientConfig: { readonly service: { readonly name: string; readonly path: string } }
    readonly namespaceSelector: { readonly matchExpressions: readonly [{ readonly values: readonly string[] }] }
    readonly matchConditions: readonly { readonly expression: string }[]
  }
  const webhooksOf = (values: object): readonly Webhook[] =>
    render(values).flatMap((resource) => (resource as { readonly webhooks?: readonly Webhook[] }).webhooks ?? [])
  const withEvictions = (own: object) => ({ ...safe, evictions: { ...safe.evictions, ...own } })
  const name = 'kafka-ha-exporter'
  const replicas = [name, `${name}-2`]
  const shared = [`${name}-webhook /api/v1/shared-evictions`]
  const each = replicas.map((replica) => `${replica} /api/v1/evictions`)
  const evictedLast = replicas.flatMap((replica) => [
    `${replica} /api/v1/evictions`,
    `${replica} /api/v1/evictions/exporter/${replica}`,
  ])
  const image = { tag: release }

  it.each([
    ['the documented values', safe, shared, 'a pod in kafka.\n\n'],
    [
      'Ignore, which would take a killed replica for a yes',
      withEvictions({ failurePolicy: 'Ignore' }),
      each,
      'failurePolicy=Fail',
    ],
    [
      'a certificate that may lack the shared name',
      withEvictions({ secretName: 'mine' }),
      each,
      `add ${name}-webhook.default.svc`,
    ],
    ['a pinned image', { ...safe, image }, shared, 'a pod in kafka.\n\n'],
    ['a short timeout', withEvictions({ timeoutSeconds: 5 }), shared, 'timeoutSeconds=8'],
    ['no permissions', { ...safe, rbac: { create: false } }, evictedLast, 'do not share turns'],
    [
      "the user's permissions",
      { ...safe, rbac: { create: false }, kubernetes: { enabled: true } },
      shared,
      'Grant the service account',
    ],
    [
      'an explicit choice',
      { ...withEvictions({ secretName: 'mine', sharedWebhook: true }), image },
      shared,
      'a pod in kafka.\n\n',
    ],
  ])('has the right webhooks and notes with %s', (_, values, calls, note) => {
    expect(
      webhooksOf(values).map(
        ({ clientConfig: { service } }) => `${service.name} ${service.path.replace(evictionsToken, '')}`,
      ),
    ).toEqual(calls)
    expect(notesOf(values)).toContain(note)
  })

  it.each([
    ['by default', { config: { kafka } }],
    ['without rbac.create', { ...safe, rbac: { create: false } }],
    ['without kubernetes.enabled', { ...safe, kubernetes: { enabled: false } }],
  ])('has no permissions and no token %s', (_, values) => {
    const resources = render(values)
    expect(resources.filter(({ kind }) => /Role|ServiceAccount/.test(kind))).toEqual([])
    expect(stringify(resources)).not.toMatch(/automountServiceAccountToken: true|KAFKA_HA_KUBERNETES/)
  })

  it('passes variables that the exporter reads', () => {
    const { env } = containerOf(render({ config: { kafka }, evictions: { enabled: true, namespaces: ['a', 'b'] } }))
    const variables = env
      .filter(({ name }) => name.startsWith('KAFKA_HA_KUBERNETES'))
      .map(({ name, value }) => [name, value] as const)
    expect(loadConfig(['--kafka.server=broker1:9092'], Object.fromEntries(variables))).toMatchObject({
      config: { kubernetes: { lease: name, podNamespaces: ['a', 'b'] } },
    })
  })

  it.each([
    ['a value', { value: 'own' }, { value: 'own' }],
    ['a reference', { valueFrom: { secretKeyRef: { name: 'a', key: 'b' } } }, undefined],
    ['an empty value, which counts as unset', { value: '' }, { value: name }],
  ])("sets one of its own variables once if the user's env has %s", (_, given, expected) => {
    const lease = 'KAFKA_HA_KUBERNETES_LEASE'
    const { env } = containerOf(render({ ...safe, env: [{ name: lease, ...given }] }))
    expect(env.filter((variable) => variable.name === lease)).toEqual([{ name: lease, ...(expected ?? given) }])
  })

  it("spreads replicas beside a user's node affinity, but not against the user's own anti-affinity", () => {
    const isSpread = (affinity: object) => stringify(render({ ...safe, affinity })).includes('kubernetes.io/hostname')
    expect([{ nodeAffinity: {} }, { podAntiAffinity: {} }].map(isSpread)).toEqual([true, false])
  })

  const [a, b] = ['a', 'b']
  it.each([
    ['different namespaces', 'bootstrap.a.svc', 'bootstrap.b.svc.cluster.local', [[a], [b]], false],
    [
      'different StatefulSets',
      'eu-0.eu.a.svc',
      'us-0.us.a.svc',
      [
        [a, b, 'a/us'],
        [a, b, 'a/eu'],
      ],
      false,
    ],
    [
      'the same StatefulSet',
      'eu-0.eu.a.svc',
      'eu-1.eu.a.svc',
      [
        [a, b],
        [a, b],
      ],
      true,
    ],
    [
      'Services in one namespace',
      'eu.a.svc',
      'us.a.svc',
      [
        [a, b],
        [a, b],
      ],
      true,
    ],
    [
      'an external name',
      'eu.example.com',
      'us.b.svc',
      [
        [a, b],
        [a, b],
      ],
      true,
    ],
    [
      'a proxy in another namespace',
      'eu.proxy.svc',
      'us.b.svc',
      [
        [a, b],
        [a, b],
      ],
      true,
    ],
  ])('separates groups only as far as addresses with %s allow', (_, eu, us, expected, isNoted) => {
    const group = (host: string) => ({ config: { clusters: { main: at(host) } } })
    const values = { ...withEvictions({ namespaces: [a, b] }), config: {}, groups: { eu: group(eu), us: group(us) } }
    const judged = webhooksOf(values).map(({ namespaceSelector, matchConditions }) => [
      ...namespaceSelector.matchExpressions[0].values,
      ...(matchConditions[1]?.expression.match(/\w+\/\w+/g) ?? []),
    ])
    expect(judged).toEqual(expected)
    expect(notesOf(values).includes('Give each group its own')).toBe(isNoted)
  })

  it.each([20, 46, 47, 52, 61])("exempts the exporter's pods if its name has %i characters", (length) => {
    const fullnameOverride = 'x'.repeat(length)
    const [webhook] = webhooksOf({ ...safe, fullnameOverride })
    const exempt = new RegExp(/'(.+)'/.exec(webhook?.matchConditions[0]?.expression ?? '')?.[1] ?? '')
    const pods = ['', '-2'].map((suffix) => `${`${fullnameOverride}${suffix}-5d8f7c9b64-`.slice(0, 58)}x2x4z`)
    expect([...pods, 'kafka-0'].filter((pod) => exempt.test(pod))).toEqual(pods)
    expect(webhook?.clientConfig.service.name.length).toBeLessThan(64)
  })

  it.each([
    [[], replicas],
    [[{ action: 'labeldrop', regex: 'pod' }], replicas],
    [[{ action: 'labeldrop', regex: 'pod|service' }], []],
    [[{ targetLabel: 'namespace', replacement: 'kafka' }], []],
  ])('with the relabelings %j, Prometheus expects the replicas %j', (relabelings, expected) => {
    const resources = render({
      ...safe,
      rules: { enabled: true },
      monitor: { enabled: true, endpoint: { relabelings } },
    })
    const { groups } = resources.find(({ kind }) => kind === 'PrometheusRule')?.spec as {
      readonly groups: readonly { readonly rules: readonly Rule[] }[]
    }
    const rules = groups.flatMap((group) => group.rules).filter(({ alert }) => alert === 'KafkaHaReplicaMissing')
    expect(rules).toHaveLength(Number(expected.length > 0))
    if (rules.length === 0) return
    // The first replica's target is down, and the others have none until minute 12.
    const test = {
      interval: '1m',
      input_series: expected.map((service, i) => ({
        series: `up{job="renamed",namespace="default",service="${service}"}`,
        values: i === 0 ? '0x15' : '_x12 1x3',
      })),
      promql_expr_test: Object.entries({ '9m': [], '11m': expected.slice(1), '12m': [] }).map(([time, missing]) => ({
        expr: 'count by (job, namespace, service) (ALERTS{alertstate="firing"})',
        eval_time: time,
        exp_samples: missing.map((service) => ({
          labels: `{job="${name}",namespace="default",service="${service}"}`,
          value: 1,
        })),
      })),
    }
    expect(promtoolTest({ tests: [test] }, rules).text).toContain('SUCCESS')
  })
})

describe('the tokens', () => {
  const name = 'kafka-ha-exporter'
  const secretsOf = (resources: readonly Resource[]): readonly string[] =>
    resources.filter(({ data }) => data?.['token'] !== undefined).map(({ metadata }) => metadata.name)

  it('are random, differ from each other, and are read by the exporter', () => {
    const [first, second] = [render(safe), render(safe)]
    const tokens = [first, second].flatMap((from) => secretsOf(from).map((secret) => tokenIn(from, secret)))
    expect(new Set(tokens).size).toBe(4)
    const { env, volumeMounts } = containerOf(first)
    const variables = ['WEB', 'EVICTIONS'].flatMap((port) =>
      env.filter(({ name }) => name === `KAFKA_HA_${port}_TOKEN_FILE`),
    )
    expect(variables.map(({ value = '' }) => dirname(value))).toEqual(
      volumeMounts.slice(-2).map(({ mountPath }) => mountPath),
    )
    const token = tokenIn(first, `${name}-token`)
    const loaded = loadConfig([], { KAFKA_HA_WEB_TOKEN_FILE: variables[0]?.value }, () => Buffer.from(token))
    expect(loaded.ok && loaded.config.web.token?.reveal()).toBe(token)
  })

  it('render the same twice if the values name them', () => {
    const own = { token: 'x'.repeat(32), secretName: 'certificate' }
    const values = { ...safe, tokenSecretName: 'mine', evictions: { ...safe.evictions, ...own } }
    const resources = render(values)
    expect(render(values)).toEqual(resources)
    expect(secretsOf(resources)).toEqual([`${name}-evictions-token`, `${name}-2-evictions-token`])
    expect(stringify(resources)).toContain('secretName: mine')
    expect(notesOf(values)).toContain('default mine -o')
    expect(notesOf(values)).not.toContain(own.token)
  })

  it('refuse a weak value without printing it', () => {
    const { output } = helm(template('1.37.0'), { ...safe, evictions: { ...evictions, token: 'geheim' } })
    expect(output).toContain('evictions.token must be')
    expect(output).not.toContain('geheim')
  })

  it('have 40 lower-case letters for the webhook', () => {
    expect(tokenIn(render(safe), `${name}-webhook-evictions-token`)).toMatch(/^[a-z]{40}$/)
  })

  it.each([
    ['by default', { config: { kafka } }, [`${name}-token`]],
    ['in mode sidecar', valueSets['a sidecar'], [`${name}-token`]],
    ['for groups', { groups }, [`${name}-token`]],
    ['for a port that is not read-only', { config: { kafka, web: { 'read-only': 'false' } } }, [`${name}-token`]],
    ['for a read-only port', { config: { kafka, web: { 'read-only': true } } }, []],
    ['beside admins', { config: { kafka, web: { admin: 'user:alice' } } }, []],
    ['beside a client CA', { ...safe, config: { kafka, evictions: { 'client-ca-file': '/ca' } } }, [`${name}-token`]],
  ])('are generated as needed %s', (_, values, expected) => {
    const resources = render(values)
    expect(secretsOf(resources)).toEqual(expected)
    expect(stringify(resources).includes('_TOKEN_FILE')).toBe(expected.length > 0)
  })

  it("are not generated beside the user's token file, which commands in the pod find", () => {
    const resources = render({ config: { kafka, web: { 'token-file': '/mine' } } })
    expect(secretsOf(resources)).toEqual([])
    expect(stringify(resources)).toMatch(/KAFKA_HA_WEB_TOKEN_FILE\s+value: \/mine/)
  })
})

describe('the schema of config', () => {
  const withFlag = (flag: string) => [...template('1.37.0'), flag]

  it.each(['config', 'config.clusters.a', 'groups.eu.config.clusters.a'])('refuses a misspelled key in %s', (path) => {
    expect(() => render({ config: { kafka } }, withFlag(`--set=${path}.tls.enabeld=true`))).toThrow(
      /enabeld.* not allowed/,
    )
  })

  it('does not drop a setting without a value, which would silently switch off a protection', () => {
    const resources = render({ config: { kafka, web: { admin: null } } })
    const [text = ''] = resources.flatMap(({ data }) => data?.['config.yaml'] ?? [])
    expect(JSON.stringify(loadConfig(['--config.file=/config.yaml'], {}, () => Buffer.from(text)))).toContain(
      'has no value',
    )
  })

  it.each([
    '--set-string=config.tls.enabled=True,config.web.listen-address=9308,config.log.level=DEBUG',
    '--set=config.tls.enabled=1,config.web.listen-address=9308,config.kafka.version=2',
    '--set=config.sasl=null,config.log=null',
    '--set-json=config.group.limits=[{"group":"a","max-records":10000000,"wait":0}]',
    '--set=config.x-anchors.any=1',
  ])('accepts %s, and so does the exporter', (flag) => {
    const [text = ''] = render({ config: { kafka } }, withFlag(flag)).flatMap(({ data }) => data?.['config.yaml'] ?? [])
    const isDirectory = (path: string) => !path.includes('.')
    expect(loadConfig(['--config.file=/config.yaml'], {}, () => Buffer.from(text), isDirectory)).toMatchObject({
      ok: true,
    })
  })

  it('applies in a parent chart with global values and a condition', () => {
    const parent = join(directory, 'parent')
    cpSync(chart, join(parent, 'charts/exporter.tgz'))
    const dependencies = [{ name: 'kafka-ha-exporter', version: release, alias: 'ha', condition: 'ha.enabled' }]
    writeFileSync(
      join(parent, 'Chart.yaml'),
      stringify({ apiVersion: 'v2', name: 'parent', version: '1.0.0', dependencies }),
    )
    const renderWith = (config: object) =>
      render({ global: { any: 1 }, ha: { ...safe, enabled: true, config } }, template('1.37.0'), parent)
    expect(renderWith({ kafka }).filter(({ kind }) => kind === 'Deployment')).toHaveLength(2)
    expect(() => renderWith({ kafka, tls: { enabeld: true } })).toThrow('enabeld')
  })
})

it.each(['y', 'null', '123', '1e3'])('keeps the name %s a string wherever it appears', (name) => {
  const renderAs = (text: string): readonly Resource[] => {
    const names = { nameOverride: text, fullnameOverride: text, serviceAccountName: text, priorityClassName: text }
    const own = {
      evictions: { enabled: true, namespaces: [text], secretName: text },
      persistence: { enabled: true, storageClassName: text },
    }
    return render({ ...everything, ...names, ...own, replicas: 2 }, [
      'template',
      text,
      '--namespace',
      text,
      '--kube-version',
      '1.37.0',
    ])
  }
  const withoutTokens = (text: string): string =>
    JSON.stringify(renderAs(text)).replaceAll(/"token":"[^"]+|[./][a-z]{40}"/g, '')
  expect(withoutTokens(name)).toBe(withoutTokens('plainword').replaceAll('plainword', name))
})

describe('groups of clusters', () => {
  type Labels = Readonly<Record<string, string>>
  interface Pod {
    readonly metadata: { readonly labels: Labels }
    readonly spec: { readonly volumes: readonly { readonly configMap?: { readonly name: string } }[] }
  }
  const workloads = ['eu', 'eu-2', 'us'].map((suffix) => `kafka-ha-exporter-${suffix}`)
  const [eu = '', secondEu = '', us = ''] = workloads
  let resources: readonly Resource[]
  beforeAll(() => {
    resources = render(fleet)
  })
  const ofKind = (wanted: string, from = resources): readonly Resource[] => from.filter(({ kind }) => kind === wanted)
  const find = (kind: string, name: string, from = resources): Resource | undefined =>
    ofKind(kind, from).find(({ metadata }) => metadata.name === name)
  const podOf = (name: string, from = resources): Pod =>
    (find('Deployment', name, from)?.spec as { readonly template: Pod }).template
  /** The file that the pod mounts, as the exporter reads it. */
  function loadedBy(name: string, from = resources) {
    const configMap = podOf(name, from).spec.volumes[0]?.configMap?.name ?? ''
    const text = find('ConfigMap', configMap, from)?.data?.['config.yaml'] ?? ''
    const read = (path: string): Buffer => Buffer.from(path === '/config.yaml' ? text : `content of ${path}`)
    const loaded = loadConfig(['--config.file=/config.yaml'], {}, read, (path) => !/\.\w+$/.test(path))
    if (!loaded.ok) throw new Error(loaded.message)
    return loaded
  }

  it.each(['Deployment', 'Service', 'ServiceMonitor', 'NetworkPolicy', 'PersistentVolumeClaim'])(
    'have a %s for each replica of each group',
    (kind) => {
      expect(ofKind(kind).map(({ metadata }) => metadata.name)).toEqual(workloads)
    },
  )

  it('have the rules once, and no two resources of one name, even if a group is named like a dashboard', () => {
    const names = render({ ...fleet, groups: { fleet: groups.us } }).map(({ kind, metadata }) => kind + metadata.name)
    expect(new Set(names).size).toBe(names.length)
    expect(ofKind('PrometheusRule')).toHaveLength(2)
  })

  it.each(workloads)('select only the pod of %s, which has its own claim', (name) => {
    const { labels } = podOf(name).metadata
    const others = workloads.filter((other) => other !== name).map((other) => podOf(other).metadata.labels)
    for (const other of others) expect(other).not.toMatchObject(labels)
    expect(find('Service', name)).toMatchObject({ metadata: { labels }, spec: { selector: labels } })
    expect(find('ServiceMonitor', name)?.spec).toMatchObject({ selector: { matchLabels: labels } })
    expect(find('NetworkPolicy', name)?.spec).toMatchObject({ podSelector: { matchLabels: labels } })
    expect(find('Deployment', name)?.spec).toMatchObject({ strategy: { type: 'Recreate' } })
    expect(podOf(name).spec.volumes[1]).toMatchObject({ persistentVolumeClaim: { claimName: name } })
  })

  it('give each exporter a valid file with its clusters, their state files and their passwords', () => {
    const from = render({ ...fleet, evictions: { enabled: false } })
    const { config, clusters } = loadedBy(secondEu, from)
    expect(config.reload.watch).toBe(true)
    expect([...(clusters ?? [])].map(([name, { stateFile }]) => [name, stateFile])).toEqual([
      ['payments', '/var/lib/kafka-ha-exporter/payments.json'],
      ['search', '/var/lib/kafka-ha-exporter/search.json'],
    ])
    const sasl = clusters?.get('payments')?.kafka.sasl
    expect(sasl?.mechanism === 'plain' && sasl.password.reveal()).toBe('content of /etc/passwords/payments')
    const servers = [...(loadedBy(us, from).clusters?.values() ?? [])].map(({ kafka }) => kafka.servers)
    expect(servers).toEqual([[{ host: 'p.us', port: 9092 }]])
  })

  it.each([
    ["their group's job", {}, [{ job: eu }, { job: us }]],
    ["the user's labels beside it", { labels: { env: 'prod' } }, [eu, us].map((job) => ({ job, env: 'prod' }))],
    ["the user's own job", { labels: { job: 'kafka' } }, [{ job: 'kafka' }, { job: 'kafka' }]],
  ])('give the direct alerts of two clusters of one name %s', (_, alert, expected) => {
    const from = render({ groups, config: { alertmanager: { url: ['http://alertmanager:9093'] }, alert } })
    const labels = [secondEu, us].map((name) => loadedBy(name, from).clusters?.get('payments')?.alerts?.labels)
    expect(labels).toEqual(expected.map((own) => ({ ...own, kafka_cluster: 'payments' })))
  })

  it("apply a group's values to that group alone, also where they switch something off", () => {
    expect(podOf(us).spec).toMatchObject({ nodeSelector: { region: 'us' } })
    expect(podOf(eu).spec).not.toHaveProperty('nodeSelector')
    expect(stringify(podOf(eu).spec)).toContain('podAntiAffinity')
    const from = render({ ...fleet, groups: { ...groups, eu: { ...groups.eu, evictions: { enabled: false } } } })
    expect(ofKind('ValidatingWebhookConfiguration', from).map(({ metadata }) => metadata.name)).toEqual([
      `${us}.default`,
    ])
  })

  it('scrape the process and each cluster of every replica, under the job of the group', () => {
    const own = { action: 'labeldrop', regex: 'pod' }
    const endpoint = { scheme: 'https', relabelings: [own] }
    const from = render({ ...fleet, monitor: { enabled: true, endpoint } })
    const set = (targetLabel: string, replacement: string) => ({ action: 'replace', targetLabel, replacement })
    const common = { port: 'metrics', interval: '15s', scheme: 'https' }
    expect(find('ServiceMonitor', secondEu, from)?.spec).toHaveProperty('endpoints', [
      { ...common, path: '/metrics', relabelings: [set('job', eu), own] },
      ...['payments', 'search'].map((name) => ({
        ...common,
        path: `/clusters/${name}/metrics`,
        params: { omit: ['kafka_cluster'] },
        relabelings: [set('kafka_cluster', name), set('job', eu), own],
      })),
    ])
  })

  it('print a scrape configuration with the /sd of every replica', () => {
    const job = (...names: readonly string[]) => ({
      job_name: names[0],
      metrics_path: '/metrics',
      http_sd_configs: names.map((name) => ({ url: `http://${name}.default.svc:10308/sd`, refresh_interval: '15s' })),
      static_configs: names.map((name) => ({ targets: [`${name}.default.svc:10308`] })),
    })
    expect(parse(evaluate('include "exporter.scrapeConfigs" .', { groups }))).toEqual({
      scrape_configs: [job(eu, secondEu), job(us)],
    })
  })

  it.each(workloads)('send evictions to %s, with its own certificate, and exempt the pods of all exporters', (name) => {
    const { webhooks } = find('ValidatingWebhookConfiguration', `${name}.default`) as unknown as {
      readonly webhooks: readonly [{ readonly matchConditions: readonly [{ readonly expression: string }] }]
    }
    expect(webhooks[0]).toMatchObject({ clientConfig: { service: { name } } })
    const certificate = Buffer.from(find('Secret', `${name}-evictions`)?.data?.['tls.crt'] ?? '', 'base64')
    expect(new X509Certificate(certificate).checkHost(`${name}.default.svc`)).toBeDefined()
    const exempt = new RegExp(/'(.+)'/.exec(webhooks[0].matchConditions[0].expression)?.[1] ?? '')
    const pods = workloads.map((workload) => `${workload}-5d8f7c9b6-x2x4z`)
    expect([...pods, 'kafka-0'].filter((pod) => exempt.test(pod))).toEqual(pods)
    expect(pods.filter((pod) => isPodOf(name, pod))).toEqual([`${name}-5d8f7c9b6-x2x4z`])
  })

  it('know every setting that a reload cannot change', () => {
    // If this fails, add the new setting to exporter.configAtStartup in the chart.
    const covered = /^(web\.|server\.|evictions\.|kubernetes\.|config\.|log\.format$)/
    expect(Object.keys(restartOnly).filter((option) => !covered.test(option))).toEqual([])
  })

  const clusters = { a: at('a') }
  const unwatched = { config: { watch: false } }
  it.each([
    ['an added cluster', false, { clusters }, { clusters: { ...clusters, b: { ...at('b'), logs } } }],
    ['a changed cluster', false, { clusters }, { clusters: { a: { ...at('other'), canary } } }],
    ['a changed default', false, { clusters }, { clusters, canary }],
    ['a changed single cluster', false, { kafka }, { ...at('other'), canary }],
    ['the change from one cluster to a fleet', true, { kafka }, { clusters }],
    ['the web server', true, { clusters }, { clusters, web: { 'external-url': 'https://example.com' } }],
    ["the log's level", false, { kafka }, { kafka, log: { level: 'debug' } }],
    ['the state directory', true, { clusters }, { clusters, state: { directory: '/other' } }],
    ["the log's format", true, { kafka }, { kafka, log: { format: 'json' } }],
    ['any change without the watch', true, { kafka, ...unwatched }, { kafka, canary, ...unwatched }],
  ])('%s restarts the pod: %s', (_, restarts, ...configs) => {
    const [before, after] = configs.map((config) => stringify(podOf('kafka-ha-exporter', render({ config }))))
    expect(before !== after).toBe(restarts)
  })
})

it.each([
  ['config.kafka.server is required', {}],
  ['put the password into a Secret', { config: { kafka, sasl: { password: 'x' } } }],
  ['monitor.kafkaPods is required', { mode: 'sidecar', config: { kafka }, monitor: { enabled: true } }],
  ['install a second release', { mode: 'sidecar', config: { kafka }, evictions }],
  ['evictions.namespaces is required', { config: { kafka }, evictions: { enabled: true } }],
  ['exclude each other', { groups, config: { clusters: { a: at('a') } } }],
  ['groups.eu.config.clusters is required', { groups: { eu: { config: { kafka } } } }],
  ['clusters.a.kafka.server is required', { config: { clusters: { a: { canary } } } }],
  ['set sasl.password-file', { config: { clusters: { a: { kafka, sasl: { password: 'x' } } } } }],
  ['clusters.a.state: remove it', { config: { clusters: { a: { kafka, state: { file: '/a.json' } } } } }],
  ['would share positionsVolume', { groups, positionsVolume: { persistentVolumeClaim: { claimName: 'one' } } }],
  ['two workloads would be named kafka-ha-exporter-eu-2', { groups: { ...groups, 'eu-2': groups.us } }],
  ['is too long', { groups: { ['a'.repeat(50)]: groups.us } }],
  ['require mode deployment', { mode: 'sidecar', groups }],
  ['requires turns in a Lease', { ...safe, rbac: { create: false }, evictions: { ...evictions, sharedWebhook: true } }],
  [
    'would be named kafka-ha-exporter-eu-webhook',
    { ...safe, config: {}, groups: { ...groups, 'eu-webhook': groups.us } },
  ],
  ['EU_West', { groups: { EU_West: groups.us } }],
  ['moniter', { config: { kafka }, moniter: {} }],
])('fails with "%s"', (message, values) => {
  const { output, status } = helm(template('1.37.0'), values)
  expect(status).not.toBe(0)
  expect(output).toContain(message)
})

it.each([
  ['direct.yml', ['KAFKA_HA_ALERT_WEBHOOK']],
  ['operator.yml', ['ServiceMonitor', 'PrometheusRule', 'KafkaBrokerDown']],
])("renders the manual's %s from the clone", (file, parts) => {
  for (const page of ['install.md', 'topics/direct-alerts.md']) saveFilesOf(page, directory)
  const files = ['values.yml', file].flatMap((name) => ['--values', join(directory, name)])
  const resources = render({}, [...template('1.37.0'), ...files], source)
  for (const part of parts) expect(JSON.stringify(resources)).toContain(part)
  expect(resources.find(({ kind }) => kind === 'Deployment')?.metadata.name).toBe('kafka-ha-exporter')
  const config = resources.map(({ data }) => data?.['config.yaml'] ?? '').join('')
  expect(
    loadConfig(
      ['--config.file=config.yaml'],
      {},
      () => Buffer.from(config),
      (path) => !/\.\w+$/.test(path),
    ),
  ).toMatchObject({ ok: true })
})

it('passes group.limits to the exporter', () => {
  const limits = [{ group: '*-etl', 'max-records': 50_000_000, wait: 0, labels: { team: 'no' } }]
  const file = render({ config: { kafka, group: { limits } } })
    .map(({ data }) => data?.['config.yaml'] ?? '')
    .join('')
  const entries = [{ groups: ['*-etl'], maxRecords: 50_000_000, waitMs: 0, labels: { team: 'no' } }]
  expect(loadConfig(['--config.file=c.yml'], {}, () => Buffer.from(file))).toMatchObject({
    config: { groups: { limits: { entries } } },
  })
})
