/** The first cards of the view of risks: what is coming, soonest first. */
import { markup, type Html, type HtmlValue } from '../../../model/text/html.ts'
import { count } from '../../../model/text/text.ts'
import { timeLeftText, type ForecastStatus } from '../../../answers/risks/forecasts.ts'
import type { RiskReport } from '../../../answers/risks/report.ts'
import { sentence } from '../../report/sentence.ts'

export function forecastCards({ forecasts, moreForecasts }: RiskReport): HtmlValue {
  return [
    forecasts.map(forecastCard),
    moreForecasts > 0 && markup`<p class="quiet">Not shown: ${count(moreForecasts, 'later problem')}.</p>`,
  ]
}

function forecastCard(forecast: ForecastStatus): Html {
  const { severity, text, advice } = forecast
  return markup`<section class="card risk ${severity === 'note' ? 'unknown' : severity}">
<p><span class="badge">${timeLeftText(forecast)}</span> ${sentence(text)}</p>
${advice !== '' && markup`<p>${sentence(advice)}</p>`}
</section>\n`
}
