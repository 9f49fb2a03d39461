/** Which drills run on which cluster. Each row is one cluster, started once for all of its drills. */

export interface ClusterPlan {
  readonly kafka: string
  readonly drills: readonly string[]
  /** Further flags of `npm run trial -- drill`. */
  readonly flags?: readonly string[]
}

const sessions = (ms: number): readonly string[] => ['--session-timeout', String(ms)]

/** The drill of `npm test`: two brokers are killed. */
export const QUICK: readonly ClusterPlan[] = [{ kafka: '3.9.1', drills: ['C'] }]

/** The drills that every change must pass. `npm test` runs them with `DRILLS=gate`. */
export const GATE: readonly ClusterPlan[] = [
  { kafka: '3.9.1', drills: ['C', 'E', 'CAUSES', 'MAY-STOP', 'STATE-FILE', 'ELECTION-LOSS'] },
  { kafka: '4.4.0', drills: ['KRAFT-KILL', 'CAUSES', 'MAY-STOP', 'STATE-FILE'] },
]

/** The remaining drills, for `npm run suite -- drills`. Those that cut the network or mount a disk fail without root. */
export const OTHERS: readonly ClusterPlan[] = [
  // The reference test on its own Kafka version. A to C keep its 18 s session timeout; most others use less to save time.
  { kafka: '2.6.0', drills: ['A', 'B', 'C'] },
  {
    kafka: '2.6.0',
    drills: ['D', 'E', 'F', 'CALM', 'MINISR', 'TOTAL', 'NOZK-LATE', 'LATE'],
    flags: sessions(9000),
  },
  { kafka: '2.6.0', drills: ['E-PAUSE'] },
  { kafka: '2.6.0', drills: ['G'], flags: [...sessions(9000), '--whitelist', 'default'] },
  { kafka: '2.6.0', drills: ['H', 'I', 'ZOMBIE'], flags: sessions(12_000) },

  { kafka: '3.9.1', drills: ['PAUSE', 'PAUSE-KILL', 'ROLLING', 'REASSIGN', 'CHANGES', 'ELECTIONS'] },
  { kafka: '3.9.1', drills: ['CAUSES-ZOOKEEPER', 'CAUSES-JOINED', 'OUTAGE-COST', 'FULL-DISK'] },
  { kafka: '3.9.1', drills: ['NOZK-CONFIGS', 'NOZK-MANY', 'FACT2'] },
  { kafka: '3.9.1', drills: ['WOKEN'] },
  { kafka: '3.9.1', drills: ['CAUSES-NODES'] },

  { kafka: '4.4.0', drills: ['KRAFT-PAUSE', 'CALM'] },
  { kafka: '4.4.0', drills: ['KRAFT-CUT'] },
  { kafka: '4.4.0', drills: ['KRAFT-BROKER-ONLY', 'ELECTION-LOSS'] },
  { kafka: '4.1.1', drills: ['KRAFT-ELR'] },
  { kafka: '3.9.1', drills: ['KRAFT-SEPARATE'] },

  // Each fault once. `npm run trial -- drill degraded` runs them on every version, with and without the canary.
  { kafka: '3.9.1', drills: ['NO-FETCH', 'THROTTLE'] },
  { kafka: '4.4.0', drills: ['HUNG-DISK', 'ISOLATED', 'WRONG-ADDRESS'], flags: ['--canary', 'on'] },
]
