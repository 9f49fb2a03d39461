/**
 * Loads the state file named in the argument and prints the outcome. It is a separate process so that a test can limit
 * its heap.
 */
import { mock } from 'node:test'
import { down, liveness } from '../../testbed/scenes/facts.ts'
import { stateFileOf } from './state-file.ts'
import { TestStore } from '../../testbed/scenes/state.ts'

// A busy machine can exceed the state file's disk timeout.
mock.timers.enable({ apis: ['setTimeout'] })

const store = new TestStore()
const file = stateFileOf(store, process.argv[2] ?? '')
await file.load()
store.receives('liveness', liveness({ 1: down(), 2: down(), 3: down() }))
const partitions = store.state.history.topology?.partitions.leader.length
process.stdout.write(JSON.stringify({ cause: file.problem?.cause, partitions }))
