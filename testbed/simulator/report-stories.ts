/** Fixed stories about durations and good news in the journal and the reports. Each comment says what was wrong. */
import type { Story } from './story.ts'

export const reportStories: Readonly<Record<string, Story>> = {
  /** The controller was known to run, and the report still said that no controller had been able to act. */
  'only-the-exporter-cannot-reach-the-controller': {
    setup: { mode: 'zookeeper', brokers: 3, topics: [{ name: 'orders', replicas: '123 231 312', minIsr: 2 }] },
    acts: [
      { after: 6, do: 'hide', broker: 1 },
      { after: 39, do: 'kill', broker: 3 },
      { after: 10, do: 'wait' },
    ],
  },
  /** The new exporter had not read the killed broker's timeout of 6 s, assumed 18 s, and reported a clean stop. */
  'short-session-expires-after-a-restart-of-the-exporter': {
    setup: {
      mode: 'zookeeper',
      brokers: 2,
      topics: [{ name: 'orders', replicas: '12 21 12', minIsr: 1 }],
      shortTimeouts: true,
      singleVoter: true,
      allowsOnlySrvr: true,
    },
    acts: [
      { after: 6, do: 'kill', broker: 1 },
      { after: 1, do: 'restart-exporter', downSeconds: 3, keepsState: true },
      { after: 20, do: 'wait' },
    ],
  },
  /** The report blamed the disk, although a blocked link had stalled writes well before the disk failed. */
  'disk-fails-at-the-leader-of-a-blocked-link': {
    setup: {
      mode: 'kraft',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '231 132 312', minIsr: 2 }],
      canary: true,
      timing: 432,
    },
    acts: [
      { after: 68, do: 'block-link', broker: 2, leader: 3 },
      { after: 11, do: 'elect-preferred' },
      { after: 3, do: 'fail-disk', broker: 3 },
      { after: 1, do: 'stop', broker: 1 },
      { after: 1, do: 'kill-voter', voter: 2 },
      { after: 8, do: 'heal' },
      { after: 25, do: 'wait' },
    ],
  },
  /** The fetches of the next process counted as proof that a crashed broker was back. */
  'exporter-starts-while-a-broker-waits-for-its-old-session': {
    setup: {
      mode: 'kraft',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '231 132 312', minIsr: 3 }],
      combined: true,
      canary: false,
      shortTimeouts: true,
      withoutQuorumAddresses: true,
      answersLate: true,
      timing: 147,
    },
    acts: [
      { after: 4, do: 'stop', broker: 2 },
      { after: 9, do: 'kill-voter', voter: 1 },
      { after: 2, do: 'heal' },
      { after: 1, do: 'restart-exporter', downSeconds: 1, keepsState: false },
      { after: 28, do: 'wait' },
    ],
  },
  /** The time between the election and the next probe counted as impact. */
  'election-before-the-first-probe': {
    setup: {
      mode: 'elr',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '231 132 312', minIsr: 1 }],
      combined: true,
      shortTimeouts: true,
      answersLate: true,
      timing: 508,
    },
    acts: [
      { after: 7, do: 'stop', broker: 1 },
      { after: 11, do: 'start', broker: 1 },
      { after: 3, do: 'elect-preferred' },
      { after: 1, do: 'heal' },
      { after: 25, do: 'wait' },
    ],
  },
  /** The downtime counter included these two seconds, but no incident did. */
  'writes-rejected-for-two-seconds': {
    setup: {
      mode: 'elr',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '231 132 312', minIsr: 3 }],
      answersLate: true,
      timing: 682,
    },
    acts: [
      { after: 8, do: 'fail-disk', broker: 2 },
      { after: 2, do: 'set-min-isr', topic: 'orders', minIsr: 2 },
      { after: 16, do: 'wait' },
    ],
  },
  /** The journal said that the quorum had a margin again. */
  'voter-returns-as-another-exits': {
    setup: { mode: 'kraft', brokers: 3, topics: [{ name: 'orders', replicas: '123', minIsr: 2 }] },
    acts: [
      { after: 4, do: 'kill-voter', voter: 1 },
      { after: 8, do: 'start-voter', voter: 1 },
      { after: 0, do: 'kill-voter', voter: 3 },
      { after: 4, do: 'wait' },
    ],
  },
  /** The report joined the two outages, and counted the time between them. */
  'failover-and-new-stall-while-the-exporter-is-down': {
    setup: {
      mode: 'elr',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '231 132 312', minIsr: 2 }],
      combined: true,
      shortTimeouts: true,
      answersLate: true,
      timing: 113,
    },
    acts: [
      { after: 4, do: 'kill', broker: 2 },
      { after: 8, do: 'restart-exporter', downSeconds: 25, keepsState: true },
      { after: 7, do: 'wait' },
      { after: 10, do: 'hang-disk', broker: 1 },
      { after: 16, do: 'heal' },
      { after: 25, do: 'wait' },
    ],
  },
  /** The simulated offsets did not use the restored layout, so the stall ended one poll late. */
  'stall-ends-after-a-restart': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '231 132 312', minIsr: 3 }],
      answersLate: true,
      timing: 934,
    },
    acts: [
      { after: 4, do: 'block-fetches', broker: 1 },
      { after: 3, do: 'restart-exporter', downSeconds: 3, keepsState: true },
      { after: 2, do: 'kill-voter', voter: 1 },
      { after: 11, do: 'heal' },
      { after: 28, do: 'wait' },
    ],
  },
  /** The report said that the return of the quorum had ended the impact. */
  'stall-ends-before-the-quorum-is-back': {
    setup: {
      mode: 'elr',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '31 12 23', minIsr: 1 }],
      combined: true,
      answersLate: true,
      timing: 150,
    },
    acts: [
      { after: 4, do: 'hang-disk', broker: 2 },
      { after: 1, do: 'restart-exporter', downSeconds: 3, keepsState: true },
      { after: 11, do: 'stop', broker: 3 },
      { after: 15, do: 'heal' },
      { after: 28, do: 'wait' },
    ],
  },
  /** The broker had not registered again, and its absence from the metadata was taken for a clean stop. */
  'fenced-broker-resumes-and-is-killed': {
    setup: {
      mode: 'elr',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '31 13 23', minIsr: 2 }],
      combined: true,
      timing: 563,
    },
    acts: [
      { after: 8, do: 'set-min-isr', topic: 'orders', minIsr: 1 },
      { after: 4, do: 'pause', broker: 1 },
      { after: 28, do: 'kill-voter', voter: 3 },
      { after: 5, do: 'start', broker: 1 },
      { after: 1, do: 'kill', broker: 1 },
      { after: 3, do: 'heal' },
    ],
  },
  /** The failover ended as recovered before the first verdict on the quorum. */
  'exporter-restarts-without-a-quorum': {
    setup: {
      mode: 'kraft',
      brokers: 2,
      topics: [
        { name: 'orders', replicas: '21 12 12', minIsr: 1 },
        { name: 'payments', replicas: '12 21', minIsr: 1 },
      ],
      combined: true,
      racks: 2,
      shortTimeouts: true,
      timing: 782,
      singleVoter: true,
      withoutQuorumAddresses: true,
    },
    acts: [
      { after: 6, do: 'hang-disk', broker: 1 },
      { after: 19, do: 'pause', broker: 1 },
      { after: 9, do: 'start', broker: 1 },
      { after: 6, do: 'follow-steps' },
      { after: 7, do: 'pause', broker: 1 },
      { after: 0, do: 'restart-exporter', downSeconds: 1, keepsState: true },
      { after: 3, do: 'heal' },
      { after: 25, do: 'wait' },
    ],
  },
  /** The controller's exit in a failed start was taken for the broker's earlier clean stop. */
  'failed-start-after-a-missed-loss': {
    setup: {
      mode: 'elr',
      brokers: 5,
      topics: [{ name: 'orders', replicas: '53 21 35 42 15', minIsr: 2 }],
      combined: true,
      racks: 3,
      canary: true,
      answersLate: true,
      timing: 798,
      singleVoter: true,
      followsLogs: true,
    },
    acts: [
      { after: 8, do: 'kill-voter', voter: 1 },
      { after: 40, do: 'start-voter', voter: 1 },
      { after: 9, do: 'follow-steps' },
      { after: 0, do: 'kill-voter', voter: 1 },
      { after: 1, do: 'restart-exporter', downSeconds: 1, keepsState: false },
      { after: 1, do: 'start-voter', voter: 1 },
      { after: 2, do: 'heal' },
      { after: 12, do: 'stop', broker: 1 },
      { after: 7, do: 'fail-start', broker: 1, error: 'stray-directory' },
      { after: 5, do: 'fail-start', broker: 1, error: 'stray-directory' },
    ],
  },
  /** Broker 3 "responded again" while it was out of reach. After a restart it "went down" instead of "stopped responding". */
  'crash-beside-a-hidden-broker': {
    setup: {
      mode: 'elr',
      brokers: 5,
      topics: [{ name: 'orders', replicas: '531 123 253 351 415', minIsr: 2 }],
      combined: true,
      timing: 772,
      withoutQuorumAddresses: true,
    },
    acts: [
      { after: 4, do: 'hide', broker: 3 },
      { after: 10, do: 'kill', broker: 1 },
      { after: 59, do: 'heal' },
      { after: 25, do: 'wait' },
    ],
  },
  /** The journal said "every partition accepts writes again" while a stall went on. */
  'stall-outlasts-rejected-writes': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: [
        { name: 'orders', replicas: '231 312 123', minIsr: 3 },
        { name: 'payments', replicas: '32', minIsr: 2 },
      ],
      racks: 2,
      timing: 220,
      withoutQuorumAddresses: true,
    },
    acts: [
      { after: 4, do: 'fail-disk', broker: 1 },
      { after: 1, do: 'kill-voter', voter: 2 },
      { after: 37, do: 'start-voter', voter: 2 },
      { after: 24, do: 'block-fetches', broker: 2 },
      { after: 1, do: 'follow-steps' },
      { after: 30, do: 'wait' },
    ],
  },
  /** One title said of both brokers that they could not start. */
  'one-of-two-crashed-brokers-fails-to-start': {
    setup: {
      mode: 'kraft',
      brokers: 4,
      topics: [{ name: 'orders', replicas: '123 234 341 412', minIsr: 1 }],
      followsLogs: true,
    },
    acts: [
      { after: 6, do: 'kill', broker: 1 },
      { after: 0, do: 'kill', broker: 4 },
      { after: 14, do: 'fail-start', broker: 1, error: 'out-of-memory' },
      { after: 10, do: 'wait' },
    ],
  },
  /** The report blamed a forgotten throttle for the stall of a follower that was cut off. */
  'cut-off-follower-under-a-throttle': {
    setup: {
      mode: 'kraft',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '123 213', minIsr: 2 }],
      shortTimeouts: true,
      firstBrokers: [3, 1, 2],
    },
    acts: [
      { after: 6, do: 'create-topic', topic: 'orders' },
      { after: 0, do: 'throttle', topic: 'orders' },
      { after: 0, do: 'block-fetches', broker: 3 },
      { after: 18, do: 'wait' },
    ],
  },
  /** The canary showed that both followers wrote nothing, and the report still blamed their healthy leader. */
  'disks-of-both-followers-hang': {
    setup: { mode: 'kraft', brokers: 3, topics: [{ name: 'orders', replicas: '123 132', minIsr: 1 }], canary: true },
    acts: [
      { after: 6, do: 'hang-disk', broker: 2 },
      { after: 0, do: 'hang-disk', broker: 3 },
      { after: 25, do: 'heal' },
      { after: 20, do: 'wait' },
    ],
  },
}
