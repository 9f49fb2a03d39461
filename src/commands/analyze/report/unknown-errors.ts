/**
 * Groups the logged errors across all files, and describes them. It covers the errors that no rule recognizes, and the
 * recognized ones that are fatal or repeated.
 */
import { isError, quoteText } from '../../../model/facts/log-errors.ts'
import { count, list } from '../../../model/text/text.ts'
import type { CountedError } from '../input/unknown-errors.ts'
import type { ProofLine } from '../timeline/types.ts'
import { spanText, type LogClock } from '../wording.ts'

type ListedError = CountedError & Pick<ErrorGroup, 'level'>

export interface ErrorGroup {
  readonly level: 'error' | 'fatal'
  /** The event of the rule that recognizes the error. Undefined if no rule does. */
  readonly event: string | undefined
  readonly lines: number
  readonly files: number
  /** The servers that logged the error, such as `broker 1`. Servers whose id is unknown are left out. */
  readonly servers: readonly string[]
  readonly until: number
  readonly first: ProofLine
}

export interface ErrorList {
  readonly heading: string
  /** FATAL first, then the earliest first, because later errors are often consequences. */
  readonly groups: readonly ErrorGroup[]
  readonly lines: number
  /** The lines that are in none of `groups`. */
  readonly moreLines: number
}

/**
 * The errors that no rule recognizes, with the others in `recognized`. Only unrecognized errors make the report's
 * conclusion uncertain, because the timeline takes the recognized errors into account.
 */
export interface ErrorGroups extends ErrorList {
  readonly recognized: ErrorList
}

const maxGroups = 20

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)

/** `errors` must be in time order. */
export function errorGroupsOf(lines: readonly CountedError[]): ErrorGroups {
  const errors = lines.filter(isError)
  const unknown = errors.filter(({ rule, isRoutine, isRepeating }) => rule === undefined && (!isRoutine || isRepeating))
  const known = errors.filter(
    ({ rule, level, isRepeating }) => rule !== undefined && (level === 'fatal' || isRepeating),
  )
  return { ...listOf('Unrecognized errors', unknown), recognized: listOf('Fatal and repeated errors', known) }
}

function listOf(heading: string, errors: readonly ListedError[]): ErrorList {
  const groups = [...Map.groupBy(errors, ({ kind, isOverflow }) => `${isOverflow} ${kind}`).values()]
    .flatMap(groupOf)
    .sort((a, b) => Number(b.level === 'fatal') - Number(a.level === 'fatal'))
    .slice(0, maxGroups)
  const lines = sum(errors.map((error) => error.count))
  return { heading, groups, lines, moreLines: lines - sum(groups.map((group) => group.lines)) }
}

function groupOf(same: readonly ListedError[]): ErrorGroup[] {
  const [earliest] = same
  if (earliest === undefined) return []
  const { level, rule, file, line, firstAt: at } = earliest
  const head = { level, event: rule?.event, first: { file, line, at, text: quoteText(earliest) } }
  if (earliest.isOverflow) return [{ ...head, lines: 1, files: 1, servers: serversOf([earliest]), until: at }]
  const until = same.reduce((last, { lastAt }) => Math.max(last, lastAt), at)
  const files = new Set(same.map((error) => error.file)).size
  return [{ ...head, lines: sum(same.map((error) => error.count)), files, servers: serversOf(same), until }]
}

function serversOf(errors: readonly CountedError[]): readonly string[] {
  const names = errors.flatMap(({ self, component, isKraftNode }) => {
    if (self === undefined) return []
    return `${component === 'zookeeper' ? 'ZooKeeper server' : isKraftNode ? 'KRaft node' : 'broker'} ${self}`
  })
  return [...new Set(names)]
}

export const errorListsOf = (errors: ErrorGroups): readonly ErrorList[] =>
  [errors, errors.recognized].filter(({ lines }) => lines > 0)

export const errorCountText = ({ lines }: ErrorGroups): string => count(lines, 'unrecognized error')

/** `ERROR, 12 lines of broker 1 and broker 2, 10:00:01.000 to 10:03:00.000` */
export function errorGroupText(group: ErrorGroup, clock: LogClock): string {
  const { level, event, lines, files, servers, first, until } = group
  const name = `${level.toUpperCase()}${event === undefined ? '' : ` (${event})`}`
  const where = servers.length > 0 ? ` of ${list(servers)}` : files > 1 ? ` in ${files} files` : ''
  return `${name}, ${count(lines, 'line')}${where}, ${spanText({ at: first.at, until }, clock)}`
}

export const moreErrorsText = ({ moreLines }: ErrorList): string[] =>
  moreLines === 0 ? [] : [`And ${count(moreLines, 'more line')}. To see them, narrow the range with --from and --to.`]
