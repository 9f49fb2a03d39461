/**
 * The only file of the replay that imports from src/. Beyond that it imports only the stepped exporter at run time, so
 * that `npm run replay -- --against` can take both from another commit.
 */
import { restartPlanOf } from '../../../src/answers/may-stop/answers.ts'
import type { SourceCounters } from '../../../src/collect/sources/source-status.ts'
import { incidentListJson } from '../../../src/outputs/report/json.ts'
import type { WebDeps } from '../../../src/outputs/web/contract.ts'
import { groupsView } from '../../../src/outputs/web/pages/groups/view.ts'
import { overviewView } from '../../../src/outputs/web/pages/overview/view.ts'
import { risksView } from '../../../src/outputs/web/pages/risks-view.ts'
import type { WatchedCluster } from '../../../src/server/cluster.ts'
import { configOf, SteppedExporter } from '../../../testbed/exporter/stepped-exporter.ts'
import type { Routes, StartExporter, StoreInput } from './exporter.ts'

export const startExporter: StartExporter = ({ argv, configFile, stateFile, ...setup }) => {
  const recorded = argv.filter((flag) => !/^--(alert\.webhook|alertmanager\.url|state\.file)=/.test(flag))
  const flags = [...recorded, `--state.file=${stateFile}`]
  let refreshing = Promise.resolve()
  const exporter = new SteppedExporter(configOf(flags, configFile), {
    ...setup,
    salt: argv.join(' '),
    refresh: () => refreshing,
  })
  const { cluster, store } = exporter
  const counters = new Map<string, SourceCounters>()
  const routes = routesOf(cluster)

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
        exporter.reload(configOf(flags, input.configFile))
        return
    }
  }

  return {
    take,
    timer: () => exporter.tick(),
    loadStateFile: () => exporter.restore(),
    saveStateFile: () => exporter.saveState(),
    stop: () => exporter.stop(),
    takeTurn(query, name, refreshed) {
      refreshing = refreshed
      return exporter.takeTurn(query, name)
    },
    releaseTurn: (query, name) => exporter.releaseTurn(query, name),
    read: (reader) => exporter.atOneInstant(() => reader(routes)),
    view: () => store.state.view,
    state: () => store.state,
  }
}

function routesOf(cluster: WatchedCluster): Routes {
  const { view } = cluster
  const deps: WebDeps = { ...view, telemetryPath: '/metrics', contentType: 'text/plain', onError: () => undefined }
  const [links, query] = [{ root: './', hasRunbook: false }, new URLSearchParams()]
  return {
    metrics: () => [...(view.render() as Iterable<Buffer>)].join(''),
    status: () => view.status(),
    mayStop: (text) => view.mayStop(new URLSearchParams(text)),
    restartPlan: () => restartPlanOf(view.state()),
    failovers: () => view.failovers(),
    incidents: () => incidentListJson(view.incidents(), view.now()).incidents,
    alerts: () => cluster.directAlerts()?.openAlerts.map(({ name, labels, startsAt }) => ({ name, labels, startsAt })),
    pages: () => ({
      overview: overviewView(deps, view.status(), links, query).body.toString(),
      risks: risksView(deps, { root: './', hasRunbook: true }).body.toString(),
      groups: groupsView(deps, links, query).body.toString(),
    }),
  }
}
