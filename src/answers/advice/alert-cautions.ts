/**
 * Which cautions go with each alert. A caution is a sentence that says what the operator must not do. What the exporter
 * knows about the cluster can narrow a caution or rule it out. Where it knows nothing, the caution stays.
 */
import { memoize } from '../../model/helpers/memoize.ts'
import { alertingKinds, type AlertName } from '../../engine/tracking/faults/alerts.ts'
import { faultsOf } from '../../engine/tracking/faults/faults.ts'
import { faultKinds } from '../../engine/tracking/faults/kinds.ts'
import type { Situation, Watched } from '../../engine/situation.ts'
import { sessionStateOf } from '../../engine/questions/brokers/presence.ts'
import { obstaclesOf } from './cautions.ts'
import { minIsrCautions } from './election-steps.ts'
import { nextSteps } from './next-steps.ts'
import { downBrokerIds, startsBrokers } from './recovery.ts'
import { caution, cautionWithReason, textOf, type Caution } from '../../wording/sentences.ts'
import { keepDisks, possiblyRunning, withEachCautionOnce } from './shared-cautions.ts'
import { restartsBroker } from './step-guards.ts'
import { idsOf } from '../../wording/step.ts'
import { checkAlerts } from '../../checks/all.ts'

interface Row {
  /** The cautions to give if no facts are known. They must be right beside any step. */
  readonly fixed: readonly Caution[]
  /** The cautions that replace `fixed` in this situation. Returns undefined if the facts change nothing. */
  readonly given?: (situation: Situation) => readonly Caution[] | undefined
  /** Set if the caution also applies on a managed service, whose user has clients and topics, but no server or disk. */
  readonly isForManaged?: true
}

/**
 * Whether any broker may be running that no next step starts, resumes or brings back. Only such a broker needs a
 * caution against restarts. For the other brokers, their steps already say when to restart them.
 */
function hasBrokerToSpare(situation: Situation): boolean {
  const recovered = nextSteps(situation).filter(startsBrokers).flatMap(idsOf)
  return possiblyRunning(situation).some((id) => !recovered.includes(id))
}

/**
 * This caution names no broker. By the time the alert is read, that broker may be down, and another alert may say to
 * start it.
 */
const unlessStep = caution('stop', 'Do not restart running brokers unless a step says so.', 'brokers_without_step')

const noRestarts: Row = {
  fixed: [unlessStep],
  given: (situation) => (hasBrokerToSpare(situation) ? undefined : []),
}

const askFirst: Row = {
  fixed: [caution('stop', 'Run may-stop before you restart another broker.', 'other_stop_unasked')],
  given: (situation) => (situation.judgement.brokers.size === 1 || !hasBrokerToSpare(situation) ? [] : undefined),
}

const askBeforeAnyStop: Row = {
  fixed: [
    caution(
      'stop',
      'Run may-stop before you stop a broker: it may have the only complete copy of a partition.',
      'any_stop_unasked',
    ),
  ],
  given: (situation) => {
    const steps = nextSteps(situation)
    const isDecided = steps.some(restartsBroker) || obstaclesOf(situation, steps).length > 0
    return isDecided ? selected(askFirst, situation) : undefined
  },
}

/**
 * The caution against restarts while stopping a running broker would take partitions offline. An alert that is only a
 * warning needs it, because without an outage there are no steps that would give this caution. It is left out if a step
 * stops a broker, because that step has its own cautions.
 */
const spareLastLeaders: Row = {
  fixed: [],
  given: (situation) => {
    const { margins, controller } = situation.judgement
    const steps = nextSteps(situation)
    const hasLastLeader = possiblyRunning(situation).some((id) => (margins?.losses.get(id)?.leaderless ?? 0) > 0)
    if (!hasLastLeader || steps.some(restartsBroker) || controller?.up === false) return []
    // Allow for an exception: a hung broker is running too, and its step says when to restart it.
    if (steps.some(({ action }) => action === 'resume')) return [unlessStep]
    const reason = 'that can take partitions offline'
    return [cautionWithReason('stop', 'Do not restart running brokers', reason, 'brokers_without_step')]
  },
}

const keepData: Row = {
  fixed: [caution('change', "Keep the brokers' disks.")],
  given: (situation) => {
    const { awaited, reachable } = situation.judgement
    const isKnown = reachable === true && awaited !== undefined && awaited.size > 0
    const holders = isKnown ? [...awaited.keys()] : downBrokerIds(situation)
    const replaced = nextSteps(situation).flatMap((step) => (step.action === 'replace_disk' ? idsOf(step) : []))
    const ids = holders.filter((id) => !replaced.includes(id) && sessionStateOf(situation, id).sessionAlive !== true)
    return ids.length === 0 ? [] : [keepDisks(ids)]
  },
}

const keepMinIsr: Row = {
  fixed: [caution('change', 'Do not change min.insync.replicas unless a step says so.')],
  given: (situation) => {
    const { mode, hasMetadata, health } = situation.judgement
    // The ISR of an offline partition shows whether Kafka uses eligible leader replicas, even in old metadata.
    const isKnown = mode === 'zookeeper' || hasMetadata || (health?.leaderless ?? 0) > 0
    return isKnown ? minIsrCautions(situation) : undefined
  },
  isForManaged: true,
}

const spareConsumers: Row = {
  fixed: [cautionWithReason('stop', 'Do not restart consumers', 'that can prolong the stall', 'consumers')],
  isForManaged: true,
}

const untilVoterIsBack = (voter: string): Caution =>
  caution('stop', `While a ${voter} is missing, do not restart another.`, 'voters')

const spareVoters: Row = {
  fixed: [untilVoterIsBack('voter')],
  given: ({ judgement: { quorums } }) =>
    quorums.size === 1 ? [untilVoterIsBack(quorums.has('kraft') ? 'controller' : 'ZooKeeper server')] : undefined,
}

/**
 * The cautions of each alert. The order matters: of two cautions with the same scope, a text keeps that of the earlier
 * alert.
 */
const rows: Readonly<Partial<Record<AlertName, readonly Row[]>>> = {
  KafkaHaClusterUnreachable: [keepData],
  KafkaPartitionsLeaderless: [keepData, keepMinIsr],
  KafkaPartitionsUnderMinIsr: [keepMinIsr],
  KafkaBrokerDown: [spareLastLeaders, askFirst],
  KafkaBrokerUnregistered: [askFirst],
  KafkaBrokerNotAcceptingConnections: [askFirst],
  // The exporter's own text has this caution already, with its duration.
  KafkaBrokerCrashLooping: [{ ...askFirst, given: () => [] }],
  KafkaBrokerUnstable: [askFirst],
  KafkaAcksAllWritesUnstable: [askFirst],
  KafkaPartitionsUnderReplicated: [askFirst],
  KafkaLogDirOffline: [askFirst],
  ...Object.fromEntries(
    [...checkAlerts.values()].filter(({ warnsOfRestarts }) => warnsOfRestarts).map(({ name }) => [name, [askFirst]]),
  ),
  KafkaBrokerDegraded: [askBeforeAnyStop],
  KafkaQuorumLost: [noRestarts],
  KafkaPartitionLeadersUnreachable: [noRestarts],
  KafkaAcksAllWritesStalled: [noRestarts],
  KafkaControllerUnableToAct: [noRestarts],
  KafkaNoBrokerFailureMargin: [noRestarts],
  KafkaMigrationUnsafe: [noRestarts],
  KafkaQuorumNoFailureMargin: [spareVoters],
  KafkaConsumerGroupsStalled: [spareConsumers],
}

function selected({ fixed, given, isForManaged }: Row, situation: Situation): readonly Caution[] {
  const { service, brokers: known } = situation.judgement
  if (service.isManaged && isForManaged !== true) return []
  return known.size === 0 ? fixed : (given?.(situation) ?? fixed)
}

/** The caution for a Prometheus rule that has no text from the exporter. Empty if the alert has no caution. */
export function fixedCautionOf(name: AlertName): string {
  return textOf((rows[name] ?? []).flatMap(({ fixed }) => fixed))
}

export function cautionsOfAlert(situation: Situation, name: AlertName): readonly Caution[] {
  return withEachCautionOnce((rows[name] ?? []).flatMap((row) => selected(row, situation)))
}

/**
 * The cautions of all alerts whose faults are present now. All of them are needed, because a message shows the steps of
 * only one of its alerts.
 */
export const cautionsOfAlerts = memoize((situation: Watched): readonly Caution[] => {
  const holding = (Object.keys(rows) as AlertName[]).filter((name) => {
    const kinds = alertingKinds.filter((kind) => faultKinds[kind].alert.name === name)
    return faultsOf(situation, kinds).some(({ holds }) => holds === true)
  })
  return withEachCautionOnce(holding.flatMap((alert) => cautionsOfAlert(situation, alert)))
})
