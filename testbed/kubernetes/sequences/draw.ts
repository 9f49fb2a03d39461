/** What a seed draws. Brokers and exporters are named by position, because their pods and nodes change. */
import { Prng } from '../../helpers/prng.ts'
import type { Timing } from '../fake-kafka.ts'

export type Act =
  | { readonly do: 'drain'; readonly nodeOf: 'broker' | 'exporter'; readonly index: number }
  /** `evict-all` makes one attempt to evict every broker, all at once. */
  | { readonly do: 'evict-all' | 'roll-exporters' }
  | { readonly do: 'delete-broker' | 'unready-broker' | 'delete-exporter' | 'kill-exporter'; readonly index: number }
  /** Cuts an exporter off from the API server. */
  | { readonly do: 'cut-exporter'; readonly index: number; readonly forMs: number }
  /** A PodDisruptionBudget. Without `forMs`, it stays until all drains have ended. */
  | { readonly do: 'budget'; readonly maxUnavailable: number; readonly forMs?: number }
  | { readonly do: 'pause-api-server'; readonly forMs: number }

/** A step does not wait for the end of earlier drains, budgets, cuts and pauses. */
export type Step = Act & { readonly afterMs: number }

export interface Sequence {
  readonly seed: number
  readonly timing: Timing
  readonly steps: readonly Step[]
}

export function drawSequence(seed: number, brokers: number): Sequence {
  const dice = new Prng(seed)
  const broker = () => dice.integer(0, brokers - 1)
  const exporter = () => dice.integer(0, 1)
  const seconds = (min: number, max: number) => dice.integer(min, max) * 1_000

  const drained = dice.shuffled(Array.from({ length: brokers }, (_, index) => index)).slice(0, 2)
  const acts = drained.map((index): Act => ({ do: 'drain', nodeOf: 'broker', index }))
  const sometimes = (probability: number, act: Act): void => {
    if (dice.chance(probability)) acts.push(act)
  }
  sometimes(0.4, { do: 'drain', nodeOf: 'exporter', index: exporter() })
  sometimes(0.5, { do: 'evict-all' })
  sometimes(0.5, { do: 'delete-broker', index: broker() })
  const usualBudget: Act = { do: 'budget', maxUnavailable: 1 }
  if (dice.chance(0.2)) acts.push({ do: 'unready-broker', index: dice.pick(drained) }, usualBudget)
  else sometimes(0.35, dice.pick<Act>([usualBudget, { do: 'budget', maxUnavailable: 0, forMs: seconds(4, 20) }]))
  // Rare, because a pause hits the sequences of all worlds.
  sometimes(0.2, { do: 'pause-api-server', forMs: seconds(1, 12) })
  const index = exporter()
  const mishaps: readonly Act[] = [
    { do: 'kill-exporter', index },
    { do: 'kill-exporter', index },
    { do: 'delete-exporter', index },
    { do: 'roll-exporters' },
    { do: 'cut-exporter', index, forMs: seconds(3, 15) },
  ]
  sometimes(0.85, dice.pick(mishaps))
  const timing = {
    startMs: dice.pick([200, 1_000, 3_000]),
    catchUpMs: dice.pick([500, 2_000, 6_000]),
    shutdownMs: dice.pick([200, 2_000, 7_000]),
  }
  const steps = dice.shuffled(acts).map((act): Step => ({ ...act, afterMs: dice.pick([0, 0, 100, 500, 1_500, 4_000]) }))
  // Shuffling rarely gives this case: a pod is terminating, Kafka still looks healthy, and nobody holds a turn.
  if (dice.chance(0.25))
    steps.unshift(
      { do: 'delete-broker', index: broker(), afterMs: 0 },
      { do: 'evict-all', afterMs: dice.pick([0, 100]) },
    )
  return { seed, timing, steps }
}
