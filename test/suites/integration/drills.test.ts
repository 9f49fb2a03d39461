import { OTHERS } from '../../tooling/testbed/drills/plan.ts'
import { drillsHold } from '../../tooling/testbed/drills/suite.ts'

for (const cluster of OTHERS) drillsHold(cluster)
