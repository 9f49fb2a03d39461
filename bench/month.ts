/** `npm run bench -- month`: whether one exporter stays correct and flat for more than a month on the simulator's clock. */
import { runBundled } from '../testbed/simulator/bundle.ts'

process.exitCode = await runBundled(`${import.meta.dirname}/month/main.ts`, ['--expose-gc'])
