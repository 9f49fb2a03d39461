/** The first cards of the view of risks: what is coming, soonest first, with a plot of each disk's free space. */
import { markup, type Html, type HtmlValue } from '../../../model/text/html.ts'
import { bytesText, count, durationText } from '../../../model/text/text.ts'
import { timeLeftText, type ForecastStatus } from '../../../answers/risks/forecasts.ts'
import type { RiskReport } from '../../../answers/risks/report.ts'
import { sentence } from '../../report/sentence.ts'
import type { Links } from './layout.ts'
import { prose } from './prose.ts'

export const forecastCss = `
.forecast { display: flex; flex-wrap: wrap; align-items: start; gap: 0 1.5rem }
.forecast > div { flex: 1 1 22rem; min-width: 0; overflow-wrap: anywhere }
.forecast figure { flex: 0 1 19rem; margin: .4rem 0; font-size: .8rem; color: var(--quiet) }
.forecast svg { display: block; width: 100%; height: 4.5rem; margin: .2rem 0; overflow: visible }
.forecast path { fill: none; stroke: var(--text); stroke-width: 2; stroke-linejoin: round; vector-effect: non-scaling-stroke }
.forecast .axis { stroke: var(--line); stroke-width: 1 }
.forecast .ahead { stroke: var(--state); stroke-dasharray: 5 4 }
.forecast .span { display: flex; justify-content: space-between; margin: 0 }
`

export function forecastCards({ forecasts, moreForecasts }: RiskReport, links: Links): HtmlValue {
  const isFirstOfKind = (forecast: ForecastStatus): boolean =>
    forecasts.find(({ runbook }) => runbook === forecast.runbook) === forecast
  return [
    forecasts.map((forecast, i) => forecastCard(forecast, isFirstOfKind(forecast), `forecast-${i}`, links)),
    moreForecasts > 0 && markup`<p class="quiet">Not shown: ${count(moreForecasts, 'later problem')}.</p>`,
  ]
}

/** Problems of one kind have much the same advice, so only the first shows it unasked. */
function forecastCard(forecast: ForecastStatus, showsAdvice: boolean, id: string, links: Links): Html {
  const { severity, text, advice } = forecast
  const todo = markup`<p>${sentence(advice)}</p>`
  return markup`<section class="card risk forecast ${severity === 'note' ? 'unknown' : severity}">
<div><p><span class="badge">${timeLeftText(forecast)}</span> <strong>${prose(text, links)}</strong></p>
${advice !== '' && (showsAdvice ? todo : markup`<details id="${id}"><summary>What to do</summary>${todo}</details>`)}</div>
${freeSpacePlot(forecast)}
</section>\n`
}

/** The side of the plot's square coordinate system. The style sheet stretches it. */
const side = 200

function freeSpacePlot({ freeSpace = [], secondsLeft }: ForecastStatus): HtmlValue {
  const [first, last] = [freeSpace[0], freeSpace.at(-1)]
  if (first === undefined || last === undefined || first.secondsAgo === last.secondsAgo) return undefined
  const top = Math.max(1, ...freeSpace.map(({ bytes }) => bytes))
  const xOf = (secondsAgo: number): number =>
    Math.round((side * (first.secondsAgo - secondsAgo)) / (first.secondsAgo + (secondsLeft ?? 0)))
  const pointOf = ({ secondsAgo, bytes }: typeof first): string =>
    `${xOf(secondsAgo)} ${Math.round(side * (1 - bytes / top))}`
  const end = secondsLeft === undefined ? 'now' : `full ${timeLeftText({ secondsLeft })}`
  const title = `Free space: ${bytesText(first.bytes)} ${durationText(first.secondsAgo)} ago, ${bytesText(last.bytes)} now`
  const ahead = secondsLeft !== undefined && markup`<path class="ahead" d="M${pointOf(last)}L${side} ${side}"/>`
  return markup`<figure><figcaption>Free space, 0 to ${bytesText(top)}${ahead && '. Dashed: forecast'}</figcaption>
<svg viewBox="0 0 ${side} ${side}" preserveAspectRatio="none" role="img"><title>${title}</title><path class="axis" d="M0 0V${side}H${side}M${xOf(0)} 0V${side}"/><path d="M${freeSpace.map(pointOf).join('L')}"/>${ahead}</svg>
<p class="span"><span>${durationText(first.secondsAgo)} ago</span><span>${end}</span></p></figure>`
}
