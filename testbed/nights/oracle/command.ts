/**
 * `npm run trial -- nights` plays nights, and `--judge` reads the saved records of earlier nights. `--analyze` checks
 * `analyze` on their logs. All print the results of the oracle's checks.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { analyzeLogs } from './incidents.ts'
import { INCIDENT_STATEMENTS } from '../../judges/finding.ts'
import { judgeIncidentsInLogs } from './judges/incidents.ts'
import { judgeNight, type Judgement } from './judges/judge.ts'
import type { NightPlan } from './plan.ts'
import { playOracleNight } from './play.ts'
import type { Event, NightRecord } from './record.ts'
import {
  describeEvent,
  describeSetup,
  reportIncidents,
  reportNight,
  reportStatements,
  reportSums,
  timeline,
} from './report.ts'
import { prepare } from './site.ts'

export interface OracleOptions {
  readonly out: string
  readonly plans: readonly NightPlan[]
  readonly build: string
  readonly parallel: number
  readonly lingerMs: number
  readonly isQuiet: boolean
}

export async function playNights(options: OracleOptions): Promise<number> {
  const { out, plans, parallel, lingerMs, isQuiet } = options
  const build = resolve(options.build)
  if (!existsSync(join(build, 'dist/main.js'))) throw new Error(`${build} has no dist/main.js: run npm run build there`)
  const queue = []
  for (const plan of plans) queue.push({ plan, prepared: await prepare(plan.setup) })
  const waiting = queue.values()
  const judgements: Judgement[] = []
  // The workers share one iterator, so each night goes to the first idle worker.
  const player = async (): Promise<void> => {
    for (const { plan, prepared } of waiting) {
      const directory = resolve(out, directoryNameOf(plan))
      const startedAt = Date.now()
      const print = (text: string): void => {
        if (!isQuiet)
          console.log(`seed ${plan.seed} ${((Date.now() - startedAt) / 1_000).toFixed(1).padStart(6)} s  ${text}`)
      }
      const onEvent = (event: Event): void => {
        const text = describeEvent(event)
        if (text !== undefined && !['status', 'view', 'alert'].includes(event.kind)) print(text)
      }
      print(describeSetup(plan.setup))
      const record = await playOracleNight(plan, { build, directory, prepared, lingerMs, onEvent })
      judgements.push(judgeAndReport(record, directory, isQuiet))
    }
  }
  await Promise.all(Array.from({ length: parallel }, player))
  return conclude(judgements)
}

function directoryNameOf({ seed, setup: { load, hasCanary } }: NightPlan): string {
  if (load === undefined) return `seed-${seed}`
  return `${load.workloads.join('+')}-${hasCanary === true ? 'canary' : 'plain'}-${seed}`
}

export function judgeNights(directories: readonly string[], isQuiet: boolean): number {
  return conclude(directories.map((directory) => judgeAndReport(readRecord(directory), directory, isQuiet)))
}

/** Runs the `analyze` of a built checkout on the servers' logs of each night, and checks its incidents. */
export async function analyzeNights(directories: readonly string[], build: string): Promise<number> {
  const findings = []
  for (const directory of directories) {
    const record = readRecord(directory)
    const ofNight = judgeIncidentsInLogs(record, await analyzeLogs(resolve(build), directory))
    console.log(
      [`seed ${record.plan.seed}: ${describeSetup(record.plan.setup)}`, ...reportIncidents(ofNight)].join('\n'),
    )
    findings.push(...ofNight)
  }
  console.log(`\n${reportStatements(INCIDENT_STATEMENTS, findings).join('\n')}`)
  return findings.some(({ outcome }) => outcome === 'violated') ? 1 : 0
}

function readRecord(directory: string): NightRecord {
  return JSON.parse(readFileSync(join(directory, 'record.json'), 'utf8')) as NightRecord
}

function judgeAndReport(record: NightRecord, directory: string, isQuiet: boolean): Judgement {
  const judgement = judgeNight(record)
  const whole = timeline(record, record.events[0]?.at ?? 0, 0, Number.MAX_SAFE_INTEGER)
  const parts = [reportNight(record, judgement), reportIncidents(judgement.findings), whole]
  writeFileSync(join(directory, 'report.txt'), parts.map((lines) => `${lines.join('\n')}\n`).join('\n'))
  console.log(reportNight(record, judgement, isQuiet).join('\n'))
  return judgement
}

function conclude(judgements: readonly Judgement[]): number {
  console.log(`\n${reportSums(judgements).join('\n')}`)
  const results = judgements.map(({ result }) => result)
  if (results.includes('violated')) return 1
  return results.includes('not played') ? 2 : 0
}
