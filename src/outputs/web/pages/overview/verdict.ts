/** The overview's first card: the verdict, every next step with its reason, and the other problems. */
import { elapsedText } from '../../../../model/text/elapsed.ts'
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import type { Incident } from '../../../../model/records/incident.ts'
import { count } from '../../../../model/text/text.ts'
import { sentence } from '../../../report/sentence.ts'
import { categories, latestFailureAt } from '../../../report/summary.ts'
import { timeSince, utc } from '../../../report/time.ts'
import type { Finding } from '../../../../answers/status/finding.ts'
import { otherProblems } from '../../../../answers/status/sections.ts'
import type { Brief, Status } from '../../../../answers/status/status-json.ts'
import { incidentHref } from '../incidents.ts'
import { badge, highRiskBadge, runbookLink, symbolOf, type Level, type Links } from '../layout.ts'
import { prose } from '../prose.ts'
import { foldOut, thousands } from './parts.ts'

/**
 * The most findings outside the fold-out. An outage has many consequences, each of which is a finding, and more would
 * push the nodes off the first screen.
 */
const maxOpenFindings = 2

/** The longest headline in the normal type size, which is two lines on a laptop. A longer one gets smaller type. */
const maxShortSummary = 120

export function verdictCard(status: Status, ongoing: Incident | undefined, links: Links): Html {
  const { summary, adviceBesideSteps, findings, highRisk, turns } = status
  const main = findings.find(({ severity }) => severity !== 'note')
  const others = otherProblems(status)
  const { service } = status.cluster
  const level = shownLevel(status)
  const isAtHighRisk = highRisk !== undefined
  const risk = isAtHighRisk && markup`<p class="warning" id="high-risk">${prose(highRisk, links)}</p>`
  const remark = adviceBesideSteps !== '' && markup`<p class="advice">${prose(adviceBesideSteps, links)}</p>`
  return markup`<section class="card verdict ${level}${isAtHighRisk && ' at-risk'}" id="verdict" aria-label="Verdict">
<p class="verdict-head">${badge(level)} ${isAtHighRisk && highRiskBadge(links)}${ongoing && incidentLine(ongoing, Date.parse(status.time), links)}<span class="verdict-links">${runbookLink(main?.runbook, links)}</span></p>
<div role="status"><h1${summary.length > maxShortSummary && markup` class="long"`}>${prose(summary, links)}</h1></div>
${stepList(status.brief.steps, links)}${remark}${risk}${level === 'ok' && aboutCluster(status)}
${
  turns.length > 0 &&
  lines(
    'turns',
    turns.map(({ text }) => markup`<li>${symbolOf('maintenance')} ${sentence(text)}</li>`),
    'turn',
  )
}
${
  others.length > 0 &&
  lines(
    'also',
    others.map((finding) => findingItem(finding, links)),
    'problem',
  )
}${service && markup`<p class="quiet" id="service">${service.text}</p>`}
</section>\n`
}

/**
 * The level to show, which can be `maintenance`. The status has no such level: it reports maintenance as a warning that
 * comes after all other findings. So a warning counts as maintenance if servers are in maintenance and there is no
 * other problem.
 */
export function shownLevel({ level, findings, turns, restartingPods }: Status): Level {
  const problems = findings.filter(({ severity }) => severity !== 'note')
  const isPlanned =
    restartingPods !== undefined || turns.some(({ servers }) => servers.some(({ isInMaintenance }) => isInMaintenance))
  return level === 'warning' && isPlanned && problems.length <= 1 ? 'maintenance' : level
}

export function incidentLine(incident: Incident, now: number, { root }: Links): Html {
  const ms = Math.round((now - incident.from) / 1_000) * 1_000
  const lasted = ms > 0 && sentence(` (${incident.isLowerBound ? 'at least ' : ''}${elapsedText(ms)})`)
  // Say "Incident since" and not "Outage since", which would claim that clients are still affected, and have been all
  // the time.
  const name = incident.kind === 'maintenance' ? categories[incident.category].name : 'Incident'
  const start = timeSince(now, incident.from, utc)
  return markup`<span><a href="${root}${incidentHref(incident)}">${name}</a> since ${start} UTC${lasted}${latestFailureText(incident, now)}</span>`
}

/** Dates a failure that continues an incident. The incident's start alone would make a new failure look old. */
function latestFailureText(incident: Incident, now: number): HtmlValue {
  const at = latestFailureAt(incident)
  if (at === undefined) return undefined
  const ago = elapsedText(Math.max(1, Math.round((now - at) / 1_000)) * 1_000)
  return sentence(`, latest failure ${ago} ago`)
}

const modeNames = { zookeeper: 'ZooKeeper', kraft: 'KRaft' } as const

function aboutCluster({ cluster: { mode }, partitions: { total }, migration }: Status): HtmlValue {
  const size = total === undefined ? '' : ` with ${thousands(total)} partition${total === 1 ? '' : 's'}`
  if (migration !== undefined) return markup`<p class="quiet">A migrating cluster${size}.</p>`
  return mode && markup`<p class="quiet">A cluster in ${modeNames[mode]} mode${size}.</p>`
}

function stepList(steps: Brief['steps'], links: Links): HtmlValue {
  const items = steps.map(
    ({ text, why, runbook }) =>
      markup`<li><strong>${prose(text, links)}</strong> ${prose(why, links)}${runbookLink(runbook, links)}</li>`,
  )
  return items.length > 0 && markup`<ol id="steps" aria-label="Next steps">${items}</ol>`
}

function findingItem({ severity, text, advice, runbook }: Finding, links: Links): Html {
  const symbol = symbolOf(severity === 'note' ? 'unknown' : severity)
  return markup`<li>${symbol}<span class="unseen">${severity}:</span> ${prose(text, links)} ${advice !== '' && markup`<span class="quiet">${prose(advice, links)}</span>`}${runbookLink(runbook, links)}</li>`
}

function lines(id: string, items: readonly Html[], noun: string): HtmlValue {
  const folded = items.slice(maxOpenFindings)
  const more =
    folded.length > 0 && foldOut(`more-${id}`, count(folded.length, `more ${noun}`), markup`<ul>${folded}</ul>`)
  return markup`<div class="lines" id="${id}"><ul>${items.slice(0, maxOpenFindings)}</ul>${more}</div>`
}
