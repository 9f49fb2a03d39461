/** Warns when the logs of a running server on another host do not reach the exporter. */
import type { Check, CheckFault } from '../check.ts'
import { checkedBy } from '../../engine/tracking/faults/fault.ts'
import { unreadLogsTexts } from './text.ts'
import { type UnreadOrigin, logsUnread, areLogsRead } from './verdict.ts'
import { onStatusPage } from '../../wording/sentences.ts'

const unread = {
  detect: logsUnread,
  severity: 'warning',
  forStop: { harmless: "logs only explain what Kafka's responses show" },
  before: { fault: 'no_access', finding: 'never_writable' },
  shows: 'text',
  text: unreadLogsTexts,
  alert: {
    name: 'KafkaHaRemoteLogsNotRead',
    summary: 'The logs of a running server do not reach the exporter.',
    severity: 'warning',
    component: 'exporter',
    agreement: 'any',
    by: ['address'],
    forMs: 240_000,
    isOver: areLogsRead,
    ifUnknown: checkedBy('logs'),
    when: 'a server responds, and its logs on another host have been unreadable for a minute',
    title: (address) => `missing logs of ${address}`,
    otherwise: onStatusPage,
  },
} as const satisfies CheckFault<UnreadOrigin>

export const unreadLogs = { faults: { logs_unread: unread } } satisfies Check
