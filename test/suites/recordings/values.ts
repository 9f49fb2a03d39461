/** Splits JSON and HTML into keyed values, each short enough for one line of a timeline. */
import type { Values } from './timeline.ts'

const maxLineLength = 200
/** A list item is known by the first of these that it has, so that a new item does not rename the others. */
const itemKeys = ['name', 'premise', 'topic', 'id'] as const

export function valuesOf(json: unknown): Values {
  const values = new Map<string, string>()
  const add = (path: string, value: unknown): void => {
    if (value === undefined) return
    const text = typeof value === 'string' ? value : JSON.stringify(value)
    const isLeaf = typeof value !== 'object' || value === null
    if (isLeaf || (path !== '' && (text.length <= maxLineLength || isFlat(value)))) values.set(path, text)
    else if (Array.isArray(value)) for (const [key, item] of keyed(value)) add(`${path}[${key}]`, item)
    else for (const [key, item] of Object.entries(value)) add(`${path}.${key}`, item)
  }
  add('', json)
  return values
}

function isFlat(value: object): boolean {
  return Object.values(value).every((item) => typeof item !== 'object' || item === null)
}

function keyed(items: readonly unknown[]): readonly (readonly [string, unknown])[] {
  const fieldOf = (item: unknown, key: string): unknown => (item as Record<string, unknown> | null)?.[key]
  for (const key of itemKeys) {
    const names = items.map((item) => fieldOf(item, key))
    if (names.every((name) => typeof name === 'string') && new Set(names).size === items.length)
      return names.map((name, index) => [name, items[index]])
  }
  return items.map((item, index) => [`${index}`, item])
}

/** The text of a page, block by block. */
export function blocksOf(html: string): readonly string[] {
  return html
    .replace(/<svg.*?<\/svg>/gs, '')
    .replace(/<span class="nowrap">(:\d+)<\/span>/g, '$1')
    .split(/<\/(?:p|h\d|li|tr|div|section|summary|pre)>/)
    .map((block) => block.replace(/(?:<[^>]*>|\s)+/g, ' ').trim())
    .filter((block) => block !== '')
}
