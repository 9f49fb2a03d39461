/** Which drills run on which cluster. Each row is one cluster, started once for all of its drills. */

export interface ClusterPlan {
  readonly kafka: string
  readonly drills: readonly string[]
  /** Further flags of `npm run trial -- drill`. */
  readonly flags?: readonly string[]
}

const sessions = (ms: number): readonly string[] => ['--session-timeout', String(ms)]

/** The drill of `npm test`: two brokers are killed. */
export const QUICK: ClusterPlan = { kafka: '3.9.1', drills: ['C'] }

/** `DRILLS=SET npm run suite -- drills`. Each set is a step of .ci/run. Cutting the network or mounting a disk needs root. */
export const SETS: Readonly<Record<string, readonly ClusterPlan[]>> = {
  zookeeper: [{ kafka: '3.9.1', drills: ['E', 'CAUSES', 'MAY-STOP', 'STATE-FILE'] }],
  kraft: [{ kafka: '4.4.0', drills: ['KRAFT-KILL', 'MAY-STOP'] }],
  // The reference test on its own Kafka version. B keeps its 18 s session timeout; most others use less to save time.
  reference: [
    { kafka: '2.6.0', drills: ['B'] },
    { kafka: '2.6.0', drills: ['H', 'I', 'ZOMBIE'], flags: sessions(12_000) },
  ],
  losses: [{ kafka: '3.9.1', drills: ['ELECTION-LOSS', 'FULL-DISK'] }],
  // `npm run trial -- drill degraded` runs these faults on every version, with and without the canary.
  degraded: [{ kafka: '4.4.0', drills: ['HUNG-DISK', 'ISOLATED'], flags: ['--canary', 'on'] }],
  replication: [
    { kafka: '3.9.1', drills: ['NO-FETCH', 'THROTTLE'] },
    { kafka: '4.4.0', drills: ['WRONG-ADDRESS'], flags: ['--canary', 'on'] },
  ],
  ensemble: [
    { kafka: '2.6.0', drills: ['C', 'E-PAUSE'] },
    { kafka: '2.6.0', drills: ['D', 'E', 'F', 'CALM', 'MINISR', 'LATE'], flags: sessions(9000) },
    { kafka: '2.6.0', drills: ['G'], flags: [...sessions(9000), '--whitelist', 'all'] },
  ],
  operations: [{ kafka: '3.9.1', drills: ['PAUSE', 'REASSIGN', 'CHANGES', 'ELECTIONS'] }],
  causes: [
    { kafka: '3.9.1', drills: ['FACT2'] },
    { kafka: '3.9.1', drills: ['WOKEN'] },
    { kafka: '4.4.0', drills: ['CAUSES', 'STATE-FILE'] },
  ],
  controllers: [
    { kafka: '4.4.0', drills: ['KRAFT-PAUSE', 'CALM'] },
    { kafka: '4.4.0', drills: ['KRAFT-CUT'] },
    { kafka: '4.4.0', drills: ['KRAFT-SEPARATE', 'ELECTION-LOSS'] },
    { kafka: '3.9.1', drills: ['KRAFT-SEPARATE'] },
    { kafka: '4.1.1', drills: ['KRAFT-ELR'] },
  ],
  topics: [
    { kafka: '4.4.0', drills: ['TOPIC-OWNER'] },
    { kafka: '3.9.1', drills: ['TOPIC-OWNER'] },
  ],
}
