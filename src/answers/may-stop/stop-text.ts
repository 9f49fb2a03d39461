/**
 * The sentences of may-stop: for each premise (a safety check), assumption and objection (a reason why a check fails),
 * and for the whole answer. A turn is the restart lock that a caller holds after a yes.
 */
import type { StopVerdict } from './may-stop.ts'
import { degradedAdvice, stopsBroker } from '../advice/replication-faults.ts'
import { minIsrAge } from '../../engine/questions/partitions/min-isr-age.ts'
import { quorumServers } from '../../engine/questions/servers/quorum-servers.ts'
import {
  acceptableReasons,
  ruleOf,
  type Assumption,
  type ObjectionCause,
  type Objection,
  type PremiseName,
  type StopReason,
  type ObjectionSentence,
} from '../../engine/questions/what-if/objections.ts'
import { listHas } from '../../model/helpers/int-lists.ts'
import {
  serverText,
  heldTurns,
  isSameServer,
  serverListText,
  type Turn,
  type TurnServer,
} from '../../model/records/turns.ts'
import {
  brokers,
  count,
  list,
  capitalize,
  truncate,
  durationText,
  withoutControlCharacters,
} from '../../model/text/text.ts'
import { unreachableHostOf } from '../../engine/questions/servers/hosts.ts'
import type { State } from '../../engine/store.ts'
import { degradedClause, replicaLagSuffix } from '../advice/replication-clauses.ts'
import { isImpaired, type TakeoverObstacle } from '../../engine/subjects/brokers/details.ts'
import { grantAdvice } from '../../model/text/acl-advice.ts'
import { lostQuorum } from '../../engine/questions/quorum/proof.ts'
import { seemsAvailable } from '../../engine/subjects/quorum/quorum.ts'
import { mayBeHybrid } from '../../engine/questions/quorum/controller-response.ts'
import { isQuorumNeeded } from '../../engine/questions/migration/phase.ts'
import { obstacleText, restartCautions } from './migration-text.ts'
import { migrationOf } from '../../engine/questions/migration/phase.ts'
import { isSingleNode } from '../../engine/questions/servers/controllers.ts'
import { presenceOf } from '../../engine/questions/brokers/presence.ts'
import { cannotStart, mayBeStarting, wasSeenToExit } from '../../engine/questions/servers/exits.ts'
import { failureClause } from '../advice/lifecycle-text.ts'
import { allProcesses } from '../../engine/questions/servers/processes.ts'
import { mayBeOwnInterruption } from '../../engine/tracking/episodes/interruptions.ts'
import { recurringStallsOf, unstableServers } from '../../engine/tracking/faults/unstable.ts'
import { recurringStallsClause } from '../incidents/episode-text.ts'
import { unstableClause } from '../advice/unstable-steps.ts'
import { stillFiringClause } from '../advice/still-firing.ts'
import { hostsText } from '../../wording/step-words.ts'

export const premiseTexts: Readonly<Record<PremiseName, string>> = {
  servers: 'each broker answers, is known to be down, or may stop either way',
  metadata: 'leaders and ISRs are current',
  'min-isr': 'min.insync.replicas is known',
  replicas: 'every partition that is served keeps a leader and enough in-sync replicas',
  replicating: 'the remaining replicas are replicating',
  copies: 'a running broker keeps a complete copy of every partition',
  topics: 'no topic is hidden from this exporter',
  failover: 'a quorum can elect other leaders',
  majority: 'every quorum keeps its majority',
  election: 'the remaining ZooKeeper servers can elect a leader',
  connections: 'every broker can still connect to a server of its quorum',
  coordinators: 'no group, transaction or share coordinator is loading',
  reassignments: 'no replica on these brokers is being reassigned',
  started: 'no broker is starting',
  migration: 'the stop does no harm to the migration to KRaft',
  faults: 'no other fault puts this stop in doubt',
  turn: 'no other turn conflicts with this stop',
  drained: 'these brokers hold no replica, also of no internal topic',
  'no-vote': 'none of these servers is a voter',
  'enough-brokers': 'the remaining brokers are enough for every replication factor',
  'disk-space': 'the remaining brokers have the disk space',
}

const describeCluster = grantAdvice('Describe on the cluster')
const listControllers = 'List each controller in --kafka.controller.'
const allowConf = "Add conf to ZooKeeper's 4lw.commands.whitelist, or let the exporter read /zookeeper/config."

export const assumptionTexts: Readonly<Record<Assumption, ObjectionSentence>> = {
  quorum_refused: {
    text: 'Kafka refuses to describe the KRaft quorum',
    todo: `An ACL may be missing. ${describeCluster}`,
  },
  controller_refused: { text: 'the controller denies the request that would show that it acts', todo: describeCluster },
  quorum_not_watched: { text: 'the KRaft quorum is not watched', todo: 'Remove --no-source.quorum.' },
  quorum_idle: {
    text: 'before Kafka 3.3, DescribeQuorum does not distinguish a dead voter from an idle one',
    todo: listControllers,
  },
  quorum_migrating: {
    text: 'the KRaft controller responds, but brokers in ZooKeeper mode cannot describe its quorum',
    todo: listControllers,
  },
  quorum_hidden: {
    text: 'during the migration, nothing in this setup shows whether the KRaft controllers work',
    todo: listControllers,
  },
  migration_finalized: {
    text: 'the migration to KRaft is assumed to be finalized',
    todo: 'If a controller still has zookeeper.metadata.migration.enable=true, keep a majority of ZooKeeper running.',
  },
  controller_settings_unread: {
    text: "this restart can begin the migration, and it is not known whether every controller has the brokers' settings",
    todo: "First run check --migration, and compare the properties that it prints with each controller's config file.",
  },
  no_topics: {
    text: "there is no topic whose configs could prove ZooKeeper's quorum",
    todo: 'Set --zookeeper.server.',
  },
  equal_weights: {
    text: "ZooKeeper's groups and weights cannot be read, so a plain majority is assumed",
    todo: allowConf,
  },
  election_ports: {
    text: "this stop starts an election, and nothing shows whether the other servers reach each other's election ports",
    todo: 'Restart the leader last: a follower that cannot rejoin reveals a blocked port while the quorum still works.',
  },
  broker_settings_unread: {
    text: 'the broker configs are not known, so they are assumed to agree',
    todo: grantAdvice('DescribeConfigs on the cluster'),
  },
  coordinators_unread: {
    text: 'it is not known whether a coordinator is loading',
    todo: 'Remove --no-source.coordinators.',
  },
  offsets_unread: {
    text: 'offsets cannot be read, so the replicas in the ISR are assumed to be replicating',
    todo: `If --no-source.offsets is set, remove it. Otherwise an ACL may be missing. ${grantAdvice('Describe on the topics')}`,
  },
  reassignments_unread: {
    text: 'reassignments cannot be listed, so one that began before the exporter started would be missed',
    todo: describeCluster,
  },
}

/** The phrases from which the sentence for an objection is built. */
interface Phrases {
  readonly state: State
  readonly objection: Objection
  /** For example `orders-0 and 3 more`. */
  readonly partitions: string
  readonly brokers: string
  readonly quorum: string
  /** Chooses the singular or the plural form, by the number of partitions or of brokers. */
  readonly ofPartitions: (singular: string, plural: string) => string
  readonly ofBrokers: (singular: string, plural: string) => string
  readonly groups: string
}

function hostsNote({ state, objection: { brokers: ids = [] } }: Phrases): string {
  const hosts = new Set(ids.flatMap((id) => unreachableHostOf(state, { kind: 'broker', id: String(id) }) ?? []))
  return hosts.size === 0 ? '' : ` or anything else on ${hostsText([...hosts])}`
}

const keepDisk = 'Keep the disk: an empty or a new one loses these records.'

const onlyCopy = (phrases: Phrases): ObjectionSentence => ({
  text: `${phrases.brokers} ${phrases.ofBrokers('holds', 'hold')} a complete copy of ${phrases.partitions}, and no other running broker does`,
  todo: keepDisk,
})

const cutOff = (phrases: Phrases): ObjectionSentence => {
  const setting = phrases.objection.setting ?? 'configuration'
  const lacks =
    phrases.objection.quorum === 'kraft'
      ? 'does not list every controller that could become leader'
      : 'lists no other server that is serving'
  return {
    text: `${phrases.brokers} would be cut off from ${phrases.quorum}: ${phrases.ofBrokers('its', 'their')} ${setting} ${lacks}`,
    todo: `List every server in ${setting}.`,
  }
}

const ofMigration = ({ state, objection }: Phrases): ObjectionSentence =>
  obstacleText(objection.migration ?? 'loading', state)

const ownSentence = ({ objection }: Phrases): ObjectionSentence => objection.sentence ?? { text: '' }

const sentences: Readonly<Record<ObjectionCause, (phrases: Phrases) => ObjectionSentence>> = {
  not_probed: (phrases) => ({
    text: `the exporter cannot probe ${phrases.brokers}`,
    todo: 'If the exporter has just started, ask again. Otherwise check its credentials, and that it can reach every advertised address. Until then, check the ISRs yourself before you use --force.',
  }),
  unreachable: (phrases) => ({
    text: `the exporter cannot reach ${phrases.brokers}${hostsNote(phrases)}, and Kafka has not confirmed that ${phrases.ofBrokers('it is', 'they are')} down`,
    todo: `${phrases.ofBrokers('It', 'They')} may still serve clients: check the process and the network path.`,
  }),
  no_metadata: () => ({ text: 'the exporter has no current leaders and ISRs' }),
  no_isr: () => ({ text: 'this service does not report which replicas are in sync' }),
  old_metadata: () => ({ text: 'leaders and ISRs could not be read again in time' }),
  min_isr_unread: (phrases) => ({
    text: `min.insync.replicas${phrases.objection.partitions ? ` of ${phrases.partitions}` : ''} has not been read`,
  }),
  min_isr_refused: (phrases) => ({
    text: `min.insync.replicas of ${phrases.partitions} cannot be read`,
    todo: grantAdvice('DescribeConfigs on the topics'),
  }),
  min_isr_not_watched: () => ({ text: 'min.insync.replicas is not read', todo: 'Remove --no-source.configs.' }),
  old_settings: () => ({ text: 'min.insync.replicas could not be read again in time' }),
  leaderless: (phrases) => ({ text: `${phrases.partitions} would have no leader${phrases.groups}` }),
  unwritable: (phrases) => ({ text: `${phrases.partitions} would reject writes${phrases.groups}` }),
  catching_up: (phrases) => ({
    text: `${phrases.partitions} ${phrases.ofPartitions('rejects', 'reject')} writes until ${phrases.brokers} ${phrases.ofBrokers('has', 'have')} caught up`,
  }),
  single_replica: (phrases) => ({
    text: `${phrases.partitions} ${phrases.ofPartitions('has', 'have')} no other replica${phrases.groups}`,
  }),
  strict_min_isr: (phrases) => ({
    text: `${phrases.partitions} ${phrases.ofPartitions('accepts', 'accept')} writes with acks=all only while every replica is in sync, and from Kafka 3.7 on consumers get no new records either${phrases.groups}`,
  }),
  offline_replicas: (phrases) => ({
    text: `${phrases.partitions} would reject writes during the restart, because other replicas are in offline log directories${phrases.groups}`,
  }),
  silent_replica: (phrases) => ({
    text: `${phrases.brokers} ${phrases.ofBrokers('does', 'do')} not answer, and could be elected leader of ${phrases.partitions}`,
  }),
  faulty_replica: (phrases) => ({
    text: `${phrases.brokers} is in the ISR of ${phrases.partitions} and could be elected leader, but replication does not work there`,
    todo: 'Follow the next steps on the status page first.',
  }),
  stalled: (phrases) => ({
    text: `writes to ${phrases.partitions} are stalled, so a remaining replica may not be replicating`,
  }),
  canary_failing: (phrases) => ({
    text: `the canary fails on ${phrases.brokers}, so a remaining replica may not be working`,
  }),
  progress_unknown: () => ({ text: 'no current offsets show that the remaining replicas are replicating' }),
  soon_only_copy: (phrases) => ({
    text: `no follower fetches from ${phrases.brokers}, which is about to have the only complete copy of ${phrases.partitions}`,
    todo: keepDisk,
  }),
  only_copy: onlyCopy,
  only_replica: (phrases) => ({
    text: `${phrases.brokers} ${phrases.ofBrokers('holds', 'hold')} the only replica of ${phrases.partitions}`,
    todo: keepDisk,
  }),
  only_copy_serving: (phrases) => ({
    text: `${phrases.partitions} ${phrases.ofPartitions('has', 'have')} no other complete copy, and would have no leader during the restart`,
    todo: keepDisk,
  }),
  last_readable_copy: (phrases) => ({
    text: `no running broker is known to have a complete copy of ${phrases.partitions} on a working disk, so ${phrases.brokers} may have all that is left`,
    todo: keepDisk,
  }),
  last_running_copy: (phrases) => ({
    text: `${phrases.partitions} ${phrases.ofPartitions('is', 'are')} offline, and ${phrases.brokers} may have the only complete copy on a running broker`,
    todo: keepDisk,
  }),
  copies_unknown: (phrases) => ({
    text: `the ISRs are not current, so ${phrases.brokers} may hold the only complete copy of a partition`,
    todo: keepDisk,
  }),
  hidden_topics: () => ({
    text: 'Kafka hides topics from this exporter',
    todo: grantAdvice('Describe on all topics'),
  }),
  quorum_lost: ({ quorum, state }) => ({
    text: `${quorum} ${lostQuorum(state) === undefined ? 'had no majority when last seen' : 'has no majority'}, so no broker can start or fail over`,
    todo: 'Restore the quorum first.',
  }),
  no_failover: () => ({ text: 'failover is impossible until the controller and its quorum work again' }),
  quorum_unanswered: (phrases) => ({
    text: `${phrases.quorum} may have lost its majority: a broker does not respond to requests that need it`,
    todo: watchQuorum(phrases),
  }),
  controller_silent: (phrases) => ({
    text: 'the active controller does not respond to requests, so it may elect no leaders',
    todo: mayBeHybrid(phrases.state)
      ? ['The brokers are migrating to KRaft: check the KRaft controllers.', watchQuorum(phrases) ?? []]
          .flat()
          .join(' ')
      : "Check the controller's log.",
  }),
  controller_unread: () => ({ text: 'the active controller has not responded in time' }),
  quorum_electing: (phrases) => ({ text: `${phrases.quorum} has no leader with a caught-up majority at the moment` }),
  quorum_refused: (phrases) => ({
    text: `nothing proves that ${phrases.quorum} has its majority`,
    todo: `Set --zookeeper.server, or add an ACL. ${grantAdvice('DescribeConfigs on the topics')}`,
  }),
  quorum_unread: (phrases) => ({
    text: `nothing recent proves that ${phrases.quorum} has its majority`,
    todo: watchQuorum(phrases),
  }),
  quorum_in_doubt: (phrases) => ({
    text: `${phrases.brokers} ${phrases.ofBrokers('does', 'do')} not answer, Kafka has not removed ${phrases.ofBrokers('it', 'them')}, and nothing proves that ${phrases.quorum} has its majority`,
    todo: watchQuorum(phrases),
  }),
  voters_unknown: (phrases) => ({
    text: 'the voters of the KRaft quorum are not known, and too many possible voters would be down',
    todo: assumptionTexts[phrases.state.sources.has('quorum') ? 'quorum_refused' : 'quorum_not_watched'].todo,
  }),
  margin_unknown: (phrases) => ({
    text: `it is not known which servers of ${phrases.quorum} are voting`,
    todo:
      phrases.objection.quorum === 'kraft'
        ? watchQuorum(phrases)
        : 'List each server in --zookeeper.server, and allow mntr.',
  }),
  nothing_responds: (phrases) => ({
    text: `no server responds to the exporter, so it is not known which servers of ${phrases.quorum} are voting`,
    todo: 'They may still be running: check from another host.',
  }),
  voter_silent: (phrases) => ({ text: `another server of ${phrases.quorum} has just stopped responding, or is slow` }),
  voters_unconfirmed: () => assumptionTexts.quorum_idle,
  weights_unknown: () => ({
    text: "a ZooKeeper server is already down, and the ensemble's groups and weights cannot be read",
    todo: allowConf,
  }),
  quorum_loss: (phrases) => ({ text: `${phrases.quorum} would lose its majority${lagging(phrases)}` }),
  quorum_needs_it: (phrases) => ({
    text: `${phrases.quorum} has no majority, and needs every running server to regain it`,
    todo: 'Start the servers that are down first.',
  }),
  small_quorum: ({ quorum, state, objection }) => ({
    text: `${quorum} has no server to spare${objection.quorum !== 'zookeeper' || migrationOf(state) === undefined ? '' : ', and the migration to KRaft still needs it'}`,
  }),
  cut_off: cutOff,
  always_cut_off: cutOff,
  loading: (phrases) => ({
    text: `${coordinators(phrases)} is still loading the state of groups or transactions`,
  }),
  load_unconfirmed: (phrases) => ({
    text: `${coordinators(phrases)} has not confirmed yet that it has loaded its partitions`,
  }),
  moving: (phrases) => ({ text: `Kafka is reassigning ${phrases.partitions}` }),
  starting: ({ state, objection, brokers: names, ofBrokers }) => {
    const hasFailed = objection.brokers?.some((id) => cannotStart(state, id)) === true
    return { text: `${names} ${ofBrokers('is', 'are')} ${hasFailed ? 'attempting a start' : 'still starting'}` }
  },
  open_fault: ({ objection: { clause = '', brokers: ids }, brokers: names }) => ({
    text: ids === undefined ? clause : `this stop relies on ${names} (${clause})`,
  }),
  unstable_server: ({ state }) => ({
    text: unstableServers(state)
      .slice(0, maxFailedServers)
      .map((server) => unstableClause(state, server))
      .join('; '),
    todo: 'Follow the next steps on the status page first.',
  }),
  recurring_stalls: ({ state }) => ({
    text: recurringStallsClause(recurringStallsOf(state)),
    todo: 'Follow the advice on the status page first.',
  }),
  just_recovered: ({ state }) => ({
    text: `the cluster has only just recovered, and ${stillFiringClause(state.recoveredAlerts ?? [])}`,
  }),
  just_interrupted: ({ state, objection: { quietMs = 0 } }) => ({
    text: `${mayBeOwnInterruption(state) ? 'a broker did not respond to the exporter' : 'writes waited or failed'} ${Math.ceil(quietMs / 1_000) || 1} s ago, and a stop needs a quiet minute`,
    todo: 'Ask again after that minute, or use --wait.',
  }),
  about_to_fail: ownSentence,
  may_fail: ownSentence,
  replicas_left: ownSentence,
  voter: ownSentence,
  few_brokers: ownSentence,
  no_room: ownSentence,
  departure_unknown: ownSentence,
  slow_broker: (phrases) => ({
    text: `${phrases.brokers} ${phrases.ofBrokers('responds', 'respond')} slowly, and would get more load`,
    todo: 'Follow the next steps on the status page first.',
  }),
  slow_response: (phrases) => ({ text: `the last responses of ${phrases.brokers} were slow` }),
  migration: ofMigration,
  migration_unchecked: ofMigration,
  migration_repair: () => ({
    text: 'partitions can be unavailable until the last broker in ZooKeeper mode is back in KRaft mode',
  }),
  turn: (phrases) => ({
    text: `a turn (restart lock) is held for ${phrases.objection.brokers?.length ? phrases.brokers : 'another server'}, and the two stops must not overlap`,
    todo: holders(phrases.state),
  }),
  terminating: ({ objection: { pods = [] } }) => ({
    text: `${pods.length === 1 ? `pod ${list(pods)} is` : `pods ${list(pods)} are`} terminating, and the stops must not overlap`,
  }),
  certificate_rejected: () => ({
    text: "another server's TLS certificate is not valid, and a failover needs new connections to that server",
    todo: 'Renew the certificate, and reload the key store.',
  }),
  pods_unread: () => ({
    text: "the servers' pods cannot be read from Kubernetes, so one of them may be terminating",
    todo: 'Check that the exporter reaches the API server, and may get, list and watch pods.',
  }),
}

function coordinators({ objection, brokers: names }: Phrases): string {
  return objection.brokers === undefined ? 'a coordinator' : `the coordinator on ${names}`
}

/** Suggests the flag that lets the exporter watch the quorum's servers, unless that flag is already set. */
function watchQuorum({ state, objection }: Phrases): string | undefined {
  if (objection.quorum === 'zookeeper') {
    return state.sources.has('zookeeper')
      ? undefined
      : 'Set --zookeeper.server, so that the exporter watches ZooKeeper.'
  }
  return quorumServers(state, 'kraft').length > 0 || isSingleNode(state) ? undefined : listControllers
}

function lagging({ state, objection }: Phrases): string {
  const voters = objection.quorum === 'kraft' ? (state.judgement.quorums.get('kraft')?.lagging ?? []) : []
  if (voters.length === 0) return ''
  return voters.length === 1
    ? `, as voter ${list(voters)} has not caught up`
    : `, as voters ${list(voters)} have not caught up`
}

function holders({ turns }: State): string {
  const held = heldTurns(turns)
  const remedy = held.every(({ eviction }) => eviction !== undefined)
    ? 'If the pod is not evicted, its turn ends within seconds.'
    : 'If a turn was abandoned, release it with may-stop --release SERVER.'
  return `Held: ${list(held.map(turnText))}. ${remedy}`
}

function turnText({ servers, holder, reason, until }: Turn): string {
  const why = reason === undefined ? '' : ` (${withoutControlCharacters(truncate(reason, 100))})`
  return `${serverListText(servers)} by ${withoutControlCharacters(truncate(holder, 60))}${why} until ${instantText(until.wall)}`
}

/**
 * Warns the caller if another caller also has a turn for the same server. The server's next restart ends both turns, so
 * whichever caller stops the server second would do so without a turn.
 */
export function sharedTurns(turns: readonly Turn[], taken: Turn): readonly string[] {
  const isShared = (server: TurnServer): boolean =>
    ['running', 'down'].includes(server.phase) && taken.servers.some((mine) => isSameServer(mine, server))
  const others = turns.filter(({ holder, servers }) => holder !== taken.holder && servers.some(isShared))
  if (others.length === 0) return []
  const ended = others.length === 1 ? 'both turns' : 'all these turns'
  return [
    `Another turn covers the same server: ${list(others.map(turnText))}. The next restart ends ${ended}, so ask again before a second stop.`,
  ]
}

/**
 * If the objections are about servers that were stopped during a turn, names those turns. Returns nothing if there is
 * also a `turn` objection, because that objection's sentence already names the callers that hold the turns.
 */
function turnsOfAbsent({ turns }: State, objections: readonly Objection[]): readonly string[] {
  if (objections.some(({ cause }) => cause === 'turn')) return []
  const isMissed = ({ kind, id }: TurnServer): boolean =>
    objections.some(({ missing = [], brokers: ids = [], quorum }) => {
      if (kind === 'broker') return [...missing, ...ids].includes(Number(id))
      return quorum === (kind === 'controller' ? 'kraft' : 'zookeeper')
    })
  const isAbsent = ({ phase }: TurnServer): boolean => phase === 'down' || phase === 'catching_up'
  const found = turns.filter(({ servers }) => servers.some((server) => isAbsent(server) && isMissed(server)))
  return found.length === 0 ? [] : [`Stopped in a turn: ${list(found.map(turnText))}.`]
}

/** Includes the date, because a turn can last for days. */
function instantText(wallMs: number): string {
  return `${new Date(wallMs).toISOString().slice(0, 19)}Z`
}

const quorumNames = { zookeeper: 'ZooKeeper', kraft: 'the controller quorum' } as const

/** The reasons whose remedies need access to the quorum's servers, which the user of a managed service lacks. */
const quorumReasons: readonly StopReason[] = ['quorum', 'no-failover', 'unproven-quorum', 'cut-off']

/**
 * The sentence for an assumption. Its remedy is left out if the service does not offer it, or if it is an ACL and Kafka
 * has denied no request.
 */
export function assumptionText(
  { judgement: { service, access } }: State,
  assumption: Assumption | ObjectionSentence,
): ObjectionSentence {
  if (typeof assumption !== 'string') return assumption
  const sentence = assumptionTexts[assumption]
  const isUnreadWithoutDenial =
    (assumption === 'broker_settings_unread' && (access.brokerConfigs ?? 0) === 0) ||
    (assumption === 'reassignments_unread' && access.reassignments !== 1)
  if (isUnreadWithoutDenial) return { text: sentence.text }
  const isOutOfReach = ['quorum_idle', 'quorum_migrating', 'quorum_hidden', 'no_topics', 'equal_weights'].includes(
    assumption,
  )
    ? service.isManaged || !service.hasQuorum
    : service.hidesInternals &&
      ['quorum_refused', 'broker_settings_unread', 'reassignments_unread'].includes(assumption)
  return isOutOfReach ? { text: sentence.text } : sentence
}

export function objectionText(state: State, objection: Objection): ObjectionSentence {
  const { brokers: ids = [], quorum = 'kraft', groups = 0 } = objection
  const { first = 0, count: number = 0 } = objection.partitions ?? {}
  const layout = state.judgement.partitions?.layout
  const topic = truncate(layout?.topics[layout.topicOf[first] ?? -1]?.name ?? '', 100)
  const sentence = sentences[objection.cause]({
    state,
    objection,
    partitions: `${topic}-${layout?.partition[first] ?? 0}${number > 1 ? ` and ${number - 1} more` : ''}`,
    brokers: brokers(ids),
    quorum: quorumNames[quorum],
    ofPartitions: (singular, plural) => (number === 1 ? singular : plural),
    ofBrokers: (singular, plural) => (ids.length === 1 ? singular : plural),
    groups: groups === 0 ? '' : `, and ${count(groups, 'consumer group')} could not commit`,
  })
  const { reason } = ruleOf(objection)
  const { isManaged, hasQuorum } = state.judgement.service
  const isOutOfReach = isManaged ? quorumReasons.includes(reason) : !hasQuorum && reason === 'unproven-quorum'
  return isOutOfReach ? { text: sentence.text } : sentence
}

/** Leaves out `quorum_needs_it` beside `quorum_lost`, because both say that the same quorum has no majority. */
function withoutRepeats(objections: readonly Objection[]): readonly Objection[] {
  const lost = objections.flatMap(({ cause, quorum = 'kraft' }) => (cause === 'quorum_lost' ? quorum : []))
  return objections.filter(({ cause, quorum = 'kraft' }) => cause !== 'quorum_needs_it' || !lost.includes(quorum))
}

export function listed(state: State, objections: readonly Objection[]): string {
  return `${withoutRepeats(objections)
    .map((objection) => objectionText(state, objection).text)
    .join('; ')}.`
}

export function todos(state: State, objections: readonly Objection[]): readonly string[] {
  return [...new Set(withoutRepeats(objections).flatMap((objection) => objectionText(state, objection).todo ?? []))]
}

/** The `--accept` values that cover these objections. undefined if any objection cannot be accepted. */
export function reasonsToAccept(objections: readonly Objection[]): readonly StopReason[] | undefined {
  const reasons = [...new Set(objections.map((objection) => ruleOf(objection).reason))]
  return reasons.every((reason) => acceptableReasons.includes(reason)) ? reasons : undefined
}

export function acceptFlags(reasons: readonly StopReason[]): string {
  return reasons.map((reason) => `--accept=${reason}`).join(' ')
}

export function canWait({ against }: StopVerdict): boolean {
  return !against.some((objection) => ruleOf(objection).isLasting === true)
}

/**
 * The objections to show. For a single node that does not respond, those about who is voting are left out unless there
 * is no other objection, because there are no other voters to ask about.
 */
function worthSaying(state: State, objections: readonly Objection[]): readonly Objection[] {
  if (state.judgement.reachable !== false || !isSingleNode(state)) return objections
  const others = objections.filter(({ cause }) => cause !== 'margin_unknown' && cause !== 'nothing_responds')
  return others.length > 0 ? others : objections
}

export function answerText(state: State, verdict: StopVerdict): string {
  if (verdict.answer === 'yes') return [yesText(state, verdict), ...restartCautions(state, verdict.stop)].join(' ')
  const { answer } = verdict
  const against = worthSaying(state, verdict.against)
  const refusal = canWait(verdict) ? 'Not yet' : 'No'
  const opening = `${answer === 'unknown' ? 'Not known' : refusal}: ${listed(state, against)}`
  return [
    opening,
    ...failedServers(state).values(),
    ...missingReplicas(state, against),
    ...turnsOfAbsent(state, against),
    ...todos(state, against),
    ...overrideText(verdict),
  ].join(' ')
}

export function forcedText(state: State, { against, accepted, advised }: StopVerdict): string {
  const all = [...against, ...accepted, ...advised]
  return [`Forced, although ${listed(state, all)}`, ...diskWarning(all)].join(' ')
}

function yesText(state: State, { stop, accepted, advised }: StopVerdict): string {
  const costs = [
    ...(advised.length > 0
      ? [
          `The next steps recommend this ${shutdownWarning(state, [...stop.brokers]).length > 0 ? 'stop' : 'restart'}, although ${listed(state, advised)}`,
        ]
      : []),
    ...(accepted.length > 0 ? [`You accept: ${listed(state, accepted)}`, ...diskWarning(accepted)] : []),
  ]
  const ids = [...stop.brokers]
  const shutdown = shutdownWarning(state, ids)
  if (costs.length + shutdown.length > 0) return ['Yes.', ...costs, ...shutdown].join(' ')
  const { health, replication, quorums } = state.judgement
  const nothingWorse = 'Yes. This stop makes nothing worse.'
  if (ids.length === 0) {
    const kind = stop.zookeepers.size > 0 ? 'zookeeper' : 'kraft'
    if (!isQuorumNeeded(state, kind)) return 'Yes. No failover needs these servers now.'
    return seemsAvailable(quorums.get(kind)) === true ? 'Yes. The other servers keep their majority.' : nothingWorse
  }
  const isDegraded = (id: number): boolean => degradedAdvice(state).some(({ broker }) => broker === id)
  const mayHaveProcess = (id: number): boolean => isDegraded(id) || mayBeStarting(state, 'broker', id)
  if (ids.every((id) => presenceOf(state, id) === 'down' && !mayHaveProcess(id))) {
    return ['Yes.', ...unavailabilityText(state, ids), ...noStartWarning(state, stop)].join(' ')
  }
  const isStalled = (state.judgement.stalls?.rows.length ?? 0) > 0 || degradedAdvice(state).length > 0
  const isHealthy =
    !isStalled && health?.leaderless === 0 && health.unreachableLeader === 0 && replication?.underMinIsr === 0
  if (!isHealthy) return nothingWorse
  return state.judgement.service.replication === 'shared'
    ? 'Yes. Other brokers can take over every partition from the shared storage.'
    : 'Yes. Every partition keeps a leader and accepts writes.'
}

function unavailabilityText(state: State, ids: readonly number[]): readonly string[] {
  const exited = ids.filter((id) => wasSeenToExit(state, 'broker', id))
  const others = ids.filter((id) => !exited.includes(id))
  const stillListed = others.filter((id) => state.judgement.brokers.get(id)?.isListed === true)
  const left = others.filter((id) => !stillListed.includes(id))
  const sentence = (some: readonly number[], singular: string, plural: string): readonly string[] =>
    some.length === 0 ? [] : [`${capitalize(brokers(some))} ${some.length === 1 ? singular : plural}.`]
  return [
    ...sentence(exited, 'is already down', 'are already down'),
    ...sentence(left, 'has left the cluster, but may still run', 'have left the cluster, but may still run'),
    ...sentence(
      stillListed,
      'has lost contact with the cluster, but may still run',
      'have lost contact with the cluster, but may still run',
    ),
  ]
}

/**
 * Warns that no broker can start while the quorum is lost. A combined KRaft node gets no such warning, because its
 * start is what restores the quorum.
 */
function noStartWarning(state: State, { controllers }: StopVerdict['stop']): readonly string[] {
  const lost = lostQuorum(state)
  if (lost === undefined || (lost === 'kraft' && controllers.size > 0)) return []
  return [`No broker can start until ${quorumNames[lost]} has a majority again.`]
}

/**
 * Says when to use kill -9 on a degraded broker. A clean shutdown flushes every log, so it never finishes on a disk
 * that hangs.
 */
function shutdownWarning(state: State, ids: readonly number[]): readonly string[] {
  if (state.judgement.service.isManaged) return []
  return degradedAdvice(state).flatMap((advice) => {
    const stop = ids.includes(advice.broker) ? advice.steps.find(stopsBroker) : undefined
    if (stop === undefined) return []
    const how =
      stop.action === 'kill'
        ? 'Use kill -9: a clean shutdown can hang.'
        : 'If its disk hangs, so does a clean shutdown: then use kill -9.'
    return [`${capitalize(degradedClause(advice))}. ${how}`]
  })
}

function diskWarning(objections: readonly Objection[]): readonly string[] {
  return objections.some((objection) => ruleOf(objection).reason === 'only-copy') ? [keepDisk] : []
}

/** Says how to override a refusal. Names `--accept` values only if they make the answer a yes. */
function overrideText({ against }: StopVerdict): readonly string[] {
  // Every stop gets this objection, so advising --force would make it a habit that also overrides a lost majority.
  if (against.some(({ cause }) => cause === 'no_isr'))
    return ["may-stop cannot confirm any stop on this service: use the service's own health check."]
  const rules = against.map(ruleOf)
  if (rules.some(({ reason, isLasting }) => isLasting === true && !acceptableReasons.includes(reason))) {
    return ['Waiting does not change this, and only --force overrides it.']
  }
  const reasons = acceptableReasons.filter((reason) => rules.some((rule) => rule.reason === reason))
  return reasonsToAccept(against) === undefined ? [] : [`To proceed anyway: ${acceptFlags(reasons)}.`]
}

const maxFailedServers = 3

/**
 * A sentence for each server that exited or cannot start, by the server's name. A caller that waits must learn of a
 * server that will not come back by itself.
 */
function failedServers(state: State): ReadonlyMap<string, string> {
  const failed = allProcesses(state).flatMap((server) => {
    const [name, clause] = [serverText(server), failureClause(state, server)]
    return clause === undefined ? [] : [[name, `${capitalize(name)} ${clause}.`] as const]
  })
  return new Map(failed.slice(0, maxFailedServers))
}

type ReplicaUnavailability = TakeoverObstacle | 'offline' | 'behind'

const unavailabilityVerbs: Readonly<Record<ReplicaUnavailability, readonly [singular: string, plural: string]>> = {
  silent: ['does not answer', 'do not answer'],
  unregistered: ['is not registered with the cluster', 'are not registered with the cluster'],
  restarted: ['has only just come back', 'have only just come back'],
  impaired: ['is degraded', 'are degraded'],
  offline: ['has offline replicas', 'have offline replicas'],
  behind: ['is not in sync yet', 'are not in sync yet'],
}

/** Explains why the partitions in these objections are already short of in-sync replicas. */
function missingReplicas(state: State, objections: readonly Objection[]): readonly string[] {
  const offline = state.judgement.partitions?.offline
  const failed = failedServers(state)
  const unavailabilityOf = new Map<number, ReplicaUnavailability>()
  for (const { missing = [], partitions } of objections) {
    for (const id of missing) {
      if (failed.has(`broker ${id}`)) continue
      const isOffline = offline !== undefined && listHas(offline, partitions?.first ?? -1, id)
      const broker = state.judgement.brokers.get(id)
      const obstacle = isImpaired(broker?.degraded)
        ? 'impaired'
        : broker === undefined
          ? 'silent'
          : broker.takeoverObstacle
      unavailabilityOf.set(id, obstacle ?? (isOffline ? 'offline' : 'behind'))
    }
  }
  return Object.entries(unavailabilityVerbs).flatMap(([unavailability, [singular, plural]]) => {
    const ids = [...unavailabilityOf].filter(([, found]) => found === unavailability).map(([id]) => id)
    if (ids.length === 0) return []
    const lags = unavailability === 'behind' ? replicaLagSuffix(state).trim() : ''
    return [lags === '' ? `${capitalize(brokers(ids))} ${ids.length === 1 ? singular : plural}.` : lags]
  })
}

/**
 * Says how old the topic configs are. The sentence is added to a yes that takes no turn, because such an answer uses
 * cached configs.
 */
export function settingsAge(state: State): readonly string[] {
  const age = minIsrAge(state)
  if (age?.isOld !== true) return []
  return [
    `Topic configs were read up to ${durationText(Math.round(age.ms / 1_000))} ago; taking the turn reads them again.`,
  ]
}
