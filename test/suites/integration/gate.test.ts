import { describe } from 'vitest'
import { missingTools } from '../../../testbed/servers/distribution.ts'
import { GATE, QUICK } from '../../tooling/testbed/drills/plan.ts'
import { drillsHold } from '../../tooling/testbed/drills/suite.ts'
import { maySkip } from '../../support/optional-tools.ts'

const wanted = process.env['DRILLS'] ?? ''
if (wanted !== '' && wanted !== 'gate') throw new Error(`DRILLS=${wanted}: the only value is gate`)

for (const cluster of wanted === 'gate' ? GATE : QUICK) {
  const isSkipped = maySkip && wanted === '' && (await missingTools(cluster.kafka)) !== undefined
  describe.skipIf(isSkipped)('a real cluster', () => drillsHold(cluster))
}
