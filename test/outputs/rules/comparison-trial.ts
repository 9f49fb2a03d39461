/**
 * `npm run trial -- rules [RECORDING]...`: replays the recordings (default: all) in five set-ups, and compares today's
 * rules with the full rules of 1.8.0. Prints each difference and a table. Needs promtool.
 */
import { table } from '../../../scripts/docs/markdown.ts'
import { recordingNames } from '../../../testbed/recordings/recording.ts'
import { compare, firingText, rowText, setUpNames, type Row } from './comparison.ts'
import { watch } from './side-by-side.ts'

const print = (text: string): void => void process.stdout.write(`${text}\n`)

const allRecordings = recordingNames()
const wanted = process.argv.slice(2)
if (wanted.some((name) => !allRecordings.includes(name))) {
  print(`npm run trial -- rules [RECORDING]...\n\nRecordings: ${allRecordings.join(', ')}.`)
  process.exit(2)
}

const equalsFull = (row: Row, rules: 'plain' | 'now'): boolean => firingText(row[rules]) === firingText(row.full)

const rows: Row[] = []
for (const recording of wanted.length > 0 ? wanted : allRecordings) {
  const ofRecording = compare(await watch(recording))
  const differences = ofRecording.filter((row) => !equalsFull(row, 'now'))
  print([recording, ...differences.map((row) => `  ${rowText(row)}`)].join('\n'))
  rows.push(...ofRecording)
}

const columns: Readonly<Record<string, (row: Row) => boolean>> = {
  alerts: () => true,
  'plain equals full': (row) => equalsFull(row, 'plain'),
  'default equals full': (row) => equalsFull(row, 'now'),
  'full fires': ({ full }) => full !== undefined,
  'default fires': ({ now }) => now !== undefined,
}
const counts = setUpNames.map((name) => [
  name,
  ...Object.values(columns).map((counts) => String(rows.filter((row) => row.setUp === name && counts(row)).length)),
])
print(`\n${table(['set-up', ...Object.keys(columns)], counts)}`)
