/** The links to the exporter's own pages, and the incident to which an alert may link. */
import { hostname } from 'node:os'
import type { Config } from '../../config/config.ts'
import type { Alert } from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { clusterPath } from '../../model/settings/fleet.ts'
import { maxLinkedIdLength } from '../../model/facts/groups.ts'
import type { IncidentLog } from '../../answers/incidents/incident-log.ts'
import { alertRules } from '../../engine/tracking/faults/alerts.ts'
import { isFixedByNextSteps } from './alert-text.ts'

type Site = Pick<Config, 'web' | 'name'>

export function rootUrlOf({ web }: Site): string {
  return web.externalUrl ?? `${web.tls ? 'https' : 'http'}://${hostname()}:${web.listen.port}`
}

export function clusterUrlOf(site: Site): string {
  return `${rootUrlOf(site)}${site.name === undefined ? '' : clusterPath(site.name)}`
}

/** The page of a consumer group. undefined without a base or a group. */
export function groupUrlOf(clusterUrl: string | undefined, id: string | undefined): string | undefined {
  if (clusterUrl === undefined || id === undefined || id.length > maxLinkedIdLength) return undefined
  return `${clusterUrl}/groups?${new URLSearchParams({ group: id }).toString()}`
}

export interface RuleLinks {
  /** The cluster's status page. */
  readonly clusterUrl?: string | undefined
  /** The report of the incident that is open now. */
  readonly incidentUrl?: string | undefined
  readonly runbookUrl?: string | undefined
}

/**
 * The links for Prometheus' rules. There are none without an external URL, because a container's host name would give
 * dead links.
 */
export function ruleLinksOf(site: Site, incidents: IncidentLog): RuleLinks {
  if (site.web.externalUrl === undefined) return {}
  const [clusterUrl, id] = [clusterUrlOf(site), openIncidentId(incidents)]
  return { clusterUrl, incidentUrl: id && `${clusterUrl}/incidents/${id}`, runbookUrl: `${rootUrlOf(site)}/runbook` }
}

function openIncidentId({ recorder }: IncidentLog): string | undefined {
  return recorder.isOpen && recorder.current?.isListed === true ? recorder.current.id : undefined
}

function newestIncidentId({ recorder }: IncidentLog): string | undefined {
  return recorder.current?.isListed === true ? recorder.current.id : recorder.finished.at(-1)?.id
}

/**
 * The id of the incident to which an alert links. While the problem is present, that is the open incident, even if the
 * alert has kept firing since an earlier one. Afterwards it is the last incident in which the problem was present. A
 * data loss belongs to the incident that caused it.
 */
export function incidentOfAlert(
  incidents: IncidentLog,
  alert: Alert,
  lastLinked: string | undefined,
): string | undefined {
  const { isAboutDataLoss, linksToNewestIncident } = alertRules[alert.name]
  if (isAboutDataLoss === true) return lastLinked ?? incidents.idOf(alert)
  if (linksToNewestIncident === true)
    return lastLinked ?? incidents.idOf(alert) ?? (alert.holds === true ? newestIncidentId(incidents) : undefined)
  if (!isFixedByNextSteps(alert.name)) return undefined
  const id = lastLinked ?? incidents.idOf(alert)
  return alert.holds === true && id !== undefined ? openIncidentId(incidents) : id
}
