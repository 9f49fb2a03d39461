/**
 * The only file of the replay that imports from src/. It wires the store and the outputs as `createCluster` does, with
 * the recording's clock, and without sources and sockets. It imports nothing else at run time, so that
 * `npm run replay -- --against` can take it from another commit.
 */
import { AlertsForRules } from '../../../src/outputs/alerts/for-rules.ts'
import { ruleLinksOf } from '../../../src/outputs/alerts/links.ts'
import { AlertSender } from '../../../src/outputs/alerts/sender.ts'
import { viewOf, type ClusterView } from '../../../src/server/cluster.ts'
import type { Config } from '../../../src/config/config.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { Journal } from '../../../src/answers/journal/journal.ts'
import type { Entry } from '../../../src/answers/journal/kinds.ts'
import { createLogger } from '../../../src/answers/journal/logger.ts'
import { addressText } from '../../../src/model/helpers/address.ts'
import { incidentListJson } from '../../../src/outputs/report/json.ts'
import { groupSection } from '../../../src/outputs/state-file/groups-section.ts'
import { availabilitySection } from '../../../src/outputs/state-file/availability-section.ts'
import { dataLossSection } from '../../../src/outputs/state-file/data-loss.ts'
import { failoverSection } from '../../../src/outputs/state-file/failovers-section.ts'
import { StateFile } from '../../../src/outputs/state-file/file.ts'
import { IncidentLog } from '../../../src/answers/incidents/incident-log.ts'
import { incidentSection } from '../../../src/outputs/state-file/incidents-section.ts'
import { outageSection } from '../../../src/outputs/state-file/snapshot.ts'
import { Store } from '../../../src/engine/store.ts'
import { turnSection } from '../../../src/outputs/state-file/turns-section.ts'
import { ChangeLog } from '../../../src/answers/status/changes.ts'
import { LagHistory } from '../../../src/answers/status/lag-history.ts'
import { restartPlanOf } from '../../../src/answers/may-stop/answers.ts'
import type { WebDeps } from '../../../src/outputs/web/contract.ts'
import { groupsView } from '../../../src/outputs/web/pages/groups/view.ts'
import { overviewView } from '../../../src/outputs/web/pages/overview/view.ts'
import { risksView } from '../../../src/outputs/web/pages/risks-view.ts'
import type { Routes, Setup, StartExporter, StoreInput } from './exporter.ts'
import { migrationSection } from '../../../src/outputs/state-file/migration-section.ts'

const build = { version: '0.0.0', revision: 'replay', node: 'replay' }
/** Every replay has this one receiver. Its `send` is replaced, so no request is made. */
const alertFlags = ['--alert.webhook=http://webhook.invalid/', '--web.external-url=http://exporter.invalid']
const diskDeadlineMs = 60_000

function configOf(argv: readonly string[], configFile: string | undefined): Config {
  const flags = argv.filter((flag) => !/^--(alert\.webhook|alertmanager\.url|state\.file)=/.test(flag))
  const loaded = loadConfig([...flags, ...alertFlags], {}, () => Buffer.from(configFile ?? ''))
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded.config
}

function storeSettings({ kafka, canary, sources }: Config) {
  return {
    bootstrapServers: kafka.servers.map(addressText),
    brokerRetentionMs: kafka.brokerRetentionMs,
    canaryTopic: sources.canary ? canary.topic : undefined,
  }
}

function senderOf(config: Config, incidents: IncidentLog, { log, webhook }: Setup): AlertSender {
  if (config.alerts === undefined) throw new Error('the flags name no receiver')
  const sender = new AlertSender(config, config.alerts, (...line) => log('warn', ...line), { incidents })
  for (const { endpoint } of sender.receivers) {
    endpoint.send = ({ body }) => {
      webhook(body)
      return Promise.resolve({ ok: true, json: undefined, aheadMs: 0 })
    }
  }
  return sender
}

export const startExporter: StartExporter = (setup) => {
  const { argv, clock, log } = setup
  let config = configOf(argv, setup.configFile)
  const store = new Store({ clock, ...storeSettings(config) })
  const counters = new Map<string, ReturnType<Store['addSource']>>()
  const incidents = new IncidentLog(store)
  const alerts = senderOf(config, incidents, setup)
  const sections = [
    outageSection(store, clock),
    failoverSection(store),
    incidentSection(incidents.recorder, store),
    availabilitySection(incidents.recorder.availability),
    dataLossSection(store, clock),
    turnSection(store, clock),
    groupSection(store, clock),
    migrationSection(store),
    alerts.section,
  ]
  const stateFile = new StateFile(setup.stateFile, sections, {
    clock,
    clusterId: () => store.state.view.topology?.value.clusterId,
    warn: (...line) => log('warn', ...line),
  })
  const [journal, changes, lagHistory] = [new Journal(), new ChangeLog(), new LagHistory()]
  const record = (entries: readonly Entry[]): void => {
    changes.take(entries, store.state.at.wall)
    for (const { level, message, fields } of entries) log(level, message, fields)
  }
  store.subscribe((after, before) => {
    lagHistory.take(after)
    record(journal.entries(before, after))
  })
  let refreshing = Promise.resolve()
  const effects = {
    refresh: () => refreshing,
    save: () => Promise.resolve(),
    record,
    shortenCanaryInterval: () => undefined,
  }
  const logger = createLogger({ level: 'error', format: 'logfmt' })
  const forRules = new AlertsForRules(argv.join(' '))
  const outputs = () => ({
    forRules,
    isStateKept: stateFile.isKept,
    stateFileProblem: stateFile.problem,
    ...ruleLinksOf(config, incidents),
  })
  const view = viewOf(() => config, store, logger, build, changes, outputs, effects, incidents.recorder, lagHistory)
  const routes = routesOf(view, alerts)

  function take(input: StoreInput): void {
    switch (input.kind) {
      case 'poll':
        store.accept(input.source, input)
        return
      case 'add_source':
        return void counters.set(input.source, store.addSource(input.source, input.maxAgeMs))
      case 'remove_source':
        store.removeSource(input.source)
        return
      case 'request_failed':
        return counters.get(input.source)?.failed(input.target, input.failure)
      case 'over_limit':
        return counters.get(input.source)?.overLimit(input.excess)
      case 'alert':
        store.alert()
        return
      case 'tick':
        store.tick()
        return
      case 'reload':
        config = configOf(argv, input.configFile)
        if (config.alerts !== undefined) alerts.reconfigure(config, config.alerts)
        store.reconfigure(storeSettings(config))
        return
    }
  }

  return {
    take,
    async timer() {
      store.tickIfDue()
      if (alerts.isDue(clock())) store.catchUp()
      incidents.tick(true)
      await alerts.tick(store.state)
      forRules.tick(store.state)
    },
    loadStateFile: () => stateFile.load(),
    saveStateFile: () => stateFile.flush(diskDeadlineMs),
    async stop() {
      store.catchUp()
      await stateFile.close()
    },
    takeTurn(query, name, refreshed) {
      refreshing = refreshed
      return view.takeTurn(new URLSearchParams(query), { name, signal: new AbortController().signal })
    },
    releaseTurn: (query, name) => view.releaseTurn(new URLSearchParams(query), { name }),
    read: (reader) =>
      view.atOneInstant(() => {
        // Each may-stop query would judge the same instant again, which is a third of a replay's time.
        store.tick = () => undefined
        try {
          return reader(routes)
        } finally {
          Reflect.deleteProperty(store, 'tick')
        }
      }),
    view: () => store.state.view,
  }
}

function routesOf(view: ClusterView, alerts: AlertSender): Routes {
  const deps: WebDeps = { ...view, telemetryPath: '/metrics', contentType: 'text/plain', onError: () => undefined }
  const [links, query] = [{ root: './', hasRunbook: false }, new URLSearchParams()]
  return {
    metrics: () => [...(view.render() as Iterable<Buffer>)].join(''),
    status: () => view.status(),
    mayStop: (text) => view.mayStop(new URLSearchParams(text)),
    restartPlan: () => restartPlanOf(view.state()),
    failovers: () => view.failovers(),
    incidents: () => incidentListJson(view.incidents(), view.now()).incidents,
    alerts: () => alerts.section.write()?.parts['alerts'],
    pages: () => ({
      overview: overviewView(deps, view.status(), links, query).body.toString(),
      risks: risksView(deps).body.toString(),
      groups: groupsView(deps, links, query).body.toString(),
    }),
  }
}
