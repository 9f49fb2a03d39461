/** What the checks of an incident's story know of reality. The nights' oracle and the simulator each fill it in. */
import type { Period } from '../periods.ts'

/** A fault or a stop, until its repair. */
export interface Injection extends Period {
  /** `unclean stop`: a stop in which the broker could not hand over. `hidden`: only the exporter is cut off. */
  readonly type:
    | 'kill'
    | 'stop'
    | 'failed start'
    | 'unclean stop'
    | 'pause'
    | 'failed disk'
    | 'hung disk'
    | 'network'
    | 'slow'
    | 'hidden'
    | 'min ISR'
  /** Such as `broker 2` and `voter 2`. A combined node has both names, and a link has both ends. */
  readonly servers: readonly string[]
  /**
   * The time by which the exporter must have seen the fault, if it still lasts. Infinity: the fault may have no
   * symptom.
   */
  readonly shownBy: number
  readonly hasTurn: boolean
}

export interface StoryTruth {
  /** The earliest first. */
  readonly injections: readonly Injection[]
  /**
   * The periods in which a partition failed, and which the exporter must have counted. Each period is of one partition.
   */
  readonly certain: readonly Period[]
  /** The periods in which a partition failed, or in which the exporter may rightly think so. */
  readonly possible: readonly Period[]
}

/** An incident as the product reports it. */
export interface Told extends Period {
  readonly id: string
  readonly kind: string
  readonly title: string
  readonly worst: (Period & { readonly text: string }) | undefined
  readonly impactMs: number
}

export interface Verdict {
  readonly outcome: 'held' | 'violated' | 'undecided'
  readonly text: string
}

export const verdictOf = (holds: boolean, text: string): Verdict => ({ outcome: holds ? 'held' : 'violated', text })
