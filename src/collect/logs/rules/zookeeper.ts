/** Rules for the log lines of ZooKeeper servers. */
import type { EventFields } from '../../../model/facts/log-event.ts'
import { exporterSessionTimeoutMs } from '../../../model/facts/sessions.ts'
import { failedLaunchLines } from './jvm.ts'
import { rulesOf, type RuleTable } from './rule.ts'
import type { MatchedLine } from './line-pattern.ts'

const { session, quorum, lifecycle, disk, fatal } = rulesOf('zookeeper')

/** Excludes `0x0`, the session id of probes, port scans and four-letter words. */
const realSession = '<session:0x[1-9a-f][0-9a-f]{0,15}>'
const unableToRead = `\n…Unable to read additional data from client… <:sessionid |session = >${realSession}`

/** Client sessions and connections. */
const sessions: RuleTable = {
  zk_session_close_submitted: session.info('A session is being closed, by its client or after its expiry.', [
    'Submitting <name:global|local> closeSession request for session <session>',
    'Processed session termination for sessionid: <session>',
  ]),
  // engine/subjects/brokers/sessions.ts lowers the severity to minor for clients that are not brokers.
  zk_session_expired: session.major("A session expired. Minor for an exporter's session.", [
    {
      line: `Expiring session <session>, timeout of <durationMs:${exporterSessionTimeoutMs}>ms exceeded`,
      severity: 'minor',
      more: () => ({ name: 'kafka-ha-exporter' }),
    },
    'Expiring session <session>, timeout of <durationMs>ms exceeded',
  ]),
  zk_session_created: session.info('A session was created (from 3.6, logged by every server).', [
    'Established session <session> with negotiated timeout <durationMs> for client <address>',
    'Committing global session <session>',
  ]),
  zk_session_moved: session.info('A client moved its session from another server.', [
    'Revalidating client: <session>',
    'Client attempting to renew session <session> at <address>',
  ]),
  zk_session_invalid: session.minor('A client reconnected after its session had expired.', [
    'Invalid session <session> for client <address>, probably expired',
  ]),
  zk_session_refused: session.major('The server refused a client that has seen a newer zxid.', [
    'Refusing session request for client <address> as it has seen zxid',
    'Refusing session(<session>) request for client <address> as it has seen zxid',
  ]),
  zk_cnxn_eof: session.minor(
    'A client disconnected without closing its session, which stays alive until its timeout.',
    [
      `Unable to read additional data from client sessionid ${realSession}, likely client has closed socket`,
      `Unable to read additional data from client, it probably closed the socket: address = <address>, session = ${realSession}`,
      `caught end of stream exception${unableToRead}`,
      { line: `Unexpected exception${unableToRead}`, loggers: ['NIOServerCnxn'] },
    ],
  ),
  zk_cnxn_not_running: quorum.major('The server rejected a client because it has no quorum.', [
    'Exception causing close of session <session>: ZooKeeperServer not running',
    'Close of session <session>\n…ZooKeeperServer not running',
    'Zookeeper server is not running, close the connection to <address>',
  ]),
  zk_cnxn_closed: session.minor('A client connection was closed after an error.', [
    `Exception causing close of session ${realSession}: <reason>`,
    `Close of session ${realSession}\n…`,
  ]),
  zk_too_many_connections: session.minor('A client exceeded maxClientCnxns. ZooKeeper rate-limits these lines.', [
    ...[
      '',
      'Error accepting new connection: ',
      'Message:Error accepting new connection: ',
      'Message: Error accepting new connection: ',
    ].flatMap((start) => [
      { line: `${start}Too many connections from <address> - max is`, more: repetitions },
      { line: `${start}Too many connections `, more: repetitions },
    ]),
  ]),
}

/** Connections between the servers of an ensemble. */
const peers: RuleTable = {
  zk_peer_unreachable: quorum.major('The election port of another server is unreachable.', [
    'Cannot open <:secure |>channel to <peer> at election address <address>\n…',
  ]),
  zk_peer_address_lost: quorum.minor('The address of another server became unreachable (3.6 and later).', [
    'destination address <address> not reachable anymore, shutting down the SendWorker for sid <peer>',
  ]),
  zk_sendworker_left: quorum.major('The election connection to another server closed.', [
    'Send worker leaving thread…id <peer> my id = <self>$',
    { line: 'Send worker leaving thread$', more: peerOfThread },
  ]),
  zk_recvworker_interrupts: quorum.info('An election connection is being closed.', [
    'Interrupting SendWorker thread from RecvWorker. sid: <peer>. myId: <self>',
    { line: 'Interrupting SendWorker', more: peerOfThread },
  ]),
  zk_connection_broken: quorum.info('An election connection broke, with the reason.', [
    'Connection broken for id <peer>, my id = <self>\n…',
  ]),
  zk_sendworker_interrupted: quorum.info('An election connection is being closed.', [
    'Interrupted while waiting for message on queue\n…',
  ]),
  zk_learner_handler_error: quorum.major(
    'The leader lost a follower: EOFException if it exited, a timeout if it paused or was cut off.',
    ['Unexpected exception causing shutdown while sock still open\n…', 'Unexpected exception in LearnerHandler\n…'],
  ),
  zk_learner_slow: quorum.major('The leader dropped a lagging follower.', [
    'Closing connection to peer due to transaction timeout',
  ]),
  zk_learner_goodbye: quorum.major('A follower or observer disconnected from this leader.', [
    '******* GOODBYE sid:<peer> <address> ********',
    '******* GOODBYE <address> ********',
  ]),
  zk_learner_sync: quorum.info('The leader is synchronizing a follower.', [
    'Synchronizing with <:Follower|Learner> sid: <peer> ',
  ]),
  zk_learner_getting: quorum.info('This follower is receiving a diff or a snapshot.', [
    'Getting a <state:diff|snapshot> from <:the |>leader',
  ]),
  zk_learner_truncating: quorum.minor('This follower truncates its log to match the leader.', [
    'Truncating log to get in sync with the leader ',
  ]),
  zk_learner_connect_fail: quorum.minor('This follower cannot reach the elected leader.', [
    'Unexpected exception, tries=<count>,… connecting to <address>\n…',
  ]),
}

/** Leader elections and role changes. */
const elections: RuleTable = {
  zk_leader_stopped: quorum.info('The leader steps down because it is exiting.', [
    'Shutdown called. For the reason <reason:quorum Peer shutdown>$',
    'Shutdown called$\n… reason: <reason:quorum Peer shutdown>$',
  ]),
  zk_leader_shutdown: quorum.critical('The leader steps down after losing its majority, or after an error.', [
    'Shutdown called. For the reason <reason>',
    'Shutdown called$\n… reason: <reason>',
    'Shutdown called$\n…',
  ]),
  zk_follower_shutdown: quorum.info('This server stopped following: it lost its leader, or is exiting.', [
    { line: 'shutdown called', loggers: ['Learner', 'Follower'] },
    'shutdown Follower$',
  ]),
  zk_looking: quorum.major('This server is looking for a leader and serves no clients.', ['LOOKING$']),
  zk_following: quorum.info('This server became a follower.', ['FOLLOWING$']),
  zk_leading: quorum.info('This server became the leader.', ['LEADING$']),
  zk_observing: quorum.info('This server became an observer.', ['OBSERVING$']),
  zk_state_detail: quorum.info('This server is serving clients (3.5.10, 3.6 and later).', [
    'Peer state changed: <state> - broadcast$',
  ]),
  zk_reset_looking: quorum.major('This server lost its leader, or its leadership.', ['PeerState set to LOOKING']),
  zk_election_started: quorum.minor('This server begins an election.', [
    'New election. My id = …<self>, proposed zxid=0x',
  ]),
  zk_election_done: quorum.info('A leader election finished.', [
    '<state:LEADING> - LEADER ELECTION TOOK - <durationMs>',
    '<state:FOLLOWING> - LEADER ELECTION TOOK - <durationMs>',
  ]),
  zk_election_waiting: quorum.minor('No votes arrived in time.', ['Notification time out: <durationMs>']),
  zk_notification: quorum.noise('A vote arrived, so its sender is running.', [
    'Notification: my state:<:\\w{1,20}>; n.sid:<peer>,',
    'Notification: … <peer> (n.sid)',
  ]),
  zk_quorum_formed: quorum.info('The new leader has a majority, and the ensemble serves again.', [
    'Have quorum of supporters, sids: <count…>',
  ]),
  zk_follower_lost_leader: quorum.major('A follower or observer lost its leader.', [
    'Exception when following the leader\n…',
    'Exception when observing the leader\n…',
  ]),
  zk_leader_disconnected: quorum.info('A follower disconnected from its leader (3.6 and later).', [
    'Disconnected from leader (with address: <address>). Was connected for <durationMs>ms',
  ]),
  zk_peer_error: quorum.major('After an error, this server is looking for a leader again.', [
    { line: 'Unexpected exception$\n…', loggers: ['QuorumPeer'] },
  ]),
}

/** Startup, shutdown, disks and pauses. */
const processes: RuleTable = {
  zk_process: lifecycle.noise('The first line of a ZooKeeper process.', ['Reading configuration from: ']),
  zk_version: lifecycle.info('A starting server logged its version.', [
    'Server environment:zookeeper.version=<name:[\\w.]{1,40}>',
  ]),
  zk_started: lifecycle.info('A member of an ensemble is starting.', [
    'Starting quorum peer, myid=<self>$',
    'Starting quorum peer$',
  ]),
  zk_listening: lifecycle.info('A server listens on its election port.', [
    'My election bind port: <address>',
    '<self> is accepting connections now, my election bind port: <address>',
  ]),
  zk_standalone: lifecycle.minor('A server is starting in standalone mode.', [
    'Either no config or no quorum defined in config, running',
  ]),
  zk_shutdown: lifecycle.info(
    'A server stops serving: it lost its quorum, or is exiting.',
    ['shutting down$', 'Shutting down$'].map((line) => ({
      line,
      loggers: ['', 'Quorum', 'Leader', 'Follower', 'Learner'].map((role) => `${role}ZooKeeperServer`),
    })),
    { by: [], withinMs: 2_000 },
  ),
  zk_exited: lifecycle.info('A server exited normally.', ['Exiting normally']),
  zk_fatal: fatal.critical(
    'The server or one of its threads had a severe error. Counted once in five seconds.',
    [
      // Capturing `state` keeps the line about the exit from being dropped as a repeat of an earlier error. A server
      // survives the error of a thread, and may exit a moment later.
      'Severe unrecoverable error, <state:exiting>\n…',
      'Severe unrecoverable error, \n…',
      'Unexpected exception, exiting abnormally\n…',
      'Invalid <:config|arguments>, exiting abnormally\n…',
      'Unable to <:access datadir|start AdminServer>, exiting abnormally\n…',
      'Unable to load database on disk\n…',
      "As I'm leaving the listener thread",
      'Leaving listener thread for address <address>',
      'Thread <name> exits, error code <count>',
      ...failedLaunchLines,
    ],
    { by: ['state'], withinMs: 5_000 },
  ),
  zk_fsync_slow: disk.minor('An fsync of the transaction log was slow, which can expire sessions and drop followers.', [
    'fsync-ing the write ahead log in <name> took <durationMs>ms',
  ]),
  zk_snapshot: disk.info('A snapshot is being written.', ['Snapshotting: 0x… to <name>']),
  zk_snapshot_taken: disk.info('A snapshot was written (3.6 and later).', ['Snapshot taken in <durationMs> ms']),
  zk_snapshot_skipped: disk.minor('A snapshot was skipped because the previous one is still running.', [
    'Too busy to snap, skipping',
  ]),
  zk_jvm_pause: lifecycle.minor('The JVM was paused.', [
    'Detected pause in JVM or host machine …: pause of approximately <durationMs>',
  ]),
}

export const zookeeperRules = { ...sessions, ...peers, ...elections, ...processes }

/** `[3 times] Too many connections ...` */
function repetitions({ message }: MatchedLine): EventFields {
  return { count: Number(/^\[(\d{1,10}) times\]/.exec(message)?.[1] ?? 1) }
}

/** ZooKeeper 3.4 gives the peer's id only in the thread name: `SendWorker:1`. */
function peerOfThread({ thread }: MatchedLine): EventFields {
  const peer = /^(?:Send|Recv)Worker:(\d{1,10})$/.exec(thread ?? '')?.[1]
  return peer === undefined ? {} : { peer: Number(peer) }
}
