/** Lays out the result of `check` as text and as Markdown. */
import { count, fullList, list, withoutControlCharacters } from '../../model/text/text.ts'
import { codeBlock, markdownText } from '../../outputs/report/markdown-text.ts'
import { serviceLines, verdictLine } from '../../answers/status/text.ts'
import type { CheckResult, FleetCheckResult, CheckVerdict } from './check-json.ts'
import { allSections, briefSections, joined, type CheckSection } from './sections.ts'
import { splitCommands, wrapCommand, wrapText } from './wrap.ts'

export type Printable = CheckVerdict | CheckResult | FleetCheckResult

export interface TerminalLayout {
  readonly isVerbose?: boolean
  /** The terminal's width. Without one, the verdict and each command stay on one line, for Nagios and for scripts. */
  readonly columns?: number | undefined
}

const pipeWidth = 120
const maxBriefVerdicts = 8

const markerOf = ({ isNumbered }: CheckSection, index: number): string =>
  isNumbered === true ? `${index + 1}. ` : '- '

export function checkText(result: Printable, layout: TerminalLayout = {}): string {
  return `${linesOf(result, layout).join('\n')}\n`
}

function linesOf(result: Printable, layout: TerminalLayout): readonly string[] {
  const { isVerbose = false, columns } = layout
  const verdict = columns === undefined ? [verdictLine(result)] : paragraph(verdictLine(result), '', columns)
  const below = (sections: readonly CheckSection[]) => sections.flatMap((section) => sectionLines(section, columns))
  const hint = (text: string) => ['', ...paragraph(text, '', columns)]
  if ('clusters' in result) {
    const inFull = (each: CheckResult) => ['', `== ${nameOf(each)} ==`, ...linesOf(each, layout)]
    if (isVerbose) return [...verdict, ...result.clusters.flatMap(inFull)]
    // Do not suggest another run if a broker is degraded, because each run could block another of its threads.
    const mayRepeat = !result.clusters.some(({ findings }) =>
      findings.some(({ runbook }) => runbook === 'KafkaBrokerDegraded'),
    )
    const more = mayRepeat && result.clusters.some(({ late }) => late.length > 0) ? ' More time: --timeout.' : ''
    return [
      ...verdict,
      ...below([fleetSection(result)]),
      ...hint(`More: --cluster=NAME for one, or --verbose for all.${more}`),
    ]
  }
  if (!('findings' in result)) return verdict
  const head = [...verdict, ...serviceLines(result).flatMap((line) => paragraph(line, '', columns))]
  if (isVerbose) return [...head, ...below(allSections(result))]
  const sections = briefSections(result, (columns ?? pipeWidth) - '  - '.length)
  return [...head, ...below(sections), ...hint('--verbose explains, and lists what one check cannot know.')]
}

const nameOf = ({ cluster }: CheckResult): string => withoutControlCharacters(cluster.name ?? '')

/** Clusters with the same verdict share a line. Every cluster with an outage is named, however many there are. */
function fleetSection({ clusters }: FleetCheckResult): CheckSection {
  const lines: string[] = []
  let omitted = 0
  for (const [verdict, group] of Map.groupBy(clusters, ({ level, summary }) =>
    verdictLine({ level, summary, advice: '' }),
  )) {
    if (group[0]?.level === 'critical') lines.push(`${fullList(group.map(nameOf))}: ${verdict}`)
    else if (lines.length < maxBriefVerdicts) lines.push(`${list(group.map(nameOf))}: ${verdict}`)
    else omitted += group.length
  }
  if (omitted > 0) lines.push(`and ${count(omitted, 'more cluster')}`)
  return { title: 'Clusters, the worst first', items: lines.map((text) => ({ text })) }
}

function sectionLines(section: CheckSection, columns: number | undefined): readonly string[] {
  const items = section.items.flatMap(({ text, details = [], commands = [], properties = [] }, i) => {
    const marker = `  ${markerOf(section, i)}`
    const indent = ' '.repeat(marker.length)
    return [
      ...paragraph(text, marker, columns),
      ...details.flatMap((line) => paragraph(line, indent, columns)),
      ...commandLines(commands, marker, columns),
      ...properties.map((line) => `${indent}  ${withoutControlCharacters(line)}`),
    ]
  })
  return ['', section.title, ...items]
}

function paragraph(sentences: string, marker: string, columns: number | undefined): readonly string[] {
  return splitCommands(withoutControlCharacters(sentences)).flatMap((part, i) =>
    'command' in part
      ? commandLines([part.command], marker, columns)
      : wrapText(part.text, columns ?? pipeWidth, i === 0 ? marker : ' '.repeat(marker.length)),
  )
}

function commandLines(commands: readonly string[], marker: string, columns = Infinity): readonly string[] {
  const indent = ' '.repeat(marker.length + 2)
  return commands.flatMap((command) => wrapCommand(withoutControlCharacters(command), columns, indent))
}

/** Renders the result as Markdown. A document need not fit a screen, so it is abridged only in an outage. */
export function checkMarkdown(result: Printable, { isVerbose = false }: TerminalLayout = {}): string {
  const sectionsOf = (each: CheckResult) =>
    each.level === 'critical' && !isVerbose ? briefSections(each, Infinity) : allSections(each)
  const blocks = ['# Kafka check', markdownVerdict(result)]
  if ('findings' in result) blocks.push(...markdownBlocks(sectionsOf(result), '##'))
  if ('clusters' in result)
    for (const each of result.clusters)
      blocks.push(`## ${markdownText(nameOf(each))}`, markdownVerdict(each), ...markdownBlocks(sectionsOf(each), '###'))
  return `${blocks.join('\n\n')}\n`
}

function markdownVerdict(result: Printable): string {
  const { level, summary } = result
  const advice = ('findings' in result ? result.brief?.action : undefined) ?? result.advice
  const service = 'findings' in result ? serviceLines(result).map((line) => markdownText(line)) : []
  return [`**${level.toUpperCase()}:** ${markdownText(joined(summary, advice))}`, ...service].join('\n\n')
}

function markdownBlocks(sections: readonly CheckSection[], heading: string): readonly string[] {
  return sections.flatMap((section) => [
    `${heading} ${section.title}`,
    section.items
      .map(({ text, details = [], commands = [], properties = [] }, i) => {
        const code = [...commands, ...properties]
        const marker = markerOf(section, i)
        const below = [
          ...details.map((line) => `- ${markdownText(line)}`),
          ...(code.length === 0 ? [] : codeBlock(code).split('\n')),
        ]
        return [marker + markdownText(text), ...below.map((line) => ' '.repeat(marker.length) + line)].join('\n')
      })
      .join('\n'),
  ])
}
