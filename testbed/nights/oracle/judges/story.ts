/** Checks the words of a night's incidents and messages against what was injected, and what the clients suffered. */
import { STORY_CHECKS } from '../../../judges/reports/checks.ts'
import { checkLink } from '../../../judges/reports/links.ts'
import type { StoryTruth, Told } from '../../../judges/reports/truth.ts'
import { eventsOf, latest, streamsOf, wasStarved } from '../history.ts'
import { injectionsOf } from '../injections.ts'
import { absencesOf, failureRuns, periodsWhen, playedPeriodOf, proxyOutagesOf } from '../outages.ts'
import { overlaps, widened, without } from '../../../judges/periods.ts'
import { partitionsOf } from '../plan.ts'
import type { NightRecord } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'
import { isCanaryOnlyClient, mayFailUnseen, STALLED_MS } from '../run/grounds.ts'
import { FIRST_LOOK_MS } from './incidents.ts'

export function judgeStories(record: NightRecord): Finding[] {
  const truth = truthOf(record)
  return toldIn(record).flatMap((told) =>
    STORY_CHECKS.flatMap(([statement, check]) => {
      const verdict = check(told, truth)
      if (verdict === undefined) return []
      const [finding, text] = [about(statement, told.from), `${told.id}: ${verdict.text}`]
      const isExcused = verdict.outcome === 'violated' && wasStarved(record, told.from, told.until)
      return [isExcused ? finding.undecided(`${text}; the machine was starved`) : finding[verdict.outcome](text)]
    }),
  )
}

export function judgeLinks(record: NightRecord): Finding[] {
  // A night that was aborted has no list to compare with.
  const listedAt = latest(record, 'incidents', Number.MAX_SAFE_INTEGER)?.at ?? 0
  const incidents = toldIn(record)
  return eventsOf(record, 'message', 0, listedAt).flatMap((message, index, all) => {
    const verdict = checkLink(message, all.slice(0, index), incidents)
    return verdict === undefined ? [] : [about('link', message.at)[verdict.outcome](verdict.text)]
  })
}

function toldIn(record: NightRecord): Told[] {
  const end = playedPeriodOf(record).until
  const incidents = latest(record, 'incidents', Number.MAX_SAFE_INTEGER)?.incidents ?? []
  return incidents.map(({ until = end, worst, impact, impactMs, ...incident }) => ({
    ...incident,
    until,
    worst: worst && { ...worst, until: worst.until ?? until },
    impactMs: impactMs ?? (impact === undefined ? 0 : (impact.until ?? until) - impact.from),
  }))
}

function truthOf(record: NightRecord): StoryTruth {
  const blind = [...absencesOf(record).map((away) => widened(away, FIRST_LOOK_MS)), ...proxyOutagesOf(record)]
  const certain = partitionsOf(record.plan.setup)
    .flatMap(({ name }) => failureRuns(record, name))
    .flatMap(({ from, lastSentAt }) => without({ from, until: lastSentAt }, blind))
  const failures = streamsOf(record).flatMap((stream) => failureRuns(record, stream))
  const stalls = record.attempts
    .filter(({ sentAt, doneAt, error }) => error === undefined && doneAt - sentAt >= STALLED_MS)
    .map(({ sentAt, doneAt }) => ({ from: sentAt, until: doneAt }))
  const unwitnessed = periodsWhen(record, (at) => mayFailUnseen(record, at) || isCanaryOnlyClient(record, at))
  const cutOff = proxyOutagesOf(record).filter((period) => failures.some((failure) => overlaps(failure, period)))
  // Every exit may have had an impact that the client missed, because a leader change can fall between two of its
  // requests.
  const exits = eventsOf(record, 'act').flatMap(({ verb, at }) => (verb === 'exited' ? [{ from: at, until: at }] : []))
  return {
    injections: injectionsOf(record),
    certain,
    possible: [...failures, ...stalls, ...unwitnessed, ...cutOff, ...exits],
  }
}
