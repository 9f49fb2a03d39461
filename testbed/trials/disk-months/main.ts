/** `npm run trial -- disk-months`: the disk forecast's false alarms and its notice of floods, on a model. */
import { parseArgs } from 'node:util'
import { sumOf } from '../../../src/engine/subjects/disks/trend.ts'
import { Prng } from '../../helpers/prng.ts'
import { floodMinutes, play } from './judge.ts'
import { day, usageOf } from './volume.ts'
import { workloads } from './workloads.ts'

const HELP = `Plays a healthy month of each workload on three volumes, which it fills to 60, 70 and 80 % at its peak.
Prints the alerts and the minutes of refused stops after the first day, and the least notice of 15 floods of each speed.

  npm run trial -- disk-months [PART_OF_A_NAME] [--seed N]`

const { values, positionals } = parseArgs({
  options: { seed: { type: 'string', default: '1' }, help: { type: 'boolean' } },
  allowPositionals: true,
})
if (values.help === true) {
  console.log(HELP)
  process.exit(0)
}

const row = (cells: readonly (string | number)[]): void => console.log(`| ${cells.join(' | ')} |`)
const later = (minutes: readonly number[]): number => minutes.filter((minute) => minute >= day).length

row(['workload', 'pages', 'warnings', 'refused min', 'first-day pages', `notice (${floodMinutes.join(', ')} min)`])
row(['---', '--:', '--:', '--:', '--:', '--:'])
for (const workload of workloads.filter(({ name }) => name.includes(positionals[0] ?? ''))) {
  const random = new Prng(Number(values.seed))
  const month = usageOf(workload, 31, random)
  const outcomes = [0.6, 0.7, 0.8].map((peakShare) => play(month, peakShare, random))
  row([
    workload.name,
    outcomes.map(({ pages }) => later(pages)).join(', '),
    outcomes.map(({ warnings }) => later(warnings)).join(', '),
    outcomes.map(({ refusedMinutes }) => refusedMinutes).join(', '),
    sumOf(outcomes.map(({ pages }) => pages.length - later(pages))),
    floodMinutes.map((_, i) => Math.min(...outcomes.map(({ notices }) => notices[i] ?? 0))).join(', '),
  ])
}
