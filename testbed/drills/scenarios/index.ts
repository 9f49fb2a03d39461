import type { Scenario } from '../scenario.ts'
import { ADVICE } from './advice.ts'
import { BROKERS } from './brokers.ts'
import { DEGRADED } from './degraded.ts'
import { ENSEMBLE } from './ensemble.ts'
import { FAILOVERS } from './failovers.ts'
import { KRAFT } from './kraft.ts'
import { NO_COORDINATOR } from './no-coordinator.ts'
import { OPERATOR } from './operator.ts'
import { TOPIC_OWNER } from './topic-owner.ts'

export const SCENARIOS: readonly Scenario[] = [
  ...BROKERS,
  ...ENSEMBLE,
  ...KRAFT,
  ...NO_COORDINATOR,
  ...OPERATOR,
  ...FAILOVERS,
  ...ADVICE,
  TOPIC_OWNER,
  ...DEGRADED,
]
