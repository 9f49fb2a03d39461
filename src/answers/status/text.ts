/**
 * Renders the status as plain text, for `kafka-ha-exporter status` and Nagios.
 */
import { sectionsOf, type Piece, type StatusSection } from './sections.ts'
import { processesOf } from './process-roles.ts'
import { maxVerdictWords, type Brief, type Status } from './status-json.ts'
import { runbookPathOf } from '../../model/text/runbook-link.ts'
import { capitalize, timeOfDay, withoutControlCharacters, wordCount } from '../../model/text/text.ts'

const levels = { ok: 'OK', warning: 'WARNING', critical: 'CRITICAL', unknown: 'UNKNOWN' } as const

/** The most recent changes that the terminal shows. More would push the verdict off the screen. */
const maxChanges = 5

/** The verdict of the status, or of `check`. Without `brief`, the line has the whole advice. */
type Verdict = Pick<Status, 'level' | 'summary' | 'advice' | 'highRisk'> & { readonly brief?: Brief | undefined }

/** The verdict in one line: `CRITICAL: Partition orders-2 has no leader. Start broker 2 first.` */
export function verdictLine(status: Verdict): string {
  const { level, summary, brief } = status
  const advice = brief?.action ?? status.advice
  // Nagios treats everything after a `|` as performance data.
  return withoutControlCharacters(`${levels[level]}: ${summary}${advice === '' ? '' : ` ${advice}`}`).replaceAll(
    '|',
    '/',
  )
}

/** The status for a terminal: the verdict, then the sections that explain it. `exporterUrl` is for links. */
export function statusText(status: Status, exporterUrl?: string): string {
  const textOf = (piece: Piece): string => (typeof piece === 'string' ? piece : piece.text)
  // Unlike the page, the terminal prints one line for each server, because scripts grep for them.
  const servers = status.nodes.flatMap((node) => node.servers)
  const serverLines = processesOf(servers).map(([{ kind, name, id, address, text }, ...otherRoles]) => {
    const alias = kind === 'broker' ? address : id === undefined ? undefined : `id ${id}`
    const asController = otherRoles.map((role) => `; as controller: ${role.text}`).join('')
    const release = status.brokerVersions?.find(({ brokers }) => kind === 'broker' && brokers.includes(id ?? -1))
    const version = release === undefined ? '' : `; Kafka ${release.version}`
    return {
      pieces: [`${capitalize(name)}${alias === undefined ? '' : ` (${alias})`}: ${text}${asController}${version}`],
    }
  })
  // During an outage, show only the open failovers. The last changes would repeat them, and earlier failovers would
  // distract from them.
  const open = status.level === 'critical' ? status.failovers.filter(({ until }) => until === undefined) : []
  const shown =
    open.length === 0
      ? sectionsOf(status, Infinity, serverLines, maxChanges)
      : sectionsOf({ ...status, failovers: open }, Infinity, serverLines, 0)
  const sections = [...shown, ...logSections(status), ...runbookSections(status, exporterUrl)].flatMap(
    ({ title, lines, more }) => {
      const texts = lines.map(({ pieces }) => withoutControlCharacters(pieces.map(textOf).join('')))
      return ['', title, ...[...texts, ...(more === '' ? [] : [`and ${more}`])].map((text) => `  ${text}`)]
    },
  )
  return [...verdictLines(status), ...serviceLines(status), ...reloadLines(status), ...sections, ''].join('\n')
}

export function serviceLines({ cluster: { service } }: Pick<Status, 'cluster'>): readonly string[] {
  return service === undefined ? [] : [withoutControlCharacters(service.text)]
}

/**
 * The verdict and any high risk. The risk shares the verdict's line, unless that line is full or has advice, which may
 * end with a command to copy.
 */
export function verdictLines(status: Verdict): readonly string[] {
  const { summary, advice, brief, highRisk } = status
  if (highRisk === undefined) return [verdictLine(status)]
  const hasRoom = (brief?.action ?? advice) === '' && wordCount(`${summary} ${highRisk}`) <= maxVerdictWords
  if (hasRoom) return [verdictLine({ level: status.level, summary, advice: highRisk })]
  return [verdictLine(status), withoutControlCharacters(highRisk).replaceAll('|', '/')]
}

/** A paragraph if the last reload has failed. `exporter` is its URL, if several were asked. */
export function reloadLines({ reloadFailedAt }: Pick<Status, 'reloadFailedAt'>, exporter?: string): readonly string[] {
  if (typeof reloadFailedAt !== 'string') return []
  const where = exporter === undefined ? '' : ` of ${exporter}`
  const when = `${reloadFailedAt.slice(0, 10)} ${timeOfDay(reloadFailedAt)} UTC`
  const text = `The reload of the configuration${where} failed at ${when}. The old configuration stays in use. For the reason, search the exporter's log for "was not reloaded".`
  return ['', withoutControlCharacters(text).replaceAll('|', '/')]
}

/** Lists log files that are unread or lagging. The page shows these in its own table of logs. */
function logSections({ logs }: Status): readonly StatusSection[] {
  const lines = (logs?.troubled ?? []).map(({ path, text }) => ({ pieces: [`${path}: ${text}`] }))
  return lines.length === 0 ? [] : [{ id: 'logs', title: 'Unread or lagging log files', lines, more: '' }]
}

/** Links to the runbook for each problem, step and alert that the text names. */
function runbookSections(status: Status, exporterUrl: string | undefined): readonly StatusSection[] {
  const headings = [
    ...status.findings.filter(({ severity }) => severity !== 'note').map(({ runbook }) => runbook),
    ...status.brief.steps.map(({ runbook }) => runbook),
    ...(status.groupAlerts?.worst ?? []).map(({ alert }) => alert),
  ].filter((heading) => heading !== undefined)
  if (exporterUrl === undefined || headings.length === 0) return []
  const lines = [...new Set(headings)].map((name) => ({ pieces: [`${name}: ${exporterUrl}${runbookPathOf(name)}`] }))
  return [{ id: 'runbook', title: 'Runbook', lines, more: '' }]
}
