/**
 * Splits a coordinator's groups into OffsetFetch requests. A broker allocates about 200 bytes for each offset in a
 * response, which is more than it needs to store the offset. So a request is limited by its offsets, and not only by
 * its groups.
 */

/** A broker allocates about 10 MB for a response with this many offsets. */
const maxOffsetsPerRequest = 50_000
/** The number of offsets that is assumed for a group until its first response. */
const assumedOffsets = 250

export class OffsetBatches {
  /** Group id -> the number of offsets in its last response. */
  readonly #counts = new Map<string, number>()

  note(group: string, offsets: number): void {
    this.#counts.set(group, offsets)
  }

  /** Keeps the order of `groups`, and forgets all other groups. A group above the limit gets a request of its own. */
  split(groups: readonly string[], maxGroups: number): readonly (readonly string[])[] {
    const wanted = new Set(groups)
    for (const group of this.#counts.keys()) if (!wanted.has(group)) this.#counts.delete(group)
    const batches: string[][] = []
    let total = 0
    for (const group of groups) {
      const offsets = this.#counts.get(group) ?? assumedOffsets
      const last = batches.at(-1)
      if (last !== undefined && last.length < maxGroups && total + offsets <= maxOffsetsPerRequest) {
        last.push(group)
        total += offsets
      } else {
        batches.push([group])
        total = offsets
      }
    }
    return batches
  }
}
