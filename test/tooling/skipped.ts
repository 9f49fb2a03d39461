/** Prints the last lines of `npm test`: what it left out, and how to run that too. */
import { takeSkipNote } from './skip-note.ts'

const reason = takeSkipNote()
if (reason !== undefined) process.stdout.write(`The test on a real Kafka cluster was skipped.\n${reason}\n`)
if (process.platform !== 'linux') process.stdout.write('The tests that need Linux were skipped.\n')
process.stdout.write('.ci/run runs the slower tests too; see contributing/testing.md.\n')
