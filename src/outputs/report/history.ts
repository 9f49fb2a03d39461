/** Shows many incidents at once: as a list, and as a strip with one cell for each of the last 30 days. */
import { markup, type Html } from '../../model/text/html.ts'
import type { Category, Incident } from '../../model/records/incident.ts'
import { count, records } from '../../model/text/text.ts'
import { effectText } from './effects.ts'
import { badgesOf } from './html.ts'
import { sentence } from './sentence.ts'
import {
  categories,
  categoryNameOf,
  impactText,
  isImpactUnknown,
  isWithoutFailover,
  lengthText,
  type ReportOptions,
} from './summary.ts'
import { dateText, dayMs, momentText, utc } from './time.ts'

export interface ListOptions extends ReportOptions {
  /** The address of an incident's report, relative to the page. */
  readonly hrefOf: (incident: Incident) => string
  /** Replaces the sentences on the whole impact, in the list of one topic. */
  readonly noteOf?: (incident: Incident) => string | undefined
}

export interface StripOptions extends Pick<ListOptions, 'hrefOf'> {
  /** The time from which the record of incidents is complete. Only days after it are drawn as free of incidents. */
  readonly recordedSince?: number | undefined
}

/** The number of days in the strip. The state file keeps incidents for just as long. */
export const stripDays = 30

/** The words for the total of each category, the worst category first. */
const totalTexts = new Map<Category, (number: number) => string>([
  ['outage', (number) => count(number, 'outage')],
  ['failover', (number) => count(number, 'routine failover')],
  ['reduced_redundancy', (number) => `${number} with reduced redundancy`],
  ['unconfirmed', (number) => `${number} not confirmed`],
  ['failover_test', (number) => count(number, 'failover test')],
  ['maintenance', (number) => count(number, 'maintenance period')],
])
const worstFirst = [...totalTexts.keys()]

/** One row for each incident, in the given order. Belongs inside an element of the class `ir`. */
export function incidentList(
  incidents: readonly Incident[],
  now: number,
  { hrefOf, noteOf, zone = utc }: ListOptions,
): Html {
  const rows = incidents.map((incident) => {
    const what = markup`<a href="${hrefOf(incident)}">${incident.title}</a><div class="ir-quiet">${sentence(noteOf?.(incident) ?? outcomeOf(incident))}</div>`
    const cost = markup`<span class="ir-quiet">impact</span> <b>${impactText(incident)}</b> <div class="ir-quiet">incident ${lengthText(incident, incident, now)}</div>${incident.isLowerBound && markup` <div class="ir-quiet">(lower bounds)</div>`}`
    return markup`<li${incident.category === 'outage' && markup` class="ir-outage"`}><time>${momentText(incident.from, zone)}</time> <span class="ir-badges">${badgesOf(incident)}</span> <div class="ir-what">${what}</div> <div class="nowrap">${cost}</div></li>\n`
  })
  return markup`<ol class="ir-rows ir-list">\n${rows}</ol>`
}

/** The impact of an incident, in one line. It omits the duration, which is shown beside it. */
export function outcomeOf(incident: Incident): string {
  const { dataLoss, impact } = incident
  const sentences: string[] = []
  if (dataLoss.state === 'lost') {
    sentences.push(dataLoss.records === undefined ? 'Records were lost.' : `${records(dataLoss.records)} lost.`)
  }
  if (impact !== undefined) sentences.push(effectText(incident))
  else if (isImpactUnknown(incident)) sentences.push('Whether clients were affected is not known.')
  else sentences.push('No effect on clients was seen.')
  if (incident.isLowerBound) sentences.push('Partly not observed.')
  return sentences.join(' ')
}

/** Days are UTC days. A day with incidents links to its worst one. */
export function incidentStrip(incidents: readonly Incident[], now: number, options: StripOptions): Html {
  const firstDay = (Math.floor(now / dayMs) - stripDays + 1) * dayMs
  const within = (from: number, until: number): Incident[] =>
    incidents.filter((incident) => incident.from < until && (incident.until ?? now) >= from)
  const cells = Array.from({ length: stripDays }, (_, index) => {
    const day = firstDay + index * dayMs
    return markup`<li>${dayCell(day, within(day, day + dayMs), options)}</li>`
  })
  const caption = markup`<time>${dateText(firstDay, utc)}</time> <span>${totalsOf(within(firstDay, Infinity), options)}</span> <time>today</time>`
  return markup`<figure class="strip"><ol>${cells}</ol><figcaption>${caption}</figcaption></figure>`
}

function dayCell(day: number, incidents: readonly Incident[], { hrefOf, recordedSince }: StripOptions): Html {
  const date = dateText(day, utc)
  const [worst] = incidents.toSorted(
    (a, b) => worstFirst.indexOf(a.category) - worstFirst.indexOf(b.category) || b.impactMs - a.impactMs,
  )
  if (worst === undefined) {
    const isRecorded = recordedSince !== undefined && recordedSince < day + dayMs
    const text = `${date}: ${isRecorded ? 'no incident recorded' : 'no record'}`
    return markup`<span class="strip-${isRecorded ? 'calm' : 'unrecorded'}" role="img" title="${text}"></span>`
  }
  const { tone, symbol } = categories[worst.category]
  const more = incidents.length > 1 ? `, and ${count(incidents.length - 1, 'more incident')}` : ''
  const text = `${date}: ${categoryNameOf(worst)}. ${worst.title}${more}`
  return markup`<a class="strip-${tone}" href="${hrefOf(worst)}" title="${text}" aria-label="${text}">${symbol}</a>`
}

/** Doubles as the legend of the symbols. */
function totalsOf(incidents: readonly Incident[], { recordedSince }: StripOptions): string {
  const totals = [...totalTexts].flatMap(([category, textOf]) => {
    const same = incidents.filter((incident) => incident.category === category)
    const lost = same.filter(isWithoutFailover).length
    const texts = [lost > 0 && `${lost} with a lost quorum`, same.length > lost && textOf(same.length - lost)]
    return texts.flatMap((text) => (text ? [`${categories[category].symbol} ${text}`.replaceAll(' ', '\u00a0')] : []))
  })
  if (totals.length > 0) return totals.join(' · ')
  return `No incident recorded${recordedSince === undefined ? '' : ` since ${momentText(recordedSince, utc)}`}`
}
