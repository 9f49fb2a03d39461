/** What the search for an incident's causes, and its story, need to know about a kind of cause. */

/**
 * The strength of the evidence for a candidate cause, the weakest first. Of two candidates that begin together, the one
 * with the stronger evidence is the cause.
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
  /** The faults that typically look like this. Set if the cause names only what was seen from outside. */
  readonly typicalOf?: string
  /** A consequence that the cause's own clause already states, so that the story does not repeat it. */
  readonly implies?: ConsequenceKind
}

export const workedAgain = (servers: string): string => `${servers} worked normally again`
