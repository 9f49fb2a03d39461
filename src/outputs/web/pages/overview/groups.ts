/** The overview's one list of consumer groups. A group's row has its alert, its stall, its lag and its diagnosis. */
import { joinHtml, markup, type Html } from '../../../../model/text/html.ts'
import { durationText } from '../../../../model/text/text.ts'
import { sentence } from '../../../report/sentence.ts'
import { diagnosisLabels } from '../../../../wording/group-diagnosis.ts'
import { ageText, groupAlertsTitle, stalledRunbook } from '../../../../answers/status/sections.ts'
import type { Status } from '../../../../answers/status/status-json.ts'
import { alertLabel } from '../groups/alerts.ts'
import { runbookLink, type Links } from '../layout.ts'
import { groupLink, topicLink } from '../links.ts'
import { prose } from '../prose.ts'
import { card, foldOut } from './parts.ts'

/**
 * The number of groups that are shown outside the fold-out. It is small, because a diagnosis takes several lines, and
 * this card can be above the verdict.
 */
const maxOpenRows = 3

/** undefined if the status names no group. */
export function groupsCard(status: Status, links: Links): Html | undefined {
  const { groupAlerts, stalledGroups, groupsInTrouble, groupsBehind } = status
  const { firing = 0, pending = 0, worst: alerts = [] } = groupAlerts ?? {}
  // The most urgent list first. The status has only the worst few groups of each.
  const lists = [
    { named: alerts, total: firing + pending },
    { named: stalledGroups?.longest ?? [], total: stalledGroups?.count ?? 0 },
    { named: groupsInTrouble?.worst ?? [], total: groupsInTrouble?.count ?? 0 },
    { named: groupsBehind?.furthest ?? [], total: groupsBehind?.count ?? 0 },
  ]
  const ids = new Set(lists.flatMap(({ named }) => named.map(({ id }) => id)))
  if (ids.size === 0) return undefined
  const rows = [...ids].map((id) => row(id, status, links))
  const folded = rows.slice(maxOpenRows)
  const body = [
    markup`<ul>\n${rows.slice(0, maxOpenRows)}</ul>`,
    folded.length > 0 && foldOut('more-groups', `${folded.length} more`, markup`<ul>${folded}</ul>`),
    lists.some(({ named, total }) => total > named.length) &&
      markup`<p class="quiet">Only the worst groups are listed.</p>`,
  ]
  const runbook = runbookLink((stalledGroups?.count ?? 0) > 0 ? stalledRunbook : undefined, links)
  const aside = markup`${groupAlerts && markup`<strong>${groupAlertsTitle(groupAlerts)}</strong> · `}<a href="${links.root}groups">all groups</a>${runbook && [' ·', runbook]}`
  const level = firing > 0 ? alerts[0]?.severity : 'unknown'
  return card('groups', 'Consumer groups', body, aside, groupAlerts && `verdict ${level}`)
}

function row(id: string, status: Status, links: Links): Html {
  const isOwn = (group: { readonly id: string }): boolean => group.id === id
  const alert = status.groupAlerts?.worst.find(isOwn)
  const stall = status.stalledGroups?.longest.find(isOwn)
  const problem = status.groupsInTrouble?.worst.find(isOwn)
  const lags = status.groupsBehind?.furthest.filter(isOwn) ?? []
  const labels = new Set(
    [stall && diagnosisLabels.stalled, alert?.label, problem?.label].flatMap((label) => label ?? []),
  )
  const facts = [
    ...[...labels].map((label, index) =>
      stall !== undefined && index === 0 ? sentence(`${label} for ${ageText(stall.since, status.time)}`) : label,
    ),
    ...lags.map(({ seconds, topic, text }) => [
      sentence(`lag of ${durationText(seconds)} in `),
      topic.endsWith('...') ? topic : topicLink(topic, links.root),
      !labels.has(text) && `, ${text}`,
    ]),
  ]
  const diagnosis =
    problem && markup`<div class="quiet">${prose(`${problem.text} ${problem.advice}`.trim(), links)}</div>`
  return markup`<li><strong>${groupLink(id, links.root)}</strong> ${joinHtml(facts, ' · ')}${alert && [' · ', alertLabel(alert, links)]}${diagnosis}</li>\n`
}
