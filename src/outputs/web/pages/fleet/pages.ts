/** The routes that show the whole fleet: its page, its status as JSON, and the runbook. */
import type { Request, Response } from 'express'
import { systemClock } from '../../../../model/time/instant.ts'
import { nextSlice } from '../../../../collect/net/event-loop.ts'
import { dayMs } from '../../../report/time.ts'
import { clusterSummary, failedSummary } from '../../../../answers/status/cluster-summary.ts'
import { fleetStatusOf, type ClusterSummary, type FleetStatus } from '../../../../answers/status/fleet.ts'
import { knownNames } from '../../../../answers/topics/search.ts'
import type { FleetCluster, FleetDeps } from '../../fleet-contract.ts'
import { searchTextOf, type Frame, type Links, type PageContent } from '../layout.ts'
import { shownLevel } from '../overview/verdict.ts'
import { queryOf, sendJson, type Page } from '../../http/page-table.ts'
import { linksOf, sendPage } from '../pages.ts'
import { withFailedReload } from '../../api/reload.ts'
import { manualRedirects, manualViews } from '../runbook.ts'
import { emptySearch, fleetSearchView, searchMember } from '../search.ts'
import { lastDay } from './last-day.ts'
import { fleetView, type RowDetails } from './view.ts'

export function fleetPages(deps: FleetDeps): readonly Page[] {
  function send(
    request: Request,
    response: Response,
    section: Frame['section'],
    status: FleetStatus,
    view: PageContent,
  ) {
    sendPage(response, view, {
      ...linksOf(request, deps),
      scope: 'fleet',
      section,
      status: { ...status, cluster: {} },
      telemetryPath: deps.telemetryPath,
      reloadFailedAt: deps.reloadFailedAt?.(),
      query: queryOf(request),
    })
  }

  async function overview(request: Request, response: Response): Promise<void> {
    const { status, details } = await readFleet(deps, rowDetails)
    send(request, response, 'overview', status, fleetView(status, details, linksOf(request, deps)))
  }

  async function json(_: Request, response: Response): Promise<void> {
    const { status } = await readFleet(deps, () => undefined)
    sendJson(response, 200, withFailedReload(status, deps))
  }

  async function searchAll(request: Request, response: Response): Promise<void> {
    const query = queryOf(request)
    if (searchTextOf(query) === '') {
      send(request, response, 'search', fleetStatusOf([], deps.version, Date.now()), emptySearch)
      return
    }
    const { status, details } = await readFleet(deps, (cluster) => searchMember(cluster, query))
    const names = status.clusters.map(({ name }) => name)
    send(request, response, 'search', status, fleetSearchView(names, details, linksOf(request, deps), query))
  }

  /** The runbook and the manual show no status, so they read no cluster. */
  function manualPage(path: string, view: (links: Links) => PageContent): Page {
    const noStatus = fleetStatusOf([], deps.version, Date.now())
    return {
      path,
      handler: (request, response) => send(request, response, 'runbook', noStatus, view(linksOf(request, deps))),
    }
  }

  return [
    { path: '/', handler: overview },
    { path: '/search', handler: searchAll },
    { path: '/api/v1/status', handler: json },
    ...manualViews(deps).map(({ path, content }) => manualPage(path, content)),
    ...manualRedirects(deps),
  ]
}

function rowDetails(cluster: FleetCluster): RowDetails {
  const [status, now] = [cluster.status(), cluster.now()]
  const incidents = cluster.incidents().filter(({ until = now }) => until > now - dayMs)
  return {
    level: shownLevel(status),
    why: status.nextSteps[0]?.why,
    runbook: (status.nextSteps[0] ?? status.findings.find(({ severity }) => severity !== 'note'))?.runbook,
    now,
    names: knownNames(cluster.state()),
    recent: incidents.find(({ until }) => until !== undefined),
    ongoing: incidents.find(({ until }) => until === undefined),
    lastDay: lastDay(cluster.lanes(dayMs), now, incidents),
  }
}

interface FleetReading<Details> {
  readonly status: FleetStatus
  /** By name. A cluster that failed has none. */
  readonly details: ReadonlyMap<string, Details>
}

/**
 * How long clusters are read at a time before the liveness probes can run. Yielding after each cluster instead would
 * take many seconds while the process is short of CPU.
 */
const sliceMs = 10

async function readFleet<Details>(
  deps: FleetDeps,
  detailsOf: (cluster: FleetCluster) => Details,
): Promise<FleetReading<Details>> {
  // The time of the oldest reading.
  const startedAt = (deps.clock ?? systemClock)().wall
  const summaries: ClusterSummary[] = []
  const details = new Map<string, Details>()
  let sliceEndsAt = 0
  for (const [name, cluster] of deps.clusters()) {
    if (performance.now() >= sliceEndsAt) {
      await nextSlice(deps)
      sliceEndsAt = performance.now() + sliceMs
    }
    try {
      const [summary, detail] = cluster.atOneInstant(
        () => [clusterSummary(name, cluster.status(), cluster.state()), detailsOf(cluster)] as const,
      )
      summaries.push(summary)
      details.set(name, detail)
    } catch (error) {
      cluster.onError('an HTTP request failed', error)
      summaries.push(failedSummary(name))
    }
  }
  return { status: fleetStatusOf(summaries, deps.version, startedAt), details }
}
