/** The cells that the list of consumer groups and the page of one group share. */
import type { GroupLimit } from '../../../../model/settings/group-limits.ts'
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import { atLeastText, durationText } from '../../../../model/text/text.ts'
import { limitText } from '../../../../wording/group-diagnosis.ts'
import { labelsOf, type GroupLevel, type Lag } from '../../../../answers/status/groups.ts'
import { symbolOf } from '../layout.ts'
import { numberText, unknownCell, type Column } from '../view-table.ts'

export function levelSymbol(level: GroupLevel): Html {
  return level === 'idle' ? markup`<span class="symbol unknown" aria-hidden="true">○</span>` : symbolOf(level)
}

export function stateLabel(level: GroupLevel, label: string): Html {
  return markup`${levelSymbol(level)} <strong class="${level === 'idle' ? 'unknown' : level}">${label}</strong>`
}

type Format = (value: number) => string

const atLeastRecords: Format = (records) => `at least ${numberText(records)}`

export const lagColumns: readonly Column<{ readonly lag: Lag }>[] = [
  {
    title: 'Lag (records)',
    cell: ({ lag }) => lagCell(lag.records, lag.isPartial, numberText, atLeastRecords),
    isNumber: true,
  },
  {
    title: 'Age',
    cell: ({ lag }) => lagCell(lag.seconds, lag.isAgePartial, durationText, atLeastText),
    isNumber: true,
  },
]

function lagCell(value: number | undefined, isPartial: boolean, exact: Format, atLeast: Format): HtmlValue {
  if (value === undefined || (isPartial && value === 0)) return unknownCell
  return isPartial ? atLeast(value) : exact(value)
}

export function limitCell(limits: readonly GroupLimit[], isOver: boolean): Html {
  const texts = limits.map(
    (limit) =>
      markup`<span class="whole">${limitText(limit)}${limit.entry > 0 && markup` <span class="quiet">(entry ${limit.entry})</span>`}</span> `,
  )
  return markup`${texts}${isOver && markup`<strong class="whole warning">exceeded</strong>`}`
}

/** Each label links to the list of its groups. */
export function labelLinks(limits: readonly GroupLimit[], root: string): readonly Html[] {
  return labelsOf(limits)
    .map((label) => label.join('='))
    .map((label) => markup`<a href="${root}groups?${new URLSearchParams({ label }).toString()}">${label}</a> `)
}
