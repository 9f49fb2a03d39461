/**
 * A finding is one problem on the status page: its severity, its description and what to do. Part of the public JSON.
 */

import type { Problem } from '../advice/next-steps.ts'
import type { Step } from '../advice/recovery.ts'
import type { Sentence } from '../advice/sentences.ts'
import type { FaultKind } from '../../engine/tracking/faults/kinds.ts'
import { severities, type Severity } from '../../engine/records/faults.ts'

export const advisesStart = Symbol('advisesStart')
export const adviceSentences = Symbol('adviceSentences')

export interface Finding {
  readonly severity: Severity
  readonly text: string
  /** Empty if there is nothing to do. */
  readonly advice: string
  /** The heading of the runbook section for this finding. */
  readonly runbook?: string | undefined
  /** Set if the advice begins with the start of a server. The key is a symbol, so that the JSON omits it. */
  readonly [advisesStart]?: true
  /** The parts of `advice`, if steps or other findings may have some of them too. */
  readonly [adviceSentences]?: readonly Sentence[]
}

/** A finding, with what code needs to know about it, so that none has to read its sentences. Not in the JSON. */
export interface TypedFinding extends Finding, Pick<Wording, 'whileServing'> {
  /** Besides the faults there are remarks, errors in the logs, the exporter's state file, and the doubts of `check`. */
  readonly kind: FaultKind | 'remark' | 'logged_error' | 'state_file' | 'doubt'
  readonly problem?: Problem
  /** Set if `text` also counts the partitions of this other outage. */
  readonly alsoCounts?: TypedFinding['kind']
  /** Set if `advice` consists of the sentences for these steps, followed by their caution. */
  readonly steps?: readonly Step[]
}

/** The sentences for faults of one kind. The table of faults has their severity and runbook. */
export interface Wording {
  readonly text: string
  readonly advice?: string
  /** Replaces `text` if no finding is critical or unknown. */
  readonly whileServing?: string
}

export function publicFinding({
  severity,
  text,
  advice,
  runbook,
  steps,
  [adviceSentences]: parts,
}: TypedFinding): Finding {
  return {
    severity,
    text,
    advice,
    runbook,
    ...(parts && advice !== '' && { [adviceSentences]: parts }),
    ...(steps?.[0]?.action === 'start' && { [advisesStart]: true }),
  }
}

export function worstFirst<Each extends Finding>(findings: readonly Each[]): readonly Each[] {
  return findings.toSorted((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity))
}
