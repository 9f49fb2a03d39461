/** Warns when the exporter has stopped requesting a broker's list of consumer groups, because of its size. */
import type { Check, CheckFault } from '../check.ts'
import { groupsUnlisted } from './verdict.ts'
import { oversizedText } from '../../wording/oversized-text.ts'
import type { OversizedBrokers } from '../../engine/questions/oversized-responses.ts'

const unlisted = {
  detect: groupsUnlisted,
  // A warning and not `unknown`, because it lasts for a day and must not hide other warnings from the headline.
  severity: 'warning',
  forStop: { harmless: 'no premise needs the list of groups' },
  runbook: 'KafkaHaSourceStale',
  before: { finding: 'leaders_unprobed' },
  shows: 'text',
  text: (all) => all.map(oversizedText),
} as const satisfies CheckFault<OversizedBrokers>

export const unlistedGroups = { faults: { groups_unlisted: unlisted } } satisfies Check
