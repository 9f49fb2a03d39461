/** Rules for the log lines of Kafka brokers. line-pattern.ts explains the pattern syntax. */
import type { EventFields } from '../../../model/facts/log-event.ts'
import { failedLaunchLines } from './jvm.ts'
import { rulesOf, type RuleTable } from './rule.ts'
import { countOf, type MatchedLine } from './line-pattern.ts'

const { failover, replication, session, controller, lifecycle, disk, fatal } = rulesOf('kafka')
const byController = rulesOf('controller')

/** Counts the partitions in a long list by a string that occurs once per partition. */
const partitionsBy =
  (words: string) =>
  ({ body }: MatchedLine): { partitions: number } => ({ partitions: countOf(body, words) })

/** `Previous leader Some(1)`, or `Optional[1]`. Kafka 3.5 and older do not log it. */
function previousLeader({ body }: MatchedLine): EventFields {
  const id = / Previous leader (?:Some\(|Optional\[)(\d{1,10})/.exec(body.slice(0, 2_000))?.[1]
  return id === undefined ? {} : { peer: Number(id) }
}

/** Extracts the name of a background thread, which Kafka puts in brackets before each of the thread's messages. */
function threadName({ message }: MatchedLine): EventFields {
  const name = /^\[([^\]]{1,200})\]/.exec(message)?.[1]
  return name === undefined ? {} : { name }
}

/** Replica fetchers. These lines from the surviving brokers show most of a failover. */
const fetchers: RuleTable = {
  kafka_fetcher_removed: failover.info('The broker stopped following partitions whose leader changed.', [
    '[ReplicaFetcherManager on broker …] Removed fetcher for partitions <partition…>',
  ]),
  kafka_fetcher_added: failover.info('The broker began following a leader.', [
    {
      line: '[ReplicaFetcherManager on broker …] Added fetcher to broker <:BrokerEndPoint.id=|><leader>… for partitions <partition>',
      more: partitionsBy(' -> '),
    },
    {
      line: '[ReplicaFetcherManager on broker …] Added fetcher for partitions <partition>, initOffset … to broker BrokerEndPoint(<:id=|><leader>',
      more: partitionsBy(', initOffset '),
    },
  ]),
  kafka_fetcher_thread_starting: failover.info('A replica fetcher thread is starting.', [
    '[ReplicaFetcher…] Starting$',
  ]),
  kafka_fetcher_thread_stopping: failover.info('An idle replica fetcher thread is stopping.', [
    '[ReplicaFetcher…] Shutting down$',
  ]),
  kafka_fetcher_thread_stopped: failover.info('A replica fetcher thread stopped.', ['[ReplicaFetcher…] Stopped$']),
  kafka_fetcher_thread_shutdown: failover.info('A replica fetcher thread completed its shutdown.', [
    '[ReplicaFetcher…] Shutdown completed$',
  ]),
  kafka_fetch_session_error: failover.minor(
    'A fetch from a leader failed. Counted once a second per leader.',
    [
      '[ReplicaFetcher…] Error sending fetch request (sessionId=…) to node <peer>:<reason>\n…',
      '[ReplicaFetcher…] Error in response for fetch request …\n…',
    ],
    { by: ['self', 'peer'], withinMs: 1_000 },
  ),
  kafka_fetch_partition_error: replication.minor(
    'A fetch returned an error for one partition. Normal during topic creation.',
    ['[ReplicaFetcher…] Error for partition <partition> at offset …\n…'],
  ),
  kafka_fetcher_died: replication.major(
    'A replica fetcher thread died. Its partitions are not replicated until the broker restarts.',
    ['[ReplicaFetcher…] Error due to\n…'],
  ),
  kafka_partition_marked_failed: replication.major(
    'A follower stopped replicating a partition until its leader changes.',
    ['[ReplicaFetcher…] Partition <partition> marked as failed'],
  ),
  kafka_truncating: replication.minor('A replica truncated its log to match the leader.', [
    '[Log partition=…] Truncating to offset <count>',
    '[UnifiedLog partition=…] Truncating to offset <count>',
  ]),
  kafka_truncating_below_hw: replication.critical(
    'A replica truncated committed records, as after an unclean leader election. Data may be lost.',
    ['[…] Truncating <:future |><partition> to offset <count> below high watermark'],
  ),
  kafka_fetch_offset_reset: replication.major('A follower was ahead of its leader and reset its fetch offset.', [
    'Reset fetch offset for partition <partition> from',
  ]),
}

/** Partition leadership and ISR changes. */
const partitions: RuleTable = {
  kafka_isr_shrink: replication.minor('The leader asked to drop replicas from the ISR.', [
    '[Partition …] Shrinking ISR from <isrBefore> to <isr>',
  ]),
  kafka_isr_expand: replication.info('The leader added a replica to the ISR (Kafka 2.7 and older).', [
    '[Partition …] Expanding ISR from <isrBefore> to <isr>',
  ]),
  kafka_isr_under_min: replication.critical(
    'A partition is under min ISR, so acks=all writes fail (Kafka 3.5 and later).',
    ['[Partition …] ISR updated to <isr> (under-min-isr)'],
  ),
  kafka_not_enough_replicas: replication.minor(
    'The leader rejected an acks=all write: the partition is under min ISR.',
    [
      // Kafka 4 puts the topic id before the partition.
      '[ReplicaManager …] Error processing append operation on partition <:[\\w-]{22}:|><partition>\n…<reason:NotEnoughReplicas>',
    ],
  ),
  kafka_isr_updated: replication.info('An ISR change was accepted.', [
    '[Partition …] ISR updated to <isr> and <:zkVersion|version> updated to',
  ]),
  kafka_isr_zk_conflict: replication.major('A leader has stale partition state (Kafka 2.7 and older).', [
    '[Partition …] Cached zkVersion … not equal to that in zookeeper',
  ]),
  kafka_isr_rejected: replication.minor('The controller rejected an ISR change.', [
    '[Partition …] Failed to update ISR to … due to unexpected <reason:\\w{1,200}>',
    '[Partition …] Failed to alter partition to … since the controller rejected the request with <reason:\\w{1,200}>',
  ]),
  kafka_leader_starts: failover.info('The broker became the leader of a partition.', [
    { line: '[Broker id=…] Leader <partition>… starts at leader epoch <epoch> … ISR <isr>', more: previousLeader },
    '[Broker id=…] Leader <partition>… starts at leader epoch <epoch> ',
    '[Partition …] <partition> starts at <:leader epoch|Leader Epoch> <epoch> from offset',
  ]),
  kafka_leader_continues: replication.noise(
    'A leader learned of a new ISR. In KRaft this may be the only line about it.',
    ['[Broker id=…] Skipped the become-leader state change for <partition> … isr=<isr>'],
  ),
  kafka_partition_leaderless: failover.critical('A partition is offline: it has no leader.', [
    '[Broker id=…] Follower <partition>… starts at leader epoch <epoch> … Current leader is <leader:-1>.',
    '[Broker id=…] Received LeaderAndIsrRequest … for partition <partition> … cannot become follower since the new leader <leader:-1> is unavailable',
  ]),
  kafka_follower_starts: failover.info('The broker became a follower in a new leader epoch.', [
    {
      line: '[Broker id=…] Follower <partition>… starts at leader epoch <epoch> … Current leader is <leader>.',
      more: previousLeader,
    },
    '[Broker id=…] Follower <partition>… starts at leader epoch <epoch> ',
  ]),
  kafka_partition_deleted: replication.noise('A topic or a reassigned replica is being deleted.', [
    'Log for partition <partition> is renamed to … and is scheduled for deletion',
    '[Topic Deletion Manager …] Deletion of topic <name> successfully completed',
  ]),
  kafka_lais_batch: failover.info('The broker received a LeaderAndIsr request.', [
    '[Broker id=…] Handling LeaderAndIsr request … from controller <peer> for <partitions> partitions',
  ]),
  kafka_lais_done: failover.info('The broker completed a LeaderAndIsr request.', [
    '[Broker id=…] Finished LeaderAndIsr request in <durationMs>ms … from controller <peer> for <partitions> partitions',
  ]),
  kraft_local_leaders: failover.info('The broker is becoming the leader of partitions.', [
    '[Broker id=…] Transitioning <partitions> partition(s) to local leaders',
  ]),
  kraft_local_followers: failover.info('The broker is becoming a follower of partitions.', [
    '[Broker id=…] Transitioning <partitions> partition(s) to local followers',
  ]),
  kraft_shutdown_fetchers: failover.info('The broker stopped its fetchers for a controlled shutdown.', [
    '[Broker id=…] Stopped fetchers as part of controlled shutdown for <partitions> partitions',
  ]),
}

const disks: RuleTable = {
  kafka_logdir_error: disk.major('An I/O error is taking a log directory offline.', [
    { line: 'Error while … <:dir|directory|file> <name:/[^ ]{1,500}>\n…', loggers: ['LogDirFailureChannel'] },
    { line: 'Disk error while … directory <name:/[^ ]{1,500}>\n…', loggers: ['LogDirFailureChannel'] },
    { line: 'Error while …\n…', loggers: ['LogDirFailureChannel'] },
  ]),
  kafka_logdir_failed: disk.critical('A log directory is offline, with all its replicas.', [
    'Stopping serving logs in dir <name>',
  ]),
  kafka_partitions_offline: disk.critical('The replicas in a failed log directory are offline.', [
    'Logs for partitions <partition…>',
  ]),
  kafka_logdirs_all_failed: fatal.critical(
    'All log directories, or the metadata directory, failed. The broker halts.',
    [
      'Shutdown broker because <reason:.{0,40}log dir.{0,300}>',
      "Shutting down because <reason:couldn't communicate offline log dir .{1,300}>",
      'Halting broker because <reason:dir .{1,300}>',
    ],
  ),
  kafka_controller_logdir_failed: byController.disk.major('The controller learned of a failed log directory.', [
    'Handling log directory failure for brokers <peer>',
    'Directories … in broker <peer> marked offline',
  ]),
  kafka_replicas_offline: byController.disk.major(
    'The controller marked the replicas in a failed log directory offline.',
    ['[Controller id=…] Mark replicas <partition…>… on broker <peer> as offline'],
  ),
}

/** Background tasks that fail while the broker keeps serving. The cleaner writes to log-cleaner.log. */
const background: RuleTable = {
  kafka_log_stray: disk.minor(
    'The metadata does not assign a partition to the broker, which renamed its directory. Counted once a minute.',
    ['Log in <name:.{1,500}> marked stray and renamed to '],
    { by: [], withinMs: 60_000 },
  ),
  kafka_partition_uncleanable: disk.major(
    'The log cleaner marked a partition uncleanable, so it now grows without compaction.',
    ['Unexpected exception thrown when cleaning log … Marking its partition (<partition>) as uncleanable\n…'],
  ),
  kafka_cleaner_died: disk.major('A log cleaner thread died. If it was the only one, compaction has stopped.', [
    '[kafka-log-cleaner-thread-…] Error due to\n…',
  ]),
  kafka_cleaner_starting: replication.info('The log cleaner is starting.', ['Starting the log cleaner']),
  kafka_producer_id_block: controller.info('A broker took the next 1,000 producer ids from ZooKeeper.', [
    'Acquired new producerId block …<:blockStartProducerId:|producerIdStart=|firstProducerId=><count>',
  ]),
  kafka_many_producer_ids: replication.info("A partition's producer snapshot has 10,000 producer ids or more.", [
    'Wrote producer snapshot at offset <:\\d{1,19}> with <count:\\d{5,10}> producer ids',
  ]),
  kafka_replica_move_failed: disk.major("The broker gave up a replica's move to another log directory.", [
    '[ReplicaAlterLogDirsThread…] Partition <partition> marked as failed',
  ]),
  kafka_remote_copy_failed: disk.major(
    'Copying a segment to tiered storage failed, so it stays on the local disk. Counted once a minute.',
    ['Error occurred while copying log segments of partition: <:[\\w-]{22}:|><partition>\n…'],
    { by: [], withinMs: 60_000 },
  ),
  kafka_transactions_load_failed: failover.major('The transaction coordinator failed to load a partition.', [
    'Error loading transactions from transaction log <partition>\n…',
  ]),
  // This rule must come after the rules for particular threads, because the first match wins.
  kafka_thread_died: fatal.major('Another background thread died, and its work has stopped.', [
    { line: '[…] Error due to$\n…', more: threadName },
    { line: '[…] Exiting with exception.$\n…', more: threadName },
    { line: 'Error occurred while processing the records$\n…', loggers: ['ConsumerTask'] },
  ]),
}

/** Group coordinators, which fail over with their partition of `__consumer_offsets`. */
const groups: RuleTable = {
  kafka_group_unloaded: failover.info('The broker resigned as group coordinator for a partition.', [
    '[Group…] Finished unloading <:metadata for |><partition><: for coordinator| with> epoch <:Some.|OptionalInt.|><epoch>',
    '[Group…] Finished unloading <:metadata for |><partition>',
  ]),
  kafka_group_loaded: failover.info('The broker became group coordinator for a partition.', [
    '[Group…] Finished loading … from <partition> in <durationMs> milliseconds',
    '[Group…] Finished loading … from <partition> with epoch <epoch> in <durationMs>ms',
  ]),
  kafka_group_load_failed: failover.major('Loading consumer groups failed, so they have no coordinator.', [
    '[Group…] Error loading offsets from <partition>\n…',
    '[Group…] Failed to load metadata from <partition> with epoch <epoch> due to <reason>',
  ]),
}

/** The authorizer's line for a refused request, up to the resource's type. It goes to kafka-authorizer.log. */
const denied = 'Principal = … is Denied <:[Oo]peration = \\w{1,30}> from host = <address> on resource = '

/** Refusals of a consumer. A refused consumer keeps trying, so its lines are merged for a minute. */
const consumers: RuleTable = {
  kafka_group_denied: session.info(
    'A client was denied access to a consumer group.',
    [
      `${denied}Group:LITERAL:<name:.{1,255}> for request = <:FindCoordinator|\\w{0,20}(?:JoinGroup|SyncGroup|Heartbeat|OffsetCommit)>`,
    ],
    { by: ['name'], withinMs: 60_000 },
  ),
  kafka_topic_read_denied: session.info(
    'A client was not allowed to fetch from a topic, or to commit its offsets there.',
    [`${denied}Topic:LITERAL:<name> for request = <:(?:Share)?Fetch|(?:Txn)?OffsetCommit> `],
    { by: ['name', 'address'], withinMs: 60_000 },
  ),
  kafka_member_fenced: session.info(
    'The group coordinator refused a static member, because another member has its group.instance.id.',
    [
      'given member.id … is identified as a known static member <name:[^ ,]{1,255}>, but not matching ',
      '[Group…] Request memberId=… for static member with groupInstanceId=<name> is fenced by ',
      '[Group…] [GroupId …] Static member … with instance id <name> <:cannot join the group because|is fenced by> ',
    ],
    { by: ['name'], withinMs: 60_000 },
  ),
}

/** Startup and shutdown of a broker. */
const processes: RuleTable = {
  kafka_version: lifecycle.info('A starting process logged its Kafka version.', [
    { line: 'Kafka version: <name>', loggers: ['AppInfoParser'] },
  ]),
  kafka_process: lifecycle.noise('The first line of a Kafka process.', [
    'Registered <:`?>kafka:type=kafka.Log4jController<:`?> MBean',
  ]),
  kafka_starting: lifecycle.info('The broker is starting.', [
    { line: 'starting$', loggers: ['KafkaServer'] },
    '[BrokerServer id=…] Starting broker$',
  ]),
  kafka_started: lifecycle.info('The broker, or the KRaft process, has started.', [
    '[KafkaServer id=…] started$',
    '[KafkaRaftServer nodeId=…] Kafka Server started',
  ]),
  kafka_signal: lifecycle.info('The process received a termination signal. A clean shutdown follows.', [
    'Terminating process due to signal <name:\\w{1,20}>',
  ]),
  kafka_shutting_down: lifecycle.info('The broker is shutting down.', [
    '[KafkaServer id=…] shutting down$',
    '[BrokerServer id=…] shutting down$',
  ]),
  kafka_controlled_shutdown_begin: lifecycle.info('The broker requested a controlled shutdown.', [
    '[KafkaServer id=…] Starting controlled shutdown',
    '[BrokerLifecycleManager id=…] Beginning controlled shutdown.',
  ]),
  kafka_controlled_shutdown_ok: lifecycle.info('The controlled shutdown moved all leaderships.', [
    '[KafkaServer id=…] Controlled shutdown succeeded',
    '[KafkaServer id=…] Controlled shutdown request returned successfully after <durationMs>ms',
    '[BrokerLifecycleManager id=…] The controller has asked us to exit controlled shutdown.',
  ]),
  kafka_controlled_shutdown_remaining: lifecycle.minor(
    'The controlled shutdown is waiting for partitions that have no other eligible leader.',
    [
      { line: '[KafkaServer id=…] Remaining partitions to move: ', more: partitionsBy('RemainingPartition(') },
      '[KafkaServer id=…] Controlled shutdown request returned after <durationMs>ms with <partitions> partitions remaining to move',
    ],
  ),
  kafka_controlled_shutdown_retry: lifecycle.minor('The broker is retrying its controlled shutdown.', [
    '[KafkaServer id=…] Retrying controlled shutdown',
  ]),
  kafka_controlled_shutdown_fail: lifecycle.major('The controlled shutdown failed, and the broker stops anyway.', [
    '[KafkaServer id=…] Proceeding to do an unclean shutdown',
    '[…] Timed out waiting for the controller to approve controlled shutdown',
  ]),
  kafka_stopped: lifecycle.info('The broker shut down cleanly.', [
    '[KafkaServer id=…] shut down completed',
    '[BrokerServer id=…] shut down completed',
  ]),
  kafka_unclean_restart: lifecycle.minor(
    'The broker is recovering logs after an unclean shutdown (before Kafka 3.5, also at its first start).',
    [
      'Attempting recovery for all logs in <name> since no clean shutdown file was found',
      'Recovering <count> logs from <name> since no clean shutdown file was found',
    ],
  ),
  kafka_clean_restart: lifecycle.info('The last shutdown was clean, so log recovery is skipped.', [
    'Skipping recovery for all logs in <name> since clean',
    'Skipping recovery of <count> logs from <name> since clean',
  ]),
  kafka_fatal: fatal.critical(
    'The process is exiting with a fatal error. Counted once in five seconds.',
    [
      'Fatal error during <state:[^.]{1,60}>\n…',
      'Exiting Kafka due to fatal exception\n…',
      'Exiting Kafka.\n…',
      'Halting Kafka.',
      'Encountered fatal fault: <state:.{1,200}>\n…',
      ...failedLaunchLines,
    ],
    { by: [], withinMs: 5_000 },
  ),
  kafka_bind_failed: fatal.major('The broker cannot bind its port.', ['Unable to start acceptor for …\n…']),
  kafka_fault: fatal.major('KRaft reported a non-fatal internal fault.', [
    'Encountered <state:[\\w -]{1,80}> fault: <reason>',
  ]),
  kafka_uncaught_exception: fatal.major('A broker thread died of an uncaught exception.', [
    "Uncaught exception in <:thread|scheduled task> '<name:[^']{1,200}>'\n…",
  ]),
}

/** Connections between brokers, and from clients. */
const connections: RuleTable = {
  kafka_peer_unreachable: failover.minor(
    'A connection to a broker or controller failed. Counted once a second per peer.',
    ['Connection to node <peer> (<address>) could not be established. <:Broker|Node> may not be available'],
    { by: ['self', 'peer'], withinMs: 1_000 },
  ),
  kafka_peer_timed_out: failover.minor('A request to a broker or controller timed out (Kafka 3.1 and later).', [
    'Disconnecting from node <peer> due to <reason:request timeout|socket connection setup timeout>',
  ]),
  kafka_peer_disconnected: failover.noise('A connection was closed, after a failure or because it was idle.', [
    'Node <peer> disconnected.',
    { line: 'Cancelled in-flight … due to node <peer> being disconnected', more: overdue },
  ]),
  kafka_listener_missing: failover.major(
    'Metadata listed leaders without a matching listener (up to Kafka 2.6, also offline partitions).',
    ['<partitions> partitions have leader brokers without a matching listener, including [<partition>'],
  ),
  kafka_leader_not_available: failover.minor('A client received LEADER_NOT_AVAILABLE (Kafka 2.7 and later).', [
    'Error while fetching metadata with correlation id …=<reason:LEADER_NOT_AVAILABLE>',
    'The metadata response from the cluster reported a recoverable issue …=<reason:LEADER_NOT_AVAILABLE>',
  ]),
  kafka_connections_limit: failover.minor('A client exceeded its connection limit.', [
    'Rejected connection from <address>, address already has the configured maximum of <count>',
  ]),
  kafka_accept_error: failover.major(
    'The broker failed to accept a connection.',
    ['Error while accepting connection\n…'],
    { by: ['reason'], withinMs: 1_000 },
  ),
}

/** A broker's registration and heartbeats with the controller. */
const registrations: RuleTable = {
  kafka_controller_known: controller.info(
    'The broker learned of a new active controller (Kafka 2.7 and later).',
    ['Recorded new <:ZK |KRaft |>controller, from now on will use <:broker|node> <address> (id: <leader> '],
    { by: ['leader'] },
  ),
  kraft_broker_registered: lifecycle.info('The broker registered with the controller.', [
    '[BrokerLifecycleManager id=…] Successfully registered broker <self> with broker epoch <epoch>',
  ]),
  kraft_registration_refused: lifecycle.minor('The broker failed to register with the controller.', [
    '[BrokerLifecycleManager id=…] Unable to register broker <self> because the controller returned error <reason:\\w{1,100}>',
    '[BrokerLifecycleManager id=…] Unable to register the broker because the RPC got timed out',
  ]),
  kraft_controller_wait_failed: lifecycle.major('A starting node gave up waiting for the controllers.', [
    '[BrokerLifecycleManager id=…] Shutting down because we were unable to register with the controller quorum',
    'Received a fatal error while waiting for <:the controller to|the initial broker metadata|the broker to be unfenced|controller quorum voters>',
    'Timed out while waiting for <:the controller to|the initial broker metadata|the broker to be unfenced|controller quorum voters>',
  ]),
  kraft_broker_recovery: lifecycle.info('The broker caught up on metadata and is waiting to be unfenced.', [
    '[BrokerLifecycleManager id=…] The broker has caught up. Transitioning from STARTING to RECOVERY',
  ]),
  kraft_broker_running: lifecycle.info('The broker was unfenced and is running.', [
    '[BrokerLifecycleManager id=…] The broker has been unfenced. Transitioning from RECOVERY to RUNNING',
  ]),
  kraft_broker_shutting_down: lifecycle.info('The broker entered the state SHUTTING_DOWN.', [
    '[BrokerLifecycleManager id=…] Transitioning from <state> to SHUTTING_DOWN',
  ]),
  kraft_heartbeat_lost: session.major('A heartbeat to the active controller failed. The broker may be fenced.', [
    '[BrokerLifecycleManager id=…] Unable to send a heartbeat because the RPC got timed out',
    '[BrokerLifecycleManager id=…] Broker <self> sent a heartbeat request but received error <reason:\\w{1,100}>',
  ]),
}

export const brokerRules = {
  ...fetchers,
  ...partitions,
  ...disks,
  ...background,
  ...groups,
  ...consumers,
  ...processes,
  ...connections,
  ...registrations,
}

/**
 * The threshold for finding out why a broker cancelled an in-flight request:
 * - Cancelled more than this long after the request timeout: the broker itself was paused.
 * - Cancelled earlier, but more than this long after sending: the peer stopped responding without closing the
 *   connection.
 */
const overdueMs = 3000

function overdue({ message }: MatchedLine): EventFields {
  const found = /elapsed time since send: (\d{1,10})ms, .{0,60}request timeout: (\d{1,10})ms/.exec(message.slice(-250))
  const elapsed = Number(found?.[1] ?? 0)
  if (elapsed > Number(found?.[2] ?? 0) + overdueMs) return { durationMs: elapsed }
  return elapsed > overdueMs ? { state: 'unanswered' } : {}
}
