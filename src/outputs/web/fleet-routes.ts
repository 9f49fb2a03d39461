/** The routes of a process with `clusters:`: those of the whole fleet at the root, and each cluster's below its name. */
import type { Express, Request, RequestHandler, Response } from 'express'
import { list } from '../../model/text/text.ts'
import { clusterPath } from '../../model/settings/fleet.ts'
import { defaultWebLimits, maxScrapesOfCluster } from './contract.ts'
import type { FleetCluster, FleetDeps } from './fleet-contract.ts'
import { fleetPages } from './pages/fleet/pages.ts'
import { refusal } from './api/may-stop.ts'
import {
  appOf,
  probePages,
  internalError,
  isApi,
  pageAt,
  redirectTo,
  searchOf,
  sendJson,
  sendText,
  withoutShadowed,
  type Page,
} from './http/page-table.ts'
import { reloadPage } from './api/reload.ts'
import { clusterPages } from './routes.ts'
import { scrapeHandler } from './api/scrape.ts'
import { targetGroups } from './api/service-discovery.ts'

/** Captures the name of the cluster, and the path within it. */
const memberPath = /^\/clusters\/([^/]+)(\/.*)?$/

export function fleetRoutes(deps: FleetDeps): Express {
  const rootPages = rootTable(deps)
  // The routes of each cluster. The map is weak, so that the routes are freed when a reload removes their cluster.
  const tables = new WeakMap<FleetCluster, readonly Page[]>()
  const tableOf = (cluster: FleetCluster): readonly Page[] => {
    return tables.getOrInsertComputed(cluster, () => memberTable(deps, cluster))
  }

  function find({ path }: Request): Page | undefined {
    const atRoot = pageAt(rootPages, path)
    if (atRoot !== undefined) return atRoot
    const [, name, inner] = memberPath.exec(path) ?? []
    if (name === undefined) {
      const [any] = deps.clusters().values()
      const meant = any && pageAt(tableOf(any), path)
      return meant && { ...meant, handler: ambiguous(deps) }
    }
    const cluster = deps.clusters().get(decoded(name))
    if (cluster === undefined) return { path, handler: noSuchCluster(deps), methods: allMethods }
    // Redirect to the path with a trailing slash, which the overview's relative links need. The redirect is relative
    // too, so that it works under a proxy's sub-path.
    if (inner === undefined) return { path, handler: redirectTo(`./${name}/`) }
    const page = pageAt(tableOf(cluster), inner)
    return page && { ...page, handler: within(cluster, inner, page) }
  }

  return appOf(find, deps)
}

const allMethods = ['GET', 'HEAD', 'POST', 'DELETE']

function rootTable(deps: FleetDeps): readonly Page[] {
  return withoutShadowed([
    { path: deps.telemetryPath, handler: scrapeHandler(deps, { ...defaultWebLimits, ...deps.limits }) },
    ...probePages(readiness(deps)),
    reloadPage(deps.reload),
    { path: '/sd', handler: serviceDiscovery(deps) },
    { path: '/clusters', handler: redirectTo('./') },
    { path: '/clusters/', handler: redirectTo('../') },
    ...fleetPages(deps),
  ])
}

/**
 * The routes of one cluster. Each cluster has its own limit of concurrent scrapes, so that one cluster's slow scrapes
 * take no slot from another.
 */
function memberTable(deps: FleetDeps, cluster: FleetCluster) {
  const { telemetryPath, contentType, runbook, manual, limits, reloadFailedAt, access } = deps
  const ofProcess = { telemetryPath, contentType, runbook, manual, reloadFailedAt, access }
  const ownLimits = { maxScrapes: maxScrapesOfCluster, ...limits }
  return clusterPages({ ...cluster, ...ofProcess, limits: ownLimits, fleetMember: cluster.name })
}

/** Runs a cluster's route as if it were at the root. An error is logged with the name of the cluster. */
function within(cluster: FleetCluster, path: string, page: Page): RequestHandler {
  return async (request, response, next) => {
    request.url = path + searchOf(request)
    try {
      await page.handler(request, response, next)
    } catch (error) {
      await internalError(cluster)(error, request, response, () => response.destroy())
    }
  }
}

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment)
  } catch {
    return segment
  }
}

function serviceDiscovery(deps: FleetDeps): RequestHandler {
  return (request, response) => {
    const groups = targetGroups(deps, request)
    // After an error, Prometheus keeps the targets that it has. An empty list would remove them.
    if (groups === undefined) sendText(response, 400, 'the Host header is not a valid address\n')
    else sendJson(response, 200, groups)
  }
}

/**
 * The process is ready as soon as one cluster has been polled, and then stays so. Otherwise a cluster that hangs, or
 * that a reload adds, would take all the others out of their Service.
 */
function readiness(deps: FleetDeps): RequestHandler {
  const isPolled = (cluster: FleetCluster): boolean => {
    try {
      return cluster.readiness().ready
    } catch {
      // A cluster whose check throws counts as polled, because waiting would not help it.
      return true
    }
  }
  let isReady = false
  return (_, response) => {
    const clusters = [...deps.clusters().values()]
    isReady ||= clusters.length === 0 || clusters.some(isPolled)
    sendText(response, isReady ? 200 : 503, isReady ? 'ready\n' : 'not ready, waiting for the first cluster\n')
  }
}

function namesOf(deps: FleetDeps): readonly string[] {
  return [...deps.clusters().keys()].sort()
}

function namesText(deps: FleetDeps): string {
  const names = namesOf(deps)
  return names.length === 0 ? 'No cluster is configured.' : `The exporter watches ${names.join(', ')}.`
}

/**
 * Handles a cluster's route that is requested at the root, without a cluster name. The request is refused even in a
 * fleet of one cluster, because the next reload could add a second.
 */
function ambiguous(deps: FleetDeps): RequestHandler {
  return (request, response) => {
    const ways = [`${clusterPath('NAME')}${request.path}`, ...(isApi(request) ? ['--cluster=NAME'] : [])]
    refuse(deps, request, response, 400, `Specify a cluster, as in ${list(ways, 'or')}. ${namesText(deps)}`)
  }
}

function noSuchCluster(deps: FleetDeps): RequestHandler {
  return (request, response) => refuse(deps, request, response, 404, `There is no such cluster. ${namesText(deps)}`)
}

/**
 * Sends a refusal. For the API it has the form of a may-stop answer, so that callers of may-stop get "unknown" and the
 * reason.
 */
function refuse(deps: FleetDeps, request: Request, response: Response, status: number, text: string): void {
  if (isApi(request))
    sendJson(response, status, { ...refusal(status, text).body, released: [], clusters: namesOf(deps) })
  else sendText(response, status, `${text}\n`)
}
