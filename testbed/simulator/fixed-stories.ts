/**
 * Regression stories. A comment in the past tense says what the exporter once got wrong in that story. `npm run trial
 * -- simulate --trace NAME` shows one second by second.
 */
import { stopStories } from './stop-stories.ts'
import type { Story } from './story.ts'
import { reportStories } from './report-stories.ts'
import { requestStories } from './request-stories.ts'
import { startStories } from './start-stories.ts'
import { variedStories } from './varied-stories.ts'

const orders = (replicas: string, minIsr: number) => [{ name: 'orders', replicas, minIsr }]

export const fixedStories: Readonly<Record<string, Story>> = {
  /** The report gave a few seconds without a leader as the worst moment, instead of the minute without any write. */
  'second-crash-stops-all-writes': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('123 231 312', 2) },
    acts: [
      { after: 4, do: 'kill', broker: 1 },
      { after: 30, do: 'kill', broker: 2 },
      { after: 55, do: 'wait' },
    ],
  },
  /** The disk's failure was dated back to the first symptom of the other broker. */
  'disk-fails-after-isolation': {
    setup: {
      mode: 'elr',
      brokers: 3,
      topics: orders('321 123 213', 1),
      racks: 2,
      canary: true,
      answersLate: true,
      timing: 759,
    },
    acts: [
      { after: 6, do: 'isolate', broker: 1 },
      { after: 16, do: 'fail-disk', broker: 2 },
      { after: 2, do: 'follow-steps' },
      { after: 24, do: 'wait' },
    ],
  },
  /** The failover counted a second in which only the canary's writes failed. */
  'canary-recovers-last': {
    setup: { mode: 'zookeeper', brokers: 3, topics: orders('231 321 132', 2), canary: true, timing: 244 },
    acts: [
      { after: 7, do: 'kill', broker: 1 },
      { after: 0, do: 'fail-disk', broker: 3 },
      { after: 5, do: 'stop', broker: 1 },
      { after: 10, do: 'heal' },
      { after: 25, do: 'wait' },
    ],
  },
  /** A session that expired 3.6 s after the first unanswered probe counted as a clean stop. */
  'pause-with-early-expiry': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: orders('321 213 132', 2),
      shortTimeouts: true,
      allowsOnlySrvr: true,
      timing: 512,
    },
    acts: [
      { after: 5, do: 'block-fetches', broker: 3 },
      { after: 10, do: 'pause', broker: 3 },
      { after: 8, do: 'wait' },
    ],
  },
  /** The first failover kept the cost of a later failure, although that was refuted. */
  'hidden-just-after-a-restart': {
    setup: {
      mode: 'kraft',
      brokers: 3,
      topics: orders('32 21 12', 2),
      racks: 2,
      shortTimeouts: true,
      answersLate: true,
      timing: 49,
    },
    acts: [
      { after: 4, do: 'delay-metadata', seconds: 11 },
      { after: 0, do: 'stop', broker: 3 },
      { after: 3, do: 'start', broker: 3 },
      { after: 5, do: 'restart-exporter', downSeconds: 3, keepsState: true },
      { after: 6, do: 'hide', broker: 3 },
      { after: 10, do: 'wait' },
    ],
  },
  /** The first line counted the canary's partitions, and said "8 of 5 partitions". */
  'hung-disk-stalls-every-topic': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: [...orders('321 231 132', 2), { name: 'payments', replicas: '123 231', minIsr: 3 }],
      canary: true,
      timing: 527,
    },
    acts: [
      { after: 7, do: 'hang-disk', broker: 1 },
      { after: 8, do: 'wait' },
    ],
  },
  /** The downtime counter included the pause, but no incident did. */
  'brief-pause': {
    setup: { mode: 'elr', brokers: 3, topics: orders('32 12 23', 2), timing: 448 },
    acts: [
      { after: 4, do: 'pause', broker: 3 },
      { after: 3, do: 'heal' },
      { after: 25, do: 'wait' },
    ],
  },
  /** The lost quorum was called maintenance. */
  'stop-after-two-voters-crash': {
    setup: { mode: 'zookeeper', brokers: 4, topics: orders('241 341 142 412', 2), timing: 427 },
    acts: [
      { after: 66, do: 'kill-voter', voter: 2 },
      { after: 2, do: 'kill-voter', voter: 1 },
      { after: 5, do: 'stop', broker: 4 },
      { after: 10, do: 'heal' },
      { after: 25, do: 'wait' },
    ],
  },
  /** The title named the restart that repaired the disk. */
  'restart-repairs-failed-disk': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('123 312', 3) },
    acts: [
      { after: 8, do: 'fail-disk', broker: 3 },
      { after: 17, do: 'stop', broker: 3 },
      { after: 5, do: 'start', broker: 3 },
      { after: 15, do: 'wait' },
    ],
  },
  /** The message about the second outage linked to the first one, or to none. */
  'two-outages-with-alerts': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('123', 3), shortTimeouts: true },
    acts: [
      { after: 4, do: 'kill', broker: 1 },
      { after: 75, do: 'heal' },
      { after: 30, do: 'kill-voter', voter: 1 },
      { after: 0, do: 'kill-voter', voter: 2 },
      { after: 75, do: 'wait' },
    ],
  },
  /** The steps recommended the restart for a failed disk, and may-stop allowed it, although writes needed that broker. */
  'restart-beside-degraded-broker': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('132 213 312', 2) },
    acts: [
      { after: 4, do: 'block-fetches', broker: 2 },
      { after: 10, do: 'fail-disk', broker: 3 },
      { after: 20, do: 'wait' },
    ],
  },
  /** The margin was 1 while may-stop refused the other brokers. */
  'margin-with-degraded-broker': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('123 213 312', 2) },
    acts: [
      { after: 4, do: 'block-fetches', broker: 3 },
      { after: 15, do: 'wait' },
    ],
  },
  /** A broker that was in the ISR a second before it answered a probe counted as an outage. */
  'returning-broker': {
    setup: {
      mode: 'kraft',
      brokers: 3,
      topics: [...orders('123 213 312', 2), { name: '__transaction_state', replicas: '123 213', minIsr: 2 }],
      answersLate: true,
    },
    acts: [
      { after: 4, do: 'roll', brokers: [3], downSeconds: 5 },
      { after: 20, do: 'wait' },
    ],
  },
  /** The canary's topic still counted for the margin after a reload had turned the canary on. */
  'reload-turns-canary-on': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('123', 1) },
    acts: [
      { after: 4, do: 'reload' },
      { after: 5, do: 'wait' },
    ],
  },
  /** The counter, the incident and the failover each had another duration for one stall. */
  'one-stall': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('123 213', 2) },
    acts: [
      { after: 4, do: 'block-fetches', broker: 3 },
      { after: 15, do: 'kill', broker: 3 },
      { after: 12, do: 'heal' },
      { after: 20, do: 'wait' },
    ],
  },
  /** Broker 2 is dead and still in the ISR, so the partition will need broker 1, which is catching up. */
  'stop-of-the-replica-that-is-needed-next': {
    setup: { mode: 'kraft', brokers: 3, topics: [{ name: 'orders', replicas: '312', minIsr: 2 }] },
    acts: [
      { after: 4, do: 'stop', broker: 1 },
      { after: 40, do: 'start', broker: 1 },
      { after: 1, do: 'kill', broker: 2 },
      { after: 5, do: 'wait' },
    ],
  },
  /** The controller is paused, so no other replica could take over from the broker with the hung disk. */
  'kill-step-without-controller': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '213 123 321', minIsr: 1 }],
      canary: true,
    },
    acts: [
      { after: 4, do: 'hang-disk', broker: 3 },
      { after: 11, do: 'pause', broker: 1 },
      { after: 14, do: 'wait' },
    ],
  },
  /** One broker is dead, and the exporter cannot reach another one, which is running. */
  'start-beside-unreachable-broker': {
    setup: {
      mode: 'kraft',
      brokers: 3,
      topics: [
        { name: 'orders', replicas: '12', minIsr: 2 },
        { name: '__transaction_state', replicas: '13 23', minIsr: 1 },
      ],
    },
    acts: [
      { after: 4, do: 'hide', broker: 1 },
      { after: 2, do: 'kill', broker: 3 },
      { after: 8, do: 'wait' },
    ],
  },
  /** A broker with a hung disk stops answering, but its process still accepts connections. */
  'start-of-paused-degraded-broker': {
    setup: { mode: 'kraft', brokers: 3, topics: [{ name: 'orders', replicas: '213 123 2', minIsr: 1 }], canary: true },
    acts: [
      { after: 4, do: 'hang-disk', broker: 2 },
      { after: 20, do: 'pause', broker: 2 },
      { after: 20, do: 'wait' },
    ],
  },
  /** One broker has an offline log directory and fetches from no leader. */
  'stop-and-restart-of-one-broker': {
    setup: { mode: 'kraft', brokers: 3, topics: [{ name: 'orders', replicas: '213 312 321', minIsr: 2 }] },
    acts: [
      { after: 4, do: 'fail-disk', broker: 1 },
      { after: 1, do: 'block-fetches', broker: 1 },
      { after: 25, do: 'wait' },
    ],
  },
  /** A paused leader's session expires soon after the exporter has noticed the pause. */
  'short-outage-of-paused-leader': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: [{ name: '__consumer_offsets', replicas: '31', minIsr: 1 }],
      shortTimeouts: true,
    },
    acts: [
      { after: 4, do: 'pause', broker: 3 },
      { after: 0, do: 'kill-voter', voter: 3 },
      { after: 20, do: 'wait' },
    ],
  },
  /** The partition is under min ISR, one replica is in an offline log directory, and broker 3 is catching up. */
  'stop-of-the-replica-that-is-catching-up': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('312 123', 2) },
    acts: [
      { after: 4, do: 'stop', broker: 3 },
      { after: 50, do: 'fail-disk', broker: 2 },
      { after: 10, do: 'start', broker: 3 },
      { after: 8, do: 'wait' },
    ],
  },
  /** Broker 3 cannot fetch from broker 2, which would take over from broker 1. */
  'stop-that-elects-an-unreachable-leader': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('231 123', 1) },
    acts: [
      { after: 5, do: 'block-link', broker: 3, leader: 2 },
      { after: 39, do: 'wait' },
    ],
  },
  /** Broker 4 still cannot fetch from broker 2 after its restart, and broker 2 would take over from broker 3. */
  'broken-link-across-a-restart': {
    setup: { mode: 'kraft', brokers: 4, topics: orders('324 241', 2) },
    acts: [
      { after: 4, do: 'block-link', broker: 4, leader: 2 },
      { after: 10, do: 'roll', brokers: [4], downSeconds: 8 },
      { after: 15, do: 'wait' },
    ],
  },
  /** The disk of the last in-sync replica has failed, and broker 2 has the only copy that can be read. */
  'stop-of-the-last-readable-copy': {
    setup: { mode: 'kraft', brokers: 5, topics: orders('15 42', 2) },
    acts: [
      { after: 4, do: 'stop', broker: 2 },
      { after: 0, do: 'fail-disk', broker: 4 },
      { after: 5, do: 'heal' },
      { after: 7, do: 'wait' },
    ],
  },
  /** A voter's failure opens the failover record. The broker that causes the stall joins the record later. */
  'stall-before-two-losses': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('231', 2) },
    acts: [
      { after: 4, do: 'block-fetches', broker: 3 },
      { after: 5, do: 'kill-voter', voter: 1 },
      { after: 1, do: 'kill', broker: 3 },
      { after: 24, do: 'wait' },
    ],
  },
  /** The stall was reported for as long as the exporter could not ask the leader. */
  'stall-ends-behind-a-refused-login': {
    setup: { mode: 'zookeeper', brokers: 3, topics: orders('123 231 321', 2), shortTimeouts: true },
    acts: [
      { after: 4, do: 'block-link', broker: 2, leader: 1 },
      { after: 10, do: 'refuse-login', broker: 1 },
      { after: 17, do: 'wait' },
    ],
  },
  /** Two replicas were missing with the caller's consent, and the incident was called an outage. */
  'two-turns-with-strict-min-isr': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('321', 3), canary: true },
    acts: [
      { after: 6, do: 'roll', brokers: [2, 3], downSeconds: 12 },
      { after: 28, do: 'wait' },
    ],
  },
  /** The canary's storage error counted for a partition in the broker's other log directory. */
  'failed-disk-under-the-canary-only': {
    setup: { mode: 'zookeeper', brokers: 3, topics: orders('23', 1), canary: true },
    acts: [
      { after: 4, do: 'kill-voter', voter: 3 },
      { after: 0, do: 'kill-voter', voter: 1 },
      { after: 2, do: 'fail-disk', broker: 2 },
      { after: 12, do: 'heal' },
      { after: 18, do: 'wait' },
    ],
  },
  /** Metadata kept naming a leader whose disk had failed, and the incident stated no impact. */
  'leader-disk-fails-without-quorum': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('213 123', 2) },
    acts: [
      { after: 4, do: 'fail-disk', broker: 1 },
      { after: 0, do: 'kill-voter', voter: 2 },
      { after: 1, do: 'kill-voter', voter: 1 },
      { after: 18, do: 'wait' },
    ],
  },
  /** The stall lasted until the next poll of the offsets, although the replicas had ruled out a shrunk ISR. */
  'stall-ends-at-strict-min-isr': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('123', 3) },
    acts: [
      { after: 4, do: 'block-fetches', broker: 2 },
      { after: 16, do: 'heal' },
      { after: 14, do: 'wait' },
    ],
  },
  /** The crash was called the next step of a rolling restart. */
  'controller-crashes-after-a-restart': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('132', 1) },
    acts: [
      { after: 4, do: 'stop', broker: 3 },
      { after: 2, do: 'start', broker: 3 },
      { after: 4, do: 'kill-voter', voter: 2 },
      { after: 15, do: 'wait' },
    ],
  },
  /** The port looked closed throughout, so the crash was part of the maintenance. */
  'crash-before-the-first-response': {
    setup: {
      mode: 'kraft',
      brokers: 3,
      topics: orders('213 123 321', 3),
      combined: true,
      answersLate: true,
      timing: 672,
    },
    acts: [
      { after: 4, do: 'roll', brokers: [1], downSeconds: 8 },
      { after: 14, do: 'kill', broker: 1 },
      { after: 20, do: 'wait' },
    ],
  },
  /** The title named only the second crash. */
  'two-combined-nodes-crash-in-turn': {
    setup: { mode: 'kraft', brokers: 5, topics: orders('534', 2), combined: true, canary: true },
    acts: [
      { after: 4, do: 'kill-voter', voter: 1 },
      { after: 4, do: 'kill', broker: 3 },
      { after: 11, do: 'wait' },
    ],
  },
  /** The disk failure was dated back to the canary's failures, which the first crash had caused. */
  'disk-fails-after-a-crash-elsewhere': {
    setup: { mode: 'elr', brokers: 5, topics: orders('351 214 421', 2), combined: true, canary: true },
    acts: [
      { after: 8, do: 'kill-voter', voter: 1 },
      { after: 8, do: 'kill', broker: 3 },
      { after: 14, do: 'fail-disk', broker: 4 },
      { after: 2, do: 'heal' },
      { after: 25, do: 'wait' },
    ],
  },
  /** Each restart of another broker postponed the proof that the unreachable one renews its session. */
  'hidden-broker-during-a-roll': {
    setup: {
      mode: 'zookeeper',
      brokers: 5,
      topics: orders('42 23 13 34 52', 1),
      racks: 2,
      canary: true,
      answersLate: true,
      timing: 616,
    },
    acts: [
      { after: 5, do: 'hide', broker: 5 },
      { after: 2, do: 'kill-voter', voter: 1 },
      { after: 3, do: 'roll', brokers: [3, 1], downSeconds: 8 },
      { after: 30, do: 'wait' },
    ],
  },
  /** The expiry of a short session was taken for a clean stop. */
  'pause-with-a-short-session': {
    setup: { mode: 'zookeeper', brokers: 3, topics: orders('123', 2), shortTimeouts: true, timing: 435 },
    acts: [
      { after: 105, do: 'pause', broker: 1 },
      { after: 4, do: 'wait' },
    ],
  },
  /** From the third pause on, the broker's expired session was taken for a clean stop. */
  'pauses-that-outlast-the-session': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('123 231', 2), shortTimeouts: true, timing: 914 },
    acts: [
      ...[8, 19, 22, 21].flatMap((after) => [
        { after, do: 'pause', broker: 1 } as const,
        { after: 12, do: 'start', broker: 1 } as const,
      ]),
      { after: 160, do: 'wait' },
    ],
  },
  /** A broker that Kafka fenced 4 s after each pause began was said to have stopped three times. */
  'pauses-with-an-unknown-session-timeout': {
    setup: {
      mode: 'kraft',
      brokers: 3,
      topics: orders('312 123', 1),
      shortTimeouts: true,
      timing: 387,
      followsLogs: true,
      jvm: { maxMb: 6_144, youngEverySeconds: 8, fillsInMinutes: 8, marksAt: 0.6, markingSeconds: 1 },
    },
    acts: [
      { after: 1, do: 'load-heap', broker: 3, liveShare: 0.4, pausesCollect: false },
      ...[10, 15, 15].flatMap((after) => [
        { after, do: 'pause', broker: 3 } as const,
        { after: 5, do: 'start', broker: 3 } as const,
      ]),
      { after: 5, do: 'wait' },
    ],
  },
  /** The alert began between two pauses, when no incident was open, and its message had no link. */
  'crash-loop-between-incidents': {
    setup: {
      mode: 'kraft',
      brokers: 3,
      topics: [...orders('123 231 312', 1), { name: 'payments', replicas: '1 3', minIsr: 1 }],
      combined: true,
      shortTimeouts: true,
      answersLate: true,
      timing: 816,
    },
    acts: [
      ...[8, 20, 19, 21].flatMap((after) => [
        { after, do: 'pause', broker: 1 } as const,
        { after: 7, do: 'start', broker: 1 } as const,
      ]),
      { after: 5, do: 'wait' },
    ],
  },
  ...stopStories,
  ...variedStories,
  ...reportStories,
  ...startStories,
  ...requestStories,
}
