/**
 * States in which brokers respond but do not work, for the tests of the advice and of the status. The verdicts on
 * stalls, degraded brokers and the canary are given directly, because their own tests show how they arise.
 */
import type { State } from '../../src/engine/store.ts'
import type { Degradation, DegradedBroker, DegradedReason } from '../../src/engine/subjects/brokers/degraded.ts'
import type { CanaryCause, CanaryVerdict } from '../../src/engine/subjects/canary/canary.ts'
import { writeStates } from '../../src/engine/subjects/partitions/health.ts'
import { judgeMargins } from '../../src/engine/subjects/redundancy/margins.ts'
import { judgeReplicas } from '../../src/engine/subjects/redundancy/replicas.ts'
import { brokerDetailsOf } from '../../src/engine/judgement.ts'
import type { TestStore } from '../../testbed/scenes/state.ts'

export interface Symptoms extends Partial<Omit<Degradation, 'brokers'>> {
  /** The rows of the stalled partitions. */
  readonly stalled?: readonly number[]
  readonly degraded?: Readonly<Record<number, DegradedReason>>
  readonly details?: Partial<DegradedBroker>
  readonly verified?: readonly number[]
  readonly uncovered?: readonly number[]
  readonly failing?: Readonly<Record<number, CanaryCause>>
  /** The followers for which the canary's failing writes wait. */
  readonly followers?: readonly number[]
  /** How long ago the symptoms began. */
  readonly ageMs?: number
}

export function withSymptoms({ state }: TestStore, symptoms: Symptoms): State {
  const {
    stalled = [],
    degraded = {},
    details,
    verified,
    uncovered = [],
    failing,
    followers = [],
    ageMs = 0,
    ...rest
  } = symptoms
  const layout = state.history.partitions?.partitions.layout
  if (layout === undefined) throw new Error('the store has no topology')
  const since = state.at.wall - ageMs
  const brokers = new Map(
    Object.entries(degraded).map(([id, reason]) => [Number(id), { reason, since, partitions: 2, ...details }]),
  )
  const degradation: Degradation = {
    links: [],
    replicas: [],
    catchUp: new Map(),
    throttle: undefined,
    ...rest,
    brokers,
  }
  const canary: CanaryVerdict | undefined = (verified ?? failing) && {
    topic: 'canary',
    verified: verified ?? [],
    failing: new Map(Object.entries(failing ?? {}).map(([id, cause]) => [Number(id), { cause, followers, since }])),
    slow: new Map(),
    uncovered,
    setupProblem: undefined,
  }
  const stalls = { layout, rows: Int32Array.from(stalled), since: Float64Array.from(stalled, () => since) }
  const { health, partitions, failsOver } = state.judgement
  const writes = health?.writes.map((is, row) => (stalled.includes(row) ? Math.max(is, writeStates.stalled) : is))
  const judgement = {
    ...state.judgement,
    stalls,
    degradation,
    canary,
    health: health && writes && { ...health, writes },
  }
  const standings = brokerDetailsOf(state.view, state.history, judgement, state.at)
  const replicas = partitions && judgeReplicas(partitions, { brokers: standings, degradation })
  const margins = judgement.margins && replicas && judgeMargins(replicas, failsOver, new Set())
  return { ...state, judgement: { ...judgement, brokers: standings, replicas, margins } }
}
