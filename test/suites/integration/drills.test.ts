import { SETS } from '../../tooling/testbed/drills/plan.ts'
import { drillsHold } from '../../tooling/testbed/drills/suite.ts'

const wanted = process.env['DRILLS']
const clusters = wanted === undefined ? Object.values(SETS).flat() : SETS[wanted]
if (clusters === undefined) throw new Error(`DRILLS must be one of ${Object.keys(SETS).join(', ')}`)

for (const cluster of clusters) drillsHold(cluster)
