import { describe } from 'vitest'
import { missingTools } from '../../../testbed/servers/distribution.ts'
import { QUICK } from '../../tooling/testbed/drills/plan.ts'
import { drillsHold } from '../../tooling/testbed/drills/suite.ts'
import { maySkip } from '../../support/optional-tools.ts'

const isSkipped = maySkip && (await missingTools(QUICK.kafka)) !== undefined
describe.skipIf(isSkipped)('a real cluster', () => drillsHold(QUICK))
