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
import { optimizeLater } from '../../../testbed/helpers/v8-flags.ts'
import { bundle } from '../../../testbed/simulator/bundle.ts'
import { reportPlants, stopPlants, type Plant } from './plants.ts'

/** Runs tests in the copy, and returns the first failure. It throws if they could not run. */
type Judge = (copy: string) => Promise<string | undefined> | string | undefined

interface VitestReport {
  readonly testResults: readonly { readonly assertionResults: readonly { status: string; title: string }[] }[]
}

const root = fileURLToPath(new URL('../../..', import.meta.url))
const timeout = 20 * 60_000
const print = (text: string): void => void process.stdout.write(`${text}\n`)

const judges: Readonly<Record<'unit' | 'simulator', Judge>> = {
  unit(copy) {
    const flags = ['--project=unit', '--bail=1', '--maxWorkers=1', '--reporter=json', '--outputFile=report.json']
    const args = [
      'node_modules/vitest/vitest.mjs',
      'run',
      ...flags,
      // Only the planted file has to be compiled again.
      '--experimental.fsModuleCache',
      'test/answers/may-stop',
      'test/engine/questions/what-if',
    ]
    rmSync(join(copy, 'report.json'), { force: true })
    const { status, stderr } = spawnSync(process.execPath, args, { cwd: copy, encoding: 'utf8', timeout })
    if (status === 0) return undefined
    const { testResults } = JSON.parse(readFileSync(join(copy, 'report.json'), 'utf8')) as VitestReport
    const failed = testResults.flatMap((file) => file.assertionResults).find((test) => test.status === 'failed')
    if (failed === undefined) throw new Error(`the tests did not run: ${stderr}`)
    return failed.title
  },
  async simulator(copy) {
    const main = join(copy, 'simulator.mjs')
    await bundle(join(copy, 'test/suites/mutations/first-violation.ts'), main)
    const found = execFileSync(process.execPath, ['--max-semi-space-size=64', ...optimizeLater, main], {
      encoding: 'utf8',
      timeout,
    })
    if (found.startsWith('error:')) throw new Error(`a story did not run: ${found}`)
    return found === '' ? undefined : found
  },
}

function textsOf(copy: string, { name, file, find, replace }: Plant) {
  const path = join(copy, file)
  const original = readFileSync(path, 'utf8')
  const parts = original.split(find)
  if (parts.length !== 2) throw new Error(`"${name}" no longer applies: ${file} has its text ${parts.length - 1} times`)
  return { name, path, original, planted: parts.join(replace) }
}

async function firstFailure(inOrder: readonly Judge[], copy: string): Promise<string | undefined> {
  for (const judge of inOrder) {
    const failure = await judge(copy)
    if (failure !== undefined) return `${judge.name}: ${failure}`
  }
  return undefined
}

async function countCaught(inOrder: readonly Judge[], chosen: readonly Plant[], copy: string): Promise<number> {
  for (const name of ['src', 'test', 'testbed', 'docs', 'package.json', 'tsconfig.json', 'vitest.config.ts'])
    cpSync(join(root, name), join(copy, name), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'))
  const edits = chosen.map((plant) => textsOf(copy, plant))
  const unplanted = await firstFailure(inOrder, copy)
  if (unplanted !== undefined) throw new Error(`the tests fail without a planted bug: ${unplanted}`)
  let caught = 0
  for (const { name, path, original, planted } of edits) {
    writeFileSync(path, planted)
    const failure = await firstFailure(inOrder, copy)
    writeFileSync(path, original)
    print(failure === undefined ? `MISSED  ${name}` : `caught  ${name} -- ${failure}`)
    if (failure !== undefined) caught++
  }
  return caught
}

const args = process.argv.slice(2)
const suite = (['unit', 'simulator'] as const).find((name) => name === args[0])
const names = suite === undefined ? args : args.slice(1)
// The unit tests that run here are those of may-stop.
const plants = suite === 'unit' ? stopPlants : [...stopPlants, ...reportPlants]
const chosen = plants.filter(({ name }) => names.length === 0 || names.some((part) => name.includes(part)))
if (chosen.length === 0) {
  print('npm run trial -- mutations [unit|simulator] [PART OF A NAME]...')
  process.exitCode = 2
} else {
  const copy = mkdtempSync(join(tmpdir(), 'mutations-'))
  try {
    const caught = await countCaught(suite === undefined ? Object.values(judges) : [judges[suite]], chosen, copy)
    print(`${caught} of ${chosen.length} planted bugs were caught.`)
    // One kind of test may miss a bug. The gate, which runs both, must not.
    if (suite === undefined && caught < chosen.length) process.exitCode = 1
  } finally {
    rmSync(copy, { recursive: true })
  }
}
