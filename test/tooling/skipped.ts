/** Prints the last lines of `npm test`: what it left out, and how to run that too. */
import { missingTools } from '../../testbed/servers/distribution.ts'
import { QUICK } from './testbed/drills/plan.ts'

const advice = await missingTools(QUICK.kafka)
if (advice !== undefined) process.stdout.write(`The test on a real cluster was skipped. ${advice}\n`)
process.stdout.write('.ci/run runs the slower tests too; see contributing/testing.md.\n')
