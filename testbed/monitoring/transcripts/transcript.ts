/** Prints each receiver's messages between the acts of the story, with the findings under them. */
import { groupBy } from '../../../src/model/group-by.ts'
import type { Facts } from './judge.ts'
import type { Finding } from './message-checks.ts'
import { openingsOf, type Message } from './message.ts'
import type { Act } from './stories.ts'

const findingText = ({ check, text }: Finding): string => `WRONG (${check}): ${text}`

function actText(act: Act): string {
  if ('units' in act) return `${act.do} ${act.units.join(' ')}`
  return 'group' in act ? `${act.do} ${act.group}` : act.do
}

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
    ...facts.acts.map(({ act, doneAt }) => ({ at: doneAt, lines: [`> ${actText(act)}`] })),
    { at: facts.recoveredAt, lines: ['> all replicas are in sync'] },
  ]
  const sections = [...groupBy(messages, ({ receiver }) => receiver)].map(([receiver, own]) => {
    const openings = openingsOf(own)
    const entries = own.map((message) => ({
      at: message.at,
      lines: [headingOf(message, openings), ...message.text.split('\n'), ...findingsOf(message)],
    }))
    const inOrder = [...events, ...entries].sort((a, b) => a.at - b.at)
    const printed = inOrder.map(
      ({ at, lines }) => `${new Date(at).toISOString().slice(11, 19)} ${lines.join('\n    ')}`,
    )
    return `## ${receiver}\n${printed.join('\n')}\n`
  })
  return [...sections, ...findingsOf(undefined)].join('\n')
}

export function resultOf(messages: readonly Message[], findings: readonly Finding[]): string {
  const counts = [...groupBy(findings, ({ check }) => check)].map(([check, own]) => `${check} ${own.length}`)
  const verdict = findings.length === 0 ? 'right' : `WRONG (${counts.join(', ')})`
  return `messages ${messages.length}, pager incidents ${openingsOf(messages).length}: ${verdict}`
}
