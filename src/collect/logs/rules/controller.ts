/** Rules for the log lines of the controller in ZooKeeper mode. */
import type { EventFields } from '../../../model/facts/log-event.ts'
import { rulesOf, type RuleTable } from './rule.ts'
import { ids, type MatchedLine } from './line-pattern.ts'

const { controller, failover, replication } = rulesOf('controller')

const leaderAndIsr = 'LeaderAndIsr(leader=<leader>, leaderEpoch=<epoch>, '

export const controllerRules: RuleTable = {
  kafka_controller_elected: controller.major('This broker became the controller.', [
    '[Controller id=…] <self> successfully elected as the controller. Epoch incremented to <epoch>',
    '[Controller id=…] <self> successfully elected as the controller',
  ]),
  kafka_controller_ready: controller.info('The new controller has loaded the cluster state.', [
    '[Controller id=…] Ready to serve as the new controller with epoch <epoch>',
  ]),
  kafka_controller_resigned: controller.major('This broker resigned as the controller.', [
    '[Controller id=…] Resigned$',
  ]),
  kafka_controller_lost_race: controller.info('Another broker became the controller.', [
    '[Controller id=…] Broker <leader> has been elected as the controller, so stopping the election process',
  ]),
  kafka_controller_election_failed: controller.major('A controller election failed and will be retried.', [
    '[Controller id=…] Error while electing or becoming controller on broker \n…',
    '[Controller id=…] A controller has been elected but just resigned',
  ]),
  kafka_controller_moved: controller.minor('The controller found that another broker has replaced it.', [
    '[Controller id=…] Controller moved to another broker when processing <state>',
    '[Controller id=…] Forcing the controller to resign',
  ]),
  kafka_brokers_changed: failover.info('The set of live brokers changed.', [
    { line: '[Controller id=…] Newly added brokers: ', more: brokersChanged },
  ]),
  kafka_broker_failed: failover.major('The controller is moving leaderships away from failed brokers.', [
    '[Controller id=…] Broker failure callback for <peer…>',
  ]),
  kafka_broker_shutdown_done: failover.info('The brokers that left had requested a controlled shutdown.', [
    '[Controller id=…] Removed <peer>… from list of shutting down brokers',
  ]),
  kafka_broker_started: failover.info('The controller is bringing new brokers online.', [
    '[Controller id=…] New broker startup callback for <peer…>',
  ]),
  kafka_controlled_shutdown_req: failover.info('A broker requested a controlled shutdown.', [
    '[Controller id=…] Shutting down broker <peer>',
  ]),
  kafka_ctrl_to_broker_fail: controller.major(
    'The controller cannot reach a broker. Counted once a second per broker.',
    [
      "[RequestSendThread controllerId=…] Controller <self>'s connection to broker \n…",
      '[RequestSendThread controllerId=…] Controller <self> epoch … fails to send request \n…',
      '[RequestSendThread controllerId=…] Controller <self> fails to send a request to broker \n…',
    ].map((line) => ({ line, more: brokerAtEnd })),
    { by: ['self', 'peer'], withinMs: 1_000 },
  ),

  // Partition state changes.
  kafka_partition_new: failover.info('A new partition has its first leader.', [
    {
      line: `[Controller id=…] Changed partition <partition> from NewPartition to OnlinePartition with state ${leaderAndIsr}`,
      more: inSync,
    },
  ]),
  kafka_partition_online: failover.info('A partition has a new leader.', [
    {
      line: `[Controller id=…] Changed partition <partition> from <state> to OnlinePartition with state ${leaderAndIsr}`,
      more: inSync,
    },
  ]),
  kafka_partition_offline: failover.critical('A partition lost its leader (at level TRACE only).', [
    '[Controller id=…] Changed partition <partition> state from OnlinePartition to OfflinePartition',
  ]),
  kafka_partition_abandoned: failover.minor(
    'A partition is offline: its last in-sync replica failed, or its topic is being deleted.',
    [
      '[Controller id=…] Partition <partition> state changed to (Leader:<leader:-1>,ISR:<isr>,Leader… after removing replica <peer> from the ISR',
    ],
  ),
  kafka_replica_removed_from_isr: replication.minor('The controller removed an offline replica from the ISR.', [
    '[Controller id=…] Partition <partition> state changed to (Leader:<leader>,ISR:<isr>,Leader… after removing replica <peer> from the ISR',
  ]),
  kafka_leader_election_failed: failover.critical(
    'No replica can lead a partition. It is offline, or will be when its leader stops.',
    [
      '[Controller id=…] Controller <self> epoch <epoch> failed to change state for partition <partition> from <state> to OnlinePartition\n…',
    ],
  ),
  kafka_preferred_election: controller.info('A preferred leader election started.', [
    {
      line: '[Controller id=…] Starting replica leader election (PREFERRED) for partitions <partition…>',
      more: triggeredBy,
    },
  ]),
  kafka_unclean_election: failover.critical('An unclean leader election started. Records may be lost.', [
    {
      line: '[Controller id=…] Starting replica leader election (UNCLEAN) for partitions <partition…>',
      more: triggeredBy,
    },
  ]),
  kafka_preferred_elected: controller.info('The preferred replica leads a partition again.', [
    '[Controller id=…] Partition <partition> completed preferred replica leader election. New leader is <leader>',
  ]),
  kafka_unclean_config: controller.minor('Unclean leader election was enabled.', [
    '[Controller id=…] Unclean leader election has been enabled for topic <name>',
    '[Controller id=…] Unclean leader election has been enabled by default',
  ]),
}

/** `Newly added brokers: 1, deleted brokers: , bounced brokers: , all live brokers: 1,2,3` */
function brokersChanged({ body }: MatchedLine): EventFields {
  const brokers = (what: string): number[] => ids(body.split(` ${what} brokers: `)[1]?.split(', ')[0] ?? '')
  const count = brokers('live').length
  for (const state of ['deleted', 'bounced', 'added']) {
    const [peer] = brokers(state)
    if (peer !== undefined) return { count, state, peer }
  }
  return { count }
}

/**
 * Extracts the target broker, as in `10.77.0.1:9092 (id: 1 rack: null)`. Searches from the end of the message, because
 * the message first prints the request, which can be very long.
 */
function brokerAtEnd({ body }: MatchedLine): EventFields {
  const at = body.lastIndexOf(' to broker ')
  const found = at < 0 ? null : /^ to broker ([^ ]{1,260}) \(id: (\d{1,10}) /.exec(body.slice(at, at + 400))
  return found === null ? {} : { peer: Number(found[2]), address: found[1] ?? '' }
}

/** `isr=List(1, 2)`, or from 3.5 on `isrWithBrokerEpoch=List(BrokerState(brokerId=1, brokerEpoch=-1), ...)`. */
function inSync({ body }: MatchedLine): EventFields {
  const head = body.slice(0, 4_000)
  const list = /, isr=List\(([\d, ]{0,500})\)/.exec(head)?.[1] ?? head.match(/\bbrokerId=\d{1,10}/g)?.join()
  return list === undefined ? {} : { isr: ids(list) }
}

/**
 * Extracts the text after `triggered by` in an election message. A line pattern cannot do this, because the partition
 * list before that text may be too long.
 */
function triggeredBy({ body }: MatchedLine): EventFields {
  const reason = body.split(' triggered by ')[1]?.slice(0, 46)
  return reason === undefined ? {} : { reason }
}
