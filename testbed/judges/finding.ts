/** The result of checking one statement of the exporter against what really happened. */

/** `analyze` makes these statements too. */
export const INCIDENT_STATEMENTS = ['incident', 'unwritable time'] as const

export const STORY_STATEMENTS = ['first cause', 'maintenance', 'worst moment', 'impact sum', 'link'] as const

export const STATEMENTS = [
  'yes',
  'no',
  'next steps',
  'election loss',
  'data loss',
  'critical',
  'impact',
  'alert is true',
  'alert comes',
  'alert resolves',
  'alarm under load',
  'serving',
  'agreement',
  'ending',
  'named broker',
  'canary topic',
  'leftover',
  ...INCIDENT_STATEMENTS,
  ...STORY_STATEMENTS,
] as const

export type Statement = (typeof STATEMENTS)[number]

export interface Finding {
  readonly statement: Statement
  /**
   * `undecided`: the statement could not be checked. For example, the machine was starved of CPU, or no advice could
   * have changed what Kafka did.
   */
  readonly outcome: 'held' | 'violated' | 'undecided'
  readonly at: number
  readonly text: string
  /** The same for all objections with the same symptom, so it names no broker, partition or time. */
  readonly kind?: string
}

/** Returns one function per outcome. Each function creates a finding for this statement and this time. */
export function about(statement: Statement, at: number): Record<Finding['outcome'], (text: string) => Finding> {
  return {
    held: (text) => ({ statement, outcome: 'held', at, text }),
    violated: (text) => ({ statement, outcome: 'violated', at, text }),
    undecided: (text) => ({ statement, outcome: 'undecided', at, text }),
  }
}

/** A violation, unless there is a doubt that the exporter is to blame. */
export function objection(statement: Statement, at: number, kind: string, text: string, doubt?: string): Finding {
  const { violated, undecided } = about(statement, at)
  return { ...(doubt === undefined ? violated(text) : undecided(`${text}; ${doubt}`)), kind }
}

/** The first of the findings with the worst outcome, if there is any. */
export function worstOf(findings: readonly Finding[]): Finding[] {
  const withOutcome = (wanted: Finding['outcome']) => findings.find(({ outcome }) => outcome === wanted)
  return [withOutcome('violated') ?? withOutcome('undecided') ?? findings.slice(0, 1)].flat()
}
