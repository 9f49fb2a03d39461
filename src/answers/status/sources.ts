/**
 * Describes the exporter's own sources (its pollers, one for each kind of data) for people: whether the data of each is
 * current, and if not, why.
 */
import { missingAclTexts } from '../advice/setup-text.ts'
import type { LeaseStatus } from '../../model/records/lease.ts'
import type { SourceStatus } from '../../model/source-status.ts'
import { factNames, sources, type FactName } from '../../model/sources.ts'
import type { StateFileProblem } from '../../model/records/state-file.ts'
import { capitalize, count, fullList, list, truncate } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import { hasFreshData } from '../../engine/questions/freshness.ts'
import { missingWordsOf } from '../../engine/questions/quorum/whitelist.ts'
import { whitelistGap, type WhitelistGap } from './whitelist.ts'
import { followedLogs } from '../../engine/questions/log-files.ts'

/** What the exporter writes to, besides its metrics. */
export interface Outputs {
  /** undefined if no state file is configured. */
  readonly isStateKept?: boolean | undefined
  readonly stateFileProblem?: StateFileProblem | undefined
  /** Undefined if no Lease is configured. */
  readonly lease?: LeaseStatus | undefined
  readonly receivers?: readonly { readonly name: string; readonly isUp: boolean | undefined }[] | undefined
}

interface Health {
  readonly level: 'ok' | 'warning' | 'unknown'
  /** A word or two: `current`, `stale`. */
  readonly label: string
  /** Can be empty. */
  readonly text: string
  /** The polls succeed, but a part of the data is missing. */
  readonly isIncomplete?: true
}

export interface SourceDescription extends Health {
  readonly name: FactName
  readonly purpose: string
  /** The seconds since the last successful poll. */
  readonly ageSeconds: number | undefined
  readonly durationMs: number | undefined
  /** The most frequent errors since the exporter started. Empty if there was none. */
  readonly errors: string
}

export interface SourceReport {
  /** Sources with a problem come first. */
  readonly sources: readonly SourceDescription[]
  readonly disabled: readonly FactName[]
  /** The sources that have nothing to read, because they need KRaft and the cluster uses ZooKeeper. */
  readonly unused: readonly FactName[]
  readonly missingAcls: readonly string[]
  readonly whitelistGap: WhitelistGap | undefined
}

const kraftSources: readonly FactName[] = ['quorum', 'elr']

export function sourceReportOf(state: State): SourceReport {
  const { access, coordinator, quorums } = state.judgement
  const hasNoKraft = coordinator === 'zookeeper' && !quorums.has('kraft')
  const unused = hasNoKraft ? kraftSources.filter((name) => state.sources.get(name)?.up === true) : []
  const described = factNames.flatMap((name): readonly SourceDescription[] => {
    const status = state.sources.get(name)
    if (status === undefined || unused.includes(name)) return []
    const ageMs = status.lastSuccess && state.at.mono - status.lastSuccess.mono
    const health = healthOf(status, hasFreshData(state, name))
    return [
      {
        name,
        purpose: sources[name].help.replace('; cannot be disabled', ''),
        ageSeconds: ageMs === undefined ? undefined : Math.round(ageMs / 1_000),
        durationMs: status.durationMs,
        errors: errorsText(status),
        ...(health.level === 'ok' ? (gapOf(state, name) ?? health) : health),
      },
    ]
  })
  return {
    sources: described.sort((a, b) => Number(a.level === 'ok') - Number(b.level === 'ok')),
    disabled: factNames.filter((name) => !state.sources.has(name)),
    unused,
    missingAcls: Object.entries(missingAclTexts).flatMap(([name, text]) =>
      (access[name as keyof typeof access] ?? 0) > 0 ? [text] : [],
    ),
    whitelistGap: whitelistGap(state),
  }
}

function healthOf({ up, failures, failure, refusal, overLimit, lastSuccess }: SourceStatus, isFresh: boolean): Health {
  if (overLimit !== undefined) return { level: 'warning', label: 'too large', text: overLimit.advice }
  if (refusal !== undefined) return { level: 'warning', label: 'access refused', text: truncate(refusal) }
  if (up === undefined) return { level: 'unknown', label: 'no success yet', text: 'The first poll has not finished.' }
  const detail = failure === undefined ? '' : ` ${capitalize(truncate(failure.detail))}.`
  const failed = failures === 1 ? 'The latest poll failed.' : `The latest ${count(failures, 'poll')} failed.`
  const text = up ? '' : `${failed}${detail}`
  if (lastSuccess === undefined) return { level: 'warning', label: 'no success yet', text }
  if (!isFresh) return { level: 'warning', label: 'stale', text: `Its data is no longer used. ${text}`.trim() }
  return up ? { level: 'ok', label: 'current', text } : { level: 'warning', label: 'failing', text }
}

function gapOf(state: State, name: FactName): Health | undefined {
  if (name === 'logs') return unreadLogsOf(state)
  const words = name === 'zookeeper' || name === 'sessions' ? missingWordsOf(state, name) : []
  if (words.length === 0) return undefined
  const text = `ZooKeeper's whitelist lacks ${fullList(words.toSorted())}.`
  return { level: 'warning', label: 'incomplete', text, isIncomplete: true }
}

/**
 * Marks the source `logs` as incomplete if some logs cannot be read. Its poll does not show that: it only collects what
 * has arrived, so it succeeds even if no sidecar responds.
 */
function unreadLogsOf(state: State): Health | undefined {
  const unread = followedLogs(state)?.unread ?? []
  if (unread.length === 0) return undefined
  const text = `Cannot read ${list(unread.map(({ path }) => truncate(path)))}.`
  return { level: 'warning', label: 'incomplete', text, isIncomplete: true }
}

const maxErrors = 3

function errorsText({ errors }: SourceStatus): string {
  const sorted = errors.filter((error) => error.count > 0).toSorted((a, b) => b.count - a.count)
  const named = sorted
    .slice(0, maxErrors)
    .map(
      ({ target, reason, count: times }) => `${times} × ${reason}${target === '' ? '' : ` at ${truncate(target, 80)}`}`,
    )
  const others = sorted.slice(maxErrors).reduce((sum, error) => sum + error.count, 0)
  return [...named, ...(others > 0 ? [`${others} more`] : [])].join(', ')
}
