/** `npm run trial -- disks`: real brokers whose disks fill up, or only seem to. */
import { parseArgs } from 'node:util'
import { evidenceDirectory } from '../../helpers/evidence.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { reexecInObserver } from '../../observer.ts'
import { ahead } from './ahead.ts'
import { crash } from './crash.ts'
import { ignored } from './ignored.ts'
import { Site } from './site.ts'

const cases = new Map<string, (site: Site) => Promise<void>>([
  ['ahead', ahead],
  ['crash', (site) => crash(site, 'witness')],
  ['late', (site) => crash(site, 'latecomer')],
  ['ignored', ignored],
])

const HELP = `Fills the small disks of real brokers, and follows the steps to the letter. Needs root and kcat.

  npm run trial -- disks [CASE]... [--kafka VERSION]

  ahead    13 minutes: a flood pages and is stopped, while five harmless disks do not page
  crash    4 minutes: two brokers have died of full disks
  late     4 minutes: the same, with an exporter that starts after the crashes
  ignored  25 minutes: a flood pages, and goes on until the broker crashes`

const { values, positionals } = parseArgs({
  options: { kafka: { type: 'string', default: '4.4.0' }, help: { type: 'boolean' } },
  allowPositionals: true,
})
const unknown = positionals.find((name) => !cases.has(name))
if (values.help === true || unknown !== undefined) {
  console.log(unknown === undefined ? HELP : `unknown case: ${unknown}\n\n${HELP}`)
  process.exit(unknown === undefined ? 0 : 2)
}

exitWithNpm()
const code = await reexecInObserver([values.kafka])
if (code !== undefined) process.exit(code)

const out = evidenceDirectory('disks')
console.log(`Kafka ${values.kafka}. The exporters' logs: ${out}`)
const site = await Site.start(values.kafka, out)
try {
  for (const name of positionals.length > 0 ? positionals : cases.keys()) {
    site.print(`== ${name}`)
    await cases.get(name)?.(site)
  }
} finally {
  await site.destroy()
}
process.exit(site.findings.length > 0 ? 1 : 0)
