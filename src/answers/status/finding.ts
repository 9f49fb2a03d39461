/**
 * A finding is one problem on the status page: its severity, its description and what to do. Part of the public JSON.
 */

import { forecastKinds } from '../../engine/tracking/faults/forecasts.ts'
import type { FaultKind } from '../../engine/tracking/faults/kinds.ts'
import { severities, type Severity } from '../../engine/records/faults.ts'
import type { Step } from '../../wording/step.ts'
import type { Wording } from '../../wording/sentences.ts'
import type { Problem } from '../advice/problem.ts'

export interface Finding {
  readonly severity: Severity
  readonly text: string
  /** Empty if there is nothing to do. */
  readonly advice: string
  /** The heading of the runbook section for this finding. */
  readonly runbook?: string | undefined
}

/** A finding with structured details, so that no code has to parse its sentences. The details are not in the JSON. */
export interface TypedFinding extends Finding, Pick<Wording, 'whileServing'> {
  /**
   * The kind of fault, or else a remark, an error in the logs, a problem with the exporter's state file, or an
   * uncertainty of `check` (`doubt`).
   */
  readonly kind: FaultKind | 'remark' | 'unlisted_zookeeper' | 'logged_error' | 'state_file' | 'doubt'
  readonly problem?: Problem
  /** The sentences of a problem's `text`. Figures change with each poll, so the headline leaves them out. */
  readonly parts?: { readonly claim: string; readonly causes: readonly string[]; readonly figures: readonly string[] }
  /** Whether the problem's text may say "Serving": no finding is critical or unknown, and no link loses packets. */
  readonly serves?: boolean
  /** Set if the headline covers this finding: the part of its text that the headline leaves unsaid. */
  readonly rest?: string
  /** Set if `advice` consists of the sentences for these steps, followed by their caution (what not to do). */
  readonly steps?: readonly Step[]
}

export function publicFinding({ severity, text, advice, runbook }: TypedFinding): Finding {
  return { severity, text, advice, runbook }
}

/** Whether a finding is about what is coming. Even a critical one does not affect clients yet. */
export function isForecast({ kind }: TypedFinding): boolean {
  return forecastKinds.some((each) => each === kind)
}

export const isOutage = (finding: TypedFinding): boolean => finding.severity === 'critical' && !isForecast(finding)

export function worstFirst<Each extends Finding>(findings: readonly Each[]): readonly Each[] {
  return findings.toSorted((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity))
}
