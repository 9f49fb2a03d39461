/**
 * The view of the exporter itself: the data on which its conclusions rest, what it may not read, and where it writes
 * to.
 */
import { markup, type Html, type HtmlValue } from '../../../model/text/html.ts'
import { capitalize, count, durationText, fullList, truncate } from '../../../model/text/text.ts'
import {
  sourceReportOf,
  type Outputs,
  type SourceDescription,
  type SourceReport,
} from '../../../answers/status/sources.ts'
import type { LogsStatus, Status } from '../../../answers/status/status-json.ts'
import { sentence } from '../../report/sentence.ts'
import { portRules, type AccessPolicy } from '../http/access.ts'
import type { WebDeps } from '../contract.ts'
import { runbookLink, symbolOf, type Level, type Links, type PageContent } from './layout.ts'
import { dataTable, numberText, tableCss, unknownCell, type Column } from './view-table.ts'
import { grantAdvice } from '../../../model/text/acl-advice.ts'

const css = `${tableCss}
.facts { display: grid; grid-template-columns: minmax(6rem, max-content) minmax(0, 1fr); gap: .25rem 1.5rem; margin: 0 }
.facts dt { color: var(--quiet); max-width: 40vw }
.facts dd { margin: 0 }
.facts > * { overflow-wrap: anywhere }
.label { white-space: nowrap }
`

type Deps = Pick<WebDeps, 'state' | 'status' | 'outputs' | 'access'>
type Fact = readonly [name: string, value: HtmlValue]

export function exporterView(deps: Deps, links: Links): PageContent {
  const state = deps.state()
  const status = deps.status()
  const report = sourceReportOf(state)
  const uptimeSeconds = Math.round((state.at.mono - state.judgement.startedAt) / 1_000)
  const body = markup`<h1>Exporter</h1>
<p>${summaryOf(report, links)}</p>
${aclCard(report.missingAcls)}${whitelistCard(report.whitelistGap)}
<section class="card"><h2>Sources</h2>${dataTable('Sources', sourceColumns, report.sources)}
${report.unused.length > 0 && markup`<p class="quiet">Only for KRaft, and so not used: ${fullList(report.unused)}.</p>`}
${report.disabled.length > 0 && markup`<p class="quiet">Turned off or not configured: ${fullList(report.disabled)}.</p>`}</section>
${status.logs && factCard('Logs', logFacts(status.logs))}
${factCard('Outputs', outputFacts(deps.outputs()))}
${deps.access && factCard('Access', accessFacts(deps.access()))}${factCard('Setup', setupFacts(status, state.bootstrapServers, uptimeSeconds))}`
  return { title: 'Exporter', css, body }
}

function summaryOf({ sources }: SourceReport, links: Links): HtmlValue {
  const impaired = sources.filter(({ level, isIncomplete }) => level !== 'ok' && !isIncomplete)
  if (impaired.length === 0) {
    const incomplete = sources.find(({ isIncomplete }) => isIncomplete)
    if (incomplete === undefined) return [symbolOf('ok'), ' Every source has current data.']
    return [symbolOf('warning'), ` The source ${incomplete.name} is incomplete. ${incomplete.text}`]
  }
  const level = impaired.some((source) => source.level === 'warning') ? 'warning' : 'unknown'
  const text = ` The latest poll brought no data for ${impaired.length} of ${count(sources.length, 'source')}. Whatever depends on stale data is shown as unknown.`
  return [symbolOf(level), text, runbookLink('KafkaHaSourceStale', links)]
}

function stateText(level: Level, label: string, text = ''): Html {
  return markup`<span class="label">${symbolOf(level)} <strong class="${level}">${label}</strong></span>${text !== '' && ` ${text}`}`
}

const sourceColumns: readonly Column<SourceDescription>[] = [
  { title: 'Source', cell: ({ name }) => name },
  { title: 'State', cell: ({ level, label, text }) => stateText(level, label, text), isWide: true },
  {
    title: 'Last success',
    cell: ({ ageSeconds }) => (ageSeconds === undefined ? 'never' : `${durationText(ageSeconds)} ago`),
    isNumber: true,
  },
  {
    title: 'Poll took',
    cell: ({ durationMs }) => (durationMs === undefined ? unknownCell : `${numberText(Math.round(durationMs))} ms`),
    isNumber: true,
  },
  {
    title: 'Purpose, and errors since the start',
    cell: ({ purpose, errors }) =>
      markup`<span class="quiet">${purpose}</span>${errors !== '' && markup`<br>Errors: ${errors}`}`,
    isWide: true,
  },
]

function aclCard(missing: readonly string[]): HtmlValue {
  if (missing.length === 0) return undefined
  return markup`<section class="card"><h2>Missing ACLs</h2><ul>${missing.map((text) => markup`<li>${text}.</li>`)}</ul>
<p>${grantAdvice('these ACLs')}</p></section>`
}

function whitelistCard(gap: SourceReport['whitelistGap']): HtmlValue {
  if (gap === undefined) return undefined
  return markup`<section class="card"><h2>Missing four-letter words</h2><p>${gap.text}</p>
<p>${sentence(gap.advice)}</p></section>`
}

function factCard(title: string, facts: readonly Fact[]): Html {
  const rows = facts.map(([name, value]) => markup`<dt>${name}</dt><dd>${value}</dd>\n`)
  return markup`<section class="card"><h2>${title}</h2><dl class="facts">\n${rows}</dl></section>`
}

function logFacts({ files, unread, troubled }: LogsStatus): readonly Fact[] {
  return [
    ['Files read', files === 0 ? stateText('warning', 'none: no file matches') : `${files - unread} of ${files}`],
    ...troubled.map(({ path, text }): Fact => [path, [symbolOf('warning'), ` ${text}`]]),
  ]
}

function outputFacts(outputs: Outputs): readonly Fact[] {
  const { receivers = [] } = outputs
  const receiverState = (isUp: boolean | undefined): Html => {
    if (isUp === undefined) return stateText('unknown', 'not contacted yet')
    return isUp ? stateText('ok', 'reachable') : stateText('warning', 'failing', 'Alerts do not arrive.')
  }
  return [
    ['State file', stateFileState(outputs)],
    ...(outputs.lease === undefined ? [] : [['Turns', leaseState(outputs.lease)] as const]),
    ...(receivers.length === 0 ? [['Direct alerts', 'not configured'] as const] : []),
    ...receivers.map(({ name, isUp }): Fact => [`Alerts to ${truncate(name)}`, receiverState(isUp)]),
  ]
}

function stateFileState({ isStateKept, stateFileProblem: problem }: Outputs): HtmlValue {
  if (problem !== undefined) {
    const label = problem.kind === 'left_alone' ? 'not used' : 'cannot be written'
    return stateText('warning', label, `${problem.file}: ${problem.cause}. ${capitalize(problem.fix)}.`)
  }
  if (isStateKept === undefined) return 'none: a restart of the exporter loses its incidents and the last known ISRs'
  return stateText('ok', 'in use')
}

const portNames = { web: 'This port', evictions: 'Eviction webhook' } as const

function accessFacts(access: AccessPolicy): readonly Fact[] {
  return portRules(access).map(({ port, text }) => [portNames[port], text])
}

function leaseState({ name, state, problem = '', todo = '' }: NonNullable<Outputs['lease']>): HtmlValue {
  if (state === 'starting') return stateText('unknown', 'not read yet', `Lease ${name}.`)
  if (state === 'shared') return stateText('ok', 'shared', `Lease ${name}.`)
  const label = state === 'unused' ? 'not shared with other replicas' : 'not known, so none is granted'
  return stateText('warning', label, `Lease ${name}: ${problem}. ${capitalize(todo)}.`)
}

const modeNames = { zookeeper: 'ZooKeeper', kraft: 'KRaft' } as const

function setupFacts({ cluster, version }: Status, servers: readonly string[], uptimeSeconds: number): readonly Fact[] {
  return [
    ['Cluster id', cluster.id === undefined || cluster.id === '' ? unknownCell : truncate(cluster.id)],
    ['Metadata mode', cluster.mode === undefined ? unknownCell : modeNames[cluster.mode]],
    ['Bootstrap servers', servers.join(', ')],
    ['Version', version],
    ['Running for', durationText(uptimeSeconds)],
  ]
}
