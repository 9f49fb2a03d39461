/** The entry of `npm run trial -- simulate`. */
import { runBundled } from './bundle.ts'
import { onWire } from './wire/platform/plugin.ts'

process.exitCode = await runBundled('main.ts', [], [onWire])
