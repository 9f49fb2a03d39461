/** Runs steps in the current directory, and records each pass with the fingerprint of its sources. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { fingerprints, type Fingerprints } from './fingerprint.ts'
import { readReport } from './report.ts'
import { deadlineMinutes, type Step } from './steps.ts'

export interface RunOptions {
  readonly resumes: boolean
  /** Called once before the first step. */
  readonly build: () => void
}

interface Result {
  readonly hasPassed: boolean
  readonly line: string
  readonly details: readonly string[]
  readonly seconds: number
  /** Of the step's processes. It depends less on the machine's load than the elapsed time does. */
  readonly cpuSeconds: number
}

/** The part of the testbed's port range that a step may use. */
type Ports = 'lower' | 'upper' | 'all'

const maxFailuresShown = 10
const outputLinesShown = 30
const timesFile = '.ci/results/times.tsv'

const directoryOf = ({ name }: Step): string => join('.ci/results', name)
const passFileOf = (step: Step): string => join(directoryOf(step), 'passed')
const sourcesOf = (step: Step, found: Fingerprints | undefined): string | undefined =>
  step.readsManual === true ? found?.withManual : found?.withoutManual

/** Goes on after a failure, so that one run reports every failure. Returns whether all steps have passed. */
export async function runSteps(steps: readonly Step[], { resumes, build }: RunOptions): Promise<boolean> {
  const [atStart, timesAtStart] = [fingerprints('content'), fingerprints('times')]
  const hasPassedBefore = (step: Step): boolean =>
    existsSync(passFileOf(step)) && readFileSync(passFileOf(step), 'utf8') === sourcesOf(step, atStart)
  const due = steps.filter((step) => !resumes || !hasPassedBefore(step))
  if (due.length > 0) build()

  const results = new Map<Step, Result>()
  const work = async (queue: Step[], ports: Ports): Promise<void> => {
    for (let step = queue.shift(); step !== undefined; step = queue.shift()) {
      console.log(`== ${step.name} runs; see ${join(directoryOf(step), 'output.txt')}`)
      const result = await runStep(step, ports)
      console.log(`== ${result.line}`)
      recordTimes(step, result)
      // Compare the files' times and not their content, because the step may have tested a change that has been undone
      // since.
      const haveChanged = sourcesOf(step, timesAtStart) !== sourcesOf(step, fingerprints('times'))
      results.set(
        step,
        haveChanged ? { ...result, line: `${result.line} (not recorded: the sources changed during the run)` } : result,
      )
      const sources = sourcesOf(step, atStart)
      if (result.hasPassed && !haveChanged && sources !== undefined) writeFileSync(passFileOf(step), sources)
    }
  }
  const { paired = [], alone = [], aside = [] } = Object.groupBy(due, ({ runs }) => runs)
  await Promise.all([work(paired, 'lower'), work(paired, 'upper')])
  await Promise.all([work(alone, 'all'), work(aside, 'all')])

  // The details come last, because a long log may be cut to its tail.
  for (const [{ name }, { details }] of results)
    if (details.length > 0) console.log([`\n== ${name}`, ...details].join('\n'))
  console.log('')
  for (const step of steps) console.log(results.get(step)?.line ?? `${step.name} has passed before on these sources`)
  const failed = [...results.values()].filter(({ hasPassed }) => !hasPassed).length
  const cpuSeconds = [...results.values()].reduce((sum, result) => sum + result.cpuSeconds, 0)
  console.log(
    `== ${steps.length - failed} of ${steps.length} steps passed, in ${timesText(secondsSince(0), cpuSeconds)}`,
  )
  return failed === 0
}

async function runStep(step: Step, ports: Ports): Promise<Result> {
  const directory = directoryOf(step)
  const problems = join(directory, 'problems.txt')
  // Keep the directory of a failed run, so that a repetition that passes does not erase the evidence of a rare failure.
  if (existsSync(problems)) renameSync(directory, `${directory}.${statSync(problems).mtime.toISOString()}`)
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
  mkdirSync(directory, { recursive: true })
  writeFileSync(problems, 'The step has not finished.\n')

  const startedAt = performance.now()
  const exit = await execute(step, directory, ports)
  const output = stripVTControlCharacters(readFileSync(join(directory, 'output.txt'), 'utf8'))
  writeFileSync(join(directory, 'output.txt'), output)
  const report = step.hasReport ? readReport(join(directory, 'report.json')) : undefined
  const failures = report?.failures ?? []
  const times = { seconds: secondsSince(startedAt), cpuSeconds: cpuSecondsIn(join(directory, 'cpu.txt')) }
  const took = timesText(times.seconds, times.cpuSeconds)
  if (exit === 0 && failures.length === 0) {
    rmSync(problems)
    const tests = report === undefined ? '' : `, tests: ${report.passed}`
    return { hasPassed: true, line: `${step.name} passed in ${took}${tests}`, details: [], ...times }
  }
  const details = [
    ...(report?.hasFailedTest === true ? [] : output.trimEnd().split('\n').slice(-outputLinesShown)),
    performance.now() - startedAt >= deadlineMinutes * 60_000
      ? `stopped at the deadline of ${deadlineMinutes} minutes`
      : `exit code or signal: ${exit}`,
    ...failures.slice(0, maxFailuresShown),
  ]
  writeFileSync(problems, `${details.join('\n')}\n`)
  return { hasPassed: false, line: `${step.name} FAILED after ${took}; evidence: ${directory}/`, details, ...times }
}

async function execute({ command, hasReport }: Step, directory: string, ports: Ports): Promise<number | string> {
  // An absolute path, because a step may run in a copy of the working tree.
  const reporters = '--reporter=default --reporter=json --outputFile.json="$TESTBED_EVIDENCE/report.json"'
  // The first trap keeps the shell alive after SIGTERM, so that `timeout` goes on to kill whatever has not exited.
  const traps = `trap 'sleep 60' TERM; trap 'times >"$TESTBED_EVIDENCE/cpu.txt"' EXIT`
  const script = `${traps}; ${command} ${hasReport ? reporters : ''}`
  const output = openSync(join(directory, 'output.txt'), 'w')
  // `timeout` signals all processes of the step: at the deadline, and through `setpriv` when this process is killed.
  const guards = ['--pdeathsig=TERM', 'timeout', '--kill-after=20s', `${deadlineMinutes}m`]
  const child = spawn('setpriv', [...guards, 'bash', '-c', script], {
    detached: true,
    stdio: ['ignore', output, output],
    env: { ...process.env, DIST_IS_BUILT: 'yes', TESTBED_EVIDENCE: resolve(directory), TESTBED_PORTS: ports },
  })
  closeSync(output)
  await once(child, 'exit')
  return child.exitCode ?? child.signalCode ?? 'unknown'
}

const secondsSince = (startedAt: number): number => Math.round((performance.now() - startedAt) / 1_000)

/** Sums the output of bash's `times`, such as `1m2.5s 0m0.3s`. A shell that was killed has written none. */
function cpuSecondsIn(file: string): number {
  const times = [...(existsSync(file) ? readFileSync(file, 'utf8') : '').matchAll(/(\d+)m(\d+)[.,](\d+)s/g)]
  return Math.round(times.reduce((sum, [, min, whole, part]) => sum + 60 * Number(min) + Number(`${whole}.${part}`), 0))
}

function timesText(seconds: number, cpuSeconds: number): string {
  const text = (total: number): string => `${Math.floor(total / 60)} min ${total % 60} s`
  return `${text(seconds)} (CPU ${text(cpuSeconds)})`
}

function recordTimes(step: Step, { hasPassed, seconds, cpuSeconds }: Result): void {
  if (!existsSync(timesFile)) writeFileSync(timesFile, 'ended\tstep\tset\truns\tpassed\tseconds\tcpu_seconds\n')
  const row = [new Date().toISOString(), step.name, step.in, step.runs, hasPassed, seconds, cpuSeconds]
  appendFileSync(timesFile, `${row.join('\t')}\n`)
}
