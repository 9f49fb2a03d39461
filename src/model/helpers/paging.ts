/** Cuts a long list into pages. */

export interface Paging {
  /** From 1. */
  readonly page: number
  readonly pages: number
  /** The indexes of the page's items: from `start` up to, but not including, `end`. */
  readonly start: number
  readonly end: number
  readonly total: number
}

export interface Paged<Item> extends Paging {
  readonly items: readonly Item[]
}

/** `wanted` is a query parameter. Anything but a number gives the first page, and too high a number the last. */
export function pagingOf(total: number, perPage: number, wanted: string | null): Paging {
  const pages = Math.max(1, Math.ceil(total / perPage))
  const page = Math.min(pages, Math.max(1, Math.trunc(Number(wanted)) || 1))
  return { page, pages, start: (page - 1) * perPage, end: Math.min(total, page * perPage), total }
}

export function pageOf<Item>(items: readonly Item[], perPage: number, wanted: string | null): Paged<Item> {
  const paging = pagingOf(items.length, perPage, wanted)
  return { ...paging, items: items.slice(paging.start, paging.end) }
}
