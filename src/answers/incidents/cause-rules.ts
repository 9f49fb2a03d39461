/**
 * The rules that keep a candidate out of an incident's causes. A candidate that no rule matches is listed. Add a rule
 * only if a real cluster has shown its case.
 */
import { minOutageMs } from '../../engine/tracking/failovers/server-loss.ts'
import { isOfCertificate } from './cause-kinds.ts'
import { evidenceRanks } from '../../wording/cause-traits.ts'
import { briefMs, hasExplanation, isPlanned, lengthOf, type RecordFacts } from './record.ts'
import { simultaneousWithinMs } from './story.ts'
import { isOfDisk, isOfLimit, shareServer, traitsOf, type CandidateCause } from './candidate-causes.ts'
import { isOfInstability } from './origins.ts'

/**
 * Replication takes up to this long to resume once a broker or the controller is back. The value is a choice: less
 * would list the tail of a recovery as a cause, and more would hide a fault that follows it.
 */
const resumeMs = 20_000

const isBrief = ({ from, seenUntil }: CandidateCause): boolean => seenUntil - from < briefMs

/**
 * Each rule says whether a fault explains a symptom. A symptom is a candidate that the exporter infers from the
 * cluster's behaviour.
 */
const symptomRules = {
  /**
   * Any fault explains a brief symptom: leaders and ISRs change, and brokers look degraded for a moment while they do.
   */
  brief: isBrief,

  /**
   * Any fault explains an unspecific symptom that is gone within `resumeMs` (20 s) of the full recovery from the fault.
   * A symptom is unspecific if almost any fault brings it about, such as throttled replicas that are out of sync.
   */
  unspecific: (symptom, { until, serverFailure }) =>
    traitsOf(symptom).evidence === 'unspecific' &&
    symptom.seenUntil <= (serverFailure === undefined ? until : (serverFailure.overAt ?? Infinity)) + resumeMs,

  /**
   * A fault explains the symptoms of its own server, which replicates nothing and misses its heartbeats. But a symptom
   * that outlasts the fault by more than `resumeMs` (20 s) is a new fault. If broker 2 hangs until 60 s, the hang
   * explains "broker 2 was not replicating" if that symptom is over by 80 s.
   */
  sameServer: (symptom, fault) =>
    shareServer(symptom, fault) &&
    traitsOf(symptom).evidence !== 'diagnosis' &&
    rankOf(fault) > rankOf(symptom) &&
    symptom.seenUntil <= expectedUntil(symptom, fault) + resumeMs,

  /** The failures of an unstable server say more than that it was unstable, and their clause has their number. */
  failedRepeatedly: (symptom, fault) =>
    isOfInstability(symptom) &&
    fault.kind !== 'unconfirmed' &&
    fault.serverFailure !== undefined &&
    hasExplanation(fault.serverFailure) &&
    shareServer(symptom, fault),

  /**
   * A broker's failure explains its missing session: a restarted broker is not listed until it has caught up with the
   * metadata.
   */
  stillStarting: (symptom, fault) =>
    symptom.kind === 'session_expired' && fault.serverFailure !== undefined && shareServer(symptom, fault),

  /**
   * A broker's failure explains a degraded broker that recovers within `minOutageMs` (5 s) after Kafka has dropped the
   * failed one, because writes wait for a failed follower until then. An unconfirmed failure explains no stall: writes
   * do not wait for a broker that only the exporter cannot reach. A broker that is only unresponsive
   * (`hasExplanation` is false) is not the cause of stuck replicas, because replicas count as stuck only between
   * brokers that respond.
   */
  waitsForLostBroker: (symptom, { kind, serverFailure, until }) =>
    serverFailure?.kind === 'broker' &&
    kind !== 'unconfirmed' &&
    symptom.degraded !== undefined &&
    (hasExplanation(serverFailure) || traitsOf(symptom).about !== 'replication') &&
    symptom.seenUntil <= (serverFailure.givenUpAt ?? until) + minOutageMs,

  /** No ISR can change without a controller, so every broker that waits for one looks broken. */
  waitsForController: (symptom, { kind, until }) =>
    (kind === 'quorum_lost' || kind === 'controller_down') && symptom.seenUntil <= until + resumeMs,

  /** If 2 of 3 voters crash, the crashes are the causes. The story names the lost quorum as their consequence. */
  lacksVoters: ({ kind, fault }, { servers }) =>
    kind === 'quorum_lost' &&
    servers.some((server) => server.kind !== 'broker' || fault?.brokers.includes(Number(server.id)) === true),

  /**
   * An unconfirmed failure explains a quorum that seems lost. The exporter learns of the quorum through the servers, so
   * it cannot judge the quorum while it reaches none of them.
   */
  outOfSight: (symptom, fault) =>
    symptom.kind === 'quorum_lost' && fault.kind === 'unconfirmed' && symptom.seenUntil <= fault.until + briefMs,

  /**
   * A rejected certificate explains symptoms inside the cluster, because the servers also reject it when they connect
   * to each other.
   */
  rejectedCertificate: (symptom, fault) =>
    traitsOf(fault).blocks === 'new TLS connections' && symptom.seenUntil <= fault.until + resumeMs,
} satisfies Record<string, (symptom: CandidateCause, fault: CandidateCause) => boolean>

export type SymptomRule = keyof typeof symptomRules | 'failsProbes'

/** The rule by which `candidate` is only a symptom of `fault`. */
export function symptomRuleOf(candidate: CandidateCause, fault: CandidateCause): SymptomRule | undefined {
  if (candidate === fault || !beganDuring(candidate, fault)) return undefined
  if (traitsOf(candidate).evidence === 'observed') return failsProbes(candidate, fault) ? 'failsProbes' : undefined
  if (!comesBefore(fault, candidate)) return undefined
  return firstRule(symptomRules, (rule) => rule(candidate, fault))
}

/**
 * Whether `fault` explains why a running server counts as failed: the server has no session, or its certificate is
 * rejected. The two candidates are then one fault.
 */
function failsProbes(candidate: CandidateCause, fault: CandidateCause): boolean {
  const isAlive = candidate.serverFailure?.hasEnded === false && !isPlanned(candidate.serverFailure)
  return isAlive && shareServer(candidate, fault) && (isOfCertificate(fault) || isSessionOf(candidate, fault))
}

/**
 * Whether an expired session explains the server failure. The session must already be missing when the server fails,
 * and stay missing for more than 2 s afterwards. A shorter time proves nothing: any start or stop deregisters a broker
 * for a moment.
 */
const isSessionOf = (failure: CandidateCause, { kind, from, until }: CandidateCause): boolean =>
  kind === 'session_expired' && from <= failure.from && until > failure.from + simultaneousWithinMs

/**
 * Whether the candidate began at a time at which the fault can explain it. Example: a broker crashes at 100 s and
 * responds again at 160 s.
 * - The window opens at 95 s, because a symptom can be dated one poll too early.
 * - It closes when the broker is in sync, and at 180 s at the latest (`resumeMs` after its return).
 * - For a brief symptom it closes 10 s later, because leaders move back once the broker is in sync.
 */
function beganDuring(candidate: CandidateCause, { earliest, until, serverFailure }: CandidateCause): boolean {
  const overAt = serverFailure === undefined ? until : Math.min(serverFailure.overAt ?? Infinity, until + resumeMs)
  return candidate.from > earliest - minOutageMs && candidate.from <= overAt + (isBrief(candidate) ? briefMs : 0)
}

/**
 * The time until which a fault explains a symptom, usually the end of the fault. A failed disk explains stuck
 * replication only until the disk failure is reported. From then on its replicas are offline, and no leader waits for
 * them.
 */
const expectedUntil = (symptom: CandidateCause, fault: CandidateCause): number =>
  isOfDisk(fault) && traitsOf(symptom).about === 'replication' ? fault.from : fault.until

const rankOf = (candidate: CandidateCause): number => evidenceRanks.indexOf(traitsOf(candidate).evidence)

/**
 * Orders two candidates, so that they cannot explain each other away. Of two symptoms, the earlier one comes first. If
 * they begin within 5 s of each other, the one with stronger evidence comes first. A broken link at 0 s comes after a
 * degraded broker at 3 s, but before one at 8 s.
 */
function comesBefore(fault: CandidateCause, symptom: CandidateCause): boolean {
  if (traitsOf(fault).evidence === 'observed') return !failsProbes(fault, symptom)
  const areTogether = Math.abs(fault.from - symptom.from) <= minOutageMs
  return areTogether && rankOf(fault) !== rankOf(symptom) ? rankOf(fault) > rankOf(symptom) : fault.from < symptom.from
}

const isStop = ({ serverFailure }: CandidateCause): boolean => serverFailure !== undefined && isPlanned(serverFailure)

/** Each rule says whether a fault was seen during the incident without having a part in it. */
const bystanderRules = {
  /** Only the exporter's own connections showed the fault. */
  onlyOurs: ({ kind, serverFailure, from, until }) =>
    kind === 'unconfirmed' ||
    (serverFailure !== undefined && !hasExplanation(serverFailure) && until - from < minOutageMs),

  /** Clients did not need the broker: it had no replicas, or was being decommissioned. */
  notNeeded: ({ serverFailure }) =>
    serverFailure !== undefined &&
    (serverFailure.isSpare === true ||
      (serverFailure.isRemoved === true && isPlanned(serverFailure) && (serverFailure.leaderless ?? 0) === 0)),

  /**
   * The fault predates the incident and had no impact. Example: an empty log directory of broker 1 has been offline for
   * a day, and the incident begins with a crash of broker 2: only the crash is a cause.
   */
  older: (candidate, all, { from, isStartSeen }) =>
    isStartSeen &&
    candidate.fault?.isOlder === true &&
    // A leak exhausts several servers, which then exit together.
    !(
      isOfLimit(candidate) && all.some((other) => other.serverFailure !== undefined && shareServer(candidate, other))
    ) &&
    all.some(
      (other) => other.serverFailure !== undefined && other.from - from < briefMs && !shareServer(candidate, other),
    ),

  /**
   * A restart was over before anything failed, and shares the incident only because the two were close in time.
   * Example: broker 1 is in sync again at 30 s, and a crash of broker 2 at 40 s reopens the incident: only the crash is
   * a cause.
   */
  finishedRestart: (candidate, all, { impact: { periods = [] } }) => {
    // The rule does not apply if a quorum server fails next, because its exit may be the next step of the planned work.
    const failure = all.find((other) => !isStop(other))
    if (!isStop(candidate) || failure === undefined || (failure.serverFailure?.kind ?? 'broker') !== 'broker')
      return false
    const impactFrom = periods.find((period) => lengthOf(period) >= minOutageMs)?.from ?? Infinity
    return (candidate.serverFailure?.overAt ?? Infinity) < Math.min(failure.from, impactFrom)
  },
} satisfies Record<string, (candidate: CandidateCause, all: readonly CandidateCause[], record: RecordFacts) => boolean>

export type BystanderRule = keyof typeof bystanderRules

export function bystanderRuleOf(
  candidate: CandidateCause,
  all: readonly CandidateCause[],
  record: RecordFacts,
): BystanderRule | undefined {
  return firstRule(bystanderRules, (rule) => rule(candidate, all, record))
}

function firstRule<Name extends string, Rule>(
  rules: Readonly<Record<Name, Rule>>,
  matches: (rule: Rule) => boolean,
): Name | undefined {
  return (Object.keys(rules) as Name[]).find((name) => matches(rules[name]))
}
