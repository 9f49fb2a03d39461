/**
 * The table of reasons: the instruction, explanation, commands and cautions (what not to do) of every step. Longer
 * wordings are in the files beside this one. step-text.ts and full-advice.ts select the parts for each output.
 */
import { capitalize, count } from '../../model/text/text.ts'
import { renewalWords } from '../../wording/certificate-text.ts'
import { linkWords, listenerWords, rejectionWords } from './connection-steps.ts'
import { electionWords, forcedElectionWords, holdWords, minIsrCautions, noSafeOrderWords } from './election-steps.ts'
import {
  failoverWords,
  hasQuorumText,
  isrShrinkText,
  isrShrinkWords,
  noFailoverWords,
  overdueWords,
  quorumName,
  sessionAliveWords,
} from './failover-text.ts'
import {
  allocationWords,
  failedDirWords,
  failedStartWords,
  fatalErrorWords,
  loggedErrorText,
  openFilesWords,
  outOfMemoryWords,
  quorumTimeoutWords,
  repairWords,
  shortLivedWords,
} from './exit-text.ts'
import { providerWords } from './managed-steps.ts'
import {
  strayLogsWords,
  metadataLogLostWords,
  metadataMissingWords,
  wrongIdsWords,
  znodesLostWords,
} from './metadata-steps.ts'
import { keepsExitingWords } from './exiting-voter-steps.ts'
import { newVoterWords } from './new-disk-text.ts'
import { overdueWaitWords } from './overdue-waits.ts'
import { isStartedByKubernetes, podSentences } from './pod-text.ts'
import {
  degradedWords,
  isrRecoveryWords,
  remoteStorageText,
  sharedFlapsWords,
  throttleWords,
  unlessRequestIsStuck,
} from './replication-text.ts'
import { unknownDiskWords, writerWords } from './room-steps.ts'
import { caution } from '../../wording/sentences.ts'
import { failedElectionText } from './start-text.ts'
import {
  allBrokersText,
  byNumber,
  clauseOf,
  plainAction,
  registryName,
  repairedBy,
  targetsText,
  type Words,
  type ReasonRow,
} from '../../wording/step-words.ts'
import { migrationReasons, rollbackLines } from './migration-steps.ts'
import { hasJustReturned } from '../../engine/questions/servers/exits.ts'
import { isQuorumUnproven, lostQuorum } from '../../engine/questions/quorum/proof.ts'
import { noRestartWithoutQuorum, sparedBrokers } from './shared-cautions.ts'
import { withRepeatedError } from './repeated-error-text.ts'
import { restartLoopWords, unstableWords } from './unstable-steps.ts'
import { idsOf, type StepReason } from '../../wording/step.ts'
import { checkReasons } from '../../checks/all.ts'

const lookAtPod = (happened: string): Words =>
  repairWords((server) => `find out why the pod of ${server} ${happened}, and fix that`)

export const reasons: Readonly<Record<StepReason, ReasonRow>> = {
  ...checkReasons,
  ...migrationReasons,
  awaited: {
    why: 'Offline partitions wait for their last in-sync replica.',
    words: (step, { judgement }) => {
      const waiting = step.targets.length === 1 ? judgement.awaited?.get(idsOf(step)[0] ?? -1) : undefined
      const why =
        waiting === undefined ? undefined : `It can lead ${count(waiting, 'offline partition')} without losing records.`
      return { ...plainAction(step), isFirst: 'always', why }
    },
  },
  newest_records: {
    why: 'Starting another broker first can lose the newest records.',
    words: (step, { judgement }) => ({
      ...plainAction(step),
      isFirst: 'always',
      why: judgement.brokers.size === 1 ? 'It is the only broker.' : undefined,
    }),
  },
  only_copy: {
    why: 'No other broker has an in-sync replica.',
    words: (step, { judgement }) => ({
      ...plainAction(step),
      because:
        judgement.service.replication === 'raft'
          ? 'a partition needs a majority of its replicas'
          : step.detail === undefined
            ? 'no other broker has an in-sync replica'
            : `${step.detail} ${step.detail === '1' ? 'partition has' : 'partitions have'} no other in-sync replica`,
    }),
  },
  quorum: {
    why: 'Failover and broker starts need the quorum.',
    words: (step, situation) => ({
      clause:
        step.action === 'wait'
          ? `check whether ${targetsText(step)} ${byNumber(step, 'answers', 'answer')} again`
          : clauseOf(step),
      details:
        step.kind === 'zookeeper'
          ? failedElectionText(situation)
          : step.kind === 'controller' && lostQuorum(situation) === 'kraft'
            ? rollbackLines(situation)
            : [],
      why: step.action === 'wait' ? '' : undefined,
      isFirst: 'if_followed',
      cautions:
        step.action === 'wait' ? [noRestartWithoutQuorum(targetsText(step), lostQuorum(situation) !== undefined)] : [],
    }),
  },
  voter: {
    why: 'These brokers are also the controllers, and a node that is started alone exits after a minute.',
    words: (step) => ({
      clause: `${clauseOf(step)}${byNumber(step, '', ' at the same time')}`,
      because: `${byNumber(step, 'it is also a controller', 'they are also the controllers')}, and a node that is started alone exits after a minute`,
      cautions: [],
    }),
  },
  no_failover: {
    why: 'Without a quorum, no new leaders can be elected.',
    words: noFailoverWords,
  },
  min_isr: { why: 'Writes with acks=all need more in-sync replicas.', words: plainAction },
  down: {
    why: 'The broker does not answer.',
    words: (step) => ({ ...plainAction(step), why: byNumber(step, 'It does not answer.', 'They do not answer.') }),
  },
  all_down: {
    why: 'No broker is known to have newer records than the others.',
    words: (step) =>
      step.targets.length === 1
        ? { ...plainAction(step), why: 'No broker answers.' }
        : { clause: clauseOf(step, 'the brokers, in any order'), cautions: [] },
  },
  starting: {
    why: 'The start is in progress.',
    words: (step) => ({ ...plainAction(step), because: byNumber(step, 'it is starting', 'they are starting') }),
  },
  stuck: {
    why: 'The start takes unusually long.',
    words: (step) => ({
      instruction: `If ${byNumber(step, 'its log shows', 'their logs show')} no progress, restart ${targetsText(step)}.`,
      cautions: [],
    }),
  },
  failover: { why: 'The failover begins when the session expires.', words: failoverWords },
  leaves_isr: { why: 'Writes with acks=all wait until Kafka has shrunk the ISR.', words: isrShrinkWords },
  overdue: { why: 'No failover has happened for a minute.', words: overdueWords },
  election: { why: 'Partitions wait for a leader election.', words: electionWords },
  not_elected: {
    why: 'A running replica has not been elected for a minute.',
    words: (step, { judgement }) => ({
      instruction: `Look in the active controller's log for why it does not elect ${targetsText(step)}.`,
      // An empty ISR is possible only with KRaft. With ZooKeeper, the last replica never leaves the ISR.
      details:
        judgement.coordinator === 'zookeeper'
          ? []
          : [
              'If kafka-topics.sh --describe shows empty Isr, Elr and LastKnownElr, only an unclean election helps: see the runbook.',
            ],
      cautions: [],
    }),
  },
  no_eligible_leader: {
    why: 'Kafka elects no leader without an ISR or an eligible leader replica.',
    words: forcedElectionWords,
  },
  replica_offline: {
    why: 'The broker is running, but Kafka reports its replica as offline.',
    words: (step) => ({
      instruction: `Look for a failed log directory in the log of ${targetsText(step)}.`,
      cautions: [
        caution('change', `Keep the data of ${targetsText(step)}: no working replica is known to have all records.`),
      ],
    }),
  },
  new_disk: { why: 'A controller with a new directory id is only an observer.', words: newVoterWords },
  catching_up: {
    why: 'Replicas are catching up.',
    words: (step) =>
      step.kind === 'controller'
        ? {
            instruction: `Wait for ${targetsText(step)} to catch up with the metadata log.`,
            details: ['If the lag does not shrink, check the disk and the network there.'],
            cautions: [],
          }
        : isrRecoveryWords(step),
  },
  out_of_sync: { why: 'Replicas are out of sync.', words: isrRecoveryWords },
  not_catching_up: {
    why: 'The replica lag does not shrink.',
    words: (step, situation) => ({
      instruction: `Find out what slows down ${targetsText(step)}.`,
      saidBy: 'details',
      details: [
        // A symptom that several brokers share accuses none of them.
        step.targets.length > 1
          ? `The replicas on ${targetsText(step)} are not catching up: check whether writes have increased, then the network, the disks and num.replica.fetchers.`
          : `${capitalize(targetsText(step))} is not catching up: check the disk, the network and num.replica.fetchers there.`,
        ...remoteStorageText(situation),
      ],
      cautions: [],
    }),
  },
  link: {
    why: 'A follower does not keep up with one leader.',
    words: unlessRequestIsStuck((step, situation) => {
      const [follower = -1, leader = -1] = idsOf(step)
      return {
        instruction: `Check the network from broker ${follower} to broker ${leader}, then look for ReplicaFetcher errors in the log of broker ${follower}.`,
        details: remoteStorageText(situation),
        cautions: [],
      }
    }),
  },
  isr_shrinking: { why: 'No single broker or connection stands out.', words: sharedFlapsWords },
  stuck_replica: {
    why: 'Replicas have stopped fetching.',
    words: unlessRequestIsStuck((step, situation) => ({
      instruction: `Look for ReplicaFetcher errors in the log of ${targetsText(step)}.`,
      details: [
        'After such an error, Kafka retries a partition only when its leader changes or the follower restarts.',
        ...remoteStorageText(situation),
      ],
      cautions: [],
    })),
  },
  isr_not_expanding: {
    why: 'The leader does not add caught-up followers to the ISR.',
    words: (step, { judgement }) => ({
      instruction: `Look for ${judgement.mode === 'kraft' ? '' : '"Cached zkVersion" or '}AlterPartition errors in the log of ${targetsText(step)}.`,
      details: [
        'If you find them, move the leadership of these partitions, or restart the leader if may-stop allows it.',
      ],
      cautions: [],
    }),
  },
  throttled: { why: 'A replication throttle slows down the replicas.', words: throttleWords },
  stalled: {
    why: 'High watermarks do not advance.',
    words: (step, situation) => ({
      instruction: `Find out why writes stall on ${targetsText(step)}.`,
      saidBy: 'details',
      details:
        situation.judgement.brokers.size === 1
          ? [`Check the log and the disk of ${targetsText(step)}.`]
          : isQuorumUnproven(situation)
            ? [`Check that ${hasQuorumText(situation)}, then the log of ${targetsText(step)}.`]
            : [
                `A follower that does not fetch leaves the ISR ${isrShrinkText(situation)}.`,
                `If the stall lasts longer, check the log of ${targetsText(step)}.`,
              ],
      cautions: [
        caution('stop', `Do not restart ${sparedBrokers(step)} until the cause is known.`, 'brokers_until_fixed'),
      ],
    }),
  },
  canary_failing: {
    why: "The canary's writes fail.",
    words: (step) => ({
      instruction: `Check the log and the disk of ${targetsText(step)}.`,
      cautions: [],
    }),
  },
  registering: {
    why: 'The registration is missing at the moment.',
    words: (step, situation) => ({
      instruction: `Wait for ${targetsText(step)} to register.`,
      saidBy: 'details',
      details: [
        `${capitalize(targetsText(step))} ${byNumber(step, 'is', 'are')} not registered at the moment.`,
        ...(hasJustReturned(situation, 'broker')
          ? []
          : [`If that lasts for a minute, read ${byNumber(step, 'its log', 'their logs')}.`]),
      ],
      cautions: [],
    }),
  },
  lives: { why: 'The session is alive, so the process is running.', words: sessionAliveWords },
  host_silent: {
    why: 'No connection is accepted or refused, so Kafka may still be serving.',
    words: (_, situation) => ({
      instruction: `First check whether only the network between the exporter and ${allBrokersText(situation)} is down.`,
      cautions: [],
    }),
  },
  own_host: {
    why: "If the other hosts still reach each other, Kafka is serving, and only the exporter's host needs a repair.",
    words: () => ({ instruction: 'Check from another host first.', cautions: [] }),
  },
  no_majority: {
    why: "The quorum's servers answer, but cannot form a majority.",
    words: ({ action }) => ({
      instruction:
        action === 'wait'
          ? 'Wait for the quorum to elect a leader.'
          : "Check the network between the quorum's servers: they answer, but cannot form a majority.",
      why: action === 'wait' ? 'A server has just returned.' : '',
      details: action === 'wait' ? [] : ['If it works, check the list of voters in the configuration of each server.'],
      cautions: [],
    }),
  },
  standalone: {
    why: 'A standalone server keeps data of its own, so brokers that connect to it can form a second cluster.',
    words: (step) => ({
      instruction: `Check the server list (server.N) in zoo.cfg of ${targetsText(step)}.`,
      cautions: [
        caution('change', 'Before a standalone server rejoins, read the runbook: its data may have diverged.'),
        caution('stop', 'Do not restart running brokers.', 'running_brokers'),
      ],
    }),
  },
  wait_overdue: { why: 'The wait has lasted longer than a start or a failover takes.', words: overdueWaitWords },
  cut_off: {
    why: 'No broker has a session, so nothing fails over.',
    words: (step, situation) => ({
      instruction: `Check the network between ${allBrokersText(situation)} and ${quorumName(situation)}.`,
      details: [
        "If it works, look in the brokers' logs for failed authentication, or for a quorum that has lost its data.",
      ],
      cautions: [caution('stop', `Do not restart ${sparedBrokers(step, 'any broker')}.`, 'running_brokers')],
    }),
  },
  znodes_lost: { why: "ZooKeeper has lost the cluster's data.", words: znodesLostWords },
  metadata_log_lost: { why: 'The controllers have lost committed metadata.', words: metadataLogLostWords },
  stray_logs: { why: 'They may be the only copies of these partitions.', words: strayLogsWords },
  metadata_missing: {
    why: "The exporter does not find this cluster's data in the quorum.",
    words: metadataMissingWords,
  },
  not_electing: {
    why: 'The controller is not electing leaders.',
    words: (step) =>
      step.action === 'restart'
        ? { ...plainAction(step), because: 'it is not electing leaders' }
        : {
            clause: clauseOf(step),
            because: 'the brokers then elect a new controller',
            cautions: [
              caution(
                'stop',
                `Do not restart ${sparedBrokers(step, 'any broker')} until a new controller is elected.`,
                'brokers_until_fixed',
              ),
            ],
          },
  },
  disputed: {
    why: 'The brokers and ZooKeeper disagree on the controller.',
    words: () => ({
      instruction:
        'If this has lasted for a minute and no controller.log shows an active controller, delete the znode /controller in ZooKeeper: the brokers then elect a new controller.',
      cautions: [],
    }),
  },
  not_registered: {
    why: 'The broker is running, but has not registered again.',
    words: (step, situation) => ({
      clause:
        step.action === 'check_network'
          ? `make sure that ${targetsText(step)} can reach ${registryName(situation)}`
          : clauseOf(step),
      because: byNumber(step, 'it has not registered again', 'they have not registered again'),
      cautions: [],
    }),
  },
  certificate: {
    why: 'Every broker closes the connection during the TLS handshake.',
    words: () => ({
      instruction: "If clients are served, check the exporter's certificates (--tls.*).",
      cautions: [],
    }),
  },
  certificate_expired: {
    why: 'New connections fail while a certificate of the chain is not valid.',
    words: renewalWords,
  },
  refused: { why: "The exporter's connection is rejected. Kafka may be healthy.", words: rejectionWords },
  cannot_connect: { why: 'The broker is running, so only the exporter may be affected.', words: linkWords },
  no_new_connections: { why: 'A client that connects now cannot use this broker.', words: listenerWords },
  wrong_address: {
    why: 'Clients reach another server at that address, and Kafka will not fail over.',
    words: (step) => ({
      instruction: `Check advertised.listeners of ${targetsText(step)}, and any DNS name or proxy in it.`,
      details: ['If you change the setting, run may-stop, then restart that broker.'],
      cautions: [],
    }),
  },
  not_serving: {
    why: 'The leader refuses requests for a partition, and Kafka will not fail over.',
    words: (step) => ({
      instruction: `Search server.log and state-change.log of ${targetsText(step)} for the affected partitions.`,
      details: ['Likely causes: a topic id that differs from the one on disk, a storage error, or outdated metadata.'],
      cautions: [],
    }),
  },
  min_isr_raised: {
    why: 'min.insync.replicas is above the replication factor.',
    words: (_, situation) => {
      const cautions = minIsrCautions(situation)
      const instruction =
        cautions.length === 0
          ? `Lower min.insync.replicas${situation.judgement.brokers.size === 1 ? '' : ', or add replicas'}.`
          : 'Once every partition has a leader, lower min.insync.replicas.'
      return { instruction, cautions }
    },
  },
  managed: { why: 'The provider runs the servers.', words: providerWords },
  maintenance: {
    why: 'This stop was planned with may-stop, or Kubernetes is restarting the pod.',
    words: (step) => ({
      instruction: `Wait for ${targetsText(step)}: ${byNumber(step, 'it is', 'they are')} in maintenance.`,
      why: '',
      cautions: [],
    }),
  },
  unclean_election: {
    why: 'An unclean leader election would lose records.',
    words: (step) => (step.action === 'wait' ? holdWords(step) : noSafeOrderWords(step)),
  },
  disk_filling: { why: 'A full disk takes its log directory offline.', words: plainAction },
  disk_unknown: {
    why: "Another broker's disk is full or nearly full, and replicas grow alike.",
    words: unknownDiskWords,
  },
  topic_growing: { why: 'New room lasts only if the growth stops.', words: writerWords },
  disk_full: { why: 'The disk filled up, and Kafka retries a log directory only at startup.', words: plainAction },
  disk_failed: {
    why: 'A log directory failed, and Kafka retries it only at startup.',
    words: failedDirWords,
  },
  port_taken: {
    why: 'The server cannot start while its port is in use.',
    words: repairedBy((broker) => `free the port of ${broker}, which another process is using`),
  },
  wrong_disk: { why: 'The cluster id or broker id on the disk is not the expected one.', words: wrongIdsWords },
  out_of_memory: { why: 'The server ran out of memory.', words: outOfMemoryWords },
  allocation_refused: {
    why: 'The operating system refused the server memory, a memory mapping or a thread.',
    words: allocationWords,
  },
  too_many_files: { why: 'The server ran out of file descriptors.', words: openFilesWords },
  no_rights: {
    why: 'The broker is not authorized in ZooKeeper.',
    words: repairedBy((broker) => `fix the ZooKeeper credentials or ACLs of ${broker}`),
  },
  wrong_setting: {
    why: 'The server exited because of its configuration.',
    words: repairedBy((broker) => `fix the configuration of ${broker}`),
  },
  id_in_use: {
    why: 'The last start found the broker id registered, by the old session or by another process.',
    words: (step) => ({ clause: `make sure that no other process has the id of ${targetsText(step)}`, cautions: [] }),
  },
  quorum_timeout: { why: 'The last start ended because the broker could not register.', words: quorumTimeoutWords },
  keeps_exiting: { why: 'Another start would end with the same error.', words: keepsExitingWords },
  fatal_error: { why: 'The server logged a fatal error before it exited.', words: fatalErrorWords },
  short_lived: { why: 'The server exited soon after its last start.', words: shortLivedWords },
  oom_killed: {
    why: 'The kernel killed the container for lack of memory.',
    words: repairWords(
      (server) => `give the container of ${server} more memory, or reduce its heap`,
      'The JVM needs memory besides its heap. If the node ran out of memory, raise the request too.',
    ),
  },
  evicted: { why: 'Kubernetes evicted the pod.', words: lookAtPod('was evicted') },
  container_exit: { why: 'The container exited, and its log shows no cause.', words: lookAtPod('exited') },
  pod_waiting: { why: 'Kubernetes cannot start the container.', words: lookAtPod('is waiting') },
  start_interrupted: {
    why: 'Log recovery can take many minutes.',
    words: repairWords((server) => `make sure that no liveness probe or start timeout stops ${server} too early`),
  },
  start_failed: { why: 'The last start failed.', words: failedStartWords },
  not_writing: { why: 'The broker stopped writing to its log.', words: degradedWords('not_writing') },
  not_replicating: { why: 'The broker stopped fetching from its leaders.', words: degradedWords('not_replicating') },
  not_fetched_from: { why: 'Followers stopped fetching from the broker.', words: degradedWords('not_fetched_from') },
  isolated: { why: 'Replication to and from the broker stopped.', words: degradedWords('isolated') },
  slow: { why: 'Requests take much longer than usual.', words: degradedWords('slow') },
  unstable: { why: 'Clients wait during each pause.', words: unstableWords },
  restart_loop: { why: 'Each stop moves leaders and costs redundancy.', words: restartLoopWords },
  isr_flapping: { why: 'Replicas keep dropping out of ISRs.', words: degradedWords('isr_flapping') },
}

export const wordsOf: Words = (step, situation) => {
  const verb = isStartedByKubernetes(step, situation) ? { verb: 'make sure that Kubernetes starts' } : {}
  const usual = reasons[step.reason].words({ ...step, ...verb }, situation)
  const quoting = withRepeatedError(usual, step, situation)
  const words = quoting ?? usual
  const error = quoting === undefined ? loggedErrorText(step) : undefined
  const evidence = [error ?? [], podSentences(step, situation)].flat()
  return evidence.length === 0 ? words : { ...words, ...verb, details: [...evidence, ...(words.details ?? [])] }
}
