/** Plants bugs in the exporter, one at a time, and counts those that the tests catch. */
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { fromInput, print, wholeNumber } from '../../../testbed/simulator/command-line.ts'
import type { Judge, Trial } from './judges.ts'
import { kinds } from './kinds.ts'
import type { Plant } from './plants.ts'

const usage = `npm run trial -- mutations [unit|simulator] [PART OF A NAME]... [--seed S] [--cpu-seconds N]

  --seed         the first seed of each random search (default 1)
  --cpu-seconds  when a random search gives up (default 1800)

The plants:
${kinds.flatMap(({ plants }) => plants.map(({ name }) => `  ${name}`)).join('\n')}`

async function firstFailure(plant: Plant, judges: readonly Judge[], trial: Trial): Promise<string | undefined> {
  for (const judge of judges) {
    const failure = await judge.run(plant, trial)
    if (failure !== undefined) return `${judge.suite}: ${failure}`
  }
  return undefined
}

const { values, positionals } = fromInput(() =>
  parseArgs({
    allowPositionals: true,
    options: {
      seed: { type: 'string', default: '1' },
      'cpu-seconds': { type: 'string', default: '1800' },
      help: { type: 'boolean' },
    },
  }),
)
const suite = (['unit', 'simulator'] as const).find((name) => name === positionals[0])
const names = positionals.slice(suite === undefined ? 0 : 1)
const chosen = kinds.flatMap((kind) => {
  const judges = kind.judges.filter((judge) => suite === undefined || judge.suite === suite)
  const plants = kind.plants.filter(({ name }) => names.length === 0 || names.some((part) => name.includes(part)))
  return judges.length === 0 ? [] : plants.map((plant) => ({ plant, judges }))
})

if (values.help === true) print(usage)
else if (chosen.length === 0) {
  process.stderr.write('No plant has such a name. See --help.\n')
  process.exitCode = 2
} else {
  const [seed, cpuSeconds] = [wholeNumber('seed', values.seed, 0), wholeNumber('cpu-seconds', values['cpu-seconds'], 0)]
  using copy = mkdtempDisposableSync(join(tmpdir(), 'mutations-'))
  const trial = { copy: copy.path, seed, cpuSeconds }
  let caught = 0
  for (const { plant, judges } of chosen) {
    const failure = await firstFailure(plant, judges, trial)
    print(failure === undefined ? `MISSED  ${plant.name}` : `caught  ${plant.name} -- ${failure}`)
    if (failure !== undefined) caught++
  }
  print(`${caught} of ${chosen.length} planted bugs were caught.`)
  // A single kind of test may miss a bug. A run with both kinds must catch every bug.
  if (suite === undefined && caught < chosen.length) process.exitCode = 1
}
