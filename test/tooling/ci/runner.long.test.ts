/** The runner of .ci/run as a process, with made-up steps in a temporary repository. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { build } from 'esbuild'
import { globSync } from 'tinyglobby'
import { beforeAll, beforeEach, expect, it } from 'vitest'
import type { Step } from '../../../scripts/ci/steps.ts'

let program: string
let root: string

beforeAll(async () => {
  const contents = `import { runSteps } from './scripts/ci/runner.ts'
    const [steps, resumes] = JSON.parse(process.argv[1])
    process.exitCode = (await runSteps(steps, { resumes, build() {} })) ? 0 : 1`
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: '.' },
    bundle: true,
    platform: 'node',
    format: 'esm',
    write: false,
  })
  program = outputFiles[0]?.text ?? ''
})

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ci-'))
  execFileSync('git', ['init', '--quiet'], { cwd: root })
  write('.gitignore', '.ci\n*.tmp\n')
  for (const path of ['src/a.ts', 'docs/a.md']) write(path, 'first')
  execFileSync('git', ['add', '.'], { cwd: root })
  return () => rmSync(root, { recursive: true })
})

function write(path: string, content: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), content)
}

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const kept = (name: string, file: string): string[] =>
  globSync(`.ci/results/${name}.*/${file}`, { cwd: root }).map(read)

function step(name: string, command = 'true', more: Partial<Step> = {}): Step {
  return {
    name,
    about: '',
    in: 'gate',
    runs: 'alone',
    hasReport: false,
    command: `echo ${name} >>ran.tmp; ${command}`,
    ...more,
  }
}

function start(steps: readonly Step[], resumes = true) {
  write('ran.tmp', '')
  return spawn(process.execPath, ['--input-type=module', '-e', program, JSON.stringify([steps, resumes])], {
    cwd: root,
  })
}

async function run(steps: readonly Step[], resumes = true) {
  const child = start(steps, resumes)
  const [output] = await Promise.all([text(child.stdout), once(child, 'exit')])
  return { code: child.exitCode, ran: read('ran.tmp').trim().replaceAll('\n', ' '), output }
}

it('ends the step of a killed run, and resumes there', async () => {
  const hangsOnce = "[ -e began.tmp ] || { trap 'touch ended.tmp; exit 0' TERM; touch began.tmp; sleep 100 & wait; }"
  const steps = [step('a'), step('b', hangsOnce), step('c')]
  const child = start(steps)
  await expect.poll(() => existsSync(join(root, 'began.tmp'))).toBe(true)
  child.kill('SIGKILL')
  await expect.poll(() => existsSync(join(root, 'ended.tmp'))).toBe(true)
  expect(await run(steps)).toMatchObject({ code: 0, ran: 'b c' })
  expect(kept('b', 'problems.txt')).toEqual(['The step has not finished.\n'])
  expect(await run(steps)).toMatchObject({ code: 0, ran: '' })
  expect(await run(steps, false)).toMatchObject({ code: 0, ran: 'a b c' })
})

it.each([
  ['echo second >src/a.ts', 'code manual'],
  ['touch src/new.ts', 'code manual'],
  ['rm src/a.ts', 'code manual'],
  ['chmod +x src/a.ts', 'code manual'],
  ['touch docs/runbooks.md', 'code manual'],
  ['echo second >docs/a.md', 'manual'],
  ['touch README.md', 'manual'],
  ['touch src/a.ts ignored.tmp', ''],
  ['rm -r .git', 'code manual'],
])('after `%s` repeats: %s', async (change, ran) => {
  const steps = [step('code'), step('manual', 'true', { readsManual: true })]
  await run(steps)
  execFileSync('sh', ['-c', change], { cwd: root })
  expect(await run(steps)).toMatchObject({ code: 0, ran })
})

it("appends each step's times, with the CPU time of its child processes", async () => {
  const burnsCpu = `'${process.execPath}' -e 'while (process.cpuUsage().user < 1e6);'`
  await run([step('busy', burnsCpu), step('broken', 'exit 3', { in: 'nightly' })])
  await run([step('idle')])
  const [header, ...rows] = read('.ci/results/times.tsv')
    .trimEnd()
    .split('\n')
    .map((line) => line.split('\t'))
  expect(header).toEqual(['ended', 'step', 'set', 'runs', 'passed', 'seconds', 'cpu_seconds'])
  expect(rows.map(([, name, set, , passed, , cpu]) => [name, set, passed, Number(cpu) > 0])).toEqual([
    ['busy', 'gate', 'true', true],
    ['broken', 'nightly', 'false', false],
    ['idle', 'gate', 'true', false],
  ])
})

it('records no pass if the sources change during the step, even if they change back', async () => {
  await run([step('a', 'echo second >src/a.ts; printf first >src/a.ts')])
  expect(await run([step('a')])).toMatchObject({ ran: 'a' })
})

it.each(['alone', 'paired'] as const)(
  'lets the failure of a step that runs %s cancel an earlier pass, and keeps its evidence',
  async (runs) => {
    await run([step('a')])
    const failing = [step('a', 'echo log >"$TESTBED_EVIDENCE/server.log"; echo the reason; false', { runs }), step('b')]
    const { code, output } = await run(failing, false)
    expect(code).toBe(1)
    expect(output).toMatch(/the reason[^]*a FAILED .*\.ci\/results\/a\/\nb passed/)
    expect(await run(failing)).toMatchObject({ code: 1, ran: 'a' })
    expect(await run([step('a')])).toMatchObject({ code: 0, ran: 'a' })
    expect(kept('a', 'server.log')).toEqual(['log\n', 'log\n'])
  },
)

/** A step that ends only once the step `other` has started. */
const meets = (own: string, other: string, runs: Step['runs']) =>
  step(own, `touch ${own}.tmp; until [ -e ${other}.tmp ]; do sleep 0.05; done; touch ${own}-done.tmp`, { runs })

it.each(['alone', 'aside'] as const)('runs two paired steps at a time, and an %s step after them', async (runs) => {
  const last = step('last', '[ -e a-done.tmp ] && [ -e b-done.tmp ]', { runs })
  expect(await run([last, meets('a', 'b', 'paired'), meets('b', 'a', 'paired')])).toMatchObject({ code: 0 })
})

it('runs an aside step at the same time as an alone step', async () => {
  expect(await run([meets('a', 'b', 'alone'), meets('b', 'a', 'aside')])).toMatchObject({ code: 0 })
})

const reportOf = (statuses: readonly string[], message = ''): string =>
  JSON.stringify({
    testResults: [
      { name: 'a.test.ts', message, assertionResults: statuses.map((status) => ({ fullName: 'it', status })) },
    ],
  })

it.each([
  ['only passed tests', 0, reportOf(['passed'])],
  ['a failed test', 1, reportOf(['passed', 'failed'])],
  ['a skipped test', 1, reportOf(['passed', 'skipped'])],
  ['a failed hook', 1, reportOf(['passed'], 'afterAll failed')],
  ['no test', 1, reportOf([])],
  ['an unfinished report', 1, '{"testRes'],
])('after exit code 0 and %s, exits with %i', async (_, code, report) => {
  write('report.tmp', report)
  const copies = 'cp report.tmp "$TESTBED_EVIDENCE/report.json"; true'
  expect(await run([step('a', copies, { hasReport: true })])).toMatchObject({ code })
})
