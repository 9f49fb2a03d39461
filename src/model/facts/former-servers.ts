/** Bounds what is remembered about servers that have left. In Kubernetes, each restart can bring a new address. */

/** A server may be missing from one fact and return, so the most recent ones are kept. */
export const maxFormerServers = 100

/** `all` has the oldest entry first. */
export function withoutLongGone<Entry>(all: Iterable<Entry>, isCurrent: (entry: Entry) => boolean): readonly Entry[] {
  const entries = [...new Set(all)]
  if (entries.length <= maxFormerServers) return entries
  const longGone = new Set(entries.filter((entry) => !isCurrent(entry)).slice(0, -maxFormerServers))
  return entries.filter((entry) => !longGone.has(entry))
}
