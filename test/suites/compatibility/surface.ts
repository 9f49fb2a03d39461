/**
 * Enumerates the product's current public API in the format of released.txt, from its tables, types and behaviour.
 * The released entries only supply candidates, which are then tested against the product.
 */
import { readFileSync } from 'node:fs'
import { Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import request from 'supertest'
import { alertmanagerNotifier } from '../../../src/outputs/alerts/alertmanager.ts'
import { webhookNotifier } from '../../../src/outputs/alerts/webhook.ts'
import { statusSummaryOf, outgoingAlerts } from '../../../src/outputs/alerts/outgoing-alerts.ts'
import { runAnalyze } from '../../../src/commands/analyze/analyze.ts'
import { parseConfigFile } from '../../../src/config/input/config-file.ts'
import { parseEnvironment } from '../../../src/config/input/environment.ts'
import { parseFlags } from '../../../src/config/input/flags.ts'
import { fullHelpText } from '../../../src/config/help.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { environmentName, OPTION_NAMES, optionNamed } from '../../../src/config/options.ts'
import { runAvailability } from '../../../src/commands/cli/availability.ts'
import { runCheck } from '../../../src/commands/cli/check.ts'
import { runFailoverTest } from '../../../src/commands/cli/failover-test.ts'
import { runMayStop } from '../../../src/commands/cli/may-stop.ts'
import { runRules } from '../../../src/commands/cli/rules.ts'
import { catalogue } from '../../../src/outputs/metrics/catalogue.ts'
import { fleetFamilies, reloadFamilies } from '../../../src/outputs/metrics/exporter.ts'
import { processMetrics } from '../../../src/outputs/metrics/process.ts'
import { mntrFamilies } from '../../../src/outputs/metrics/zookeeper.ts'
import { alertNames } from '../../../src/engine/tracking/faults/alerts.ts'
import { loadSidecarOptions, sidecarHelp } from '../../../src/commands/sidecar/options.ts'
import { runStatus } from '../../../src/commands/cli/status.ts'
import { nextAlerts } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { evictionWebhook } from '../../../src/outputs/web/evictions/evictions.ts'
import { fleetRoutes } from '../../../src/outputs/web/fleet-routes.ts'
import { pageTable, routes } from '../../../src/outputs/web/routes.ts'
import { runbookView } from '../../../src/outputs/web/pages/runbook.ts'
import { chartRule } from '../../../scripts/docs/printed-rules.ts'
import { lagExportersFile, ruleFile, rulesIn } from '../../outputs/rules/rules.ts'
import { ensemble, server } from '../../../testbed/scenes/coordinators.ts'
import { catalogueOptions } from '../../../testbed/scenes/exposition.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import { fleetOf, member } from '../../../testbed/scenes/fleet-scenes.ts'
import { depsWith } from '../../../testbed/scenes/web-deps.ts'
import { isDead, printedLinks } from '../docs/links.ts'
import { Compiled } from './compiled.ts'
import { exitCodes } from './exit-codes.ts'
import { analyzeRuns, keyPaths } from './json-output.ts'
import { httpStatuses, queryParameters } from './queries.ts'

type Entries = readonly string[]

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url))
const tagged = (tag: string, entries: Entries): Entries => entries.map((entry) => `${tag} ${entry}`)

export async function surface(released: Entries): Promise<ReadonlySet<string>> {
  const candidates = (tag: string): Entries =>
    released.filter((entry) => entry.startsWith(`${tag} `)).map((entry) => entry.slice(tag.length + 1))
  using compiled = new Compiled(pathOf('../../../src/main.ts'), pathOf('json-types.ts'))
  const entries = [
    ...tagged('flag', flags(candidates('flag'))),
    // Node itself reads NODE_EXTRA_CA_CERTS. drop-in.slow.test.ts shows that it takes effect.
    ...tagged('env', [...optionVariables(), ...compiled.namedVariables(), 'NODE_EXTRA_CA_CERTS']),
    ...tagged('yaml', yamlKeys()),
    ...tagged('web-config', compiled.webConfigKeys()),
    ...tagged('subcommand', compiled.subcommands()),
    ...tagged('metric', [...families(), ...(await processFamilies(candidates('metric')))]),
    ...rules(),
    ...tagged('route', [...(await pageRoutes()), ...(await routesOfFleet()), ...(await evictionRoutes())]),
    ...tagged('query', await queryParameters()),
    ...tagged('http-status', await httpStatuses()),
    ...tagged('exit-code', await exitCodes(run)),
    ...tagged('anchor', runbookAnchors()),
    ...tagged(
      'link',
      [...printedLinks(), ...candidates('link')].filter((link) => !isDead(link)),
    ),
    ...tagged('json', [...compiled.jsonKeys(), ...(await analyzeKeys()), ...messageKeys()]),
  ]
  for (const name of compiled.subcommands()) {
    const tag = `subcommand ${name}`
    entries.push(...tagged(tag, await subcommandFlags(name, candidates(tag))))
  }
  return new Set(entries)
}

function flagsIn(help: string): Entries {
  return help.match(/(?<![\w-])(--[a-z][\w.-]*\w|-[a-z]\b)/g) ?? []
}

function flags(candidates: Entries): Entries {
  const spellings = OPTION_NAMES.flatMap((name) => [`--${name}`, `--no-${name}`])
  const isAccepted = (flag: string): boolean =>
    [[flag], [flag, 'value']].some((argv) => parseFlags(argv).problems.length === 0)
  return [...spellings, ...flagsIn(fullHelpText()), ...candidates].filter(isAccepted)
}

function optionVariables(): Entries {
  const names = OPTION_NAMES.flatMap((name) => [environmentName(name), optionNamed(name).alias ?? []].flat())
  return names.filter((name) => parseEnvironment({ [name]: 'value' }).given.size > 0)
}

function yamlKeys(): Entries {
  return OPTION_NAMES.filter((name) => {
    const content = name.split('.').reduceRight<unknown>((value, key) => ({ [key]: value }), 'value')
    return parseConfigFile(content, 'exporter.yaml').given.has(name)
  })
}

type Runner = (argv: readonly string[], out: Writable, input: string) => Promise<number>

/** undefined for a subcommand that has no flags of its own. */
const runners: Readonly<Record<string, Runner | undefined>> = {
  check: (argv, out) => runCheck(argv, { out, err: out, env: {} }),
  status: (argv, out) => runStatus(argv, { out, env: {} }),
  availability: (argv, out) => runAvailability(argv, { out, env: {} }),
  'may-stop': (argv, out) => runMayStop(argv, { write: (text) => void out.write(text), env: {} }),
  analyze: (argv, out, input) =>
    runAnalyze(argv, { in: Readable.from([Buffer.from(input)]), out, err: out }, () => 'version'),
  'failover-test': (argv, out) =>
    runFailoverTest(argv, { write: (text) => void out.write(text), warn: () => undefined, env: {} }),
  rules: (argv, out) =>
    Promise.resolve(runRules(argv, { write: (text) => void out.write(text), warn: (text) => void out.write(text) })),
  async sidecar(argv, out) {
    const { problems } = await loadSidecarOptions(argv, {})
    const isRefused = problems.some((problem) => problem.startsWith(`${argv[0]}: is not a flag`))
    out.write(sidecarHelp)
    return isRefused ? 2 : 0
  },
  'test-alert': undefined,
  reload: undefined,
  '/opt/kafka-exporter/kafka_exporter_run.sh': undefined,
}

async function run(name: string, argv: readonly string[], input = ''): Promise<{ code?: number; text: string }> {
  let text = ''
  const out = new Writable({
    write(chunk, _, done) {
      text += String(chunk)
      done()
    },
  })
  const code = await runners[name]?.(argv, out, input)
  return { ...(code !== undefined && { code }), text }
}

async function subcommandFlags(name: string, candidates: Entries): Promise<Entries> {
  if (!Object.hasOwn(runners, name)) throw new Error(`add the subcommand ${name} to \`runners\``)
  const accepted: string[] = []
  for (const flag of new Set([...flagsIn((await run(name, ['--help'])).text), ...candidates])) {
    // A subcommand reports only the first unknown flag. If it reports the sentinel, it accepted `flag`.
    const { code, text } = await run(name, [flag, 'value', '--unknown-flag'])
    if (text.includes(`${flag}: removed in`)) continue
    if (code === 0 || text.includes('--unknown-flag')) accepted.push(flag)
  }
  return accepted
}

function families(): Entries {
  const granularities = ['partition', 'topic', 'group'] as const
  const fixed = granularities.flatMap((groupGranularity) => catalogue({ ...catalogueOptions, groupGranularity }))
  // The zk_* families depend on what ZooKeeper's `mntr` returns.
  const servers = ensemble(server('leader', { metrics: new Map([['znode_count', 5]]) }))
  const numbers = mntrFamilies(scenes.healthy().receives('zookeeper', servers).state).map((family) => ({
    ...family,
    name: 'zk_*',
  }))
  const ofProcess = [...reloadFamilies({ isSuccessful: true, succeededAt: 0 }), ...fleetFamilies(() => [])]
  return [...fixed, ...numbers, ...ofProcess].flatMap(({ name, type, labels }) => [
    `${name} ${type}`,
    ...tagged(`${name} label`, labels),
  ])
}

/** Labels are omitted, because the series of these families depend on what the process has done so far. */
async function processFamilies(candidates: Entries): Promise<Entries> {
  const found = (await processMetrics({})()).match(/(?<=^# TYPE ).+/gm) ?? []
  // Some process metrics come from /proc, and so exist only on Linux.
  return process.platform === 'linux' ? found : [...found, ...candidates.filter((name) => name.startsWith('process_'))]
}

function rules(): Entries {
  const shipped = [...rulesIn(ruleFile), ...rulesIn(lagExportersFile), chartRule]
  return [
    ...shipped.map((rule) => ('alert' in rule ? `alert ${rule.alert}` : `recording-rule ${rule.record}`)),
    ...tagged('direct-alert', alertNames),
  ]
}

async function pageRoutes(): Promise<Entries> {
  const loaded = loadConfig([], {})
  if (!loaded.ok) throw new Error(loaded.message)
  const deps = depsWith({ runbook: '# Runbook', telemetryPath: loaded.config.web.telemetryPath })
  const app = routes(deps)
  const served: string[] = []
  for (const { path } of pageTable(deps)) {
    for (const method of ['get', 'head', 'post', 'put', 'delete'] as const) {
      if ((await request(app)[method](path)).ok) served.push(`${method.toUpperCase()} ${path}`)
    }
  }
  return served
}

/** A cluster has the same routes below its name as a single one has at the root, so two of them stand for all. */
async function routesOfFleet(): Promise<Entries> {
  const app = fleetRoutes(
    fleetOf([member('NAME')], {
      reload: () => Promise.resolve({ ok: true, added: [], changed: [], removed: [], needsRestart: [], text: '' }),
    }),
  )
  const served: string[] = []
  for (const path of ['/sd', '/-/reload', '/clusters/NAME/', '/clusters/NAME/metrics']) {
    for (const method of ['get', 'post', 'put'] as const) {
      if ((await request(app)[method](path)).ok) served.push(`${method.toUpperCase()} ${path}`)
    }
  }
  return served
}

/** The webhook's routes are patterns, so each is tested with an example path. */
async function evictionRoutes(): Promise<Entries> {
  const app = evictionWebhook({ ...depsWith(), runsServer: () => true })
  const review = readFileSync(pathOf('../../fixtures/kubernetes/eviction.json'), 'utf8')
  const served: string[] = []
  const paths = [
    '/api/v1/evictions',
    '/api/v1/evictions/single-replica.moving',
    '/api/v1/evictions/exporter/kafka',
    '/api/v1/shared-evictions',
  ]
  for (const path of paths) {
    if ((await request(app).post(path).type('json').send(review)).ok) served.push(`POST ${path}`)
  }
  return served
}

/** The sections of the runbook as the exporter serves it. Alerts link to them. */
function runbookAnchors(): Entries {
  const file = 'docs/runbooks.md'
  const html = runbookView(readFileSync(pathOf(`../../../${file}`), 'utf8')).body.toString()
  return (html.match(/(?<=<h[2-6] id=")[^"]+/g) ?? []).map((anchor) => `${file}#${anchor}`)
}

async function analyzeKeys(): Promise<Entries> {
  const paths: string[] = []
  for (const { argv, input } of analyzeRuns) {
    paths.push(...keyPaths(JSON.parse((await run('analyze', argv, input)).text)))
  }
  return tagged('analyze', paths)
}

/** The JSON keys that each kind of receiver gets, sampled from two outages. */
function messageKeys(): Entries {
  const forms = {
    webhook: () => webhookNotifier('http://localhost/hook'),
    slack: () => webhookNotifier('http://localhost/slack'),
    alertmanager: () => alertmanagerNotifier(),
  }
  return [scenes['b-leaderless'], scenes['quorum-lost']].flatMap((scene) => {
    const { state } = scene()
    const noWaits = new Map(alertNames.map((name) => [name, 0]))
    const about = { labels: {}, runbookUrl: 'http://localhost/runbook' }
    const alerts = outgoingAlerts(nextAlerts([], state, state.at, noWaits), state, about)
    return Object.entries(forms).flatMap(([name, form]) =>
      tagged(name, keyPaths(form().next(alerts, state.at, () => statusSummaryOf(state))?.body)),
    )
  })
}
