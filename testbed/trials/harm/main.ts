/** `npm run trial -- harm`: whether the exporter's requests take threads from a broker that is still serving. */
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { BUILT, commandOf, mainOf } from '../../exporter/exporter.ts'
import { evidenceDirectory } from '../../helpers/evidence.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { arms, type ArmName } from './case.ts'
import { cases, withCanary } from './cases.ts'
import { brokenBounds } from './judge.ts'
import { minHoldSeconds, play, type Run } from './play.ts'
import { HEADER, rowOf } from './table.ts'

const HELP = `Holds a fault, and counts the acknowledged writes of a healthy partition and the brokers' held threads.
Exits with 1 if a bound is broken or an arm could not be played. Hung disks need root.

  npm run trial -- harm CASE... [OPTION]...

  --arms ARM,...       default: those of the case
  --canary             each exporter runs the canary, whose partition is on the disk that hangs
  --hold SECONDS       how long the fault lasts; default: that of the case
  --kafka VERSION,...  default: those of the case
  --checkout DIR       tests another built checkout
  --out DIR            for the thread dumps, and the exporter's logs, metrics and answers

Cases, by id or name:
${cases.map(({ id, name, about }) => `  ${id.padEnd(4)}${name.padEnd(20)}${about}`).join('\n')}

Arms:
${Object.entries(arms)
  .map(([name, { about }]) => `  ${name.padEnd(8)}${about}`)
  .join('\n')}`

function refuse(message: string): never {
  console.error(`${message}\n\n${HELP}`)
  process.exit(2)
}

function readArguments() {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean' } as const
  const options = { arms: text, canary: flag, hold: text, kafka: text, checkout: text, out: text, help: flag }
  try {
    return parseArgs({ options, allowPositionals: true })
  } catch (error) {
    return refuse((error as Error).message)
  }
}

const { values, positionals } = readArguments()
if (values.help === true) {
  console.log(HELP)
  process.exit(0)
}
if (positionals.length === 0) refuse('name a case')
if (values.hold !== undefined && !/^[1-9]\d*$/.test(values.hold)) refuse('--hold takes a number of seconds')

const isArm = (name: string): name is ArmName => Object.hasOwn(arms, name)
const chosenArms = values.arms?.split(',').map((name) => (isArm(name) ? name : refuse(`unknown arm: ${name}`)))
const chosenCases = positionals.flatMap((word) => {
  const found = cases.filter(({ id, name }) => id === word || name === word)
  return found.length > 0 ? found : refuse(`unknown case: ${word}`)
})
const runs = chosenCases.flatMap((chosen) =>
  (values.kafka?.split(',') ?? chosen.versions).flatMap((kafka) =>
    (chosenArms ?? chosen.arms).map((arm): Run => {
      const holdSeconds = Math.max(Number(values.hold ?? chosen.holdSeconds), minHoldSeconds(arms[arm]))
      return { case: values.canary === true ? withCanary(chosen) : chosen, kafka, arm, holdSeconds }
    }),
  ),
)
const command = commandOf(values.checkout === undefined ? BUILT : mainOf(resolve(values.checkout)))

exitWithNpm()
const directory = values.out ?? evidenceDirectory('harm')
const rows: string[] = []
for (const run of runs) {
  const name = `${run.case.name}-${run.kafka}-${run.arm}`
  const from = performance.now()
  console.log(name)
  try {
    const outcome = await play(run, command, join(directory, name))
    const findings = brokenBounds(run.case, arms[run.arm], outcome)
    for (const line of [...outcome.answers, ...findings.map((text) => `FAILED: ${text}`)]) console.log(`  ${line}`)
    if (findings.length > 0) process.exitCode = 1
    rows.push(rowOf(run, outcome, findings.length > 0 ? 'FAILED' : 'passed'))
  } catch (error) {
    console.log(`  NOT PLAYED: ${String(error)}`)
    process.exitCode = 1
    rows.push(rowOf(run, undefined, 'NOT PLAYED'))
  }
  console.log(`  ${rows.at(-1)}\n  took ${Math.round((performance.now() - from) / 1_000)} s`)
}
console.log(['', ...HEADER, ...rows, '', `Thread dumps and outputs: ${directory}`].join('\n'))
process.exit()
