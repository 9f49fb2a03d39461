/** Expected values that several scenarios share: for partitions, the quorum, ZooKeeper sessions and log events. */
import { agreementOf, firstWordsOf, type Verdict } from '../../check-agreement.ts'
import { flagsOf, type FlagOptions } from '../../exporter/exporter-flags.ts'
import { runSubcommand } from '../../exporter/exporter.ts'
import type { NewTopic } from '../../types.ts'
import { deleteTopic } from '../cluster.ts'
import type { Reaction, Hold, InLogs, Shown, Stage, Step } from '../scenario.ts'
import { answering, healthy, serving, silent, topicGone, topicSeen, unregistered } from '../conditions.ts'

/** 3 partitions of test-topic, 3 of three-replicas and 4 of __consumer_offsets. */
export const ALL_PARTITIONS = 10

const ALL_UP = {
  'kafka_ha_broker_up{broker="1"}': 1,
  'kafka_ha_broker_up{broker="2"}': 1,
  'kafka_ha_broker_up{broker="3"}': 1,
}

/** The values of a fully healthy cluster. */
const ALL_HEALTHY = {
  kafka_brokers: 3,
  kafka_ha_cluster_reachable: 1,
  kafka_ha_topics: 3,
  'kafka_topic_partitions{topic="test-topic"}': 3,
  'kafka_ha_topic_min_insync_replicas{topic="test-topic"}': 1,
  kafka_ha_partitions: ALL_PARTITIONS,
  kafka_ha_leaderless_partitions: 0,
  kafka_ha_unreachable_leader_partitions: 0,
  kafka_ha_unavailable_partitions: 0,
  kafka_ha_under_replicated_partitions: 0,
  kafka_ha_under_min_isr_partitions: 0,
  kafka_ha_at_min_isr_partitions: 0,
  kafka_ha_single_isr_partitions: 0,
  kafka_ha_unreachable_isr_partitions: 0,
  kafka_ha_reassigning_partitions: 0,
  'kafka_ha_broker_failure_margin{guarantee="leader",scope="all"}': 1,
  'kafka_ha_broker_failure_margin{guarantee="acks_all",scope="all"}': 1,
  'kafka_ha_broker_loss_leaderless_partitions{broker="1"}': 0,
  'kafka_ha_broker_loss_unwritable_partitions{broker="1"}': 0,
  kafka_ha_offline_replicas: 0,
  kafka_ha_topic_held_age_seconds: 'absent',
  kafka_ha_partition_unhealthy_since_timestamp_seconds: 'absent',
  kafka_ha_broker_down_reason: 'absent',
  kafka_ha_controller_up: 1,
  ...ALL_UP,
} as const

/**
 * A step that compares `check` with the running exporter during a lasting fault. Both are asked again if they differ,
 * because the exporter may be a poll behind or ahead.
 */
export function checkAgrees(when: string, { knows, allows = 'same' }: CheckOptions = {}): Step {
  return {
    examine: `check says ${allows === 'same' ? 'the same as' : 'nothing other than'} the exporter: ${when}`,
    inspect: async (cluster, { json }) => {
      for (let attempt = 1; ; attempt++) {
        const { stdout } = await runSubcommand(
          ['check', '--json', ...flagsOf(cluster, { knows, withoutLogs: true })],
          90_000,
        )
        const [check, status] = [JSON.parse(stdout) as Verdict, (await json('/api/v1/status')) as Verdict]
        // After an error, `check` prints only a level and a summary.
        if (!stdout.includes('"nextSteps"')) return { ok: false, detail: `check failed: ${check.summary}` }
        const ok = ['same', allows].includes(agreementOf(status, check))
        if (ok || attempt === 2)
          return { ok, detail: `exporter: ${firstWordsOf(status)}\ncheck: ${firstWordsOf(check)}` }
      }
    },
  }
}

interface CheckOptions extends Pick<FlagOptions, 'knows'> {
  /**
   * `less`: `check` may say less, because the running exporter knows something from the logs or from before the fault.
   */
  readonly allows?: 'same' | 'less'
}

/** The healthy cluster of the reference test, with its leaders and offsets. */
export const STARTS_HEALTHY: Stage = {
  stage: 'healthy',
  kafkaTools: {
    'test-topic/0': { leader: 2, isr: [2, 3], offset: 1 },
    'test-topic/1': { leader: 3, isr: [3, 1], offset: 6 },
    'test-topic/2': { leader: 1, isr: [1, 2], offset: 3 },
  },
  shows: {
    ...ALL_HEALTHY,
    kafka_ha_not_preferred_leader_partitions: 0,
    'kafka_topic_partition_leader_is_preferred{topic="test-topic",partition="2"}': 1,
    'kafka_topic_partition_under_replicated_partition{topic="test-topic",partition="2"}': 0,
    kafka_ha_cluster_info: 1,
    'kafka_broker_info{id="1",address="$kafka1"}': 1,
    'kafka_ha_bootstrap_up{address="$kafka1"}': 1,
    'kafka_ha_broker_config{broker="1",key="replica.lag.time.max.ms"}': 30_000,
    'kafka_ha_config_risk{scope="topic",name="test-topic"}': 'absent',
    'kafka_ha_source_up{source="topology"}': 1,
    'kafka_ha_source_last_success_timestamp_seconds{source="topology"}': 'a time in this drill',
    'kafka_ha_source_up{source="offsets"}': 1,
    'kafka_ha_source_up{source="configs"}': 1,
    'kafka_ha_source_up{source="logs"}': 1,
    process_resident_memory_bytes: '> 0',
  },
}

/** The last steps of every scenario. They expect no particular leaders, because a preferred election may have run. */
export const BACK_TO_HEALTHY: readonly Step[] = [
  { until: healthy },
  {
    stage: 'back to healthy',
    kafkaTools: {
      'test-topic/0': { isr: [2, 3], offset: 1 },
      'test-topic/1': { isr: [3, 1], offset: 6 },
      'test-topic/2': { isr: [1, 2], offset: 3 },
    },
    shows: ALL_HEALTHY,
  },
]

export function createdTopic(topic: NewTopic, partitions: number): readonly Step[] {
  return [
    { change: `create ${topic.name}`, run: (cluster) => cluster.createTopic(topic) },
    { until: topicSeen(topic.name, partitions) },
  ]
}

/** A drill deletes its own topics, because the next drill reuses the cluster. */
export function deletedTopic(name: string): readonly Step[] {
  return [{ change: `delete ${name}`, run: (cluster) => deleteTopic(cluster, name) }, { until: topicGone(name) }]
}

/** The same as `BACK_TO_HEALTHY`, with further claims. */
export function backAnd(more: Shown): readonly Step[] {
  return BACK_TO_HEALTHY.map((step) => ('stage' in step ? { ...step, shows: { ...step.shows, ...more } } : step))
}

/** What Kafka's tools print in the reference test after broker 1 has gone down. */
export const WITHOUT_1 = {
  'test-topic/0': { leader: 2, isr: [2, 3], offset: 1 },
  'test-topic/1': { leader: 3, isr: [3], offset: 6 },
  'test-topic/2': { leader: 2, isr: [2], offset: 3 },
} as const

/** Every partition with a replica on broker 1 is under-replicated, but all partitions are available. */
export const SHOWS_WITHOUT_1 = {
  kafka_brokers: 2,
  kafka_ha_leaderless_partitions: 0,
  kafka_ha_unreachable_leader_partitions: 0,
  kafka_ha_unavailable_partitions: 0,
  kafka_ha_under_replicated_partitions: 9,
  'kafka_ha_broker_up{broker="1"}': 0,
  'kafka_ha_broker_up{broker="2"}': 1,
  'kafka_ha_broker_registered{broker="1"}': 0,
  'kafka_ha_broker_expected{broker="1"}': 1,
  'kafka_ha_bootstrap_up{address="$kafka1"}': 0,
  'kafka_ha_broker_leaders{broker="1"}': 0,
  'kafka_ha_broker_replicas{broker="1"}': 9,
  'kafka_ha_broker_in_sync_replicas{broker="1"}': 0,
  kafka_ha_offline_replicas: 9,
  'kafka_topic_partition_leader_is_preferred{topic="test-topic",partition="2"}': 0,
  'kafka_topic_partition_under_replicated_partition{topic="test-topic",partition="2"}': 1,
  'kafka_topic_partition_oldest_offset{topic="test-topic",partition="2"}': 0,
  // Only broker 3 is in sync for test-topic/1, and only broker 2 for test-topic/2. min.insync.replicas is 1.
  kafka_ha_single_isr_partitions: 2,
  kafka_ha_at_min_isr_partitions: 2,
  kafka_ha_under_min_isr_partitions: 0,
  'kafka_ha_broker_failure_margin{guarantee="leader",scope="all"}': 0,
  'kafka_ha_broker_failure_margin{guarantee="leader",scope="redundant"}': 0,
  'kafka_ha_broker_failure_margin{guarantee="acks_all",scope="all"}': 0,
  'kafka_ha_broker_loss_leaderless_partitions{broker="1"}': 0,
  'kafka_ha_broker_loss_leaderless_partitions{broker="2"}': 1,
  'kafka_ha_broker_loss_unwritable_partitions{broker="3"}': 1,
  'kafka_ha_broker_awaited_partitions{broker="1"}': 0,
} as const

/** What Kafka's tools print after brokers 1 and 2 have gone down: `Leader: none, Isr: 2` for partition 2. */
export const WITHOUT_1_AND_2 = {
  'test-topic/0': { leader: 3, isr: [3], offset: 1 },
  'test-topic/1': { leader: 3, isr: [3], offset: 6 },
  'test-topic/2': { leader: -1, isr: [2], offset: 'none' },
} as const

export const SHOWS_WITHOUT_1_AND_2 = {
  kafka_brokers: 1,
  kafka_ha_cluster_reachable: 1,
  kafka_ha_leaderless_partitions: 1,
  kafka_ha_unreachable_leader_partitions: 0,
  kafka_ha_unavailable_partitions: 1,
  kafka_ha_under_replicated_partitions: ALL_PARTITIONS,
  'kafka_ha_broker_failure_margin{guarantee="leader",scope="all"}': -1,
  'kafka_ha_broker_failure_margin{guarantee="acks_all",scope="all"}': -1,
  'kafka_ha_broker_awaited_partitions{broker="1"}': 0,
  'kafka_ha_broker_awaited_partitions{broker="2"}': 1,
  // Nine partitions depend on broker 3 alone. The tenth is already offline.
  'kafka_ha_broker_loss_leaderless_partitions{broker="3"}': 9,
  'kafka_ha_broker_loss_unwritable_partitions{broker="3"}': 9,
  'kafka_ha_broker_loss_leaderless_partitions{broker="2"}': 0,
  'kafka_topic_partition_leader{topic="test-topic",partition="2"}': -1,
  'kafka_topic_partition_current_offset{topic="test-topic",partition="0"}': 1,
  'kafka_topic_partition_current_offset{topic="test-topic",partition="1"}': 6,
  'kafka_topic_partition_current_offset{topic="test-topic",partition="2"}': 3,
  'kafka_topic_partition_oldest_offset{topic="test-topic",partition="2"}': 0,
  'kafka_ha_partition_unhealthy_since_timestamp_seconds{topic="test-topic",partition="2",state="leaderless"}':
    'a time in this drill',
} as const

export function upAgain(act: string, broker: number): Reaction {
  return {
    name: `broker ${broker} responds -> kafka_ha_broker_up 1`,
    since: { act, truth: answering(broker) },
    shows: { [`kafka_ha_broker_up{broker="${broker}"}`]: 1 },
  }
}

export function downAfterSilence(act: string, broker: number): Reaction {
  return {
    name: `${act}: broker ${broker} stops responding -> kafka_ha_broker_up 0`,
    since: { act, truth: silent(broker) },
    shows: { [`kafka_ha_broker_up{broker="${broker}"}`]: 0 },
  }
}

export function downBeforeExpiry(act: string, broker: number): Reaction {
  return {
    name: `${act} -> kafka_ha_broker_up 0, refused, before the session expires`,
    since: { act },
    before: unregistered(broker),
    shows: {
      [`kafka_ha_broker_up{broker="${broker}"}`]: 0,
      [`kafka_ha_broker_down_reason{broker="${broker}",reason="refused"}`]: 1,
    },
  }
}

export function healthyAgain(act: string): Reaction {
  return {
    name: `${act}: Kafka is healthy again -> nothing unavailable or under-replicated`,
    since: { act, edge: 'end', truth: healthy },
    shows: {
      kafka_ha_unavailable_partitions: 0,
      kafka_ha_under_replicated_partitions: 0,
      kafka_ha_broker_down_reason: 'absent',
      ...ALL_UP,
    },
  }
}

/** All three ZooKeeper servers serve. */
export const QUORUM_OF_3: Shown = {
  'kafka_ha_quorum_configured_voters{kind="zookeeper"}': 3,
  'kafka_ha_quorum_majority{kind="zookeeper"}': 2,
  'kafka_ha_quorum_serving_voters{kind="zookeeper"}': 3,
  'kafka_ha_quorum_failure_margin{kind="zookeeper"}': 1,
  'kafka_ha_quorum_available{kind="zookeeper"}': 1,
  kafka_ha_controller_up: 1,
}

/** One more failure loses the quorum. The controller is not checked, because its broker may be the one that died. */
export const TWO_VOTERS: Shown = {
  'kafka_ha_quorum_configured_voters{kind="zookeeper"}': 3,
  'kafka_ha_quorum_majority{kind="zookeeper"}': 2,
  'kafka_ha_quorum_serving_voters{kind="zookeeper"}': 2,
  'kafka_ha_quorum_failure_margin{kind="zookeeper"}': 0,
  'kafka_ha_quorum_available{kind="zookeeper"}': 1,
}

export const QUORUM_OF_2: Shown = { ...TWO_VOTERS, kafka_ha_controller_up: 1 }

/** The quorum is lost, so the controller cannot act and no session can expire. */
export const NO_QUORUM: Shown = {
  'kafka_ha_quorum_configured_voters{kind="zookeeper"}': 3,
  'kafka_ha_quorum_majority{kind="zookeeper"}': 2,
  'kafka_ha_quorum_failure_margin{kind="zookeeper"}': -1,
  'kafka_ha_quorum_available{kind="zookeeper"}': 0,
  'kafka_ha_quorum_leader_id{kind="zookeeper"}': -1,
  kafka_ha_broker_session_expiry_timestamp_seconds: 'absent',
  kafka_ha_controller_up: 0,
}

/** All replicas are in sync, but without a quorum the next broker failure takes that broker's partitions offline. */
export const NO_MARGIN: Shown = {
  'kafka_ha_broker_failure_margin{guarantee="leader",scope="all"}': 0,
  'kafka_ha_broker_failure_margin{guarantee="acks_all",scope="all"}': 0,
}

type Out = 'unreachable' | 'hung' | 'not_serving'

/** The states of ZooKeeper servers, by node. A server that responds but does not serve also has `zk_up` 0. */
export function servers(states: Readonly<Record<number, Out>>): Shown {
  return Object.fromEntries(
    Object.entries(states).flatMap(([id, state]) => [
      [`kafka_ha_zookeeper_server_state{server="$zk${id}",state="${state}"}`, 1],
      [`zk_up{zk_host="$zk${id}"}`, 0],
    ]),
  )
}

/** The numbers of closed and expired sessions of a broker since the exporter started. */
export function sessionEnds(broker: number, counts: { closed: number; expired: number }): Shown {
  return {
    [`kafka_ha_broker_session_closed_total{broker="${broker}"}`]: counts.closed,
    [`kafka_ha_broker_session_expired_total{broker="${broker}"}`]: counts.expired,
  }
}

export const NONE_ENDED = { closed: 0, expired: 0 }

/** The values that stay the same without a quorum, because brokers keep serving. The offsets are those of `TOPICS`. */
export const DATA_PLANE: Shown = {
  kafka_brokers: 3,
  kafka_ha_cluster_reachable: 1,
  kafka_ha_partitions: 10,
  kafka_ha_leaderless_partitions: 0,
  kafka_ha_unreachable_leader_partitions: 0,
  kafka_ha_unavailable_partitions: 0,
  kafka_ha_under_replicated_partitions: 0,
  kafka_ha_under_min_isr_partitions: 0,
  kafka_ha_unreachable_isr_partitions: 0,
  'kafka_ha_broker_up{broker="1"}': 1,
  'kafka_ha_broker_up{broker="2"}': 1,
  'kafka_ha_broker_up{broker="3"}': 1,
  'kafka_topic_partition_current_offset{topic="test-topic",partition="0"}': 1,
  'kafka_topic_partition_current_offset{topic="test-topic",partition="1"}': 6,
  'kafka_topic_partition_current_offset{topic="test-topic",partition="2"}': 3,
}

/** The families that come directly from the brokers' metadata. */
export const METADATA_FAMILIES =
  /^kafka_(brokers|broker_info|topic_partitions|topic_partition_(leader|replicas|in_sync|under)\w*|ha_(topics|partitions|leaderless_\w+|broker_(registered|leaders|replicas|in_sync_replicas)))$/
/** The metadata families plus the offsets, which are constant without producers. */
const PARTITION_FAMILIES = new RegExp(`${METADATA_FAMILIES.source}|^kafka_topic_partition_(current|oldest)_offset$`)

export function quorumLostAfter(act: string): Reaction {
  return {
    name: `${act} -> kafka_ha_quorum_available 0, no controller`,
    since: { act },
    shows: { 'kafka_ha_quorum_available{kind="zookeeper"}': 0, kafka_ha_controller_up: 0 },
  }
}

export function quorumBack(act: string, quorumOf3 = QUORUM_OF_3): Reaction {
  return {
    name: `${act}: three voters serve again -> quorum and margin are back`,
    since: { act, edge: 'end', truth: serving(3) },
    shows: quorumOf3,
  }
}

/** While the quorum is lost, the brokers' metadata and offsets are exported unchanged. */
export function dataPlaneStays(act: string, until: string): Hold {
  return {
    name: `${act}: brokers, partitions and offsets are shown unchanged`,
    since: { act },
    until,
    shows: DATA_PLANE,
    keeps: PARTITION_FAMILIES,
  }
}

/** Every broker is registered through a ZooKeeper session. */
const SESSIONS: Shown = {
  'kafka_ha_broker_session{broker="1"}': 1,
  'kafka_ha_broker_session{broker="2"}': 1,
  'kafka_ha_broker_session{broker="3"}': 1,
  'kafka_ha_quorum_epoch{kind="zookeeper"}': '> 0',
}

export const STARTS_WITH_3: Stage = {
  ...STARTS_HEALTHY,
  shows: { ...STARTS_HEALTHY.shows, ...QUORUM_OF_3, ...SESSIONS },
}

/** An exporter without logs has to find causes through Kafka's and ZooKeeper's APIs. */
export const HEALTHY_WITHOUT_LOGS: Shown = {
  ...STARTS_HEALTHY.shows,
  'kafka_ha_source_up{source="logs"}': 'absent',
  kafka_ha_quorum_serving_voters: 3,
}

/** `BACK_TO_HEALTHY` with three serving voters. `more` adds claims, such as counters. */
export function backWith3(more: Shown = {}): readonly Step[] {
  return [{ until: serving(3) }, ...backAnd({ ...QUORUM_OF_3, ...SESSIONS, ...more })]
}

/**
 * This function and the following ones list the log events that an act must and must not cause. `until` is the act that
 * undoes it.
 */
export function stoppedCleanly(act: string, until: string): readonly InLogs[] {
  return [
    { since: act, until, shows: ['kafka_signal', 'kafka_fetcher_removed'], never: ['kafka_fatal'] },
    {
      since: act,
      until,
      only: 'zookeeper',
      shows: ['zk_session_close_submitted'],
      never: ['zk_session_expired'],
    },
    { since: act, until, only: 'kraft', shows: ['kraft_controlled_shutdown_granted'] },
  ]
}

/** The other brokers lose their connections immediately, but the coordinator waits for the session to expire. */
export function brokerKilled(act: string, until: string): readonly InLogs[] {
  return [
    { since: act, until, shows: ['kafka_fetch_session_error'], never: ['kafka_signal'] },
    { since: act, until, only: 'zookeeper', shows: ['zk_cnxn_eof'] },
    ...sessionExpires(act, until),
  ]
}

export function sessionExpires(act: string, until: string): readonly InLogs[] {
  return [
    {
      since: act,
      until,
      only: 'zookeeper',
      shows: ['zk_session_expired', 'zk_session_close_submitted', 'kafka_partition_online'],
      never: ['kafka_signal'],
    },
    { since: act, until, only: 'kraft', shows: ['kraft_broker_fenced'], never: ['kafka_signal'] },
  ]
}

export function brokerStarts(act: string): readonly InLogs[] {
  return [
    { since: act, shows: ['kafka_started', 'kafka_fetcher_added'] },
    { since: act, only: 'zookeeper', shows: ['kafka_broker_registered', 'zkc_session_established'] },
  ]
}

/** A ZooKeeper server has gone down, and its peers log the closed election connection. */
export function serverGone(act: string, until: string): readonly InLogs[] {
  return [{ since: act, until, shows: ['zk_sendworker_left'], never: ['zk_session_expired'] }]
}

export function followerGone(act: string, until: string): readonly InLogs[] {
  return [{ since: act, until, shows: ['zk_learner_goodbye', 'zk_learner_handler_error'] }]
}

/** The last server starts an election that cannot finish. */
export function ensembleLost(act: string, until: string): readonly InLogs[] {
  return [{ since: act, until, shows: ['zk_reset_looking', 'zk_election_started'], never: ['zk_election_done'] }]
}

/**
 * No session expires without a quorum. Do not claim this for a leader that is cut off: it keeps leading until
 * `syncLimit` has passed, and logs the expiry of each session that times out before then.
 */
export function sessionsStay(act: string, until: string): readonly InLogs[] {
  return [{ since: act, until, never: ['zk_session_expired'] }]
}

export function ensembleBack(act: string): readonly InLogs[] {
  return [{ since: act, shows: ['zk_election_done', 'zk_quorum_formed', 'zkc_session_established'] }]
}

/** Another controller becomes active. */
export function controllerElected(act: string, until: string): readonly InLogs[] {
  return [{ since: act, until, only: 'kraft', shows: ['kraft_controller_active', 'kraft_raft_leader'] }]
}

/**
 * Claims that no partition counts as unavailable from broker 1's clean stop on. The counts may be absent for a moment,
 * until new metadata shows the handover.
 */
export function noOutageInStop(until: string): readonly Hold[] {
  return ['kafka_ha_unavailable_partitions', 'kafka_ha_unreachable_isr_partitions'].map((family) => ({
    name: `${family} is never above 0`,
    since: { act: 'stop kafka1' },
    until,
    given: { [family]: 'present' },
    shows: { [family]: 0 },
  }))
}
