/** Draws the faults of an exporter's own connections, for the real trial and for the simulator. */
import type { Prng } from '../../helpers/prng.ts'

/**
 * The faults of a connection. A `slow` response arrives before the probes' deadline, and a `late` one after it. The
 * exporter must count both as responses.
 */
export const faults = ['dropped', 'reset', 'refused', 'slow', 'late'] as const
/** A `voter` is a ZooKeeper server or a controller, and `quorum` is all of them. A `host` has one server of each kind. */
export const targets = ['broker', 'voter', 'host', 'quorum', 'sidecar'] as const

export interface Episode {
  readonly fault: (typeof faults)[number]
  readonly target: (typeof targets)[number]
  readonly node: number
  readonly seconds: number
  /** The delay in each direction, for `slow` and `late`. */
  readonly delayMs: number
}

/**
 * The ranges of an episode's length in seconds: shorter than a session, longer than a session, and long enough for
 * alerts.
 */
const lengths = [
  [5, 15],
  [25, 45],
  [60, 100],
  [60, 100],
] as const

/** Each fault once for each target, in a random order. */
export function drawEpisodes(random: Prng): readonly Episode[] {
  const pairs = faults.flatMap((fault) => targets.map((target) => ({ fault, target })))
  return random.shuffled(pairs).map(({ fault, target }) => {
    const [min, max] = random.pick(lengths)
    const delayMs = fault === 'late' ? random.integer(900, 3_000) : random.integer(100, 450)
    return { fault, target, node: random.integer(1, 3), seconds: random.integer(min, max), delayMs }
  })
}

export function titleOf({ fault, target, node, seconds, delayMs }: Episode): string {
  const delay = fault === 'slow' || fault === 'late' ? ` (${delayMs} ms each way)` : ''
  return `${fault}${delay} to ${target === 'quorum' ? 'all voters' : `${target} ${node}`} for ${seconds} s`
}
