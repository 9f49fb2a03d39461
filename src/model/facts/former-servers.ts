/** Bounds what is remembered about servers that have left. In Kubernetes, each restart can bring a new address. */

/**
 * How many former servers are kept. The most recent ones are kept because a server may be missing from one fact and
 * then return.
 */
export const maxFormerServers = 100

/**
 * Returns the current entries and the newest `maxFormerServers` of the others. `all` must have the oldest entry first.
 */
export function withoutLongGone<Entry>(all: Iterable<Entry>, isCurrent: (entry: Entry) => boolean): readonly Entry[] {
  const entries = [...new Set(all)]
  if (entries.length <= maxFormerServers) return entries
  const longGone = new Set(entries.filter((entry) => !isCurrent(entry)).slice(0, -maxFormerServers))
  return entries.filter((entry) => !longGone.has(entry))
}
