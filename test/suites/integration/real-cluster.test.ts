/** The part of `npm test` that needs Java and Maven. .ci/run installs them, and fails if a test is skipped. */
import { describe } from 'vitest'
import { missingTools } from '../../../testbed/servers/distribution.ts'
import { QUICK } from '../../tooling/testbed/drills/plan.ts'
import { drillsHold } from '../../tooling/testbed/drills/suite.ts'

describe.skipIf((await missingTools(QUICK.kafka)) !== undefined)('a real cluster', () => drillsHold(QUICK))
