/** `npm run bench:month`: whether one exporter stays correct and flat for more than a month on the simulator's clock. */
import { runBundled } from '../test/simulator/bundle.ts'

process.exitCode = await runBundled('month/main.ts', ['--expose-gc'])
