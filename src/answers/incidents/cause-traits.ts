/** What the search for an incident's causes, and its story, need to know about a kind of cause. */

/**
 * How much a suspect says, the least first. Of two that begin together, the one that says more is the cause.
 * - `unspecific`: almost any fault brings it about.
 * - `link`: one server does not fetch from another, and either may be at fault.
 * - `symptom`, `degraded`, `diagnosis`: the exporter infers it from how the cluster behaves.
 * - `observed`: the exporter saw the fault itself.
 */
export const evidenceRanks = ['unspecific', 'link', 'symptom', 'degraded', 'diagnosis', 'observed'] as const

/** The states that a story names as the result of a cause. */
export type ConsequenceKind = 'quorum_lost' | 'under_min_isr' | 'all_brokers_down'

export interface CauseTraits {
  readonly evidence: (typeof evidenceRanks)[number]
  /** A clause that can follow "It ended when". */
  readonly ended: (servers: string) => string
  readonly about?: 'lost_server' | 'disk' | 'certificate' | 'setting' | 'replication'
  /** Connections stay open, so a client learns of the new leader only when its request times out. */
  readonly isSilent?: true
  /** What fails although partitions stay available over open connections. */
  readonly blocks?: 'new connections' | 'new TLS connections'
  /** Where to look, if the cause names only what was seen from outside. */
  readonly typicalOf?: string
  /** The clause of the cause already says this. */
  readonly implies?: ConsequenceKind
}

export const workedAgain = (servers: string): string => `${servers} worked normally again`
