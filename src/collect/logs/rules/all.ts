/** The list of all log rules. */
import type { LogComponent } from '../../../model/facts/log-event.ts'
import type { LogRule } from './rule.ts'
import { brokerRules } from './broker.ts'
import { controllerRules } from './controller.ts'
import { jvmRules } from './jvm.ts'
import { kraftRules } from './kraft.ts'
import { zookeeperClientRules } from './zookeeper-client.ts'
import { zookeeperRules } from './zookeeper.ts'

/**
 * The first matching rule wins. The JVM rules come first, so that a thread killed by an OutOfMemoryError is reported as
 * out of memory.
 *
 * To add an event:
 * 1. Add a rule to one of these tables.
 * 2. Add a sample line per version to test/fixtures/logs/known-lines.txt.
 * 3. Regenerate docs/reference/log-events.md with its test.
 */
export const allRules: readonly LogRule[] = [
  jvmRules,
  brokerRules,
  zookeeperClientRules,
  controllerRules,
  kraftRules,
  zookeeperRules,
].flatMap((table) => Object.entries(table).map(([event, rule]) => ({ event, ...rule })))

/** The events that have a counter. Their series start at 0. */
export const countedEvents: readonly { readonly component: LogComponent; readonly event: string }[] = allRules
  .filter(({ severity }) => severity !== 'noise')
  .map(({ component, event }) => ({ component, event }))
