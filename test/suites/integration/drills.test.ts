import { OTHERS } from '../drills/plan.ts'
import { drillsHold } from '../drills/suite.ts'

for (const cluster of OTHERS) drillsHold(cluster)
