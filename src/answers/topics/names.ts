/** Finds names by a part of them, and the names that are nearest to a mistyped one. Both ignore case. */
import { distance } from 'fastest-levenshtein'

/**
 * The items whose name contains each word of `text`, in any order. An exact match comes first, then the names that
 * begin with the text, then the others.
 */
export function matching<Item>(items: readonly Item[], nameOf: (item: Item) => string, text: string): readonly Item[] {
  const part = text.toLowerCase()
  const words = part.split(/\s+/)
  const [exact, beginning, others]: [Item[], Item[], Item[]] = [[], [], []]
  for (const item of items) {
    const name = nameOf(item).toLowerCase()
    if (words.every((word) => name.includes(word)))
      (name === part ? exact : name.startsWith(part) ? beginning : others).push(item)
  }
  return [...exact, ...beginning, ...others]
}

const maxNearest = 5
/** Kafka's longest topic name. Comparing two names takes time in proportion to both lengths. */
const maxComparedLength = 249

/** Leaves out the common prefix, which needs no edit. Topic names often share a long one. */
function editDistance(a: string, b: string): number {
  let start = 0
  while (start < a.length && a.charCodeAt(start) === b.charCodeAt(start)) start++
  return distance(a.slice(start), b.slice(start))
}

/** The names that contain `typed`, or that differ from it in at most a third of its characters. The nearest first. */
export function nearestNames(
  names: readonly string[],
  typed: string,
  isWanted: (name: string) => boolean = () => true,
): readonly string[] {
  const wanted = typed.trim().toLowerCase()
  if (wanted === '' || wanted.length > maxComparedLength) return []
  const maxEdits = Math.max(2, Math.floor(wanted.length / 3))
  const near = names.flatMap((name) => {
    const candidate = name.toLowerCase()
    const extra = Math.abs(candidate.length - wanted.length)
    if (candidate.includes(wanted)) return [{ name, edits: extra }]
    const edits = extra > maxEdits ? extra : editDistance(wanted, candidate)
    return edits <= maxEdits ? [{ name, edits }] : []
  })
  return near
    .filter(({ name }) => isWanted(name))
    .sort((a, b) => a.edits - b.edits)
    .slice(0, maxNearest)
    .map(({ name }) => name)
}
