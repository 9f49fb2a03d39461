/** How the pages show a consumer group's alerts. */
import { countAlerts } from '../../../../answers/status/group-alerts.ts'
import { groupAlertsTitle } from '../../../../answers/status/sections.ts'
import type { GroupAlert } from '../../../../answers/status/status-json.ts'
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import { sectionLink, symbolOf, type Links } from '../layout.ts'

export function alertLabel({ alert, state, severity, isResolving }: GroupAlert, links: Links): Html {
  const name = sectionLink(alert, links)
  if (state === 'pending') return markup`${name} is pending`
  return markup`${symbolOf(severity)} ${name} ${isResolving ? 'still fires' : 'fires'} (${severity})`
}

export function alertLines(alerts: readonly GroupAlert[] | undefined, links: Links): HtmlValue {
  return alerts?.map((alert) => markup`<p>${alertLabel(alert, links)}</p>`)
}

/** The overview's count of alerting groups, beside the counts by state. `worst` has one alert for each group. */
export function alertingNote(worst: readonly GroupAlert[]): HtmlValue {
  return worst.length > 0 && markup`<p>Among them: ${groupAlertsTitle(countAlerts(worst))}.</p>`
}
