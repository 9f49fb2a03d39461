/**
 * The exporter's time limits, and the tolerances of the invariants. None may be raised to make a story pass.
 * test/suites/simulator/detection.long.test.ts asserts the detection times.
 */

export const bounds = {
  /** Time to detect a broker's exit. Its port refuses the next probe, so no deadline has to pass. */
  exitMs: 1_000,
  /** How long before a leak has filled a heap the status must warn, even if the leak takes only a minute. */
  heapNoticeMs: 10_000,
  /** Time until the status shows a change of a heap: a few collections, a reading of the GC log, and a poll. */
  heapMs: 30_000,
  /** Time until the status shows a change of the open files: a search for the process, a count, and a poll. */
  openFilesMs: 40_000,
  /** The interval at which a broker's process is read from its host. The cause of an exit may take that long to show. */
  hostPollMs: 5_000,
  /** A leak that has lasted `afterMs` must page `noticeMs` before the limit. A young leak needs a trend first. */
  leakNotices: [
    { afterMs: 120_000, noticeMs: 60_000 },
    { afterMs: 400_000, noticeMs: 480_000 },
  ],
  /** Time until a flood pages: the 6 minutes of a trend, a poll of the disks, and the alert's wait. */
  diskTrendMs: 480_000,
  /**
   * Time to detect that a broker responds again. No socket event announces this, and a broker is probed once a second
   * at calm pace.
   */
  returnMs: 1_500,
  /** Time until a log line shows in the outputs: one poll of the logs, and one of the broker that wrote the line. */
  logLineMs: 2_000,
  /**
   * How long a process may still respond after its own fatal log line. Only a later response shows that a second
   * process wrote the line.
   */
  shutdownMs: 10_000,
  /**
   * Time to detect that Kafka has elected a leader after a broker failure, or has found none. The failure has already
   * started the alert pace.
   */
  leaderMs: 1_000,
  /**
   * Time to detect a ZooKeeper server's exit, whether or not the quorum survives. The closed socket triggers a poll.
   */
  voterMs: 2_000,
  /** Time to detect a paused or cut-off broker: up to 1 s until its next probe, and then two deadlines of 1.5 s. */
  silenceMs: 5_000,
  /**
   * Time to detect that the quorum is back: one calm poll and a second for the election. No other recovery may take
   * longer to show.
   */
  recoveryMs: 6_000,
  /**
   * Time to detect the loss of a KRaft quorum, or of any quorum whose servers become unresponsive: one calm poll, and
   * then two missed deadlines.
   */
  quorumMs: 8_000,
  /**
   * Time to detect the loss of a KRaft quorum if the exporter can ask only brokers: one calm poll, and then 30 s
   * without a response, because a broker also holds the request during an election.
   */
  forwardedQuorumMs: 36_000,
  /**
   * Time to detect the loss of a ZooKeeper quorum whose addresses the exporter lacks. ZooKeeper is then tested every 15
   * s (src/engine/questions/quorum/proof.ts), and a poll may come just too early.
   */
  unwatchedQuorumMs: 30_000,
  /**
   * Time to detect failing writes at a leader that still appends: one calm poll of the offsets, and the polls that
   * confirm the stall.
   */
  stallMs: 10_000,
  /** Time for the canary to detect failing writes at a leader: it writes every second, with a deadline of up to 3 s. */
  canaryMs: 5_000,
  /**
   * Time to name the cause of failing writes. Some causes differ only after an ISR shrink, which takes Kafka up to 45
   * s.
   */
  causeMs: 55_000,
  /** src/answers/incidents/cause-rules.ts: replication may take this long to resume after a failed disk. */
  resumeMs: 20_000,
  /** Time to detect a failed disk that took no replica offline: one poll of the disks at alert pace, with its deadline. */
  diskPollMs: 25_000,
  /** After an unclean exit, clients recover within the session timeout plus this: an election, and their own retries. */
  afterSessionMs: 9_000,
  /** An incident ends this soon after the recovery. It stays open for a while, so that a relapse belongs to it. */
  incidentEndMs: 15_000,
  /** A topic's time without writes is within 3 s or 5 % of the producer's, because polls date both of its ends. */
  durationMs: 3_000,
  durationShare: 0.05,
  /** A stall is first seen up to one calm poll of the offsets after it began. */
  stallStartMs: 5_000,
  /**
   * How long a restart may cause the level `critical`: the broker's socket closes before the new leaders have been
   * read.
   */
  stopMs: 1_000,
  /** From a start without metadata until KafkaHaBlind fires: 15 s for the first reading, and its wait of 75 s. */
  blindPageMs: 90_000,
  /** A change that closes no socket, such as a preferred election, shows at the next calm poll. */
  calmPollMs: 5_000,
  /** The calm interval of the source `groups`, and for how long its fact is valid. */
  groupsPollMs: 15_000,
  groupsMaxAgeMs: 45_000,
  /** src/engine/pace.ts: the polls are calm again this long after the last change, even in an outage. */
  alertPaceMs: 60_000,
  /**
   * The default waits in src/engine/tracking/faults/kinds.ts, by the way in which writes fail. Of two waits, the longer
   * one.
   */
  alertWaitMs: { offline: 120_000, leader_down: 30_000, leader_hung: 45_000, stalled: 45_000, rejected: 60_000 },
  /** The exporter evaluates its direct alerts every 5 s, so they may trail the status by that much. */
  alertTickMs: 6_000,
  /** docs/alerts.md: an alert resolves this long after its condition has ended. */
  alertOutlastsMs: 75_000,
  /** Decision 0036: a fault that is seen before and after a gap of up to this length counts through the gap. */
  bridgedGapMs: 60_000,
  /** Faults this close may be reported in either order, because the sources that see them poll at different moments. */
  togetherMs: 2_000,
  /** A reading may be this old, plus `slowRoundTrips` times the time that a slow broker needs for each request. */
  maxAgeMs: 15_000,
  slowRoundTrips: 8,
  /** A slow broker's silence shows after this many of its response times. */
  silentRoundTrips: 2,
  /** docs/topics/broker-threads.md: the request handlers that one fault may cost a broker. */
  handlers: 3,
  /** The same page: the time until all values are fresh after a fault that closed connections, and after any other. */
  freshAfterCloseMs: 70_000,
  freshAfterLossMs: 360_000,
  /** Reports print whole seconds, so two figures for the same time may differ by that much. */
  roundingMs: 1_000,
} as const
