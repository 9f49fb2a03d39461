/**
 * Plants each bug of plants.ts in a temporary copy of the checkout, and counts those that the tests catch.
 *
 *   npm run trial -- mutations [unit|simulator] [PART OF A NAME]...
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundle } from '../../../testbed/simulator/bundle.ts'
import { advicePlants, pacePlants, reportPlants, stopPlants, triggerPlants, type Plant } from './plants.ts'

interface Judge {
  readonly suite: 'unit' | 'simulator'
  /** Runs tests in the copy, and returns the first failure. It throws if they could not run. */
  readonly run: (copy: string) => Promise<string | undefined> | string | undefined
}

type Trial = Plant & { readonly judges: readonly Judge[] }

interface VitestReport {
  readonly testResults: readonly { readonly assertionResults: readonly { status: string; title: string }[] }[]
}

const root = fileURLToPath(new URL('../../..', import.meta.url))
const timeout = 20 * 60_000
const print = (text: string): void => void process.stdout.write(`${text}\n`)

/** `paths` are parts of file names. They select the tests in whichever project without a cluster has them. */
const vitest = (suite: Judge['suite'], ...paths: string[]): Judge => ({
  suite,
  run(copy) {
    const args = [
      'node_modules/vitest/vitest.mjs',
      'run',
      ...['unit', 'slow', 'long'].map((project) => `--project=${project}`),
      ...['--bail=1', '--maxWorkers=1', '--reporter=json', '--outputFile=report.json'],
      // Only the planted file has to be compiled again.
      '--experimental.fsModuleCache',
      ...paths,
    ]
    rmSync(join(copy, 'report.json'), { force: true })
    const { status, stderr } = spawnSync(process.execPath, args, { cwd: copy, encoding: 'utf8', timeout })
    if (status === 0) return undefined
    const { testResults } = JSON.parse(readFileSync(join(copy, 'report.json'), 'utf8')) as VitestReport
    const failed = testResults.flatMap((file) => file.assertionResults).find((test) => test.status === 'failed')
    if (failed === undefined) throw new Error(`the tests did not run: ${stderr}`)
    return failed.title
  },
})

const stories: Judge = {
  suite: 'simulator',
  async run(copy) {
    const main = join(copy, 'simulator.mjs')
    await bundle(join(copy, 'test/suites/mutations/first-violation.ts'), main)
    const found = execFileSync(process.execPath, ['--max-semi-space-size=64', main], {
      encoding: 'utf8',
      timeout,
    })
    if (found.startsWith('error:')) throw new Error(`a story did not run: ${found}`)
    return found === '' ? undefined : found
  },
}

/** Each kind of bug meets only the tests that can catch it, the quickest first. */
const kinds: readonly { readonly plants: readonly Plant[]; readonly judges: readonly Judge[] }[] = [
  { plants: stopPlants, judges: [vitest('unit', 'test/answers/may-stop', 'test/engine/questions/what-if'), stories] },
  {
    plants: advicePlants,
    judges: [
      vitest('unit', 'test/answers/status/own-trouble', 'test/collect/sources/configs/configs.', 'test/suites/advice'),
    ],
  },
  { plants: reportPlants, judges: [stories] },
  { plants: pacePlants, judges: [vitest('simulator', 'test/suites/simulator/detection.')] },
  { plants: triggerPlants, judges: [vitest('unit', 'test/server/triggers.')] },
]

function textsOf(copy: string, { name, file, find, replace, judges }: Trial) {
  const path = join(copy, file)
  const original = readFileSync(path, 'utf8')
  const parts = original.split(find)
  if (parts.length !== 2) throw new Error(`"${name}" no longer applies: ${file} has its text ${parts.length - 1} times`)
  return { name, judges, path, original, planted: parts.join(replace) }
}

async function firstFailure(judges: Iterable<Judge>, copy: string): Promise<string | undefined> {
  for (const judge of judges) {
    const failure = await judge.run(copy)
    if (failure !== undefined) return `${judge.suite}: ${failure}`
  }
  return undefined
}

async function countCaught(chosen: readonly Trial[], copy: string): Promise<number> {
  for (const name of ['src', 'test', 'testbed', 'docs', 'package.json', 'tsconfig.json', 'vitest.config.ts'])
    cpSync(join(root, name), join(copy, name), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'))
  const edits = chosen.map((plant) => textsOf(copy, plant))
  const unplanted = await firstFailure(new Set(chosen.flatMap(({ judges }) => judges)), copy)
  if (unplanted !== undefined) throw new Error(`the tests fail without a planted bug: ${unplanted}`)
  let caught = 0
  for (const { name, judges, path, original, planted } of edits) {
    writeFileSync(path, planted)
    const failure = await firstFailure(judges, copy)
    writeFileSync(path, original)
    print(failure === undefined ? `MISSED  ${name}` : `caught  ${name} -- ${failure}`)
    if (failure !== undefined) caught++
  }
  return caught
}

const args = process.argv.slice(2)
const suite = (['unit', 'simulator'] as const).find((name) => name === args[0])
const names = suite === undefined ? args : args.slice(1)
const chosen = kinds.flatMap((kind) => {
  const judges = kind.judges.filter((judge) => suite === undefined || judge.suite === suite)
  const plants = kind.plants.filter(({ name }) => names.length === 0 || names.some((part) => name.includes(part)))
  return judges.length === 0 ? [] : plants.map((plant) => ({ ...plant, judges }))
})
if (chosen.length === 0) {
  print('npm run trial -- mutations [unit|simulator] [PART OF A NAME]...')
  process.exitCode = 2
} else {
  const copy = mkdtempSync(join(tmpdir(), 'mutations-'))
  try {
    const caught = await countCaught(chosen, copy)
    print(`${caught} of ${chosen.length} planted bugs were caught.`)
    // A single kind of test may miss a bug. A run with both kinds must catch every bug.
    if (suite === undefined && caught < chosen.length) process.exitCode = 1
  } finally {
    rmSync(copy, { recursive: true })
  }
}
