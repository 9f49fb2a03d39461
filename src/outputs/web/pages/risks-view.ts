/** The view of risks: what is coming, what would make the next failure worse, and what a broker's failure would cost. */
import { joinHtml, markup, type Html, type HtmlValue } from '../../../model/text/html.ts'
import { count, truncate } from '../../../model/text/text.ts'
import { sentence } from '../../report/sentence.ts'
import {
  riskReportOf,
  type BrokerFailureImpact,
  type FixStep,
  type RiskReport,
  type RiskStatus,
  withoutRepeats,
} from '../../../answers/risks/report.ts'
import { shellLines } from '../../../answers/risks/shell-lines.ts'
import type { WebDeps } from '../contract.ts'
import { forecastCards, forecastCss } from './forecast-cards.ts'
import { symbolOf, type Level, type Links, type PageContent } from './layout.ts'
import { hrefTo, topicLink } from './links.ts'
import { foldOut } from './overview/parts.ts'
import { dataTable, numberText, tableCss, unknownCell } from './view-table.ts'

/** More names than this go into a fold-out, which lists at most `maxNames` topics and links to the rest. */
const maxInlineNames = 8
const maxNames = 100
const maxFailureImpacts = 10

const css = `${tableCss}${forecastCss}
.risks { max-width: 62rem }
.risk { border-left: 4px solid var(--state) }
.card.risk > h2 { font-size: 1.05rem; letter-spacing: 0; text-transform: none; color: var(--text) }
.risk .badge { margin-right: .4rem }
.risk dl { display: grid; grid-template-columns: 9.5rem minmax(0, 1fr); gap: .25rem 1rem; margin: 0 }
.risk dt { color: var(--quiet) }
.risk dd { margin: 0; overflow-wrap: anywhere }
.fixes ol { margin: 0; padding-left: 1.5rem }
.fixes li { overflow-wrap: anywhere }
.fixes li + li { margin-top: .8rem }
.fixes pre { margin: .3rem 0 0; white-space: pre-wrap }
@media (max-width: 46rem) { .risk dl { display: block } .risk dt { margin-top: .4rem; font-size: .85rem } }
`

const levels: Readonly<Record<RiskStatus['severity'], Level>> = { high: 'critical', medium: 'warning', low: 'unknown' }

export function risksView(deps: Pick<WebDeps, 'state'>, links: Links): PageContent {
  const report = withoutRepeats(riskReportOf(deps.state()))
  const { risks, steps, checked, unchecked } = report
  const body = markup`<div class="risks"><h1>Risks</h1>
<p>${summaryOf(report)}</p>
${forecastCards(report, links)}
${risks?.map((risk) => riskCard(risk, links))}
${steps.length > 0 && markup`<section class="card fixes" id="fixes"><h2>Fixes, in this order</h2><ol>${steps.map(stepItem)}</ol></section>`}
${risks && markup`<section class="card"><h2>If one broker failed now</h2>${failureImpactSection(report)}</section>`}
${listCard('Checked', checked)}
${listCard('Not checked', unchecked)}
</div>`
  return { title: 'Risks', css, body }
}

function summaryOf({ forecasts, moreForecasts, risks }: RiskReport): HtmlValue {
  const coming = forecasts.length + moreForecasts
  const ahead = coming > 0 && `${count(coming, 'problem')} ${coming === 1 ? 'is' : 'are'} coming, the soonest first. `
  if (risks === undefined) return [symbolOf('unknown'), ' ', ahead, `The ${ahead ? 'other ' : ''}risks are not known.`]
  const worse =
    risks.length > 0 && `${count(risks.length, 'risk')} would make the next failure worse, the worst first. `
  const coverage = 'The end of this page lists what was checked, and what could not be.'
  return [ahead, worse, !ahead && !worse && 'No risk was found in what could be checked. ', coverage]
}

function listCard(title: string, sentences: readonly string[]): HtmlValue {
  const items = sentences.map((text) => markup`<li>${text}</li>`)
  return items.length > 0 && markup`<section class="card"><h2>${title}</h2><ul>${items}</ul></section>`
}

function riskCard(risk: RiskStatus, links: Links): Html {
  const { severity, title, effect, fix } = risk
  const id = `${risk.scope}-${risk.risk}`
  return markup`<section class="card risk ${levels[severity]}" id="${id}">
<h2><span class="badge">${severity}</span> ${title}</h2>
<dl>${affected(risk, id, links)}
<dt>What would happen</dt><dd>${sentence(effect)}</dd>
<dt>Fix</dt><dd>${sentence(fix)}</dd></dl>
</section>\n`
}

function stepItem({ text, commands, properties }: FixStep): Html {
  const blocks = [...commands.map(shellLines), properties].filter((lines) => lines.length > 0)
  return markup`<li>${sentence(text)}${blocks.map(codeBlock)}</li>\n`
}

/** Escaping replaces control characters, so the line breaks are markup. */
function codeBlock(lines: readonly string[]): Html {
  return markup`<pre><code>${lines.map((line, index) => [index > 0 && markup`<br>`, line])}</code></pre>`
}

function affected({ scope, risk, names }: RiskStatus, id: string, { root }: Links): HtmlValue {
  if (names.length === 0) return undefined
  const isOfTopics = scope === 'topic'
  const shown = (isOfTopics ? names.slice(0, maxNames) : names).map((name) =>
    isOfTopics ? topicLink(name, root, truncate(name, 120)) : name,
  )
  const heading = markup`<dt>${numberText(names.length)} ${scope}${names.length > 1 && 's'}</dt>`
  if (names.length <= maxInlineNames) return markup`${heading}<dd>${listed(shown)}</dd>`
  const unlisted = names.length - shown.length
  const rest =
    unlisted > 0 ? [markup`<a href="${hrefTo(root, 'topics', { risk })}">${numberText(unlisted)} more</a>`] : []
  const others = foldOut(
    `${id}-names`,
    `${numberText(names.length - maxInlineNames)} more`,
    listed([...shown.slice(maxInlineNames), ...rest]),
  )
  return markup`${heading}<dd>${joinHtml(shown.slice(0, maxInlineNames), ', ')}${others}</dd>`
}

/** `a, b and c`. */
function listed(items: readonly HtmlValue[]): HtmlValue {
  return items.length < 2 ? items : [joinHtml(items.slice(0, -1), ', '), ' and ', items.at(-1)]
}

function failureImpactSection({ losses, failureCaveats }: RiskReport): HtmlValue {
  if (losses === undefined) return markup`<p>Not known: the state of some replicas or their min ISR is unknown.</p>`
  const caveats = failureCaveats.join(' ')
  if (losses.length > 0)
    return [caveats !== '' && markup`<p>The cost may be higher. ${caveats}</p>`, failureImpactTable(losses)]
  if (caveats !== '') return markup`<p>Not known. ${caveats}</p>`
  return markup`<p>After the failover, no further partition would be offline or under min ISR.</p>`
}

function failureImpactTable(impacts: readonly BrokerFailureImpact[]): Html {
  const table = (rows: readonly BrokerFailureImpact[]): Html =>
    dataTable<BrokerFailureImpact>(
      'The cost of a broker failure',
      [
        { title: 'Broker', cell: ({ broker }) => `Broker ${broker}` },
        { title: 'Partitions going offline', cell: ({ leaderless }) => numberText(leaderless), isNumber: true },
        {
          title: 'Partitions losing acks=all writes',
          cell: ({ unwritable }) => (unwritable === undefined ? unknownCell : numberText(unwritable)),
          isNumber: true,
        },
      ],
      rows,
    )
  const folded = impacts.slice(maxFailureImpacts)
  const summary = `${count(folded.length, 'broker')} whose failure would cost no more`
  return markup`${table(impacts.slice(0, maxFailureImpacts))}${folded.length > 0 && foldOut('more-failures', summary, table(folded))}`
}
