/**
 * Replays a recording with an exporter that restarts with its state file at seeded moments, and compares what it says
 * with an exporter that ran as recorded. It may say less, but nothing else.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Prng } from '../../../testbed/helpers/prng.ts'
import { inputsOf, type Input } from '../../../testbed/recordings/recording.ts'
import { RecentViews } from './borrowed.ts'
import type { Exporter, Routes, StartExporter, StoreInput } from './exporter.ts'
import { withAskedAt } from './replay.ts'

interface Status {
  readonly level: string
  readonly summary: string
  readonly nodes: readonly object[]
  readonly nextSteps: readonly { readonly action: string; readonly reason: string }[]
}

interface Report {
  readonly impactSeconds: number | null
  readonly dataLoss: { readonly records: number | null }
}

interface Reading {
  readonly second: number
  readonly summary: string
  readonly claims: readonly string[]
  /** Stops that wait only for this exporter's own page to resolve. An exporter that missed the outage has no such page. */
  readonly postponed: readonly string[]
}

export interface Run {
  readonly readings: readonly Reading[]
  /** The seconds at which the exporter came back from a seeded restart. */
  readonly restarts: readonly number[]
  readonly reports: readonly Report[]
}

/** The steps that an exporter falls back on if it knows less. Any other one claims a cause. */
const modestActions = ['wait', 'start', 'resume', 'bring_back', 'check_broker']

function readingOf(routes: Routes, second: number): Reading {
  const { level, summary, nodes, nextSteps } = routes.status() as Status
  const stops = [1, 2, 3].map((id) => ({
    claim: `broker ${id} may stop`,
    ...(routes.mayStop(`broker=${id}`) as { answer: string; reasons: readonly { text: string }[] }),
  }))
  const postponed = stops.flatMap(({ claim, reasons }) =>
    reasons.length === 1 && reasons[0]?.text.startsWith('the cluster has only just recovered') ? claim : [],
  )
  const claims = [
    ...(level === 'ok' || level === 'critical' ? [level] : []),
    // The step for a live session names several causes, and claims only the heartbeats.
    ...(/still receives heartbeats/.exec(JSON.stringify(nodes)) ?? []),
    ...nextSteps.flatMap(({ action, reason }) =>
      modestActions.includes(action) || reason === 'lives' ? [] : `${action} (${reason})`,
    ),
    ...stops.flatMap(({ claim, answer }) => (answer === 'yes' ? claim : [])),
  ]
  return { second, summary, claims, postponed }
}

/** Without `random`, the exporter restarts only where the recorded one did. Requests for turns are left out. */
export async function run(name: string, startExporter: StartExporter, random?: Prng): Promise<Run> {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-ha-restarts-'))
  const views = new RecentViews()
  const readings: Reading[] = []
  const restarts: number[] = []
  let now: Input['at'] = { mono: 0, wall: 0 }
  let beganAt: number | undefined
  let flags: Pick<Extract<Input, { kind: 'start' }>, 'argv' | 'configFile'> = { argv: [], configFile: undefined }
  /** What a new process gets at once: its sources, and the configs, which the recorded one rarely read. */
  const firstInputs = new Map<string, StoreInput>()
  let exporter: Exporter | undefined
  let dueAt = random?.integer(5, 40) ?? Infinity

  async function start(): Promise<Exporter> {
    const [stateFile, ignore] = [join(directory, 'state.json'), (): void => undefined]
    const started = startExporter({ ...flags, stateFile, clock: () => now, log: ignore, webhook: ignore })
    await started.loadStateFile()
    for (const input of firstInputs.values()) started.take(input)
    return started
  }

  async function onTimer(second: number): Promise<void> {
    await exporter?.timer()
    exporter?.read((routes) => readings.push(readingOf(routes, second)))
    if (random === undefined || second < dueAt) return
    if (exporter === undefined) restarts.push(second)
    await exporter?.stop()
    exporter = exporter === undefined ? await start() : undefined
    dueAt = second + (exporter === undefined ? random.pick([1, 3, 10, 25]) : random.integer(10, 40))
  }

  try {
    for (const input of inputsOf(name, views.borrow)) {
      if (input.kind === 'start') await exporter?.stop()
      now = input.at
      beganAt ??= now.wall
      if (input.kind === 'start') {
        flags = input
        firstInputs.clear()
        exporter = await start()
      } else if (input.kind === 'timer') {
        await onTimer(Math.round((now.wall - beganAt) / 1_000))
      } else if (input.kind === 'poll') {
        if (input.source === 'configs') firstInputs.set('last configs', input)
        exporter?.take(withAskedAt(input))
      } else if (input.kind === 'add_source' || input.kind === 'remove_source' || input.kind === 'reload') {
        firstInputs.set(input.kind === 'reload' ? input.kind : input.source, input)
        exporter?.take(input)
      }
      if (exporter !== undefined) views.add(exporter.view())
    }
    exporter ??= await start()
    const reports = exporter.read((routes) => routes.incidents() as readonly Report[])
    await exporter.stop()
    return { readings, restarts, reports }
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Two exporters may notice the same change one calm poll apart. */
const toleranceSeconds = 5

export function* contradictions(restarted: Run, steady: Run): Iterable<string> {
  for (const { second, summary, claims } of restarted.readings) {
    const near = steady.readings.filter((reading) => Math.abs(reading.second - second) <= toleranceSeconds)
    for (const claim of claims)
      if (!near.some((reading) => reading.claims.includes(claim) || reading.postponed.includes(claim)))
        yield `${second} s: ${claim} in "${summary}", against "${near[toleranceSeconds]?.summary}"`
  }
  const excess = (amountOf: (report: Report) => number | null): number => {
    const totalOf = ({ reports }: Run): number => reports.reduce((sum, report) => sum + (amountOf(report) ?? 0), 0)
    return totalOf(restarted) - totalOf(steady)
  }
  const [seconds, records] = [excess((report) => report.impactSeconds), excess((report) => report.dataLoss.records)]
  if (seconds > toleranceSeconds) yield `the reports have ${seconds} s too much impact`
  if (records > 0) yield `the reports have ${records} lost records too many`
}
