/** `npm run trial -- simulate`. */
import { runBundled } from './bundle.ts'

process.exitCode = await runBundled('main.ts')
