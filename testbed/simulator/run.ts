/** The entry of `npm run trial -- simulate`. */
import { runBundled } from './bundle.ts'
import { onWire } from './wire/platform/plugin.ts'

const isMonths = process.argv.some((flag) => flag.startsWith('--months'))

process.exitCode = await (isMonths ? runBundled('months/main.ts') : runBundled('main.ts', [], [onWire]))
