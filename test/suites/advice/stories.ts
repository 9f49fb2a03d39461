/** The entry of a bundle, because the test runner's indirection for each import would slow the stories down. */
export { play } from '../../../testbed/simulator/play.ts'
export { OppositeFaults } from './opposite-faults.ts'
