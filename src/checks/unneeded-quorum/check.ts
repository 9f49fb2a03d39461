/** Notes a lost quorum that no failover needs. */
import type { Check, CheckFault } from '../check.ts'
import { unneededQuorumLost } from './verdict.ts'
import { quorumHas } from '../../wording/sentences.ts'
import type { QuorumKind } from '../../engine/subjects/quorum/quorum.ts'

const lost = {
  detect: unneededQuorumLost,
  severity: 'note',
  forStop: { harmless: 'no failover needs this quorum' },
  withoutBrokers: true,
  before: { finding: 'migration_left_over' },
  shows: 'text',
  text: (kinds) =>
    kinds.map((kind) => ({ text: `${quorumHas[kind]} no quorum. Kafka does not need it for failover.` })),
} as const satisfies CheckFault<QuorumKind>

export const unneededQuorum = { faults: { unneeded_quorum_lost: lost } } satisfies Check
