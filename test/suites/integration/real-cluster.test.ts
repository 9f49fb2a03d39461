/** The part of `npm test` that needs Java and Kafka's jars. In .ci/run, and with REQUIRE_KAFKA=1, a skip is a failure. */
import { describe } from 'vitest'
import { whyUnavailable } from '../../../testbed/servers/distribution.ts'
import { writeSkipNote } from '../../tooling/skip-note.ts'
import { QUICK } from '../../tooling/testbed/drills/plan.ts'
import { drillsHold } from '../../tooling/testbed/drills/suite.ts'

const reason = await whyUnavailable(QUICK.kafka)
if (reason !== undefined && process.env['REQUIRE_KAFKA'] === '1') throw new Error(reason)
writeSkipNote(reason)

describe.skipIf(reason !== undefined)('a real cluster', () => drillsHold(QUICK))
