/** Fixed stories about may-stop: wrong answers that it once gave, and situations that few random stories reach. */
import type { Story } from './story.ts'

const orders = (replicas: string, minIsr: number) => [{ name: 'orders', replicas, minIsr }]

/** Broker 4 asks to leave while one replica of an internal topic is left. Broker 3 and voter 1 must never leave. */
export const leavingStory = (mode: Story['setup']['mode']): Story => ({
  setup: {
    mode,
    brokers: 4,
    topics: [...orders('124 423', 2), { name: '__consumer_offsets', replicas: '234', minIsr: 2 }],
  },
  acts: [
    { after: 4, do: 'move', topic: 'orders', from: 4, broker: 3 },
    { after: 0, do: 'move', topic: 'orders', from: 4, broker: 1 },
    { after: 4, do: 'leave', broker: 4 },
    { after: 0, do: 'leave', voter: 1 },
    { after: 6, do: 'drain', broker: 4 },
    { after: 12, do: 'leave', broker: 3 },
    { after: 45, do: 'wait' },
  ],
})

/** Broker 3 is down and the quorum is lost when the disk fails that has the only in-sync replica of orders-1. */
export const refusingLeaderStory = (mode: Story['setup']['mode']): Story => ({
  setup: { mode, brokers: 3, topics: orders('32 23 12', 2), combined: true },
  acts: [
    { after: 5, do: 'kill', broker: 3 },
    { after: 20, do: 'kill-voter', voter: 1 },
    { after: 7, do: 'fail-disk', broker: 2 },
    { after: 25, do: 'wait' },
  ],
})

export const stopStories: Readonly<Record<string, Story>> = {
  'broker-leaves-for-good': leavingStory('elr'),
  /** Without a quorum the metadata could not show the failed disk, so the leader still counted as a complete copy. */
  'disk-of-the-last-leader-fails-without-a-quorum': refusingLeaderStory('elr'),
  /** The kill counts as a clean stop, because a cluster's only broker has no handover that could be missing. */
  'only-broker-is-killed-during-its-turn': {
    setup: { mode: 'kraft', brokers: 1, topics: orders('1', 1) },
    acts: [
      { after: 4, do: 'take-turn', broker: 1 },
      { after: 2, do: 'kill', broker: 1 },
      { after: 15, do: 'wait' },
    ],
  },
  /** The new exporter had not seen the rack of broker 4, and allowed the stop of that rack as if it had only broker 1. */
  'rack-of-the-only-replica-is-not-known': {
    setup: { mode: 'kraft', brokers: 4, topics: [{ name: '__transaction_state', replicas: '4', minIsr: 1 }], racks: 3 },
    acts: [
      { after: 4, do: 'stop', broker: 4 },
      { after: 0, do: 'restart-exporter', downSeconds: 3, keepsState: true },
      { after: 4, do: 'wait' },
    ],
  },
  /** The steps advised both its restart and its return. */
  'active-controller-is-out-of-reach': {
    setup: {
      mode: 'elr',
      brokers: 4,
      topics: [{ name: 'orders', replicas: '142 243 412 312', minIsr: 1 }],
      combined: true,
      canary: true,
      answersLate: true,
      timing: 974,
    },
    acts: [
      { after: 6, do: 'hide', broker: 2 },
      { after: 6, do: 'hang-disk', broker: 3 },
      { after: 9, do: 'hide', broker: 3 },
      { after: 9, do: 'restart-exporter', downSeconds: 1, keepsState: true },
      { after: 9, do: 'wait' },
      { after: 12, do: 'wait' },
    ],
  },
  /** The stuck ISR member counted towards min ISR. */
  'replica-catches-up-beside-a-stuck-one': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '123 231 321', minIsr: 2 }],
      timing: 725,
    },
    acts: [
      { after: 7, do: 'hang-disk', broker: 3 },
      { after: 0, do: 'kill', broker: 2 },
      { after: 10, do: 'fail-start', broker: 2, error: 'out-of-memory' },
      { after: 13, do: 'fail-start', broker: 2, error: 'out-of-memory' },
      { after: 6, do: 'start', broker: 2 },
      { after: 27, do: 'start', broker: 2 },
      { after: 7, do: 'block-fetches', broker: 1 },
      { after: 13, do: 'wait' },
    ],
  },
  /** An older read of ZooKeeper proved a broker down that had rejoined its ISRs. */
  'turn-for-a-broker-that-has-just-registered': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: [
        { name: 'orders', replicas: '21 31 13', minIsr: 2 },
        { name: 'payments', replicas: '123 231', minIsr: 2 },
      ],
      racks: 2,
      canary: true,
      shortTimeouts: true,
      answersLate: true,
      timing: 138,
    },
    acts: [
      { after: 4, do: 'wait' },
      { after: 0, do: 'take-turn', broker: 3 },
      { after: 1, do: 'take-turn', broker: 1 },
      { after: 3, do: 'use-turns', downSeconds: 1 },
      { after: 0, do: 'try-turns' },
      { after: 5, do: 'wait' },
      { after: 0, do: 'take-turn', voter: 1 },
      { after: 0, do: 'try-turns' },
      { after: 3, do: 'wait' },
    ],
  },
  /** A yes relied on the margin from before the broker became unresponsive. */
  'voter-fails-while-no-broker-responds': {
    setup: {
      mode: 'elr',
      brokers: 1,
      topics: [
        { name: 'orders', replicas: '1 1 1', minIsr: 1 },
        { name: '__transaction_state', replicas: '1 1', minIsr: 1 },
      ],
      canary: true,
      answersLate: true,
      timing: 381,
      combined: false,
      withoutQuorumAddresses: true,
    },
    acts: [
      { after: 7, do: 'roll', brokers: [1], downSeconds: 5 },
      { after: 20, do: 'hide', broker: 1 },
      { after: 2, do: 'kill-voter', voter: 1 },
      { after: 1, do: 'kill', broker: 1 },
      { after: 14, do: 'wait' },
    ],
  },
  /** A leader could stop although Kafka might elect that follower. */
  'isolated-follower-keeps-its-session-out-of-reach': {
    setup: { mode: 'kraft', brokers: 3, topics: [{ name: 'orders', replicas: '231 123 312', minIsr: 1 }], timing: 22 },
    acts: [
      { after: 5, do: 'hide', broker: 3 },
      { after: 2, do: 'isolate', broker: 3 },
      { after: 46, do: 'hide', broker: 2 },
      { after: 20, do: 'wait' },
    ],
  },
  /** A replica whose log end could not be read counted as stuck. */
  'needed-replica-catches-up-out-of-reach': {
    setup: {
      mode: 'elr',
      brokers: 5,
      topics: [{ name: 'orders', replicas: '435 345 153 243 523', minIsr: 2 }],
      timing: 305,
    },
    acts: [
      { after: 8, do: 'block-link', broker: 5, leader: 1 },
      { after: 46, do: 'hide', broker: 5 },
      { after: 46, do: 'stop', broker: 1 },
      { after: 16, do: 'roll', brokers: [4], downSeconds: 7 },
      { after: 12, do: 'start', broker: 1 },
      { after: 13, do: 'wait' },
    ],
  },
  /** A turn counted on the vote of a node that had already handed over its partitions. */
  'combined-node-votes-during-its-shutdown': {
    setup: {
      mode: 'kraft',
      brokers: 4,
      topics: [{ name: 'orders', replicas: '312 432 123 234', minIsr: 1 }],
      combined: true,
      shortTimeouts: true,
      answersLate: true,
      timing: 190,
    },
    acts: [
      { after: 4, do: 'wait' },
      { after: 1, do: 'stop', broker: 4 },
      { after: 1, do: 'stop', broker: 1 },
      { after: 0, do: 'try-turns' },
      { after: 5, do: 'wait' },
    ],
  },
  /** A stop relied on a broker whose log already showed its shutdown. */
  'shutdown-waits-for-an-election': {
    setup: {
      mode: 'elr',
      brokers: 4,
      topics: [
        { name: 'orders', replicas: '214 134 431 321', minIsr: 2 },
        { name: 'payments', replicas: '213 321', minIsr: 2 },
      ],
      combined: true,
      shortTimeouts: true,
      answersLate: true,
      timing: 802,
      followsLogs: true,
    },
    acts: [
      { after: 5, do: 'hang-disk', broker: 2 },
      { after: 0, do: 'stop', broker: 3 },
      { after: 4, do: 'wait' },
    ],
  },
  /** The last poll still showed the replica as stuck, although it was about to end the outage. */
  'turn-for-a-replica-that-was-just-repaired': {
    setup: { mode: 'elr', brokers: 4, topics: [{ name: 'orders', replicas: '13 123', minIsr: 2 }], timing: 32 },
    acts: [
      { after: 5, do: 'hang-disk', broker: 3 },
      { after: 121, do: 'heal' },
      { after: 0, do: 'try-turns' },
      { after: 1, do: 'try-turns' },
      { after: 1, do: 'try-turns' },
      { after: 6, do: 'wait' },
    ],
  },
  /** The stop passed for the repair of a degraded controller, although the controller was down for lack of a quorum. */
  'stop-of-degraded-controller-as-zookeeper-returns': {
    setup: { mode: 'zookeeper', brokers: 5, topics: orders('124 425 324 214 534', 2), canary: true, timing: 575 },
    acts: [
      { after: 5, do: 'kill-voter', voter: 3 },
      { after: 27, do: 'block-fetches', broker: 1 },
      { after: 5, do: 'kill-voter', voter: 1 },
      { after: 3, do: 'start-voter', voter: 1 },
      { after: 3, do: 'wait' },
    ],
  },
  /** The stall of orders-0 hides the second blocked link, which orders-1 needs once broker 1 is gone. */
  'stop-that-relies-on-a-stalled-isr': {
    setup: { mode: 'kraft', brokers: 4, topics: orders('234 124', 2), shortTimeouts: true, timing: 181 },
    acts: [
      { after: 11, do: 'block-fetches', broker: 3 },
      { after: 6, do: 'block-link', broker: 4, leader: 2 },
      { after: 8, do: 'wait' },
    ],
  },
  /** The report of the old process made the steps recommend a second restart, and may-stop waived its cost. */
  'restart-between-polls-of-the-disks': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('213 132', 3) },
    acts: [
      { after: 4, do: 'fail-disk', broker: 3 },
      { after: 13, do: 'follow-steps' },
      { after: 10, do: 'wait' },
    ],
  },
  /** The last metadata still has broker 2 in the ISR, while the throttle keeps it out. */
  'restart-between-polls-of-the-metadata': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('12', 1) },
    acts: [
      { after: 6, do: 'throttle', topic: 'orders' },
      { after: 0, do: 'delay-metadata', seconds: 11 },
      { after: 0, do: 'stop', broker: 2 },
      { after: 3, do: 'start', broker: 2 },
      { after: 8, do: 'wait' },
    ],
  },
  /** The symptoms of broker 2's hung disk vanished with the leader's offsets, although it stayed in the ISR. */
  'stop-of-unreachable-leader-beside-hung-disk': {
    setup: { mode: 'kraft', brokers: 5, topics: orders('152', 1) },
    acts: [
      { after: 4, do: 'hang-disk', broker: 2 },
      { after: 11, do: 'hide', broker: 1 },
      { after: 12, do: 'wait' },
    ],
  },
  /** The last in-sync replica is down, and broker 2 has every record although it is outside the ISR. */
  'stop-of-the-last-running-copy': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('32', 2) },
    acts: [
      { after: 4, do: 'kill', broker: 2 },
      { after: 6, do: 'start', broker: 2 },
      { after: 1, do: 'stop', broker: 3 },
      { after: 6, do: 'wait' },
    ],
  },
  /** Node 3 votes before its broker has registered, so the rack of nodes 1 and 3 seemed to have one voter. */
  'rack-while-a-combined-node-first-starts': {
    setup: { mode: 'kraft', brokers: 3, topics: [], combined: true, racks: 2, firstBrokers: [2, 1] },
    acts: [
      { after: 70, do: 'add-broker', broker: 3 },
      { after: 1, do: 'try-turns' },
      { after: 8, do: 'wait' },
    ],
  },
  /** The leader still counted the last fetch of the dead controller. */
  'turn-just-after-a-controller-crashes': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('123', 2) },
    acts: [
      { after: 4, do: 'kill-voter', voter: 1 },
      { after: 0, do: 'try-turns' },
      { after: 1, do: 'try-turns' },
    ],
  },
  /** The partition still listed its dead leader, so its last running copy was not protected. */
  'last-running-copy-before-the-session-expires': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('12', 1) },
    acts: [
      { after: 4, do: 'kill', broker: 1 },
      { after: 2, do: 'stop', broker: 2 },
      { after: 0, do: 'try-turns' },
    ],
  },
  /** One known stall hid the first symptoms of a second. */
  'second-stall-begins': {
    setup: { mode: 'kraft', brokers: 3, topics: [{ name: 'orders', replicas: '312 123', minIsr: 2 }] },
    acts: [
      { after: 4, do: 'block-fetches', broker: 3 },
      { after: 9, do: 'block-fetches', broker: 2 },
      { after: 2, do: 'wait' },
    ],
  },
  /** The advised stop of broker 1 relied on broker 2, whose disk had just begun to hang. */
  'second-stall-begins-before-an-advised-stop': {
    setup: { mode: 'zookeeper', brokers: 3, topics: orders('123 321 231', 2), answersLate: true, timing: 215 },
    acts: [
      { after: 7, do: 'block-fetches', broker: 1 },
      { after: 2, do: 'follow-steps' },
      { after: 10, do: 'hang-disk', broker: 2 },
      { after: 2, do: 'wait' },
    ],
  },
  /** Broker 2 had lost a follower before the exporter's link failed, and was therefore taken for dead. */
  'link-fails-after-a-follower-was-lost': {
    setup: {
      mode: 'elr',
      brokers: 3,
      topics: orders('21 32 12', 1),
      combined: true,
      canary: true,
      shortTimeouts: true,
    },
    acts: [
      { after: 7, do: 'block-link', broker: 1, leader: 2 },
      { after: 13, do: 'hide', broker: 2 },
      { after: 33, do: 'wait' },
    ],
  },
  /** The first response of a restarted broker ended the turn that another holder had just taken for it. */
  'turn-for-a-broker-that-is-listed-again': {
    setup: {
      mode: 'zookeeper',
      brokers: 4,
      topics: [{ name: 'orders', replicas: '421 241 134 314', minIsr: 1 }],
      shortTimeouts: true,
      answersLate: true,
      timing: 682,
      withoutQuorumAddresses: true,
    },
    acts: [
      { after: 4, do: 'take-turn', broker: 1 },
      { after: 2, do: 'take-turn', broker: 3 },
      { after: 3, do: 'use-turns', downSeconds: 3 },
      { after: 7, do: 'take-turn', broker: 1 },
      { after: 2, do: 'take-turn', broker: 4 },
      { after: 3, do: 'try-turns' },
      { after: 1, do: 'use-turns', downSeconds: 3 },
      { after: 12, do: 'wait' },
    ],
  },
  /** During an election, a combined node counted as no voter until its broker was back. */
  'combined-node-votes-before-its-broker-is-back': {
    setup: {
      mode: 'kraft',
      brokers: 4,
      topics: [{ name: 'orders', replicas: '24', minIsr: 2 }],
      combined: true,
      answersLate: true,
      timing: 772,
    },
    acts: [
      { after: 4, do: 'kill-voter', voter: 2 },
      { after: 11, do: 'start-voter', voter: 2 },
      { after: 1, do: 'stop', broker: 3 },
      { after: 2, do: 'wait' },
    ],
  },
  /** An exporter that started without a quorum did not know the voters, and took a combined node for a mere controller. */
  'combined-node-with-unknown-voters': {
    setup: { mode: 'kraft', brokers: 3, topics: [{ name: 'orders', replicas: '1', minIsr: 1 }], combined: true },
    acts: [
      { after: 4, do: 'stop', broker: 1 },
      { after: 0, do: 'kill', broker: 2 },
      { after: 0, do: 'restart-exporter', downSeconds: 3, keepsState: false },
      { after: 5, do: 'take-turn', voter: 1 },
    ],
  },
}
