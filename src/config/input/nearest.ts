/** Finds the name that a typo most likely stands for. */
import { distance } from 'fastest-levenshtein'

/** The known name with the smallest edit distance; undefined if no name is close. */
export function nearest(unknown: string, known: readonly string[]): string | undefined {
  // Bounds the cost of the edit distance for very long input.
  const typed = unknown.slice(0, 200).toLowerCase()
  const edits = (name: string): number => distance(typed, name.toLowerCase())
  const [best] = [...known].sort((a, b) => edits(a) - edits(b))
  return best !== undefined && edits(best) < Math.max(3, unknown.length / 2) ? best : undefined
}
