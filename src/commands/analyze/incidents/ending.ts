/** Finds what ended the impact on clients or, if there was none, the incident. */
import { ongoing, simultaneousWithinMs, unionOf } from '../../../answers/incidents/story.ts'
import type { Ending, Span } from '../../../model/records/incident.ts'
import type { TimedEvent } from '../parsed-logs.ts'
import { followMs, openEnd } from '../timeline/timing.ts'
import type { ProcessFailure, PhaseName } from '../timeline/types.ts'
import { named } from '../wording.ts'
import type { IncidentParts } from './grouping.ts'
import { serverKindOf, serverFailuresOf, failedServersText } from './servers.ts'

interface Facts {
  readonly parts: IncidentParts
  readonly lines: readonly TimedEvent[]
  readonly brokers: readonly number[]
  /** Partitions may have been under min ISR without a line that says so. */
  readonly isMinIsrUnknown: boolean
}

/** One possible explanation of why the impact or the incident ended at `at`. Returns undefined if it does not apply. */
type Rule = (at: number, facts: Facts) => Omit<Ending, 'at'> | undefined

export function endingOf(impact: Span | undefined, facts: Facts): Ending {
  const at = (impact ?? facts.parts).until
  if (at === undefined) return ongoing
  const rules =
    impact === undefined ? [allBack, quorumBack] : [uncleanElection, failover, brokerBack, quorumBack, shrink]
  const found = rules.reduce<ReturnType<Rule>>((ending, rule) => ending ?? rule(at, facts), undefined)
  return { at, ...(found ?? { kind: 'unknown', text: '' }) }
}

const isNear = (a: number, b: number): boolean => Math.abs(a - b) <= followMs

/** After a server or the quorum is back, elections and catching up take up to this long. */
const recoveryMs = 60_000

const isJustBefore = (at: number, time = openEnd): boolean =>
  time >= at - recoveryMs && time <= at + simultaneousWithinMs

const brokerFailuresOf = ({ parts, brokers }: Facts): ProcessFailure[] =>
  parts.failovers.flatMap(serverFailuresOf).filter(({ process }) => serverKindOf(process, brokers) === 'broker')

const backOf = (failures: readonly ProcessFailure[], { brokers }: Facts): ReturnType<Rule> =>
  failures.length === 0 ? undefined : { kind: 'server_back', text: `${failedServersText(failures, brokers)} came back` }

const allBack: Rule = (_, facts) =>
  backOf(
    facts.parts.failovers.flatMap(serverFailuresOf).filter(({ backAt }) => backAt !== undefined),
    facts,
  )

const brokerBack: Rule = (at, facts) => {
  const since = unionOf([...facts.parts.unavailable, ...facts.parts.totalOutages]).at(-1)?.from ?? at
  return backOf(
    brokerFailuresOf(facts).filter(
      ({ backAt = openEnd }) => backAt >= since - simultaneousWithinMs && isJustBefore(at, backAt),
    ),
    facts,
  )
}

const quorumBack: Rule = (at, { parts }) => {
  if (parts.quorumGaps.some(({ until }) => isJustBefore(at, until)))
    return { kind: 'quorum_back', text: 'the quorum came back' }
  return undefined
}

const uncleanElection: Rule = (at, { lines, parts }) =>
  lines.some(
    (line) =>
      line.event.endsWith('_unclean_election') &&
      isNear(line.at, at) &&
      parts.unavailable.some(({ partition, until }) => until === at && partition === line.fields.partition),
  )
    ? { kind: 'unclean_election', text: 'an unclean leader election chose a replica that was not in sync' }
    : undefined

const removals: ReadonlySet<PhaseName> = new Set([
  'fenced',
  'session expired',
  'session closed',
  'removed by the controller',
  'leaders elected',
  'ISR shrunk',
  'partitions available',
])

/** The impact ended because Kafka failed over from a broker that was still down. */
const failover: Rule = (at, facts) => {
  const { parts, brokers, isMinIsrUnknown } = facts
  const failures = brokerFailuresOf(facts)
  const down = failures.filter(({ from, backAt = openEnd }) => from < at && backAt > at)
  const removed = parts.failovers
    .filter(({ phases }) =>
      phases.some((phase) => removals.has(phase.name) && (isNear(phase.at, at) || isNear(phase.until, at))),
    )
    .flatMap((one) => one.losses.filter((failure) => down.includes(failure)))
  // If the failover had to wait for a broker or the quorum to return, it was that return that ended the impact. Leave
  // this case to the later rules.
  const hasWaited =
    parts.totalOutages.some(({ until }) => isJustBefore(at, until)) ||
    failures.some(({ backAt = openEnd }) => Math.abs(backAt - at) <= simultaneousWithinMs) ||
    quorumBack(at, facts) !== undefined
  if (removed.length === 0 || hasWaited) return undefined
  if (down.length > 1 && isMinIsrUnknown)
    return {
      kind: 'unknown',
      text: `partitions may have stayed under min ISR while ${failedServersText(down, brokers)} were down`,
    }
  const servers = failedServersText(removed, brokers)
  const isRepair = removed.every(({ process }) => parts.directoryFailures.some(({ broker }) => broker === process.id))
  return isRepair
    ? { kind: 'server_stopped', text: `${servers} stopped` }
    : { kind: 'failover', text: `Kafka failed over from ${servers}` }
}

/** The impact ended because the leaders removed a running follower from the ISR. */
const shrink: Rule = (at, { lines }) => {
  const removed = lines
    .filter((line) => line.event === 'kafka_isr_shrink' && line.at === at)
    .flatMap(({ fields: { isr = [], isrBefore = [] } }) => isrBefore.filter((id) => !isr.includes(id)))
  if (removed.length === 0) return undefined
  return { kind: 'failover', text: `Kafka removed ${named('broker', [...new Set(removed)])} from the ISR` }
}
