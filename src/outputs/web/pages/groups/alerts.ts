/** How the pages show a consumer group's alerts. */
import type { GroupAlert } from '../../../../answers/status/status-json.ts'
import { markup, type Html } from '../../../../model/text/html.ts'
import { sectionLink, symbolOf, type Links } from '../layout.ts'

export function alertLabel({ alert, state, severity, isResolving }: GroupAlert, links: Links): Html {
  const name = sectionLink(alert, links)
  if (state === 'pending') return markup`${name} is pending`
  return markup`${symbolOf(severity)} ${name} ${isResolving ? 'still fires' : 'fires'} (${severity})`
}
