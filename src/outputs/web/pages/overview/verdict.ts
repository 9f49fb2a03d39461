/** The overview's first card: the verdict, every next step with its reason, and the other problems. */
import { textOf } from '../../../../answers/advice/sentences.ts'
import { elapsedText } from '../../../../model/text/elapsed.ts'
import { groupBy } from '../../../../model/helpers/group-by.ts'
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import type { Incident } from '../../../../model/records/incident.ts'
import { count, fullList } from '../../../../model/text/text.ts'
import { sentence } from '../../../report/sentence.ts'
import { categories } from '../../../report/summary.ts'
import { timeSince, utc } from '../../../report/time.ts'
import { advisesStart, type Finding } from '../../../../answers/status/finding.ts'
import { partsOfWhy, type Status, type StepStatus } from '../../../../answers/status/status-json.ts'
import { incidentHref } from '../incidents.ts'
import { badge, highRiskBadge, runbookLink, symbolOf, type Level, type Links } from '../layout.ts'
import { isInGroupsCard } from './groups.ts'
import { foldOut, thousands } from './parts.ts'

/** An outage has many consequences, and each is a finding. More of them would push the nodes off the first screen. */
const maxOpenFindings = 2

/** Two lines on a laptop. A longer headline gets smaller type. */
const maxShortSummary = 120

export function verdictCard(status: Status, ongoing: Incident | undefined, links: Links): Html {
  const { summary, advice, adviceBesideSteps = advice, nextSteps, findings, highRisk, turns = [] } = status
  const [main, ...rest] = findings.filter(({ severity }) => severity !== 'note')
  const others = rest.filter((finding) => !isInGroupsCard(finding))
  const { service } = status.cluster
  const level = shownLevel(status)
  const isAtHighRisk = highRisk !== undefined
  const risk = isAtHighRisk && markup`<p class="warning" id="high-risk">${sentence(highRisk)}</p>`
  const remark = adviceBesideSteps !== '' && markup`<p class="advice">${sentence(adviceBesideSteps)}</p>`
  return markup`<section class="card verdict ${level}${isAtHighRisk && ' at-risk'}" id="verdict" aria-label="Verdict">
<p class="verdict-head">${badge(level)} ${isAtHighRisk && highRiskBadge(links)}${ongoing && incidentLine(ongoing, Date.parse(status.time), links)}<span class="verdict-links">${runbookLink(main?.runbook, links)}</span></p>
<div role="status"><h1${summary.length > maxShortSummary && markup` class="long"`}>${sentence(summary)}</h1></div>
${stepList(nextSteps)}${remark}${risk}${level === 'ok' && aboutCluster(status)}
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
    others.map((finding) => findingItem(finding, nextSteps, links)),
    'problem',
  )
}${service && markup`<p class="quiet" id="service">${service.text}</p>`}
</section>\n`
}

/** The status has no level for maintenance. It reports a warning, which comes after all other findings. */
export function shownLevel({ level, findings, turns = [], restartingPods }: Status): Level {
  const problems = findings.filter(({ severity }) => severity !== 'note')
  const isPlanned =
    restartingPods !== undefined || turns.some(({ servers }) => servers.some(({ isInMaintenance }) => isInMaintenance))
  return level === 'warning' && isPlanned && problems.length <= 1 ? 'maintenance' : level
}

export function incidentLine(incident: Incident, now: number, { root }: Links): Html {
  const ms = Math.round((now - incident.from) / 1_000) * 1_000
  const lasted = ms > 0 && sentence(` (${incident.isLowerBound ? 'at least ' : ''}${elapsedText(ms)})`)
  // "Outage since" would claim that clients are still affected, and have been all the time.
  const name = incident.kind === 'maintenance' ? categories[incident.category].name : 'Incident'
  const start = timeSince(now, incident.from, utc)
  return markup`<span><a href="${root}${incidentHref(incident)}">${name}</a> since ${start} UTC${lasted}</span>`
}

const modeNames = { zookeeper: 'ZooKeeper', kraft: 'KRaft' } as const

function aboutCluster({ cluster: { mode }, partitions: { total }, migration }: Status): HtmlValue {
  const size = total === undefined ? '' : ` with ${thousands(total)} partition${total === 1 ? '' : 's'}`
  if (migration !== undefined) return markup`<p class="quiet">A migrating cluster${size}.</p>`
  return mode && markup`<p class="quiet">A cluster in ${modeNames[mode]} mode${size}.</p>`
}

/** A caution that ends several steps is said once below the list. */
function stepList(steps: readonly StepStatus[]): HtmlValue {
  if (steps.length === 0) return undefined
  const split = steps.map(({ text, why, [partsOfWhy]: parts }, index) => {
    return {
      number: index + 1,
      text,
      why,
      reason: textOf(parts?.explanations ?? []),
      caution: textOf(parts?.precautions ?? []),
    }
  })
  const shared = [...groupBy(split, ({ caution }) => caution)].filter(
    ([caution, same]) => caution !== '' && same.length > 1,
  )
  const items = split.map(({ text, why, reason, caution }) => {
    const isShared = shared.some(([sharedCaution]) => sharedCaution === caution)
    return markup`<li><strong>${sentence(text)}</strong> ${sentence(isShared ? reason : why)}</li>`
  })
  const cautions = shared.map(
    ([caution, same]) => markup`<p>Steps ${fullList(same.map(({ number }) => number))}: ${sentence(caution)}</p>`,
  )
  return markup`<ol id="steps" aria-label="Next steps">${items}</ol>${cautions}`
}

function findingItem(finding: Finding, steps: readonly StepStatus[], links: Links): Html {
  const { severity, text, advice, runbook } = finding
  // The steps give the order in which to start servers. A finding's own "Start brokers 2 and 3" would blur it.
  const isRepeated = steps.some(
    ({ text: step, action }) => step === advice || (action === 'start' && finding[advisesStart] === true),
  )
  const symbol = symbolOf(severity === 'note' ? 'unknown' : severity)
  return markup`<li>${symbol}<span class="unseen">${severity}:</span> ${sentence(text)} ${!isRepeated && markup`<span class="quiet">${sentence(advice)}</span>`}${runbookLink(runbook, links)}</li>`
}

function lines(id: string, items: readonly Html[], noun: string): HtmlValue {
  const folded = items.slice(maxOpenFindings)
  const more =
    folded.length > 0 && foldOut(`more-${id}`, count(folded.length, `more ${noun}`), markup`<ul>${folded}</ul>`)
  return markup`<div class="lines" id="${id}"><ul>${items.slice(0, maxOpenFindings)}</ul>${more}</div>`
}
