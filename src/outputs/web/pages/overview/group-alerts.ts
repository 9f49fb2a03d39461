/** The overview's strip of consumer groups with an alert. A healthy cluster must not look as if nothing were wrong. */
import { markup, type HtmlValue } from '../../../../model/text/html.ts'
import { groupAlertsTitle } from '../../../../answers/status/sections.ts'
import type { Status } from '../../../../answers/status/status-json.ts'
import { groupLink } from '../groups/cells.ts'
import { symbolOf, type Links } from '../layout.ts'

export function groupAlertsCard({ groupAlerts }: Status, { root }: Links): HtmlValue {
  if (groupAlerts === undefined) return undefined
  const { firing, pending, worst } = groupAlerts
  const items = worst.map(({ id, label, state, severity, alert }) => {
    const isFiring = state === 'firing'
    return markup`<li title="${alert}">${isFiring && symbolOf(severity)} <strong>${groupLink(id, root)}</strong> ${label} <span class="quiet">(${isFiring ? severity : state})</span></li>`
  })
  const more = firing + pending - worst.length
  return markup`<section class="card verdict ${firing > 0 ? worst[0]?.severity : 'unknown'}" id="group-alerts" aria-label="Consumer group alerts">
<ul><li><strong>${groupAlertsTitle(groupAlerts)}</strong></li>${items}${more > 0 && markup`<li><a href="${root}groups">${more} more</a></li>`}</ul>
</section>\n`
}
