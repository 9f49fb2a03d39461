/** Regression stories with lost, slow and blocked requests. Each ends as soon as all values are fresh again. */
import type { Setup, Story, TimedAct } from './story.ts'

const all = [1, 2, 3]

function story(mode: Setup['mode'], faults: readonly TimedAct[], seconds: number): Story {
  return {
    setup: { mode, brokers: 3, topics: [{ name: 'orders', replicas: '123 231 312', minIsr: 2 }] },
    acts: [...faults, { after: seconds, do: 'heal' }, { after: 400, do: 'wait-until-fresh' }],
  }
}

const withCanary = ({ setup, acts }: Story): Story => ({ setup: { ...setup, canary: true }, acts })

export const requestStories: Readonly<Record<string, Story>> = {
  /** The metadata returned unchanged, which triggered no poll, so the lag was missing for another interval. */
  'lag-returns-with-metadata': {
    setup: {
      mode: 'kraft',
      brokers: 3,
      topics: [
        { name: 'orders', replicas: '312 123 213', minIsr: 3 },
        { name: '__consumer_offsets', replicas: '321 231', minIsr: 1 },
      ],
      combined: true,
      answersLate: true,
      timing: 523,
      applications: [{ name: 'billing', topics: ['orders'], type: 'classic', commitEvery: 5 }],
    },
    acts: [
      { after: 60, do: 'lose-requests', brokers: [1, 2, 3], requests: 'Metadata', closesAfterMs: 2_000 },
      { after: 15, do: 'heal' },
      { after: 450, do: 'wait-until-fresh' },
    ],
  },
  /** The canary's missed deadlines from before the slowness was measured made the status critical for minutes. */
  'canary-through-slow-broker': withCanary(
    story('kraft', [{ after: 15, do: 'slow-requests', brokers: [3], requests: 'all', ms: 12_000 }], 160),
  ),
  /** Another writer's records counted as the canary's own, so it wrote again until it held all eight handlers. */
  'canary-writes-are-blocked': withCanary(
    story('kraft', [{ after: 8, do: 'block-requests', brokers: [1], requests: 'Produce' }], 60),
  ),
  /** The exporter stayed blind after the fault. */
  'proxy-closes-large-responses': story(
    'kraft',
    [{ after: 8, do: 'lose-requests', brokers: all, requests: 'all-topics', closesAfterMs: 2_000 }],
    30,
  ),
  /** Each renewal of metadata, and each request for the reassignments, left another handler in the authorizer. */
  'authorizer-hangs': story(
    'zookeeper',
    [{ after: 8, do: 'block-requests', brokers: all, requests: 'all-but-probes' }],
    330,
  ),
  /** The status said "Serving" for over a minute. */
  'slow-brokers-hang': story(
    'zookeeper',
    [
      { after: 8, do: 'slow-requests', brokers: all, requests: 'all', ms: 6_000 },
      { after: 50, do: 'take-handlers', brokers: all, count: 8 },
    ],
    35,
  ),
  /** The first step was about the slow broker. */
  'crash-beside-slow-broker': story(
    'kraft',
    [
      { after: 8, do: 'slow-requests', brokers: [1], requests: 'all', ms: 1_200 },
      { after: 20, do: 'kill', broker: 2 },
    ],
    30,
  ),
  /** The slow broker came first among the steps for the partitions under min ISR. */
  'crash-under-min-isr-beside-slow-broker': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '231 123', minIsr: 3 }],
      shortTimeouts: true,
    },
    acts: [
      { after: 8, do: 'slow-requests', brokers: [1], requests: 'all', ms: 1_200 },
      { after: 25, do: 'kill', broker: 3 },
      { after: 15, do: 'wait' },
    ],
  },
  /** The hung broker was asked for the topic configs, so nothing proved ZooKeeper's quorum for its restart. */
  'plan-beside-hung-disk': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '132 231 321', minIsr: 3 }],
      canary: true,
      timing: 250,
      withoutQuorumAddresses: true,
    },
    acts: [
      { after: 5, do: 'block-fetches', broker: 3 },
      { after: 11, do: 'hang-disk', broker: 3 },
      { after: 11, do: 'heal' },
      { after: 10, do: 'wait' },
    ],
  },
  overload: story('kraft', [{ after: 8, do: 'slow-requests', brokers: all, requests: 'all', ms: 3_500 }], 90),
}
