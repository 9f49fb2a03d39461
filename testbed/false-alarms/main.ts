/** `npm run trial -- false-alarms`: puts a healthy cluster under demanding workloads, and checks every alarm against a real producer. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { CLIENT_VERSION } from '../clients/java-client.ts'
import { messageOf } from '../nights/oracle/waiting.ts'
import { reexecInObserver } from '../observer.ts'
import { exitWithNpm } from '../helpers/parent.ts'
import { judgeAlarms } from './judge.ts'
import { WORKLOADS, type RunRecord, type Workload } from './record.ts'
import { reportRun } from './report.ts'
import { runWorkloads } from './run.ts'

const HELP = `Runs each workload on a new cluster of 3 nodes, which two exporters watch: one with the canary and one without. Records every
stall, degraded broker, level other than ok, overdue condition and direct alert. An independent acks=all producer, the witness,
decides whether each was true.

npm run trial -- false-alarms [WORKLOAD[+WORKLOAD]...]... [--minutes N] [--kafka VERSION] [--kraft] [--out DIR] [--exporter DIR]
npm run trial -- false-alarms --judge DIR...

  saturation     Producers with acks=all use all the CPU of the machine.
  bursts         5 to 50 MB at once to one partition with acks=1, every few seconds.
  transactions   Transactions stay open for 2 s, 45 s and 13 minutes.
  reassignment   Replicas move at 200 kB/s, for four minutes at a time.
  restarts       The brokers restart one after another, without a turn.
  slow-link      The exporters' round trips take 150 to 800 ms. Needs root on Linux, and nftables.

Without a workload all six run, one after another. Workloads that are joined by + share one cluster and run at the same time.

  --minutes N      Duration of each run. Default: 10.
  --kafka VERSION  Default: 3.9.1.
  --out DIR        Each run gets a subdirectory with its logs and record.json. Default: a new temporary directory.
  --exporter DIR   Test this built checkout instead of the current one.
  --judge DIR      Only judge runs that were saved earlier.

Exit code: 1 after a false alarm, otherwise 2 if a run was aborted.`

const THIS_CHECKOUT = fileURLToPath(new URL('../..', import.meta.url))

function workloadsOf(argument: string): Workload[] {
  return [...new Set(argument.split('+'))].map((name) => {
    const workload = WORKLOADS.find((known) => known === name)
    if (workload === undefined) throw new Error(`no workload ${name}: choose from ${WORKLOADS.join(', ')}`)
    return workload
  })
}

/** Prints the report, and returns the exit code of this run. */
function conclude(record: RunRecord): number {
  const verdicts = judgeAlarms(record)
  console.log(`${reportRun(record, verdicts).join('\n')}\n`)
  if (verdicts.some(({ isTrue }) => !isTrue)) return 1
  return record.failure === undefined ? 0 : 2
}

const worstOf = (codes: readonly number[]): number => (codes.includes(1) ? 1 : Math.max(0, ...codes))

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      minutes: { type: 'string', default: '10' },
      kafka: { type: 'string', default: '3.9.1' },
      kraft: { type: 'boolean' },
      out: { type: 'string' },
      exporter: { type: 'string', default: THIS_CHECKOUT },
      judge: { type: 'boolean' },
      help: { type: 'boolean' },
    },
  })
  if (values.help === true) {
    console.log(HELP)
    return 0
  }
  if (values.judge === true) {
    const read = (directory: string) => JSON.parse(readFileSync(join(directory, 'record.json'), 'utf8')) as RunRecord
    return worstOf(positionals.map(read).map(conclude))
  }
  const runs = (positionals.length > 0 ? positionals : WORKLOADS).map(workloadsOf)
  const [minutes, build] = [Number(values.minutes), resolve(values.exporter)]
  if (!(minutes > 0)) throw new Error(`--minutes ${values.minutes}: must be a number above 0`)
  if (!existsSync(join(build, 'dist/main.js'))) throw new Error(`${build} has no dist/main.js: run npm run build there`)
  if (runs.flat().includes('slow-link')) {
    const code = await reexecInObserver([values.kafka, CLIENT_VERSION])
    if (code !== undefined) return code
  }

  const out = values.out ?? mkdtempSync(join(tmpdir(), 'kafka-ha-false-alarms-'))
  const cluster = { kafka: values.kafka, ...(values.kraft === true && { mode: 'kraft' as const }) }
  const codes: number[] = []
  for (const workloads of runs) {
    const directory = resolve(out, workloads.join('+'))
    mkdirSync(directory, { recursive: true })
    console.log(`Running ${workloads.join(' + ')} for ${minutes} min. The logs are in ${directory}.`)
    try {
      const record = await runWorkloads({ cluster, workloads, minutes, build, directory })
      writeFileSync(join(directory, 'record.json'), `${JSON.stringify(record)}\n`)
      codes.push(conclude(record))
    } catch (error) {
      console.log(`aborted during the set-up: ${messageOf(error)}\n`)
      codes.push(2)
    }
  }
  return worstOf(codes)
}

exitWithNpm()
try {
  process.exit(await main())
} catch (error) {
  console.error(`false-alarms: ${messageOf(error)}`)
  process.exit(2)
}
