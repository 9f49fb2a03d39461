import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { formatChecks, type Report } from '../../../../testbed/drills/timeline.ts'
import { stepDirectory } from '../../../../testbed/helpers/evidence.ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { ClusterPlan } from './plan.ts'

const MAIN = fileURLToPath(new URL('../../../../testbed/drills/main.ts', import.meta.url))
const STOP_MS = 30_000
const KEPT_LINES = 300

interface Waiting {
  readonly promise: Promise<void>
  readonly done: () => void
  readonly failed: (error: Error) => void
}

function waiting(): Waiting {
  let done: Waiting['done'] = () => undefined
  let failed: Waiting['failed'] = () => undefined
  const promise = new Promise<void>((resolve, reject) => {
    done = resolve
    failed = reject
  })
  // A failure of a drill that no test awaits yet must not become an unhandled rejection.
  promise.catch(() => undefined)
  return { promise, done, failed }
}

/** The drill command as a child process. It runs several drills on one cluster, and a separate test awaits each. */
class DrillChild {
  readonly #directory = mkdtempSync(join(tmpdir(), 'drills-'))
  readonly #json = join(this.#directory, 'report.json')
  readonly #child: ChildProcess
  readonly #drills: ReadonlyMap<string, Waiting>
  readonly #lines: string[] = []
  readonly #deadline: NodeJS.Timeout

  constructor(names: readonly string[], kafka: string, deadlineMs: number, options: readonly string[] = []) {
    this.#drills = new Map(names.map((name) => [name, waiting()]))
    const args = [MAIN, ...names, '--kafka', kafka, ...options, '--json', this.#json]
    this.#child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] })
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      if (stream !== null) createInterface({ input: stream }).on('line', (line) => this.#onLine(line))
    }
    this.#child.once('close', (code) => this.#failAll(`the drills ended with ${code ?? 'a signal'}`))
    this.#deadline = setTimeout(() => {
      this.#failAll(`the drills were not done after ${deadlineMs / 1000} s`)
      this.#child.kill('SIGTERM')
    }, deadlineMs)
  }

  #onLine(line: string): void {
    this.#lines.push(line)
    this.#lines.splice(0, this.#lines.length - KEPT_LINES)
    const [, name = ''] = /^drill (\S+) on \S+: (?:PASSED|FAILED) \(/.exec(line) ?? []
    this.#drills.get(name)?.done()
  }

  #failAll(why: string): void {
    for (const drill of this.#drills.values()) drill.failed(new Error(`${why}\n${this.#lines.join('\n')}`))
  }

  /** The latest line of output, for the progress display. */
  get lastLine(): string {
    return (
      this.#lines
        .findLast((line) => line.trim() !== '')
        ?.replace(/[\s|]+/g, ' ')
        .trim() ?? 'the cluster starts'
    )
  }

  async report(name: string): Promise<Report> {
    await this.#drills.get(name)?.promise
    const { reports } = JSON.parse(readFileSync(this.#json, 'utf8')) as { readonly reports: readonly Report[] }
    const found = reports.find(({ scenario }) => scenario === name)
    if (found === undefined) throw new Error(`no report of ${name}`)
    return found
  }

  /** Stops the child process if it is still running. The child then destroys its cluster. */
  async stop(): Promise<void> {
    clearTimeout(this.#deadline)
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const gone = once(this.#child, 'close')
      this.#child.kill('SIGTERM')
      const lastResort = setTimeout(() => this.#child.kill('SIGKILL'), STOP_MS)
      await gone
      clearTimeout(lastResort)
    }
    rmSync(this.#directory, { recursive: true, force: true })
  }
}

/** A drill takes a minute or more, so progress is printed at this interval. */
const PROGRESS_MS = 30_000
/** Only ends a drill that hangs. */
const DRILL_DEADLINE_MS = 900_000

/** Runs the drills one after the other on one cluster, a test each. */
export function drillsHold({ kafka, drills: names, flags = [] }: ClusterPlan): void {
  describe(`Kafka ${[kafka, ...flags].join(' ')}`, () => {
    const deadlineMs = names.length * DRILL_DEADLINE_MS
    let drills: DrillChild
    let progress: NodeJS.Timeout

    beforeAll(() => {
      const startedAt = Date.now()
      drills = new DrillChild(names, kafka, deadlineMs, ['--minutes', '0.3', ...flags])
      progress = setInterval(() => {
        process.stdout.write(`Kafka ${kafka}, ${Math.round((Date.now() - startedAt) / 1000)} s: ${drills.lastLine}\n`)
      }, PROGRESS_MS)
    })
    afterAll(async () => {
      clearInterval(progress)
      await drills.stop()
    })

    it.for(names)('%s: the exporter is right at every stage', { timeout: deadlineMs }, async (name) => {
      const { checks, ok, evidence } = await drills.report(name)
      const failed = formatChecks(checks.filter((check) => !check.ok))
      expect(failed, [`evidence: ${evidence ?? stepDirectory ?? 'none'}`, ...failed].join('\n')).toEqual([])
      expect(ok).toBe(true)
    })
  })
}
