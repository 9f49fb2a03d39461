/** Rules for the log lines of KRaft controllers. */
import type { EventFields } from '../../../model/facts/log-event.ts'
import { rulesOf, type RuleTable } from './rule.ts'
import { ids, type LineSpec, type MatchedLine } from './line-pattern.ts'

const { failover, controller, quorum, lifecycle, disk } = rulesOf('controller')

/** The active controller's decisions about brokers and partitions, and changes of the active controller. */
const controllers: RuleTable = {
  kraft_broker_fenced: failover.major('The controller fenced a broker whose heartbeats stopped.', [
    'Fencing broker <peer> because its session has timed out',
    'Fencing broker <peer> at epoch <epoch> because its session has timed out',
  ]),
  kraft_broker_unfenced: failover.info('The controller unfenced a broker.', [
    'The request from broker <peer> to unfence has been granted',
  ]),
  kraft_broker_seen_leaving: failover.noise('A controller replayed the record of a controlled shutdown.', [
    'Replayed BrokerRegistrationChangeRecord modifying the registration for broker <peer>: … inControlledShutdown=1',
  ]),
  kraft_broker_seen_fenced: failover.noise('A controller replayed the record that fenced a broker.', [
    'Replayed BrokerRegistrationChangeRecord modifying the registration for broker <peer>: … fenced=1',
  ]),
  kraft_broker_seen_unfenced: failover.noise('A controller replayed the record that unfenced a broker.', [
    'Replayed BrokerRegistrationChangeRecord modifying the registration for broker <peer>: … fenced=-1',
  ]),
  kraft_partitions_changed: failover.info('The controller is changing partition leaders or ISRs.', [
    '<state:handleBrokerFenced>: changing <partitions> partition',
    '<state:handleBrokerUnfenced>: changing <partitions> partition',
    '<state:handleBrokerUnregistered>: changing <partitions> partition',
    '<state:handleBrokerUncleanShutdown>: changing <partitions> partition',
    '<state:enterControlledShutdown>[<peer>]: changing <partitions> partition',
    '<state:offline-dir-assignment>: changing <partitions> partition',
  ]),
  kraft_partition_change: failover.info('A partition changes leader (at level DEBUG only).', [
    { line: 'partition change for <partition> with topic ID ', more: partitionChange },
  ]),
  kraft_last_leader_elected: failover.minor(
    'After all replicas crashed, the last known leader was elected. It may have lost unflushed records.',
    [
      {
        line: 'UNCLEAN partition change for <partition> with topic ID <:[^ ]{1,60}>: isr: [] -> [<isr>], leader: -1 -> <leader>, …lastKnownElr: [<:\\3>] -> []',
        more: partitionChange,
      },
    ],
  ),
  kraft_unclean_election: failover.critical(
    'An unclean leader election chose an out-of-sync replica. Records may be lost.',
    [{ line: 'UNCLEAN partition change for <partition> with topic ID ', more: partitionChange }],
  ),
  kraft_elr_election: failover.info('An eligible leader replica (ELR) was elected. Nothing is lost.', [
    {
      line: 'Setting new leader for topicId <name>, partition <count> to <leader> using ELR',
      more: ({ fields }) => ({ name: `${fields.name ?? ''}-${fields.count ?? ''}`, count: 1 }),
    },
  ]),
  kraft_producer_id_block: controller.info('A broker took the next 1,000 producer ids (Kafka 3.6 and newer).', [
    'Replaying ProducerIdsRecord ProducerIdsRecord(brokerId=<peer>, …nextProducerId=<count>',
  ]),
  kraft_controlled_shutdown_granted: failover.info("The controller began a broker's controlled shutdown.", [
    'Unfenced broker <peer> has requested and been granted <:a|an> <state:controlled|immediate> shutdown',
    'Fenced broker <peer> has requested and been granted an <state:immediate> shutdown',
  ]),
  kraft_controlled_shutdown_done: failover.info('The controller allowed a broker to shut down.', [
    'The request from broker <peer> to shut down has been granted',
  ]),
  kraft_controller_active: controller.major('This controller became active.', [
    'Becoming <:active|the active controller> at <:controller |>epoch <epoch>',
  ]),
  kraft_controller_renounced: controller.major(
    'This controller is no longer active.',
    [
      'Renouncing the leadership at oldEpoch <epoch>',
      'Renouncing the leadership due to a metadata log event. We were the leader at epoch <epoch>, but in the new epoch …, the leader is <leader>',
      'Renouncing the leadership due to a metadata log event. We were the leader at epoch <epoch>',
      '[QuorumController id=…] <:\\w{1,60}>: event failed with NotLeaderException … at epoch <epoch> … Renouncing leadership',
    ],
    { by: ['self'], withinMs: 5_000 },
  ),
  kraft_controller_epoch: controller.info('A controller learned of a new epoch and its leader.', [
    'In the new epoch <epoch>, the leader is <leader>',
    'In the new epoch <epoch>, the leader is (<state:none>)',
  ]),
  kraft_slow_event: controller.minor('A controller event was slow.', [
    'Exceptionally slow controller event <name> took <durationMs> ms',
  ]),
}

/** Raft elections in the controller quorum. */
const elections: RuleTable = {
  kraft_fetch_timeout: quorum.major('A controller lost contact with the leader and starts an election.', [
    'Become candidate due to fetch timeout',
    'Transitioning to Prospective state due to fetch timeout',
  ]),
  kraft_election_backoff: quorum.minor('An election failed.', [
    'Insufficient remaining votes to become ',
    'Election has timed out, backing off for <durationMs>ms',
    'Election timed out before receiving sufficient vote responses to become ',
    'Election was not granted, transitioning to prospective',
  ]),
  kraft_leader_no_quorum: quorum.critical('The active controller has lost the majority and resigns.', [
    'Did not receive fetch request from the majority of the voters within <durationMs>ms. <reason:Current fetched voters are .{1,200}>',
  ]),
  kraft_cluster_id_refused: disk.major(
    'A request failed because two nodes have different cluster ids. Counted once a minute.',
    ['[RaftManager …] Unexpected error <reason:INCONSISTENT_CLUSTER_ID> in <state:[A-Z_]{1,40}> response'],
    { by: ['self'], withinMs: 60_000 },
  ),
  kraft_raft_leader: quorum.major('This controller leads the quorum.', [transitionTo('Leader')]),
  kraft_raft_follower: quorum.info('This node follows the quorum leader.', [transitionTo('Follower')]),
  kraft_raft_candidate: quorum.minor('This controller is a candidate in an election.', [transitionTo('Candidate')]),
  kraft_raft_prospective: quorum.minor('This controller started a pre-vote (Kafka 4.0 and later).', [
    transitionTo('Prospective'),
  ]),
  kraft_raft_unattached: quorum.info('This controller knows no leader for the latest epoch.', [
    transitionTo('Unattached'),
  ]),
  kraft_raft_voted: quorum.info('This controller voted for another (Kafka 3.8 and older).', [transitionTo('Voted')]),
  kraft_raft_resigned: quorum.minor('The quorum leader resigned: it is stopping, or lost its majority.', [
    transitionTo('Resigned'),
  ]),
}

const processes: RuleTable = {
  kraft_controller_starting: lifecycle.info('A controller is starting.', [
    '[ControllerServer id=…] Starting controller$',
  ]),
  kraft_controller_shutting_down: lifecycle.info('A controller is shutting down.', [
    '[ControllerServer id=…] shutting down$',
  ]),
}

export const kraftRules = { ...controllers, ...elections, ...processes }

/** Parses `isr: [1] -> [2], leader: -1 -> 2, ...`. Kafka omits the fields that did not change. */
function partitionChange({ body }: MatchedLine): EventFields {
  const head = body.slice(0, 2_000)
  const leader = /[ ,]leader: -?\d{1,10} -> (-?\d{1,10})/.exec(head)?.[1]
  const isr = / isr: \[([\d, ]{0,500})\] -> \[([\d, ]{0,500})\]/.exec(head)
  return {
    ...(leader === undefined ? {} : { leader: Number(leader) }),
    ...(isr === null ? {} : { isrBefore: ids(isr[1] ?? ''), isr: ids(isr[2] ?? '') }),
  }
}

/** Matches only `Completed transition`. The preceding `Attempting durable transition` line adds nothing. */
function transitionTo(state: string): LineSpec {
  return { line: `Completed transition to ${state}<:State|>(`, more: raftState }
}

function raftState({ body }: MatchedLine): EventFields {
  const head = body.slice(0, 4_000)
  const self = /\(local(?:Id|ReplicaKey=ReplicaKey\(id|VoterNode=VoterNode\(voterKey=ReplicaKey\(id)=(\d{1,10})/.exec(
    head,
  )
  const epoch = /[ (]epoch=(\d{1,12})/.exec(head)
  const leader = /[ (]leader(?:Id)?=(?:OptionalInt\[)?(\d{1,10})/.exec(head)
  return {
    ...(self && { self: Number(self[1]) }),
    ...(epoch && { epoch: Number(epoch[1]) }),
    ...(leader && { leader: Number(leader[1]) }),
  }
}
