import { readFileSync } from 'node:fs'
import { globSync } from 'tinyglobby'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { deadlineMinutes, steps, stepsOf as stepsOfSet } from '../../../scripts/ci/steps.ts'
import { tasks } from '../../../scripts/tasks.ts'
import { cases } from '../../../testbed/trials/faults/cases.ts'
import { SETS } from '../testbed/drills/plan.ts'

const inCommands = (pattern: RegExp): string[] => steps.flatMap(({ command }) => pattern.exec(command)?.[1] ?? [])

describe.each([
  ['long', ['test/**/*.long.test.ts']],
  ['integration', ['test/suites/integration/*.test.ts', '!**/{real-cluster,drills,night,consumers}.test.ts']],
  ['kubernetes', ['test/suites/integration/kubernetes/*.test.ts']],
])('the suite %s', (suite, patterns) => {
  const files = globSync(patterns)
  const stepsOf = (file: string) =>
    steps.filter(({ part }) => part?.suite === suite && part.files.some((path) => file.includes(path)))

  it('has each file in exactly one step of scripts/ci/steps.ts', () => {
    expect(files).not.toEqual([])
    expect(files.filter((file) => stepsOf(file).length !== 1)).toEqual([])
  })

  it('repeats the files that read the manual after it has changed', () => {
    // The runner's test has a made-up manual.
    const readers = files.filter(
      (file) =>
        !file.startsWith('test/tooling/ci/') && /(docs\/[\w/-]+|README)\.(md|ts)'/.test(readFileSync(file, 'utf8')),
    )
    expect(readers.filter((file) => stepsOf(file)[0]?.readsManual !== true)).toEqual([])
  })
})

it('has each set in the next one, and every step in the nightly run', () => {
  const [gate, release] = [stepsOfSet('gate'), stepsOfSet('release')]
  expect(gate.map(({ name }) => name)).toEqual(
    expect.arrayContaining(['test', 'simulator', 'browser', 'lint', 'types']),
  )
  expect(release).toEqual(expect.arrayContaining([...gate]))
  expect(release.filter((step) => step.in === 'nightly')).toEqual([])
  expect(stepsOfSet('nightly')).toEqual(steps)
})

it('plays every case of the trial faults for a release', () => {
  const played = stepsOfSet('release').flatMap(({ command }) => /-- faults (.*)/.exec(command)?.[1]?.split(' ') ?? [])
  expect(played.sort()).toEqual(Object.keys(cases).sort())
})

it('runs each set of drills once', () => {
  expect(inCommands(/DRILLS=(\w+)/).sort()).toEqual(Object.keys(SETS).sort())
})

it('runs every suite but installs', () => {
  expect(new Set([...inCommands(/suite -- (\w+)/), 'unit', 'installs'])).toEqual(
    new Set(Object.keys(tasks['suite'] ?? {})),
  )
})

it("leaves GitHub's job the time to install, and to upload the evidence of a step that hangs", () => {
  const { jobs } = parse(readFileSync('.github/workflows/ci.yml', 'utf8')) as { jobs: { ci: Record<string, number> } }
  expect(jobs.ci['timeout-minutes']).toBeGreaterThanOrEqual(deadlineMinutes + 10)
})
