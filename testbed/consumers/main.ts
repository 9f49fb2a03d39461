/** The consumer trial's command: plays the cases, and prints truth, diagnosis, alert and delay for each. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { CASES, SHORT_CASES } from './cases/index.ts'
import { judgeCase } from './judge.ts'
import { playTrial } from './play.ts'
import type { TrialRecord } from './record.ts'
import { reportTrial } from './report.ts'

const HELP = `Plays healthy and broken consumer groups side by side on a real Kafka, and compares the exporter's diagnoses and alerts
with what the clients did. Needs Java, Maven, kcat, Prometheus, and npm run build.

npm run trial -- consumers [GROUP]... [--short] [--out DIR] [--exporter DIR]
npm run trial -- consumers --judge DIR

  GROUP           Play only these cases.
  --short         The version that CI plays.
  --out DIR       Where the logs and record.json go. Default: a new temporary directory.
  --exporter DIR  Test this built checkout instead of the current one.
  --judge DIR     Only judge a trial that was saved earlier.

Exit code: 1 if a case is not right, 2 if the trial was aborted.`

function conclude(record: TrialRecord): number {
  const cases = (record.isShort ? SHORT_CASES : CASES).filter(({ group }) => group in record.samples)
  console.log(reportTrial(cases, record))
  return cases.every((played) => judgeCase(played, record).result === 'right') ? 0 : 1
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      short: { type: 'boolean', default: false },
      out: { type: 'string' },
      exporter: { type: 'string', default: fileURLToPath(new URL('../..', import.meta.url)) },
      judge: { type: 'string' },
      help: { type: 'boolean' },
    },
  })
  if (values.help === true) {
    console.log(HELP)
    return 0
  }
  if (values.judge !== undefined)
    return conclude(JSON.parse(readFileSync(join(values.judge, 'record.json'), 'utf8')) as TrialRecord)
  const known = values.short ? SHORT_CASES : CASES
  const names = known.map(({ group }) => group)
  const unknown = positionals.find((name) => !names.includes(name))
  if (unknown !== undefined) throw new Error(`no case ${unknown}: choose from ${names.join(', ')}`)
  const cases = known.filter(({ group }) => positionals.length === 0 || positionals.includes(group))
  const build = resolve(values.exporter)
  if (!existsSync(join(build, 'dist/main.js'))) throw new Error(`${build} has no dist/main.js: run npm run build there`)
  const directory = resolve(values.out ?? mkdtempSync(join(tmpdir(), 'kafka-ha-consumers-')))
  mkdirSync(directory, { recursive: true })
  console.log(`Playing ${cases.length} cases. The logs are in ${directory}.`)
  const onStart = (url: string): void => console.log(`Watch them at ${url}/groups\n`)
  const record = await playTrial({ cases, isShort: values.short, build, directory, onStart })
  writeFileSync(join(directory, 'record.json'), `${JSON.stringify(record)}\n`)
  return conclude(record)
}

try {
  process.exit(await main())
} catch (error) {
  console.error(`consumers: ${error instanceof Error ? error.message : String(error)}`)
  process.exit(2)
}
