/**
 * What `check` prints below its verdict (the headline): everything, or the part that fits a screen. render.ts lays it
 * out.
 */
import { capitalize, count, fullList, list, truncate } from '../../model/text/text.ts'
import type { CheckedRisk, CheckResult } from './check-json.ts'
import { refusedText } from './fact-text.ts'
import { splitCommands } from './wrap.ts'
import { inSameState, migrationSentences, stepTexts } from '../../answers/status/sections.ts'

export interface Item {
  readonly text: string
  /** Further sentences, each on a line of its own. */
  readonly details?: readonly string[]
  readonly commands?: readonly string[]
  readonly properties?: readonly string[]
}

export interface CheckSection {
  readonly title: string
  readonly items: readonly Item[]
  readonly isNumbered?: boolean
}

/** The most topics or servers that a list has in the brief output. */
const maxBriefItems = 4

const plain = (text: string): Item => ({ text })
const hasItems = ({ items }: CheckSection): boolean => items.length > 0
export const joined = (...sentences: readonly string[]): string => sentences.filter((text) => text !== '').join(' ')

export function allSections(result: CheckResult): readonly CheckSection[] {
  const { findings, forecasts, risks, steps, checked, notKnown } = result
  const notes = findings.filter(({ severity }) => severity === 'note')
  const explained = (risk: CheckedRisk): Item => ({ text: riskLine(risk), details: [risk.effect, `Fix: ${risk.fix}`] })
  return [
    ...adviceSections(result),
    ...migrationSections(result),
    ...affectedSections(result, Infinity),
    { title: 'What is coming', items: forecasts.map(({ text }) => plain(text)) },
    {
      title: 'Risks',
      items:
        risks?.length === 0 && forecasts.length === 0
          ? [plain('None found in what could be read.')]
          : (risks ?? []).map(explained),
    },
    {
      title: 'Fixes, in this order',
      items: steps,
      isNumbered: true,
    },
    planSection(result),
    setupSection(result),
    { title: 'Good to know', items: notes.map(({ text, advice }) => plain(joined(text, advice))) },
    { title: 'Checked', items: checked.map(plain) },
    { title: 'Not known', items: notKnown.map(plain) },
  ].filter(hasItems)
}

function migrationSections(result: CheckResult): readonly CheckSection[] {
  const conditions = result.migrationConditions ?? []
  return [
    { title: 'Migration to KRaft', items: migrationSentences(result).map(plain) },
    {
      title: 'Conditions for the migration',
      items: conditions.map(({ text, advice, properties = [] }) => ({ text: joined(text, advice), properties })),
    },
  ]
}

/**
 * The sections of the brief output, which leaves out the risks in an outage. `width` is the number of columns for a
 * risk's line.
 */
export function briefSections(result: CheckResult, width: number): readonly CheckSection[] {
  return [
    ...adviceSections(result),
    ...migrationSections(result),
    ...affectedSections(result, maxBriefItems),
    ...(result.level === 'critical'
      ? []
      : [...briefReview(result, width), operationsSection(result), setupSection(result)]),
    planSection(result),
  ].filter(hasItems)
}

/** The notes on planned work that is not finished. The full output has them among its other notes. */
function operationsSection({ reassignment, unfinalized }: CheckResult): CheckSection {
  const texts = [reassignment?.text, unfinalized && joined(unfinalized.text, unfinalized.advice)]
  return { title: 'Good to know', items: texts.filter((text) => text !== undefined).map(plain) }
}

function adviceSections(result: CheckResult): readonly CheckSection[] {
  return [
    { title: 'Next steps', items: stepTexts(result).map(plain), isNumbered: true },
    { title: 'Also', items: (result.brief?.also ?? []).map(({ text, advice }) => plain(joined(text, advice))) },
  ]
}

function briefReview(
  { risks = [], steps, late, denied, refused }: CheckResult,
  width: number,
): readonly CheckSection[] {
  const last = steps.findIndex(({ repeatsCheck }) => repeatsCheck)
  const due = steps
    .slice(0, last < 0 ? undefined : last + 1)
    .map((step) => ({ ...step, text: step.summary ?? step.text }))
  const withheld = fullList(denied.map((name) => name.replaceAll('_', ' ')))
  return [
    { title: 'Risks', items: risks.map((risk) => plain(riskLine(risk, width))) },
    // Show no fixes if some of the polled data did not arrive in time, because that data could change the fixes and
    // their order.
    { title: 'Fixes, in this order', items: late.length > 0 ? [] : due, isNumbered: true },
    {
      title: 'Not known',
      items: [
        denied.length > 0 && `ACLs hide ${withheld}, so risks may be missing.`,
        refused.length > 0 && refusedText(refused),
      ]
        .filter((text) => text !== false)
        .map(plain),
    },
  ]
}

function affectedSections({ nodes, broken, moreBrokenTopics }: CheckResult, maxItems: number): readonly CheckSection[] {
  const limited = (lines: readonly string[], noun: string, omitted = 0): readonly Item[] => {
    const more = Math.max(0, lines.length - maxItems) + omitted
    return [...lines.slice(0, maxItems), ...(more === 0 ? [] : [`and ${count(more, `more ${noun}`)}`])].map(plain)
  }
  const notUp = nodes.flatMap(({ servers }) => servers.filter(({ state }) => state !== 'up'))
  const unread = notUp.filter(({ kind, state }) => kind === 'controller' && state === 'unknown')
  const unreadLines = [...Map.groupBy(unread, ({ text }) => text)].map(
    ([text, same]) => `${fullList(same.map(({ address, name }) => address ?? name))}: ${text}`,
  )
  const troubled = notUp
    .filter((server) => !unread.includes(server))
    .map(({ kind, name, address, text }) => {
      const at = kind === 'broker' && address !== undefined ? ` (${address})` : ''
      return `${capitalize(name)}${at}: ${text}`
    })
  const topics = inSameState(broken.slice(0, maxItems)).map(
    (same) => `${same.map(({ topic, partitions }) => `${topic} ${partitions}`).join('; ')}: ${same[0]?.text ?? ''}`,
  )
  return [
    { title: 'Servers that are not up', items: limited(troubled, 'server') },
    { title: 'Controllers that the exporter cannot read', items: limited(unreadLines, 'controller') },
    { title: 'Partitions', items: limited(topics, 'topic', moreBrokenTopics + broken.slice(maxItems).length) },
  ]
}

function setupSection({ setup, whitelist }: CheckResult): CheckSection {
  const parts = splitCommands(setup ?? '')
  const text = joined(...parts.map((part) => ('text' in part ? part.text : '')))
  const commands = parts.flatMap((part) => ('command' in part ? part.command : []))
  const listing = setup === undefined ? [] : [{ text, commands }]
  return { title: 'Set-up', items: whitelist === undefined ? listing : [...listing, plain(whitelist)] }
}

function planSection({ plan }: CheckResult): CheckSection {
  const moved = plan?.previousFile === undefined ? '' : `The earlier plan is now ${plan.previousFile}.`
  return { title: 'Plan', items: plan === undefined ? [] : [plain(joined(plan.text, moved))] }
}

/**
 * The line for one risk. It names the affected topics or brokers, or gives their number if the names do not fit into
 * `width`.
 */
function riskLine({ severity, title, scope, names }: CheckedRisk, width = Infinity): string {
  const start = `${capitalize(severity)}: ${title}`
  if (names.length === 0) return `${start}.`
  const kind = scope === 'broker' ? `broker${names.length === 1 ? '' : 's'} ` : ''
  const named = `${start}: ${kind}${list(names.map((name) => truncate(name, 250)))}.`
  return named.length <= width ? named : `${start}: ${count(names.length, scope)}.`
}
