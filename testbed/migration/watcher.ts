/** One exporter of a trial. It records its inputs, and its status goes into the timeline. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { CheckResult } from '../../src/commands/check/check-json.ts'
import type { StopAnswer } from '../../src/answers/may-stop/answers.ts'
import type { Status } from '../../src/answers/status/status-json.ts'
import { commandOf, Exporter, mainOf } from '../exporter/exporter.ts'
import { pack } from '../recordings/pack.ts'
import { TAPES } from '../recordings/tape.ts'
import { run } from '../helpers/run.ts'
import { SASL_FLAGS, saslAddressOf } from './acls.ts'
import { controllerAddressOf, type Layout } from './configs.ts'
import type { Timeline } from './timeline.ts'

/** `bare` knows only the brokers, `old` also ZooKeeper, and `both` also the controllers. */
export const SETUPS = ['both', 'old', 'bare'] as const
export type Setup = (typeof SETUPS)[number]

const DEADLINE_MS = 90_000

interface Incident {
  readonly title: string
  readonly category: string
  readonly until: string | null
}

function flagsOf(setup: Setup, { nodes, voters, zookeeper, hasAcls }: Layout): readonly string[] {
  return [
    ...nodes.map((node) => `--kafka.server=${hasAcls ? saslAddressOf(node) : `${node.host}:${node.kafkaPort}`}`),
    ...(setup === 'bare' ? [] : [`--zookeeper.server=${zookeeper}`]),
    ...(setup === 'both' ? voters.map((node) => `--kafka.controller=${controllerAddressOf(node)}`) : []),
    ...(hasAcls ? SASL_FLAGS : []),
  ]
}

export interface Surroundings {
  readonly layout: Layout
  /** The trial's output, with the build in dist/. */
  readonly directory: string
  readonly webhook: string
  readonly timeline: Timeline
}

export class Watcher {
  readonly setup: Setup
  /** undefined if the exporter did not respond to the last poll. */
  status: Status | undefined
  readonly #exporter: Exporter
  readonly #around: Surroundings

  private constructor(setup: Setup, exporter: Exporter, around: Surroundings) {
    this.setup = setup
    this.#exporter = exporter
    this.#around = around
  }

  static async start(setup: Setup, around: Surroundings): Promise<Watcher> {
    const { layout, directory, webhook } = around
    const tapes = join(directory, setup)
    mkdirSync(tapes)
    const flags = [...flagsOf(setup, layout), `--alert.webhook=${webhook}${setup}`, `--state.file=${tapes}.state.json`]
    const exporter = await Exporter.launch(flags, { command: commandOf(mainOf(directory)), env: { [TAPES]: tapes } })
    return new Watcher(setup, exporter, around)
  }

  async poll(): Promise<void> {
    const { timeline } = this.#around
    this.status = (await this.#exporter.json('/api/v1/status').catch(() => undefined)) as Status | undefined
    if (!this.#exporter.isRunning) timeline.noteChange(`EXITED ${this.setup}`, this.#exporter.lastLines.join('\n'))
    if (this.status === undefined) return
    const { level, summary, advice, migration } = this.status
    timeline.noteChange(`STATUS ${this.setup}`, `${level}: ${summary} ${advice}`)
    const phase = migration && `[${migration.problems.join()}] ${migration.text} ${migration.next}`
    timeline.noteChange(`PHASE ${this.setup}`, phase ?? 'none')
  }

  async mayStop(query: string): Promise<StopAnswer> {
    const url = new URL(`/api/v1/may-stop?${query}&holder=trial`, this.#exporter.url)
    const response = await fetch(url, { method: 'POST', signal: AbortSignal.timeout(DEADLINE_MS) })
    const stop = (await response.json()) as StopAnswer
    const reasons = stop.reasons.map(({ reason }) => reason).join()
    this.#around.timeline.noteChange(`GATE ${this.setup}`, `${query}: ${stop.answer} [${reasons}] ${stop.text}`)
    return stop
  }

  async incidents(): Promise<readonly Incident[]> {
    return ((await this.#exporter.json('/api/v1/incidents')) as { incidents: Incident[] }).incidents
  }

  async check(): Promise<CheckResult> {
    const { layout, directory, timeline } = this.#around
    const args = [mainOf(directory), 'check', '--migration', '--json', ...flagsOf(this.setup, layout)]
    const result = JSON.parse(
      (await run(process.execPath, args, { deadlineMs: DEADLINE_MS, cwd: directory })).stdout,
    ) as CheckResult
    const open = result.migrationConditions
      ?.filter(({ state }) => state !== 'met')
      .map(({ name, state }) => `${name}:${state}`)
    timeline.note(`CHECK ${this.setup}: exit code ${result.exitCode}: ${result.summary} [${open?.join() ?? ''}]`)
    return result
  }

  /** Writes the recording SETUP.jsonl.br. */
  async stop(): Promise<void> {
    await this.#exporter.stop()
    const tapes = join(this.#around.directory, this.setup)
    pack(tapes, tapes)
  }
}
