/** What tests use of the simulated world. They load this with `importOnWire`. */
export { canSimulate, simulate } from '../trials/own-connections/simulated.ts'
export { checkBeside } from './check-beside.ts'
export { detectionTimes } from './detection.ts'
export { play } from './play.ts'
export { describeFinding, search } from './search.ts'
