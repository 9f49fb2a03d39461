/** The table of the views for groups, risks and the exporter. On a phone, each row becomes a block of labelled values. */
import { markup, type Html, type HtmlValue } from '../../../model/text/html.ts'
import { thousands } from '../../../model/text/text.ts'

export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => HtmlValue
  readonly isNumber?: boolean
  /** On a phone, the cell gets a line of its own and no label. */
  readonly isWide?: boolean
}

export const tableCss = `
.name, .data th, .data td { overflow-wrap: anywhere }
.tally { display: flex; flex-wrap: wrap; gap: .2rem 1.2rem; margin-bottom: .75rem }
.data thead th, .data .number, .data :is(td, td > div) > strong { white-space: nowrap }
.data tbody th { font-weight: 600; min-width: 10rem }
.data .number { padding-right: 1.5rem }
.data tbody tr:last-child > * { border-bottom: 0 }
@media (max-width: 60rem) {
  .data, .data tbody { display: block }
  .data thead { display: none }
  .data tbody tr { display: flex; flex-wrap: wrap; gap: .1rem 1rem; padding: .5rem 0; border-bottom: 1px solid var(--line) }
  .data tbody tr:last-child { border-bottom: 0 }
  .data tbody th, .data td, .data .number { padding: 0; border: 0; text-align: left }
  .data tbody th, .data .line { flex-basis: 100% }
  .data td:empty { display: none }
  .data td[data-label]::before { content: attr(data-label) " "; color: var(--quiet); font-size: .85rem }
}
`

export const unknownCell = markup`<span class="quiet">unknown</span>`

export const numberText = thousands

/** The first column is the heading of its row. `name` is for screen readers. */
export function dataTable<Row>(name: string, columns: readonly Column<Row>[], rows: readonly Row[]): Html {
  const head = columns.map(
    ({ title, isNumber }) => markup`<th scope="col"${isNumber === true && markup` class="number"`}>${title}</th>`,
  )
  const body = rows.map((row) => markup`<tr>${columns.map((column, i) => cellOf(column, row, i === 0))}</tr>\n`)
  return markup`<table class="data" aria-label="${name}"><thead><tr>${head}</tr></thead><tbody>\n${body}</tbody></table>`
}

function cellOf<Row>({ title, cell, isNumber, isWide }: Column<Row>, row: Row, isHeading: boolean): Html {
  if (isHeading) return markup`<th scope="row">${cell(row)}</th>`
  if (isWide === true) return markup`<td class="line">${cell(row)}</td>`
  return markup`<td${isNumber === true && markup` class="number"`} data-label="${title}">${cell(row)}</td>`
}
