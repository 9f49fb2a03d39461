/** Finds what ended an incident's impact on clients: the recorded change that lies closest to its end. */
import { elapsedText } from '../../model/text/elapsed.ts'
import type { Ending } from '../../model/records/incident.ts'
import { isSameServer } from '../../model/records/turns.ts'
import { minOutageMs } from '../../engine/tracking/failovers/server-loss.ts'
import { isOfCertificate } from './cause-kinds.ts'
import { diagnose } from './causes.ts'
import { isPlanned } from './episodes.ts'
import { briefMs, lengthOf, type Period, type RecordFacts } from './record.ts'
import { maxFailoverMs, ongoing, simultaneousWithinMs } from './story.ts'
import { isUnconfirmed, serversByKindText, serversWere, traitsOf, type Suspect } from './suspects.ts'

type Change = Ending & { readonly at: number }

/** The return of a quorum is seen at most this long after the end of the impact that it relieves. */
const quorumSeenMs = 3_000

/** Planned work ends with its last server, and not with its last pause. */
export function endingOf(record: RecordFacts, now: number, isRestart: boolean): Ending {
  const { until, gaps } = record
  const periods = isRestart ? [] : (record.impact.periods ?? [])
  if (until === undefined && (periods.at(-1)?.until ?? now) >= now) return ongoing
  // A leader change after the recovery can add a moment.
  const period =
    periods.findLast((each) => lengthOf(each) >= minOutageMs) ??
    periods.toSorted((a, b) => lengthOf(b) - lengthOf(a))[0]
  const at = period?.until ?? until ?? now
  // The changes that happen in a gap cannot be put in order.
  const gap = gaps.find(
    (each) => each.from <= at && each.until >= at && (lengthOf(each) > simultaneousWithinMs || each.until >= now),
  )
  if (gap !== undefined) {
    const text = 'the exporter could not observe the cluster'
    return until === undefined && gap.until >= now ? { ...ongoing, text } : { kind: 'unknown', at: undefined, text }
  }
  // The partitions of a broker that turns out to run are unknown from then on, which is no recovery.
  if (
    period !== undefined &&
    record.unconfirmed.some((doubt) => doubt.from > period.from && Math.abs(doubt.until - at) < simultaneousWithinMs)
  ) {
    const text = 'the exporter could not reach all brokers'
    return until === undefined ? { ...ongoing, text } : { kind: 'unknown', at: undefined, text }
  }
  if (until !== undefined && at >= until && record.losses.some(({ overAt }) => overAt === undefined))
    return { kind: 'unknown', at: undefined, text: 'it continues in the next incident' }
  const change = period === undefined ? recoveryOf(record, at) : reliefOf(record, period)
  return change === undefined
    ? { kind: 'unknown', at, text: period ? circumstancesOf(record, at) : '' }
    : { ...change, at }
}

/** Keeps a reader from taking the later repair for what ended the impact. */
function circumstancesOf({ losses }: RecordFacts, at: number): string {
  const stop = losses.find((loss) => isPlanned(loss) && loss.lostAt > at)
  return stop === undefined
    ? ''
    : `clients were served again ${elapsedText(stop.lostAt - at)} before ${serversWere([stop])} stopped`
}

function recoveryOf(record: RecordFacts, at: number): Change | undefined {
  const { losses } = record
  const last = diagnose(record).roots.toSorted((a, b) => b.until - a.until)[0]
  if (last !== undefined && isOfCertificate(last) && last.until < Infinity)
    return { kind: 'fault_cleared', at, text: 'valid certificates were in use again' }
  if (losses.every(({ overAt = at }) => overAt < (last?.until ?? 0))) return last && clearingOf(last)
  const back = losses.filter(({ isRemoved }) => isRemoved !== true)
  if (back.length === 0)
    return { kind: 'server_removed', at, text: `${serversWere(losses)} taken as removed from the cluster` }
  if (back.every((loss) => isUnconfirmed(loss, record)))
    return { kind: 'server_back', at, text: `${serversByKindText(back)} responded again` }
  return {
    kind: 'server_back',
    at,
    text: `${serversWere(back)} back${back.some(({ kind, isOnlyBroker }) => kind === 'broker' && isOnlyBroker !== true) ? ' and in sync' : ''}`,
  }
}

function reliefOf(record: RecordFacts, period: Period): Change | undefined {
  const { suspects, roots } = diagnose(record)
  const isNear = (at = Infinity, beforeMs = briefMs): boolean =>
    at > period.from && at >= period.until - beforeMs && at <= period.until + briefMs
  // A change can be seen after its effect, but that is the less likely order.
  const distanceOf = ({ at }: Change): number => (at <= period.until ? period.until - at : 3 * (at - period.until))
  const closest = (changes: readonly Change[]): Change | undefined =>
    changes.toSorted((a, b) => distanceOf(a) - distanceOf(b))[0]
  const losses = suspects.filter(
    ({ loss, kind, from }) => loss !== undefined && kind !== 'unconfirmed' && from <= period.until + minOutageMs,
  )
  const allReturned = losses.filter(
    ({ loss, from }) =>
      from < period.until &&
      isNear(loss?.backAt, period.until - (loss?.overAt ?? Infinity) > maxFailoverMs ? 0 : Infinity),
  )
  // A return that was seen after the end explains it only if no such server had come back just before.
  const justBefore = allReturned.filter(({ until }) => until <= period.until && period.until - until <= minOutageMs)
  const returned = allReturned.filter(
    ({ until, loss }) => until <= period.until || !justBefore.some((other) => other.loss?.kind === loss?.kind),
  )
  const returnText = (at: number): string => {
    const back = returned.filter(({ until }) => until <= Math.max(at, period.until) + simultaneousWithinMs)
    const hadExited = back.every(({ loss }) => loss?.hasEnded === true)
    const servers = back.flatMap((suspect) => suspect.servers)
    if (servers.length === 0) return ''
    return hadExited ? `${serversWere(servers)} running again` : `${serversByKindText(servers)} responded again`
  }

  if (isNear(record.uncleanAt))
    return {
      kind: 'unclean_election',
      at: period.until,
      text: 'an unclean election made an out-of-sync replica the leader',
    }
  // Writes can resume without a quorum, so one that returns later explains nothing.
  const isLateQuorum = ({ kind, until }: Suspect): boolean =>
    kind === 'quorum_lost' && until > period.until + quorumSeenMs
  const cleared = roots.filter((root) => root.loss === undefined && isNear(root.until) && !isLateQuorum(root))
  const setting = cleared.find((root) => traitsOf(root).about === 'setting')
  if (setting !== undefined) return clearingOf(setting)

  const isRoot = (suspect: Suspect): boolean => roots.some(({ loss }) => loss === suspect.loss)
  const dropped = losses.flatMap((suspect): readonly Change[] => {
    const { loss, servers, from, until } = suspect
    if (loss?.kind !== 'broker' || until < period.until - simultaneousWithinMs) return []
    const at = [
      loss.givenUpAt,
      isPlanned(loss) ? from : undefined,
      loss.leaderless === 0 && returned.length === 0 ? loss.electedAt : undefined,
    ].find((time) => isNear(time))
    if (at === undefined) return []
    if (!isRoot(suspect) && loss.hasEnded)
      return [
        {
          kind: 'server_stopped',
          at,
          text: `${isPlanned(loss) ? `${serversWere(servers)} stopped` : `${serversByKindText(servers)} exited`} and other brokers took over`,
        },
      ]
    const together = losses.filter(
      (other) => other.loss?.kind === 'broker' && Math.abs(other.from - from) < simultaneousWithinMs,
    )
    return [
      {
        kind: 'failover',
        at,
        text: `Kafka failed over from ${serversByKindText(together.flatMap((other) => other.servers))} to the rest of the cluster`,
      },
    ]
  })
  const byServer = closest([
    ...dropped,
    ...returned.map(({ until: at }): Change => ({ kind: 'server_back', at, text: returnText(at) })),
  ])

  const quorum = suspects.findLast(
    (suspect) =>
      suspect.kind === 'quorum_lost' &&
      lengthOf(suspect) >= minOutageMs &&
      suspect.from < period.until &&
      !isLateQuorum(suspect) &&
      isNear(suspect.until, maxFailoverMs),
  )
  if (quorum !== undefined) {
    const back = returnText(byServer?.at ?? quorum.until)
    return { kind: 'quorum_back', at: quorum.until, text: `${back && `${back} and `}the quorum was restored` }
  }
  const faulty = roots.findLast(
    ({ servers, from, until }) =>
      servers[0]?.kind === 'broker' && from < period.until && until >= period.until - briefMs,
  )
  const demotedAt = record.demotions?.findLast(
    (at) => isNear(at) && at <= period.until + simultaneousWithinMs && at > period.from + simultaneousWithinMs,
  )
  // A stall that outlasts a server's return and ends with an ISR shrink did not wait for that server.
  const endsWithShrink =
    faulty !== undefined &&
    traitsOf(faulty).about === 'replication' &&
    (demotedAt ?? 0) >= period.until - simultaneousWithinMs
  const reachMs = endsWithShrink && byServer?.kind === 'server_back' ? minOutageMs : briefMs
  if (byServer !== undefined && distanceOf(byServer) <= reachMs) return byServer
  if (faulty !== undefined && demotedAt !== undefined) {
    const text =
      traitsOf(faulty).about === 'replication'
        ? 'Kafka removed the stuck replicas from the ISR'
        : `the affected partitions continued without ${serversByKindText(faulty.servers)}`
    return { kind: 'failover', at: demotedAt, text }
  }
  // The symptoms of a broker also disappear when it goes down.
  const healed = cleared.filter(
    ({ servers, until }) =>
      !losses.some(
        (lost) =>
          lost.from <= until &&
          lost.until > until + briefMs &&
          lost.servers.some((server) => servers.some((other) => isSameServer(server, other))),
      ),
  )
  return closest(healed.flatMap((root) => clearingOf(root) ?? [])) ?? byServer
}

function clearingOf(suspect: Suspect): Change | undefined {
  const { kind, servers, until } = suspect
  if (until === Infinity) return undefined
  const text = traitsOf(suspect).ended(serversByKindText(servers))
  return { kind: kind === 'quorum_lost' ? 'quorum_back' : 'fault_cleared', at: until, text }
}
