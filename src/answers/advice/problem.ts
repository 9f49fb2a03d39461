/** What the next steps are grouped by. */
import type { MigrationProblemName } from '../../engine/questions/migration/problems.ts'
import type { DiskProblem } from '../../engine/subjects/brokers/disk-problem.ts'
import type { QuorumKind } from '../../engine/subjects/quorum/quorum.ts'
import type { KindWith } from '../../engine/tracking/faults/kinds.ts'
import type { UnstableServer } from '../../engine/tracking/faults/unstable.ts'
import type { Step } from '../../wording/step.ts'
import type { Deferral } from './disk-steps.ts'
import type { AnyShownFault } from '../../engine/tracking/faults/faults.ts'

/** One or more faults of a kind, with the steps that fix them. Its wording is in status/problem-text.ts. */
export interface Problem {
  readonly kind: ProblemKind
  /** The brokers that the problem is about. */
  readonly brokers: readonly number[]
  readonly quorum?: QuorumKind
  readonly disk?: DiskProblem
  readonly migration?: MigrationProblemName
  readonly unstable?: UnstableServer
  readonly deferral?: Deferral | undefined
  /** For the kind of a check, which makes one problem of each fault. */
  readonly fault?: AnyShownFault
  readonly steps: readonly Step[]
}

export type ProblemKind = KindWith<{ readonly shows: 'steps' }>
