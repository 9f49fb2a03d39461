/** How soon /metrics shows a fault, in the simulated world. */
import { expect, it } from 'vitest'
import { bounds } from '../../../testbed/simulator/bounds.ts'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'
import type { Detection, Sign } from '../../../testbed/simulator/detection.ts'
import { brokerOf, type Broker, type Cluster } from '../../../testbed/simulator/kafka/cluster.ts'
import type { Act, BrokerAction, Setup } from '../../../testbed/simulator/story.ts'

const { detectionTimes } = await importOnWire<typeof Suite>('suite.ts')

interface Row extends Detection {
  readonly name: string
  readonly modes: readonly Setup['mode'][]
  readonly setup?: Partial<Setup>
  readonly shows: readonly (Sign & { readonly limitMs: number })[]
}

const on = (action: BrokerAction, ...ids: number[]): Act[] => ids.map((broker) => ({ do: action, broker }))
const killVoters = (...numbers: number[]): Act[] => numbers.map((voter) => ({ do: 'kill-voter', voter }))
const broker3Is = (process: Broker['process']) => (cluster: Cluster) => brokerOf(cluster, 3).process === process
const hasFailedOver = (cluster: Cluster): boolean => cluster.partitions.every(({ leader }) => leader !== 3)
const topic = (replicas: string) => [{ name: 'a', replicas, minIsr: 1 }]

const both = ['zookeeper', 'kraft'] as const
const broker3Up = 'kafka_ha_broker_up{broker="3"}'
const leader = 'kafka_topic_partition_leader{topic="a",partition="0"}'
const quorum = (mode: string): string => `kafka_ha_quorum_available{kind="${mode}"}`

const rows: readonly Row[] = [
  {
    name: 'a killed broker, and its failover',
    modes: both,
    setup: { topics: topic('312 3'), shortTimeouts: true },
    fault: on('kill', 3),
    shows: [
      { series: broker3Up, value: 0, limitMs: bounds.exitMs },
      { series: leader, value: 1, from: hasFailedOver, limitMs: bounds.leaderMs },
      { series: 'kafka_ha_leaderless_partitions', value: 1, from: hasFailedOver, limitMs: bounds.leaderMs },
    ],
  },
  {
    name: 'a stopped broker, and its successor',
    modes: ['kraft'],
    fault: on('stop', 3),
    shows: [
      { series: broker3Up, value: 0, from: broker3Is('down'), limitMs: bounds.exitMs },
      { series: leader, value: 1, from: broker3Is('down'), limitMs: bounds.leaderMs },
    ],
  },
  {
    name: 'a paused follower, and the writes that wait for it',
    modes: ['zookeeper'],
    setup: { topics: topic('123') },
    fault: on('pause', 3),
    shows: [
      { series: broker3Up, value: 0, limitMs: bounds.silenceMs },
      { series: 'kafka_ha_unreachable_isr_partitions', value: 1, limitMs: bounds.silenceMs },
    ],
  },
  {
    name: 'a broker that is cut off',
    modes: ['kraft'],
    fault: on('hide', 3),
    shows: [{ series: broker3Up, value: 0, limitMs: bounds.silenceMs }],
  },
  {
    name: 'a broker that is back',
    modes: ['zookeeper'],
    before: on('stop', 3),
    fault: on('start', 3),
    shows: [{ series: broker3Up, value: 1, from: broker3Is('running'), limitMs: bounds.returnMs }],
  },
  {
    name: 'a stall while all brokers respond, and its cause',
    modes: both,
    setup: { topics: topic('312 123') },
    fault: on('block-fetches', 2),
    shows: [
      { series: 'kafka_ha_stalled_partitions', value: 2, limitMs: bounds.stallMs },
      { series: 'kafka_ha_broker_degraded{broker="2",reason="not_replicating"}', value: 1, limitMs: bounds.causeMs },
    ],
  },
  {
    name: 'a hung disk to which the canary writes',
    modes: ['kraft'],
    setup: { canary: true },
    fault: on('hang-disk', 3),
    shows: [{ series: 'kafka_ha_canary_up{broker="3"}', value: 0, limitMs: bounds.canaryMs }],
  },
  {
    name: 'a killed ZooKeeper server',
    modes: ['zookeeper'],
    fault: killVoters(1),
    shows: [{ series: 'kafka_ha_quorum_serving_voters{kind="zookeeper"}', value: 2, limitMs: bounds.voterMs }],
  },
  {
    name: 'a quorum lost by a kill',
    modes: ['zookeeper'],
    fault: killVoters(1, 3),
    shows: [{ series: quorum('zookeeper'), value: 0, limitMs: bounds.voterMs }],
  },
  {
    name: 'a quorum lost by a kill',
    modes: ['kraft'],
    fault: killVoters(1, 3),
    shows: [{ series: quorum('kraft'), value: 0, limitMs: bounds.quorumMs }],
  },
  {
    name: 'a quorum lost by a pause',
    modes: ['kraft'],
    setup: { combined: true },
    fault: on('pause', 1, 3),
    shows: [{ series: quorum('kraft'), value: 0, limitMs: bounds.quorumMs }],
  },
  {
    name: 'a lost quorum if only brokers are asked',
    modes: ['kraft'],
    setup: { withoutQuorumAddresses: true },
    fault: killVoters(2, 3),
    shows: [{ series: quorum('kraft'), value: 0, limitMs: bounds.forwardedQuorumMs }],
  },
  ...both.map((mode) => ({
    name: 'a restored quorum',
    modes: [mode],
    before: killVoters(1, 3),
    fault: [{ do: 'start-voter', voter: 1 }] as const,
    shows: [
      {
        series: quorum(mode),
        value: 1,
        from: (cluster: Cluster) => cluster.quorumLeader !== undefined,
        limitMs: bounds.recoveryMs,
      },
    ],
  })),
]

/**
 * The timings of the fault relative to the calm polls. At 0, the fault just misses the polls, which is the worst case.
 * Each further phase costs 5 s of CPU time.
 */
const phases = [0, 3]

it.each(rows.flatMap((row) => row.modes.map((mode) => [row.name, mode, row] as const)))(
  'an exporter at calm pace shows %s in time (%s)',
  async (_, mode, row) => {
    for (const phase of phases) {
      const times = await detectionTimes({ mode, brokers: 3, topics: topic('312'), ...row.setup }, row, phase)
      for (const [i, { series, value, limitMs }] of row.shows.entries())
        expect(times[i], `ms until ${series} is ${value}, at phase ${phase}`).toBeLessThanOrEqual(limitMs)
    }
  },
)
