/** The tests that try to catch a planted bug. A failure counts only if it does not occur without the bug. */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { importBundled, importOnWire } from '../../../testbed/simulator/bundle.ts'
import { kindOf, kinds } from '../../../testbed/simulator/draws.ts'
import { drawMonth } from '../../../testbed/simulator/months/draw.ts'
import * as months from '../../../testbed/simulator/months/play.ts'
import { stopStories } from '../../../testbed/simulator/stop-stories.ts'
import type { Story } from '../../../testbed/simulator/story.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'
import { plantedTexts, planting, root } from './planting.ts'
import type { Plant } from './plants.ts'

export interface Trial {
  /** An empty folder for a copy of the checkout. */
  readonly copy: string
  /** The first seed of a random search, and the CPU time after which it gives up. */
  readonly seed: number
  readonly cpuSeconds: number
}

export interface Judge {
  readonly suite: 'unit' | 'simulator'
  /** Returns the first failure. It throws if the tests could not run. */
  readonly run: (plant: Plant, trial: Trial) => Promise<string | undefined> | string | undefined
}

interface VitestReport {
  readonly testResults: readonly { readonly assertionResults: readonly { status: string; title: string }[] }[]
}

function firstFailedTest(copy: string, paths: readonly string[]): string | undefined {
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
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: copy, encoding: 'utf8', timeout: 20 * 60_000 })
  if (status === 0) return undefined
  const { testResults } = JSON.parse(readFileSync(join(copy, 'report.json'), 'utf8')) as VitestReport
  const failed = testResults.flatMap((file) => file.assertionResults).find((test) => test.status === 'failed')
  if (failed === undefined) throw new Error(`the tests did not run: ${stderr}`)
  return failed.title
}

function fillCopy(copy: string): void {
  for (const name of ['src', 'test', 'testbed', 'docs', 'package.json', 'tsconfig.json', 'vitest.config.ts'])
    cpSync(join(root, name), join(copy, name), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'))
}

/** Runs tests in the copy. `paths` are parts of file names, in whichever project without a cluster has them. */
export function vitest(suite: Judge['suite'], ...paths: string[]): Judge {
  let hasPassed = false
  return {
    suite,
    run(plant, { copy }) {
      if (!existsSync(join(copy, 'src'))) fillCopy(copy)
      const unplanted = hasPassed ? undefined : firstFailedTest(copy, paths)
      if (unplanted !== undefined) throw new Error(`the tests fail without a planted bug: ${unplanted}`)
      hasPassed = true
      const texts = plantedTexts(plant)
      for (const [file, text] of texts) writeFileSync(join(copy, file), text)
      const failure = firstFailedTest(copy, paths)
      for (const file of texts.keys()) cpSync(join(root, file), join(copy, file))
      return failure
    },
  }
}

const cpuSeconds = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1e6

let unplanted: Promise<typeof Suite> | undefined

/** Returns a function that plays a story with the bug, and gives the first violation that the bug has caused. */
async function playerWith(plant: Plant): Promise<(story: Story) => Promise<string | undefined>> {
  const planted = await importOnWire<typeof Suite>('suite.ts', [planting(plant)])
  return async (story) => {
    const violations = await planted.play(story)
    if (violations.length === 0) return undefined
    const known = await (await (unplanted ??= importOnWire('suite.ts'))).play(story)
    const caused = violations.find(({ signature }) => !known.some((each) => each.signature === signature))
    if (caused?.signature.startsWith('error:') === true) throw new Error(`a story did not run: ${caused.detail}`)
    return caused?.signature
  }
}

export const fixedStories: Judge = {
  suite: 'simulator',
  async run(plant) {
    const play = await playerWith(plant)
    for (const [name, story] of Object.entries(stopStories)) {
      const signature = await play(story)
      if (signature !== undefined) return `${signature} (${name})`
    }
    return undefined
  },
}

/** Searches all kinds of story as `simulate` does, with no hint at the bug. */
export const randomStories: Judge = {
  suite: 'simulator',
  async run(plant, trial) {
    const play = await playerWith(plant)
    const before = cpuSeconds()
    for (let { seed } = trial; cpuSeconds() - before < trial.cpuSeconds; seed++) {
      const signature = await play(kinds[kindOf(seed)].draw(seed))
      const cost = `${(cpuSeconds() - before).toFixed(0)} s of CPU`
      if (signature !== undefined) return `${signature} (--kind ${kindOf(seed)} --trace ${seed}, after ${cost})`
    }
    return undefined
  },
}

/** Searches as `simulate --months N --days 3` does, for a page that the same days do not have without the bug. */
export const healthyMonths: Judge = {
  suite: 'simulator',
  async run(plant, trial) {
    const planted = await importBundled<typeof months>('months/play.ts', [planting(plant)])
    const before = cpuSeconds()
    for (let { seed } = trial; cpuSeconds() - before < trial.cpuSeconds; seed++) {
      const month = { ...drawMonth(seed), days: 3 }
      const [page] = (await planted.playMonth(month)).pages
      if (page === undefined) continue
      const cost = `${(cpuSeconds() - before).toFixed(0)} s of CPU`
      if ((await months.playMonth(month)).pages.length === 0)
        return `${page.name} (--months 1 --seed ${seed}, after ${cost})`
    }
    return undefined
  },
}
