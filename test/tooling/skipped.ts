/** Prints the last line of `npm test`: what it skipped, and how to run that too. */
import { missingTools } from '../../testbed/servers/distribution.ts'
import { QUICK } from './testbed/drills/plan.ts'
import { optionalTools, skippedLine } from '../support/optional-tools.ts'

process.stdout.write(`${skippedLine(optionalTools, await missingTools(QUICK.kafka))}\n`)
