/** Confluent's observers: replicas that stay outside the ISR by design, as a topic's placement constraints define them. */

export interface ObserverPlacement {
  /** The number of ordinary replicas. The observers follow them in each replica list. */
  readonly replicas: number
  readonly observers: number
  /** The racks of the observers. undefined if they may be in any rack. */
  readonly observerRacks: readonly string[] | undefined
}

interface Constraint {
  readonly count: number
  readonly rack: string | undefined
}

const maxTextLength = 10_000

/** Parses confluent.placement.constraints. Returns undefined if it is unset or invalid, so that every replica counts. */
export function parsePlacement(text: string | undefined): ObserverPlacement | undefined {
  if (text === undefined || text === '' || text.length > maxTextLength) return undefined
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch {
    return undefined
  }
  const replicas = constraintsOf(field(json, 'replicas'))
  const observers = constraintsOf(field(json, 'observers') ?? [])
  if (replicas === undefined || observers === undefined || total(replicas) === 0) return undefined
  const racks = observers.flatMap(({ rack }) => rack ?? [])
  return {
    replicas: total(replicas),
    observers: total(observers),
    observerRacks: racks.length === observers.length ? racks : undefined,
  }
}

/**
 * Returns the observers among a partition's replicas, or none if the replica list does not match the constraints. A
 * mismatch is possible because new constraints take effect only with a reassignment.
 */
export function observersAmong(
  ids: Int32Array,
  { replicas, observers, observerRacks }: ObserverPlacement,
  rackOf: (broker: number) => string | undefined,
): Int32Array {
  const candidates = ids.subarray(replicas, replicas + observers)
  const fits = (id: number): boolean => {
    const rack = rackOf(id)
    return rack === undefined || observerRacks?.includes(rack) !== false
  }
  return candidates.length === observers && candidates.every(fits) ? candidates : new Int32Array()
}

function constraintsOf(list: unknown): readonly Constraint[] | undefined {
  if (!Array.isArray(list)) return undefined
  const constraints = list.flatMap((item: unknown) => {
    const count = field(item, 'count')
    const rack = field(field(item, 'constraints'), 'rack')
    const isCount = typeof count === 'number' && Number.isInteger(count) && count >= 0
    return isCount ? [{ count, rack: typeof rack === 'string' ? rack : undefined }] : []
  })
  return constraints.length === list.length ? constraints : undefined
}

function total(constraints: readonly Constraint[]): number {
  return constraints.reduce((sum, { count }) => sum + count, 0)
}

function field(value: unknown, key: string): unknown {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>)[key] : undefined
}
