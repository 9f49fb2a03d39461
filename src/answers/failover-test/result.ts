/** Judges a failover test, and puts its progress and its result into words. */
import type { FailoverTestStatus } from '../../model/records/failover-test.ts'
import { brokers, capitalize, list, records, thousands } from '../../model/text/text.ts'
import { serverListText } from '../../model/records/turns.ts'
import type { Measurement } from './measurement.ts'

export interface Terms {
  readonly maxUnavailableMs: number | undefined
  readonly isPastDeadline: boolean
}

/** A reason why the test does not pass. The result `unknown` means that the test proves nothing either way. */
interface TestObjection {
  readonly result: 'failed' | 'unknown'
  readonly text: string
}

type Rule = (test: Measurement, terms: Terms) => TestObjection | undefined

const failed = (text: string): TestObjection => ({ result: 'failed', text })
const unknown = (text: string): TestObjection => ({ result: 'unknown', text })

/** A test passes if no rule objects. `faultArrived` and `recovered` object until they have evidence. */
const rules: Readonly<Record<string, Rule>> = {
  nothingLost({ writes, truncations, isCanaryWeak }) {
    if (truncations.length === 0 && isCanaryWeak && (writes?.lost ?? 0) > 0)
      return unknown("The canary lost records, which its topic's lack of replicas may explain.")
    if (truncations.length === 0) return (writes?.lost ?? 0) > 0 ? failed('Acknowledged records were lost.') : undefined
    const total = truncations.reduce((sum, truncation) => sum + truncation.records, 0)
    return failed(`Kafka lost ${records(total)} of ${list([...new Set(truncations.map(({ topic }) => topic))])}.`)
  },

  electedCleanly({ uncleanTopics }) {
    if (uncleanTopics.size === 0) return undefined
    return unknown(`An unclean leader election in ${list([...uncleanTopics])} may have lost acknowledged records.`)
  },

  withinLimit(test, { maxUnavailableMs }) {
    if (maxUnavailableMs === undefined) return undefined
    if (Math.max(test.unavailability.ms, test.offlineMs) <= maxUnavailableMs) return undefined
    const limit = `the limit of ${maxUnavailableMs / 1_000} s`
    if (test.wasPaused) return unknown(`The exporter was paused, so it cannot check ${limit}.`)
    if (test.offlineMs <= maxUnavailableMs && test.writes?.hadSetupProblem === true)
      return unknown(`A quota or another setup problem held up the canary, so it cannot check ${limit}.`)
    return failed(`Writes were unavailable for longer than ${limit}.`)
  },

  faultArrived(test, { isPastDeadline }) {
    const missing = test.servers.filter(({ hasLeft }) => !hasLeft)
    if (missing.length === 0) return undefined
    const names = serverListText(missing)
    if (test.phase === 'failing_over') {
      const text = `The cluster has not failed over from ${names}.`
      return isPastDeadline && areWritesFailing(test) && !hadSetupProblem(test) ? failed(text) : unknown(text)
    }
    return missing.every(({ wasInterrupted }) => wasInterrupted)
      ? unknown(
          `No failover took place: ${names} responded again before the cluster reacted. Let the fault last longer.`,
        )
      : unknown(`No fault was seen on ${names}.`)
  },

  recovered(test, { isPastDeadline }) {
    if (test.phase !== 'recovering') return undefined
    const reason = obstacleText(test)
    if (reason === undefined) return unknown('The test ended before the recovery was confirmed.')
    const isOnlyTheCanary = test.recoveryMs !== undefined && test.remainingDamage === undefined && hadSetupProblem(test)
    return isPastDeadline && !isOnlyTheCanary
      ? failed(`The cluster did not recover by the deadline: ${reason}.`)
      : unknown(`The test ended before the cluster had recovered: ${reason}.`)
  },
}

function areWritesFailing(test: Measurement): boolean {
  return test.isStalled || test.unwritableTopics.length > 0
}

function writesText(test: Measurement): string {
  if (test.isStalled) return ' Writes are stalled.'
  const topics = test.unwritableTopics
  if (topics.length > 0) return ` Writes to ${list(topics)} fail or stall.`
  return test.writes === undefined || test.isCanaryWeak || test.remainingDamage === 'unknown' ? '' : ' Writes succeed.'
}

function hadSetupProblem({ writes }: Measurement): boolean {
  return writes?.hadSetupProblem === true
}

const damageTexts = {
  unknown: 'the exporter has no current leaders and ISRs',
  partitions: 'partitions are offline, stalled or under min ISR',
  brokers: 'a broker outside the test is not back in sync',
  quorum: 'the quorum has not regained all its voters',
} as const

/** What the recovery is waiting for. undefined if everything is back and only has to stay healthy long enough. */
function obstacleText(test: Measurement): string | undefined {
  const down = test.servers.filter(({ isDown }) => isDown)
  if (down.length > 0) return `${serverListText(down)} ${down.length === 1 ? 'is' : 'are'} down`
  const behind = test.servers.filter(({ backAt }) => backAt === undefined)
  if (behind.length > 0) return `${serverListText(behind)} ${behind.length === 1 ? 'is' : 'are'} not in sync`
  if (test.remainingDamage !== undefined) return damageTexts[test.remainingDamage]
  return test.isStalled ? 'writes are stalled' : undefined
}

function progressText(test: Measurement): string {
  const names = serverListText(test.servers)
  const writes = writesText(test)
  switch (test.phase) {
    case 'preparing':
      return 'Waiting for the canary to write through every broker.'
    case 'waiting_for_fault':
      return [`Waiting for the fault on ${names}.`, ...otherBrokersText(test)].join(' ')
    case 'failing_over':
      return [
        `Waiting for the cluster to fail over from ${names}.${areWritesFailing(test) ? writes : ''}`,
        ...otherBrokersText(test),
      ].join(' ')
    case 'recovering': {
      // A broker that is cut off only from its peers never shows as down, so its fault counts as present until it is
      // back in sync.
      const isFaultPresent = test.servers.some(
        ({ isDown, wasDown, backAt }) => isDown || (!wasDown && backAt === undefined),
      )
      const todo = isFaultPresent ? ' Undo the fault now, unless that is automatic.' : ''
      return `${capitalize(obstacleText(test) ?? 'confirming the recovery')}.${writes}${todo}`
    }
    case 'recovered':
      return 'The cluster has recovered.'
  }
}

function otherBrokersText({ otherBrokers }: Measurement): readonly string[] {
  if (otherBrokers.size === 0) return []
  return [`${capitalize(brokers([...otherBrokers].sort((a, b) => a - b)))} went down outside the test.`]
}

export const missingWithoutCanary = 'exactly how long writes stalled, and whether acknowledged records were lost'

/**
 * The shortest stall that is reported without a fault, or as still ongoing. A shorter gap between two acknowledgements
 * may be only the interval of the writes.
 */
const minNotableStallMs = 1_000

function figuresText(test: Measurement): readonly string[] {
  const { writes, offlineMs, recoveryMs, servers } = test
  const sentences: string[] = []
  const hasFault = servers.some(({ faultAt, wasInterrupted }) => faultAt !== undefined || wasInterrupted)
  const { ms, topics } = test.unavailability
  if (topics.length > 0) {
    const bound = test.unwritableTopics.includes(topics[0] ?? '') ? 'at least ' : ''
    sentences.push(`Writes to ${list(topics)} failed or stalled for ${bound}${seconds(ms).toFixed(1)} s.`)
  } else if (writes !== undefined && test.isTimed && (hasFault || writes.longest.ms >= minNotableStallMs)) {
    // The preferred leader election that follows a recovery can begin a stall just before the test ends.
    const isOngoing = writes.current.ms >= minNotableStallMs && writes.current.ms === writes.longest.ms
    const bound = isOngoing ? 'at least ' : ''
    sentences.push(`Writes stalled for ${bound}${seconds(writes.longest.ms).toFixed(1)} s.`)
  }
  if (writes !== undefined && lostRecordsOf(test) !== undefined) {
    const [lost, all] = [writes.lost, writes.acknowledged].map(thousands)
    sentences.push(`${lost} of ${all} acknowledged records lost.`)
  }
  if (recoveryMs !== undefined) {
    const subject = `${capitalize(serverListText(servers))} ${servers.length === 1 ? 'was' : 'were'}`
    sentences.push(`${subject} in sync again after ${Math.round(recoveryMs / 1_000)} s.`)
  }
  // Partitions are also offline for a moment within an ordinary failover, which the stall already covers.
  if (seconds(offlineMs) > seconds(ms))
    sentences.push(`Some partitions were offline or under min ISR for ${seconds(offlineMs).toFixed(1)} s.`)
  if (test.isCanaryWeak && hasFault)
    sentences.push("The canary's topic has too few replicas for this test, so a short stall may have gone unnoticed.")
  if (writes === undefined) sentences.push(`Not measured without --canary.topic: ${missingWithoutCanary}.`)
  return [...sentences, ...otherBrokersText(test)]
}

function lostRecordsOf({ writes, isLossChecked }: Measurement): number | undefined {
  return writes !== undefined && (isLossChecked || writes.lost > 0) ? writes.lost : undefined
}

function seconds(ms: number): number {
  return Math.round(ms / 100) / 10
}

export function resultOf(test: Measurement, terms: Terms): Omit<FailoverTestStatus, 'id' | 'isOver' | 'incident'> {
  const objections = Object.values(rules).flatMap((rule) => rule(test, terms) ?? [])
  const { writes, recoveryMs, unavailability } = test
  return {
    phase: test.phase,
    progress: progressText(test),
    result: objections.some(({ result }) => result === 'failed') ? 'failed' : (objections[0]?.result ?? 'passed'),
    text: [...objections.map(({ text }) => text), ...figuresText(test)].join(' '),
    stalledSeconds: writes && test.isTimed ? seconds(writes.longest.ms) : undefined,
    unavailableSeconds: test.isTimed || unavailability.ms > 0 ? seconds(unavailability.ms) : undefined,
    acknowledgedRecords: writes?.acknowledged,
    lostRecords: lostRecordsOf(test),
    offlineSeconds: seconds(test.offlineMs),
    recoverySeconds: recoveryMs === undefined ? undefined : seconds(recoveryMs),
  }
}
