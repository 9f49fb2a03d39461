/** The wording of the faults that say that the exporter does not know something. */
import { justReturnedLeaders } from '../../engine/questions/partitions/stalled-writes.ts'
import { countFailingWrites } from '../../engine/questions/partitions/affected.ts'
import { slowClause } from '../advice/replication-clauses.ts'
import { checksByReason as suspectsOfDegraded } from '../advice/replication-text.ts'
import { reportedProblems } from '../advice/setup-text.ts'
import type { OptionName } from '../../model/text/option-names.ts'
import type { OverLimit } from '../../model/source-status.ts'
import { brokers, count, list, capitalize } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import type { ShownFault } from '../../engine/tracking/faults/faults.ts'
import type { LastOutage, SomePartitions, UnprovenQuorum } from '../../engine/tracking/faults/unknowns.ts'
import { isMetadataUnanswered } from '../../engine/questions/pending-metadata.ts'
import { throttlingBrokers } from '../../engine/questions/request-quota.ts'
import { requestQuotaText } from './request-quota.ts'
import { unansweredMetadataAdvice, unwatchedText } from './unanswered.ts'
import { subjectOf } from './partitions.ts'
import { withSizeAsCause } from './size-limit.ts'
import { listingAdvice } from './unlisted-zookeeper.ts'
import type { DisputedFact, UnresponsiveController } from '../../engine/tracking/faults/metadata.ts'
import type { Wording } from '../../wording/sentences.ts'

const lastSeen: Readonly<Record<LastOutage, string>> = {
  cluster_unreachable: 'no broker answered',
  leaderless: 'partitions had no leader',
  unreachable_leader: 'partition leaders did not answer',
  under_min_isr: 'partitions were under min ISR',
  unreachable_isr: 'writes with acks=all were stalled',
  writes_stalled: 'writes with acks=all were stalled',
}

export function unresolvedOutageText(outage: LastOutage): Wording {
  return { text: `Not known yet whether the outage is over: when last seen, ${lastSeen[outage]}.` }
}

export function startingText(what: ShownFault<'starting'>['detail']): Wording {
  const why = what === 'brokers' ? 'the brokers have only just begun to answer' : 'the exporter has just started'
  return { text: `${what === 'not_probed' ? 'Nothing' : 'Not everything'} is known yet: ${why}.` }
}

export function overLimitText({ detail, advice }: OverLimit): Wording {
  return {
    text: `Not known whether Kafka is serving: the cluster does not fit into this exporter (${detail}).`,
    advice,
  }
}

export function leadersUnprobedTexts({ judgement }: State, option: OptionName): readonly Wording[] {
  return reportedProblems(judgement.addresses, option)
    .slice(0, 1)
    .map(({ description, addresses, todo }) => ({
      text: `Not known whether Kafka is serving: ${description} (${addresses}).`,
      advice: `${capitalize(todo)}.`,
    }))
}

export function undecidedBrokersText({ brokers: ids }: ShownFault<'brokers_unsettled'>): Wording {
  return {
    text: `${capitalize(brokers(ids))} ${ids.length === 1 ? 'does' : 'do'} not answer. Not known yet whether clients are affected.`,
    advice: 'Check again in a second.',
  }
}

export function lateProbeText({ brokers: ids }: ShownFault<'probe_late'>): Wording {
  const [was, its] = ids.length === 1 ? ['was', 'its next response is'] : ['were', 'their next responses are']
  return {
    text: `Not known whether Kafka is serving: ${brokers(ids)} ${was} slow, and ${its} overdue.`,
    advice: `Check ${suspectsOfDegraded.slow(brokers(ids))}.`,
  }
}

export function unconfirmedFollowersText({ brokers: ids }: ShownFault<'follower_unconfirmed'>): Wording {
  const [does, it] = ids.length === 1 ? ['does', 'it still replicates'] : ['do', 'they still replicate']
  return {
    text: `Not known whether writes with acks=all succeed: ${brokers(ids)} ${does} not answer, and no recent write shows that ${it}.`,
    advice: `Check the process and the log of ${brokers(ids)}.`,
  }
}

export function partitionsUnknownText(state: State): Wording {
  return withSizeAsCause(state, {
    text: 'Brokers answer, but it is not known whether every partition is served.',
    advice: isMetadataUnanswered(state) ? unansweredMetadataAdvice : 'See below what the exporter could not read.',
  })
}

export function stallsUnwatchedText(cause: ShownFault<'stalls_unwatched'>['detail']): Wording {
  const undetected = 'Stalled writes would go unnoticed'
  return cause === 'disabled'
    ? { text: `${undetected}: offsets are not read.`, advice: 'Remove --no-source.offsets.' }
    : {
        text: `${undetected}: the exporter cannot read log end offsets.`,
        advice: 'Set --canary.topic to verify writes.',
      }
}

export function writesUnprovenText(
  { brokers: unresponsive, detail }: ShownFault<'writes_unproven'>,
  state: State,
): Wording {
  const leaders = unresponsive.length === 0 ? 'the leaders' : brokers(unresponsive)
  const { omitted } = detail
  const unread = omitted === undefined ? leaders : subjectOf(omitted, omitted.includes).text
  const unwatched = omitted === undefined ? unwatchedText(state, unresponsive) : ''
  const others = (countFailingWrites(state) ?? 0) > 0 ? ' to the other partitions' : ''
  const wording = {
    text: `Not known whether writes${others} succeed: the exporter cannot read the offsets of ${unread}.${unwatched}`,
    advice:
      omitted === undefined
        ? `Check the disk and the request queue of ${leaders}.`
        : `Clients may fail there too. Look for errors in server.log and state-change.log of ${leaders}.`,
  }
  const times = unresponsive.flatMap((id) => state.judgement.brokers.get(id)?.slowness?.times ?? [])
  if (detail.areCommitsLate === true) {
    const slow = times.length === unresponsive.length ? `, and ${slowClause({ ids: unresponsive, times })}` : ''
    return {
      text: `Not known yet whether writes${others} succeed: records wait to be committed${slow}.`,
      advice: `Check ${suspectsOfDegraded.slow(leaders)}.`,
    }
  }
  const returned = justReturnedLeaders(state)
  if (returned.length > 0 && omitted === undefined && unresponsive.length === 0) {
    return {
      text: `Not known yet whether writes${others} succeed: ${brokers(returned)} responded again only a moment ago.`,
      advice: 'Check the status again in a few seconds.',
    }
  }
  const throttling = throttlingBrokers(state)
  if (omitted === undefined && throttling.length > 0 && unresponsive.every((id) => throttling.includes(id)))
    return { ...wording, advice: requestQuotaText(throttling).advice }
  if (omitted === undefined && times.length > 0 && times.length === unresponsive.length)
    return {
      text: `Not known yet whether writes${others} succeed: ${slowClause({ ids: unresponsive, times })}.${unwatched}`,
      advice: `Check ${suspectsOfDegraded.slow(leaders)}.`,
    }
  return detail.areFewUnresponsive ? wording : withSizeAsCause(state, wording)
}

export function probablyUnderMinIsrText(partitions: SomePartitions): Wording {
  const { text } = subjectOf(partitions, partitions.includes)
  return {
    text: `Writes with acks=all are probably still rejected by ${text}: min ISR was not met at the last check, and replicas are still missing.`,
  }
}

export function minIsrUnreadText(partitions: SomePartitions): Wording {
  const { text } = subjectOf(partitions, partitions.includes)
  return {
    text: `Not known whether writes with acks=all work for ${text}: replicas are missing, and min.insync.replicas has not been read.`,
  }
}

export function minIsrRestoredText(topics: number): Wording {
  return {
    text: `min.insync.replicas of ${count(topics, 'topic')} comes from the state file, and has not been read from Kafka again.`,
  }
}

export function unprovenQuorumText(
  { kind, cause, flag, isSuspect, closedPorts }: UnprovenQuorum,
  state: State,
  option: OptionName,
): Wording {
  const text = `Not known whether ${kind === 'zookeeper' ? 'ZooKeeper has' : 'the controllers have'} a quorum`
  const servers = kind === 'zookeeper' ? 'the ZooKeeper servers' : 'the controllers'
  const watch =
    flag === undefined
      ? []
      : [kind === 'zookeeper' ? listingAdvice(state, option) : `Set ${option('kafka.controller')} to watch ${servers}.`]
  if (!isSuspect) return { text: `${text}.`, advice: watch[0] ?? `Check why the exporter cannot read ${servers}.` }
  const missingProof =
    cause === 'not_read' ? 'nothing recent proves it' : 'brokers do not respond to requests that need it'
  const why = cause === 'no_leader' ? 'no leader has a majority' : missingProof
  const advice = [`Check that ${servers} are running. Until then, do not restart brokers.`, ...watch].join(' ')
  if (closedPorts === undefined) return { text: `${text}: ${why}.`, advice }
  const refusing = `nothing listens at ${closedPorts.closed} of ${closedPorts.of} controller addresses`
  if (closedPorts.isOnlySymptom)
    return {
      text: `${text}: ${refusing}.`,
      advice: `Check the addresses in ${option('kafka.controller')}, and that the controllers are running. Until then, do not restart brokers.`,
    }
  return { text: `The controllers have probably lost their quorum: ${refusing}, and ${why}.`, advice }
}

export function votersUnconfirmedText(kind: ShownFault<'voters_unconfirmed'>['detail'], option: OptionName): Wording {
  if (kind === 'kraft')
    return {
      text: 'Before Kafka 3.3, brokers do not report a failed controller until the metadata changes.',
      advice: `List each controller in ${option('kafka.controller')}.`,
    }
  return {
    text: 'Not known how many failures ZooKeeper tolerates: the exporter cannot check all of its servers.',
    advice: `List each server in ${option('zookeeper.server')}, check that the exporter reaches it, and allow mntr and conf in 4lw.commands.whitelist.`,
  }
}

export function zookeeperUnresponsiveText(
  { addresses, isAnyAnswering, isProvenByBrokers, closesConnections }: ShownFault<'zookeeper_silent'>['detail'],
  option: OptionName,
): Wording {
  if (closesConnections)
    return {
      text: `New connections to ZooKeeper fail at ${list(addresses)}.`,
      advice:
        'Check that ZooKeeper is running, and look in its log for "Too many connections" (maxClientCnxns) or TLS errors. Until then, do not restart brokers: they may not start again.',
    }
  const [what, todo] = isAnyAnswering
    ? [
        'is not serving',
        `Check that enough of its servers are running, and list each in ${option('zookeeper.server')}.`,
      ]
    : ['does not answer', `Correct ${option('zookeeper.server')}, or check that ZooKeeper is running.`]
  const ownConnection = `Check ${option('zookeeper.server')}, and the network between the exporter and ZooKeeper.`
  if (isProvenByBrokers)
    return {
      text: `ZooKeeper ${what} at ${list(addresses)}, although a broker has read from it within the last minute.`,
      advice: `${isAnyAnswering ? todo : ownConnection} Until then, do not restart brokers without may-stop.`,
    }
  return {
    text: `Not known whether failover works: ZooKeeper ${what} at ${list(addresses)}.`,
    advice: `${todo} Until then, do not restart brokers.`,
  }
}

export function controllerUnresponsiveText({ id, mayBeHybrid }: UnresponsiveController, option: OptionName): Wording {
  const controller = id === undefined ? 'the active controller' : `the active controller (node ${id})`
  const look = mayBeHybrid
    ? `The brokers are migrating to KRaft: check that the KRaft controllers are running, and list them in ${option('kafka.controller')}.`
    : "It may be overloaded, stuck or cut off: check the controller's log, and its network to the brokers and the quorum."
  return {
    text: `Not known whether failover works: ${controller} does not respond to requests.`,
    advice: `${look} Until it responds, run may-stop before you restart a broker.`,
  }
}

const disputedFacts: Readonly<Record<DisputedFact, string>> = {
  leader: 'partition leaders',
  topics: 'the list of topics',
  controller: 'the controller',
  registration: 'the registered brokers',
}

export function metadataDisputedText({ detail, brokers: outdated }: ShownFault<'metadata_disputed'>): Wording {
  const suspects = outdated.length === 0 ? 'the brokers' : brokers(outdated)
  return {
    text: `Brokers disagree with each other or with ZooKeeper on ${list(detail.map((fact) => disputedFacts[fact]))}.`,
    advice: `Check the logs of the controller and of ${suspects}.`,
  }
}
