/** Puts the engine's list of what is coming into words. Part of the public JSON. */
import { durationText } from '../../model/text/text.ts'
import type { Severity, FaultSubject } from '../../engine/records/faults.ts'
import type { State } from '../../engine/store.ts'
import { forecastKinds, forecastsOf, type ForecastFault } from '../../engine/tracking/faults/forecasts.ts'
import { runbookOf, faultKinds } from '../../engine/tracking/faults/kinds.ts'
import type { Coverage } from '../../checks/check.ts'
import { checkFaults } from '../../checks/all.ts'
import type { FreeSpace } from '../../engine/tracking/faults/fault.ts'
import type { ShownFault, AnyShownFault } from '../../engine/tracking/faults/faults.ts'
import { findingsOfFaults, type NoticeKind } from '../status/notice-text.ts'
import { findingOf } from '../status/problem-text.ts'
import { problemOfCheck } from '../advice/next-steps.ts'

interface ForecastText {
  /** What will happen to which subject, when, and what drives it. */
  readonly text: string
  readonly advice: string
  /** For a disk: the samples on which the forecast rests, oldest first. */
  readonly freeSpace?: readonly FreeSpace[] | undefined
}

export interface ForecastStatus extends ForecastText {
  /** What runs out. */
  readonly resource: string
  /** The labels of the subject, such as `broker` and `log_dir`. */
  readonly subject: FaultSubject
  readonly severity: Severity
  /** Absent if the resource has no known limit. */
  readonly runsOutAt?: string | undefined
  readonly secondsLeft?: number | undefined
  /** How fast the resource is used up, in its own unit. */
  readonly perSecond?: number | undefined
  /** The heading of the runbook's section. */
  readonly runbook?: string | undefined
}

/** The most forecasts that are put into words. The others are later, and are only counted. */
const maxForecasts = 50

/** `isWanted` selects the subjects before the list is cut. */
export function forecastStatusesOf(
  state: State,
  isWanted: (subject: FaultSubject) => boolean = () => true,
): { forecasts: readonly ForecastStatus[]; moreForecasts: number } {
  const all = forecastsOf(state).filter(({ subject }) => isWanted(subject))
  const forecasts = all.slice(0, maxForecasts).map((fault) => statusOf(fault, state))
  return { forecasts, moreForecasts: all.length - forecasts.length }
}

const isNotice = (fault: AnyShownFault): fault is ShownFault<NoticeKind> => faultKinds[fault.kind].shows === 'text'

/** Words a forecast as the status does. */
function textOf(fault: AnyShownFault, state: State): ForecastText {
  const [{ text, advice } = { text: '', advice: '' }] = isNotice(fault)
    ? findingsOfFaults(state, [fault])
    : problemOfCheck(state, fault).map((problem) => findingOf(state, problem, false))
  const freeSpace = checkFaults.get(fault.kind)?.forecasts?.freeSpace?.(fault.detail, state)
  return { text, advice, ...(freeSpace && { freeSpace }) }
}

function statusOf(fault: ForecastFault, state: State): ForecastStatus {
  const { kind, resource, subject, severity, runsOutAt, perSecond } = fault
  return {
    resource,
    subject,
    severity,
    runsOutAt: runsOutAt === undefined ? undefined : new Date(runsOutAt).toISOString(),
    secondsLeft: runsOutAt === undefined ? undefined : Math.max(0, Math.round((runsOutAt - state.at.wall) / 1_000)),
    perSecond,
    ...textOf(fault, state),
    runbook: runbookOf(kind),
  }
}

/** `in 12 min`, for a badge or the start of a line. */
export function timeLeftText({ secondsLeft }: Pick<ForecastStatus, 'secondsLeft'>): string {
  if (secondsLeft === undefined) return 'no date'
  return secondsLeft === 0 ? 'now' : `in ${durationText(secondsLeft)}`
}

/** What the forecasts have checked and what they could not, as sentences. */
export function forecastCoverageOf(state: State): { checked: readonly string[]; unchecked: readonly string[] } {
  const texts: readonly Coverage[] = forecastKinds.map((kind) => faultKinds[kind].forecasts.coverage(state))
  // Kinds that share a check have the same sentences.
  const sentences = (key: keyof Coverage): readonly string[] =>
    [...new Set(texts.flatMap((text) => text[key]))].filter((text) => text !== false)
  return { checked: sentences('checked'), unchecked: sentences('unchecked') }
}
