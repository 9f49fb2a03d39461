/** The alerts that each outage must cause, and their receivers. `matrix.ts` checks them on real clusters. */
import type { Mode } from '../types.ts'

/**
 * `page` and `chat` are the receivers of alerts/alertmanager.yaml.
 */
export type Destination = 'page' | 'chat'

export interface Expected {
  readonly to: Destination
  /** The act from whose end the seconds count. */
  readonly after: string
  /** The alert must fire within this many seconds, with a scrape interval of 15 s. */
  readonly withinS: number
  /**
   * The alert follows from another that fires, so the exporter does not send it directly. Alertmanager mutes no alert
   * across groups.
   */
  readonly isConsequence?: true
}

export interface Outage {
  /** A scenario of the drills, or one of `matrix.ts`. */
  readonly scenario: string
  /** The description in the report. */
  readonly what: string
  /** How long the outage lasts after the last fault. 0 keeps the scenario's own timing. */
  readonly lastsS: number
  /** The expected alerts, by names such as `KafkaBrokerDown broker=1`. No other alert may fire. */
  readonly expected: Readonly<Record<string, Expected>>
}

// Each limit covers the alert's own wait, one scrape and one evaluation.
/** For partitions that are offline, or lack more replicas than a restart explains. */
const REPLICAS_LOST_S = 30
const BROKER_S = 60
const UNUSABLE_S = 50
/** A normal failover never loses the quorum, so this alert has almost no wait. */
const QUORUM_S = 30
const CONTROLLER_S = 65
/** The time that the exporter needs to detect a paused or unreachable server. */
const SILENCE_S = 7
/** An outage of this length keeps a second warning firing until the chat's next message, even with 1.5.0's routes. */
const TWO_WARNINGS_S = 130

interface Coordinators {
  /** The value of the label `kind` on quorum alerts. */
  readonly kind: Mode
  /** The prefix of the coordinators' unit names, as in `kill zk1`. */
  readonly unit: 'zk' | 'controller'
  readonly servers: string
  /** The longest time until the session of a killed broker expires. */
  readonly sessionS: number
}

const COORDINATORS: Readonly<Record<Mode, Coordinators>> = {
  zookeeper: { kind: 'zookeeper', unit: 'zk', servers: 'ZooKeeper servers', sessionS: 21 },
  kraft: { kind: 'kraft', unit: 'controller', servers: 'controllers', sessionS: 12 },
}

const brokerDown = (broker: number, after: string, withinS = BROKER_S): Outage['expected'] => ({
  [`KafkaBrokerDown broker=${broker}`]: { to: 'chat', after, withinS },
})

/** With KRaft node 1 is a broker and a controller in one process, and separate controllers take the place of ZooKeeper's servers. */
export function outagesOf(mode: Mode): readonly Outage[] {
  const { kind, unit, servers, sessionS } = COORDINATORS[mode]
  const quorumLost = (after: string, silenceS = 0): Outage['expected'] => ({
    [`KafkaQuorumLost kind=${kind}`]: { to: 'page', after, withinS: silenceS + QUORUM_S },
    KafkaControllerUnableToAct: { to: 'page', after, withinS: silenceS + CONTROLLER_S, isConsequence: true },
  })
  const noVoterToSpare = (after: string): Outage['expected'] => ({
    [`KafkaQuorumNoFailureMargin kind=${kind}`]: { to: 'chat', after, withinS: 190 },
  })
  const killAll = 'kill kafka1 kafka2 kafka3'
  return [
    { scenario: 'A', what: 'broker 1 stopped', lastsS: 80, expected: brokerDown(1, 'stop kafka1') },
    {
      scenario: 'B',
      what: 'brokers 1 and 2 stopped',
      lastsS: TWO_WARNINGS_S,
      expected: {
        ...brokerDown(1, 'stop kafka1'),
        ...brokerDown(2, 'stop kafka2'),
        KafkaPartitionsLeaderless: { to: 'page', after: 'stop kafka2', withinS: REPLICAS_LOST_S },
        KafkaPartitionsUnderMinIsr: { to: 'page', after: 'stop kafka2', withinS: REPLICAS_LOST_S },
      },
    },
    {
      scenario: 'C',
      what: 'brokers 1 and 2 killed',
      lastsS: TWO_WARNINGS_S,
      expected: {
        ...brokerDown(1, 'kill kafka1'),
        ...brokerDown(2, 'kill kafka2'),
        KafkaPartitionsLeaderless: { to: 'page', after: 'kill kafka2', withinS: sessionS + REPLICAS_LOST_S },
        KafkaPartitionsUnderMinIsr: { to: 'page', after: 'kill kafka2', withinS: sessionS + REPLICAS_LOST_S },
      },
    },
    {
      scenario: 'D',
      what: `two of three ${servers} stopped`,
      lastsS: 80,
      expected: quorumLost(`stop ${unit}2`),
    },
    {
      scenario: 'E',
      what: `two of three ${servers} killed`,
      lastsS: 80,
      expected: quorumLost(`kill ${unit}2`),
    },
    {
      scenario: 'F',
      what: 'node 1 stopped',
      lastsS: 165,
      expected: { ...brokerDown(1, 'stop node1'), ...noVoterToSpare('stop node1') },
    },
    {
      scenario: 'G',
      what: 'node 1 killed',
      lastsS: 165,
      expected: { ...brokerDown(1, 'kill node1'), ...noVoterToSpare('kill node1') },
    },
    {
      scenario: 'H',
      what: 'node 1 cut off the network',
      lastsS: 165,
      expected: { ...brokerDown(1, 'cut node1', SILENCE_S + BROKER_S), ...noVoterToSpare('cut node1') },
    },
    {
      scenario: 'I',
      what: 'nodes 1 and 2 cut off the network',
      lastsS: TWO_WARNINGS_S,
      expected: {
        ...quorumLost('cut node1 node2', SILENCE_S),
        ...brokerDown(1, 'cut node1 node2', SILENCE_S + BROKER_S),
        ...brokerDown(2, 'cut node1 node2', SILENCE_S + BROKER_S),
        KafkaPartitionLeadersUnreachable: { to: 'page', after: 'cut node1 node2', withinS: SILENCE_S + UNUSABLE_S },
        KafkaConsumerGroupsStalled: { to: 'page', after: 'cut node1 node2', withinS: SILENCE_S + UNUSABLE_S },
        KafkaAcksAllWritesStalled: { to: 'page', after: 'cut node1 node2', withinS: SILENCE_S + CONTROLLER_S },
      },
    },
    {
      scenario: 'PAUSE',
      what: 'broker 1 paused',
      lastsS: 80,
      expected: brokerDown(1, 'pause kafka1', SILENCE_S + BROKER_S),
    },
    {
      scenario: 'TOTAL',
      what: 'all brokers killed',
      lastsS: 0,
      expected: {
        KafkaHaClusterUnreachable: { to: 'page', after: killAll, withinS: UNUSABLE_S },
        KafkaPartitionLeadersUnreachable: { to: 'page', after: killAll, withinS: UNUSABLE_S },
        KafkaConsumerGroupsStalled: { to: 'page', after: killAll, withinS: UNUSABLE_S },
        KafkaControllerUnableToAct: { to: 'page', after: killAll, withinS: CONTROLLER_S, isConsequence: true },
        ...(mode === 'kraft' && quorumLost(killAll)),
        ...Object.fromEntries(
          [1, 2, 3].map((broker) => [
            `KafkaBrokerDown broker=${broker}`,
            { to: 'chat', after: killAll, withinS: BROKER_S, isConsequence: true },
          ]),
        ),
      },
    },
    { scenario: 'ROLLING', what: 'every broker restarted, one after the other', lastsS: 0, expected: {} },
    {
      scenario: 'EXPORTER',
      what: 'the only exporter stopped',
      lastsS: 240,
      expected: {
        KafkaHaExporterDown: { to: 'chat', after: 'stop the exporter', withinS: 110 },
        KafkaHaNoExporter: { to: 'page', after: 'stop the exporter', withinS: 230 },
      },
    },
    { scenario: 'CALM', what: 'no fault, with producers running', lastsS: 0, expected: {} },
  ]
}
