/**
 * The links to the pages of topics and consumer groups. A name goes into the query and not into the path, because
 * browsers and proxies rewrite `..` and slashes there.
 */
import { maxLinkedIdLength } from '../../../model/facts/groups.ts'
import { joinHtml, markup, type Html, type HtmlValue } from '../../../model/text/html.ts'
import { truncate } from '../../../model/text/text.ts'

/** `root` is the relative path to the overview, as in `Links`. */
export function hrefTo(root: string, page: string, query: Readonly<Record<string, string>>): string {
  return `${root}${page}?${new URLSearchParams(query).toString()}`
}

export const topicHref = (topic: string, root: string): string => hrefTo(root, 'topics', { topic })

/** undefined for an id that is too long for a URL, or that the status has shortened. No page exists under such an id. */
export function groupHref(group: string, root: string): string | undefined {
  const isShortened = group.length > 120 && group.endsWith('...')
  return group.length > maxLinkedIdLength || isShortened ? undefined : hrefTo(root, 'groups', { group })
}

export function topicLink(name: string, root: string, text = truncate(name, 249)): Html {
  return markup`<a href="${topicHref(name, root)}">${text}</a>`
}

/** Offers the names that are nearest to an unknown one. */
export function didYouMean(links: readonly HtmlValue[]): HtmlValue {
  if (links.length === 0) return undefined
  const others = links.length > 1 && [joinHtml(links.slice(0, -1), ', '), ' or ']
  return markup` Did you mean ${others}${links.at(-1)}?`
}

export function groupLink(id: string, root: string): HtmlValue {
  const name = id === '' ? '(empty id)' : truncate(id, 120)
  const href = groupHref(id, root)
  return href === undefined ? name : markup`<a href="${href}">${name}</a>`
}
