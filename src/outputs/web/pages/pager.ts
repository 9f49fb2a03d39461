/** The links below a table that lead to the rest of its rows. */
import type { Paging } from '../../../model/helpers/paging.ts'
import { markup, type HtmlValue } from '../../../model/text/html.ts'
import { thousands } from '../../../model/text/text.ts'

export interface PagerOptions {
  /** The query parameter, if the page has several tables. Default: `page`. */
  readonly key?: string
  /** The id of the table's card, so that the next page opens there. */
  readonly anchor?: string
}

/** The links keep the rest of the query, such as filters and a paused refresh. */
export function pager({ page, pages }: Paging, query: URLSearchParams, options: PagerOptions = {}): HtmlValue {
  if (pages === 1) return undefined
  const { key = 'page', anchor } = options
  const link = (to: number, text: string): HtmlValue => {
    const next = new URLSearchParams(query)
    next.set(key, String(to))
    return markup`<a href="?${next.toString()}${anchor !== undefined && `#${anchor}`}">${text}</a>`
  }
  const back = page > 1 && [page > 2 && link(1, 'First'), link(page - 1, 'Previous')]
  const forward = page < pages && [link(page + 1, 'Next'), page < pages - 1 && link(pages, 'Last')]
  return markup`<p class="pager"><span>${back}</span><span>Page ${thousands(page)} of ${thousands(pages)}</span><span>${forward}</span></p>`
}
