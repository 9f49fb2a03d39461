/** Prints each receiver's messages between the acts of the story, with the findings under them. */
import type { Facts } from './facts.ts'
import { withOutdatedOrders } from './judge.ts'
import type { Finding } from './message-checks.ts'
import { isShown, openingsOf, proseOf, type Message } from './message.ts'
import type { PlayedAct } from './record.ts'
import { statementsIn } from './statements.ts'
import type { Act } from './stories.ts'

export const findingText = ({ check, text }: Finding): string => `WRONG (${check}): ${text}`

function actText(act: Act): string {
  if ('units' in act) return `${act.do} ${act.units.join(' ')}`
  return 'group' in act ? `${act.do} ${act.group}` : act.do
}

function playedText({ act, advice }: PlayedAct): string {
  return `> ${actText(act)}${advice === undefined ? '' : `, after the step "${advice.text}"`}`
}

/**
 * Lists the statements that the judge has compared with the facts. The reader needs this, because a wording that the
 * judge does not know passes unchecked.
 */
function comparedIn(message: Message): readonly string[] {
  const texts = statementsIn(message).map(({ text }) => `"${text}"`)
  return texts.length === 0 ? [] : [`(compared with the facts: ${texts.join(', ')})`]
}

const wordsOf = (message: Message): number => proseOf(message).trim().split(/\s+/).length

function headingOf(message: Message, openings: readonly Message[]): string {
  const { at, dedupKey, firing, firstLine, text } = message
  if (dedupKey === undefined) return text.startsWith(firstLine) ? 'message' : `message, pushed as: ${firstLine}`
  const number = openings.findLastIndex((opening) => opening.dedupKey === dedupKey && opening.at <= at) + 1
  if (firing.length === 0) return `resolves incident ${number}`
  return `${openings.includes(message) ? 'opens' : 'updates'} incident ${number}`
}

export function transcriptOf(messages: readonly Message[], facts: Facts, findings: readonly Finding[]): string {
  const findingsOf = (message?: Message) => findings.filter((finding) => finding.message === message).map(findingText)
  const events = [
    ...facts.acts.map((played) => ({ at: played.doneAt, lines: [playedText(played)] })),
    { at: facts.recoveredAt, lines: ['> all replicas are in sync'] },
  ]
  const sections = [...Map.groupBy(messages, ({ receiver }) => receiver)].map(([receiver, own]) => {
    const openings = openingsOf(own)
    const outdated = withOutdatedOrders(own, facts)
    const entries = own.map((message) => ({
      at: message.at,
      lines: [
        headingOf(message, openings),
        ...(isShown(message) ? message.text.split('\n') : []),
        ...comparedIn(message),
        ...(outdated.includes(message) ? ['(orders a repair that was already done)'] : []),
        ...findingsOf(message),
      ],
    }))
    const inOrder = [...events, ...entries].sort((a, b) => a.at - b.at)
    const printed = inOrder.map(
      ({ at, lines }) => `${new Date(at).toISOString().slice(11, 19)} ${lines.join('\n    ')}`,
    )
    return `## ${receiver}\n${printed.join('\n')}\n`
  })
  return [...sections, ...findingsOf(undefined)].join('\n')
}

export function resultOf(messages: readonly Message[], facts: Facts, findings: readonly Finding[]): string {
  const counts = [...Map.groupBy(findings, ({ check }) => check)].map(([check, own]) => `${check} ${own.length}`)
  const verdict = findings.length === 0 ? 'right' : `WRONG (${counts.join(', ')})`
  const pages = openingsOf(messages)
  const words = pages.length === 0 ? '' : ` (words: ${pages.map(wordsOf).join(', ')})`
  const statements = messages.flatMap(statementsIn).length
  const outdated = withOutdatedOrders(messages, facts).length
  return `messages ${messages.length}, pager incidents ${pages.length}${words}, outdated orders ${outdated}, statements compared ${statements}: ${verdict}`
}
