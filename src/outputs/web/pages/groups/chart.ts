/** Draws a consumer group's lag over time: a small line for the list, and a chart with a scale and the limit. */
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import { records } from '../../../../model/text/text.ts'
import type { LagOverTime } from '../../../../answers/status/groups.ts'
import { keptSamples, sampleIntervalMs, type Trend } from '../../../../answers/status/lag-history.ts'
import { numberText } from '../view-table.ts'

export const historyText = `${(keptSamples * sampleIntervalMs) / 60_000} min`

export const chartCss = `
.chart { width: 7.5rem; height: 1.4rem; vertical-align: middle; margin-right: .5rem; overflow: visible }
.chart path { fill: none; stroke: var(--text); stroke-width: 1.5; stroke-linecap: round; stroke-linejoin: round; vector-effect: non-scaling-stroke }
.chart .axis { stroke: var(--line) }
.chart .limit { stroke: var(--critical); stroke-dasharray: 6 5 }
.trend { white-space: nowrap }
.trend .range { display: block; font-size: .8rem }
.charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(20rem, 100%), 1fr)); gap: 1rem 2rem }
.plot { display: grid; grid-template-columns: auto 1fr; gap: .3rem .5rem; margin-top: .8rem }
.plot .chart { width: 100%; height: 7rem; margin: 0 }
.plot .ends { grid-column: 2 }
.scale { display: flex; flex-direction: column; justify-content: space-between; text-align: right; line-height: 1; margin: -.5em 0 }
`

export function trendCell({ samples, trend }: LagOverTime): Html {
  const peak = peakOf(samples)
  const scale = peak > 0 && markup`<span class="quiet range">scale: 0 to ${numberText(peak)}</span>`
  return markup`<span class="trend">${line(samples, peak, peakText(samples, records))}${trendText(trend)} ${scale}</span>`
}

export function trendText(trend: Trend | undefined): HtmlValue {
  if (trend === undefined) return markup`<span class="quiet">no trend yet</span>`
  const perMinute = trend.direction === 'shrinking' ? -trend.perMinute : trend.perMinute
  const rate = perMinute < 1 ? '' : ` by ${numberText(Math.round(perMinute))}/min`
  switch (trend.direction) {
    case 'growing':
      return `↗ growing${rate}`
    case 'shrinking':
      return `↘ shrinking${rate}`
    case 'steady':
      return markup`<span class="quiet">steady</span>`
    case 'varying':
      return markup`<span class="quiet">no clear trend</span>`
  }
}

const chartHeight = 100

const peakOf = (samples: readonly number[]): number => Math.max(0, ...samples.filter((lag) => !Number.isNaN(lag)))

type Format = (value: number) => string

function peakText(samples: readonly number[], format: Format): string {
  return samples.every(Number.isNaN) ? 'No samples' : `Highest sample: ${format(peakOf(samples))}`
}

/**
 * The limit is drawn only if it is at most this many times the highest sample. A limit of two hours would otherwise
 * flatten the line of a healthy group.
 */
const maxLimitToPeak = 10

export function scaledChart(title: HtmlValue, samples: readonly number[], format: Format, limit = Infinity): Html {
  const peak = Math.max(2, peakOf(samples))
  const isDrawn = limit <= maxLimitToPeak * peak
  const top = 2 * Math.ceil(Math.max(peak, isDrawn ? limit : 0) / 2)
  const across = (value: number): string => `M0 ${heightOf(value, top)}H${samples.length - 1}`
  const marks = markup`<path class="axis" d="${across(top)}${across(top / 2)}"/>${isDrawn && markup`<path class="limit" d="${across(limit)}"/>`}`
  const legend = limit < Infinity && `. Limit: ${format(limit)} (${isDrawn ? 'dashed' : 'above the scale'})`
  return markup`<div><p>${title}</p><p class="quiet">${peakText(samples, format)}${legend}</p>
<div class="plot"><div class="scale quiet">${[top, top / 2, 0].map((value) => markup`<span>${format(value)}</span>`)}</div>
${line(samples, top, peakText(samples, format), marks)}
<p class="ends quiet"><span>${historyText} ago</span><span>now</span></p></div></div>`
}

const heightOf = (value: number, top: number): number => Math.round(chartHeight * (1 - value / Math.max(1, top)))

/** An unknown sample leaves a gap, and a single sample between gaps is a dot. */
function line(samples: readonly number[], top: number, title: string, marks?: Html): Html {
  const points = samples.map((lag, x) => {
    if (Number.isNaN(lag)) return ''
    const point = `${x} ${heightOf(lag, top)}`
    return Number.isNaN(samples[x - 1] ?? Number.NaN) ? `M${point}h0` : `L${point}`
  })
  const width = samples.length - 1
  return markup`<svg class="chart" viewBox="0 0 ${width} ${chartHeight}" preserveAspectRatio="none" role="img"><title>${title}</title><path class="axis" d="M0 ${chartHeight}H${width}"/>${marks}<path d="${points.join('')}"/></svg>`
}
