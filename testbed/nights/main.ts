/** `npm run trial -- nights`: random nights on a real cluster, to check the exporter's statements or, with `--logs`, `analyze`. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { exitWithNpm } from '../helpers/parent.ts'
import { reexecInObserver } from '../observer.ts'
import { CLIENT_VERSION } from '../clients/java-client.ts'
import { compareNight, halfOf, viewsOf } from './compare.ts'
import { analyzeNights, judgeNights, playNights } from './oracle/command.ts'
import { DEFAULT_EPISODES, drawNight, nightWithLoad, type Overrides } from './oracle/draw.ts'
import { hasWorkload, WORKLOADS, type NightPlan, type Workload } from './oracle/plan.ts'
import { playNight } from './play.ts'
import type { Night } from './truth.ts'

const HELP = `Causes random faults on a real cluster, and checks the exporter's statements against what a producer and a consumer group saw.
The seed draws the cluster and the faults.

npm run trial -- nights --out DIR [--seed N] [--nights N] [--parallel N] [--episodes N] [--exporter DIR] [--linger S]
                  [--kafka VERSION] [--kraft] [--separate-controllers] [--session-ms N] [--quiet]
                  [--impair | --operations] [--canary on|off] [--calm S] [--restart-exporter]
npm run trial -- nights --judge DIR...
npm run trial -- nights --analyze [--exporter DIR] DIR...

  --out DIR         Each night gets a subdirectory with its logs and its record.
  --seed N          Seed of the first night; each further night adds 1. Default: 1.
  --parallel N      Number of nights that run at the same time. Each needs about one core. Default: 1.
  --episodes N      Number of episodes in a night. Default: ${DEFAULT_EPISODES}, and with --operations all.
  --impair          Freeze disks, slow brokers down and block links, instead of stopping servers. Needs root on Linux, and nftables.
  --operations      Play a cluster's life: first start, growing, reassigning, restarting, shrinking, and one mistake.
  --canary on|off   Default: off, and with --impair or --operations drawn by the seed.
  --calm S          Pause between episodes. With 30, each outage must be an incident of its own.
  --restart-exporter  Restart the exporter during the first outage.
  --exporter DIR    Test this built checkout instead of the current one.
  --linger S        Wait up to S seconds at the end of a night for its alerts to resolve.
  --session-ms N    Default: 4000. Raise it on a slow machine.
  --judge DIR       Run only the judges, on nights that were saved earlier.
  --analyze DIR     Check the incidents that analyze finds in the logs of nights that were saved earlier.
  --quiet           Print neither the progress nor the timeline around a violation.

Exit code: 1 if a statement was violated, otherwise 2 if a night was aborted.

npm run trial -- nights --workloads [WORKLOAD[+WORKLOAD]...]... --out DIR [--minutes N] [--canary on|off]

Looks for false alarms on a healthy cluster of 3 nodes with default timeouts, by default Kafka 3.9.1. Each workload, by default all
six, runs for 10 minutes without the canary and again with it. Workloads that are joined by + run at the same time.

  saturation     Producers with acks=all use all the CPU of the machine.
  bursts         5 to 50 MB at once to one partition with acks=1, every few seconds.
  transactions   Transactions stay open for 2 s, 45 s and 13 minutes.
  reassignment   Replicas move at 200 kB/s, for four minutes at a time.
  restarts       The brokers restart one after another, without a turn.
  slow-link      The exporter's round trips take 150 to 800 ms. Needs root on Linux, and nftables.

npm run trial -- nights --logs --out DIR [--things N] [--minutes N]
npm run trial -- nights --compare DIR...

Checks analyze instead: causes overlapping faults and network cuts on 3 nodes without clients, and compares them with the server
failures that analyze finds in the logs. Needs root on Linux. The defaults are Kafka 3.9.1, 15 minutes, and sessions of 6000 ms.

  --things N        Number of faults in a night. Default: 20.
  --compare DIR     Run only the comparison, on nights that were saved earlier.

Exit code: 1 if analyze reported a failure wrongly, or one that did not happen.`

const EPISODE_FLAGS = ['episodes', 'impair', 'operations', 'calm', 'restart-exporter'] as const
const ORACLE_FLAGS = [...EPISODE_FLAGS, 'oracle', 'workloads', 'exporter', 'parallel', 'canary'] as const

const THIS_CHECKOUT = fileURLToPath(new URL('../..', import.meta.url))

function parseCommandLine(argv: readonly string[]) {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean' } as const
  return parseArgs({
    args: [...argv],
    allowPositionals: true,
    options: {
      out: text,
      kafka: text,
      kraft: flag,
      'separate-controllers': flag,
      seed: text,
      nights: text,
      things: text,
      minutes: text,
      'session-ms': text,
      compare: flag,
      logs: flag,
      // `--oracle` only names the default mode.
      oracle: flag,
      workloads: flag,
      impair: flag,
      operations: flag,
      canary: text,
      calm: text,
      'restart-exporter': flag,
      judge: flag,
      analyze: flag,
      parallel: text,
      episodes: text,
      exporter: text,
      linger: text,
      quiet: flag,
      help: flag,
    },
  })
}

type Flags = ReturnType<typeof parseCommandLine>['values']
type NumericFlag = 'seed' | 'nights' | 'things' | 'minutes' | 'session-ms' | 'parallel' | 'episodes' | 'linger' | 'calm'

/** Undefined if the flag is not given. */
function numberOf(flags: Flags, name: NumericFlag): number | undefined {
  const text = flags[name]
  if (text === undefined) return undefined
  if (!(Number(text) > 0)) throw new Error(`--${name} ${text}: must be a number above 0`)
  return Number(text)
}

function seedsOf(flags: Flags): number[] {
  const first = numberOf(flags, 'seed') ?? 1
  return Array.from({ length: Math.ceil(numberOf(flags, 'nights') ?? 1) }, (_, index) => first + index)
}

function workloadsOf(argument: string): Workload[] {
  return [...new Set(argument.split('+'))].map((name) => {
    const workload = WORKLOADS.find((known) => known === name)
    if (workload === undefined) throw new Error(`no workload ${name}: choose from ${WORKLOADS.join(', ')}`)
    return workload
  })
}

function refuse(flags: Flags, names: readonly (keyof Flags)[], reason: string): void {
  const misplaced = names.find((name) => flags[name] !== undefined)
  if (misplaced !== undefined) throw new Error(`--${misplaced} ${reason}`)
}

async function main(argv: readonly string[]): Promise<number> {
  const { values: flags, positionals } = parseCommandLine(argv)
  if (flags.help === true || argv.length === 0) {
    console.log(HELP)
    return 0
  }
  const isQuiet = flags.quiet === true
  if (positionals.length === 0) refuse(flags, ['judge', 'analyze', 'compare'], 'needs the directory of a night')
  if (flags.judge === true) return judgeNights(positionals, isQuiet)
  if (flags.analyze === true) return analyzeNights(positionals, flags.exporter ?? THIS_CHECKOUT)
  if (flags.compare === true) return compareNights(positionals, isQuiet)
  if (flags.out === undefined) throw new Error('--out DIR is missing')
  if (flags.logs !== true) return playWithOracle(flags, flags.out, plansOf(flags, positionals))

  refuse(flags, ORACLE_FLAGS, 'and --logs exclude each other')
  const kafka = flags.kafka ?? '3.9.1'
  const code = await reexecInObserver([kafka])
  if (code !== undefined) return code
  return compareNights([...positionals, ...(await playForAnalyze(flags, flags.out, kafka))], isQuiet)
}

function overridesOf(flags: Flags): Overrides {
  const { kafka, canary } = flags
  const combined = flags.kraft === true ? 'combined' : undefined
  const coordination = flags['separate-controllers'] === true ? 'separate' : combined
  if (canary !== undefined && !['on', 'off'].includes(canary)) throw new Error(`--canary ${canary}: must be on or off`)
  if (flags.operations === true) refuse(flags, ['impair'], 'and --operations exclude each other')
  const calmSeconds = numberOf(flags, 'calm')
  return {
    kafka,
    coordination,
    sessionMs: numberOf(flags, 'session-ms'),
    episodes: numberOf(flags, 'episodes'),
    impairs: flags.impair,
    operates: flags.operations,
    hasCanary: canary === undefined ? undefined : canary === 'on',
    calmMs: calmSeconds === undefined ? undefined : calmSeconds * 1_000,
    restartsExporter: flags['restart-exporter'],
  }
}

function plansOf(flags: Flags, positionals: readonly string[]): NightPlan[] {
  const overrides = overridesOf(flags)
  refuse(flags, ['things'], 'needs --logs')
  if (flags.workloads !== true) {
    refuse(flags, ['minutes'], 'needs --workloads or --logs')
    return seedsOf(flags).map((seed) => drawNight(seed, overrides))
  }
  refuse(flags, EPISODE_FLAGS, 'and --workloads exclude each other')
  const minutes = numberOf(flags, 'minutes') ?? 10
  const loads = (positionals.length > 0 ? positionals : WORKLOADS).map((names) => ({
    workloads: workloadsOf(names),
    minutes,
  }))
  const canaries = overrides.hasCanary === undefined ? [false, true] : [overrides.hasCanary]
  return seedsOf(flags).flatMap((seed) =>
    loads.flatMap((load) => canaries.map((hasCanary) => nightWithLoad(seed, load, { ...overrides, hasCanary }))),
  )
}

async function playWithOracle(flags: Flags, out: string, plans: readonly NightPlan[]): Promise<number> {
  if (plans.some(({ setup }) => setup.impairable !== undefined || hasWorkload(setup, 'slow-link'))) {
    const versions = plans.map(({ setup }) => setup.kafka)
    const code = await reexecInObserver([...new Set([CLIENT_VERSION, ...versions])])
    if (code !== undefined) return code
  }
  return playNights({
    out,
    plans,
    build: flags.exporter ?? THIS_CHECKOUT,
    parallel: Math.ceil(numberOf(flags, 'parallel') ?? 1),
    lingerMs: (numberOf(flags, 'linger') ?? 0) * 1_000,
    isQuiet: flags.quiet === true,
  })
}

/** Returns the directories of the nights. */
async function playForAnalyze(flags: Flags, out: string, kafka: string): Promise<string[]> {
  const separateControllers = flags['separate-controllers'] === true
  const directories: string[] = []
  for (const seed of seedsOf(flags)) {
    const directory = join(out, `${kafka}-${seed}`)
    mkdirSync(directory, { recursive: true })
    await playNight(
      {
        kafka,
        kraft: flags.kraft === true || separateControllers,
        separateControllers,
        seed,
        faults: numberOf(flags, 'things') ?? 20,
        minutes: numberOf(flags, 'minutes') ?? 15,
        sessionMs: numberOf(flags, 'session-ms') ?? 6000,
        directory,
      },
      (line) => console.log(`${new Date().toISOString().slice(11, 23)}  ${line}`),
    )
    directories.push(directory)
  }
  return directories
}

/** Prints one row for each night and each subset of its logs, and returns the exit code. */
async function compareNights(directories: readonly string[], isQuiet: boolean): Promise<number> {
  let isGood = true
  console.log(`${'night'.padEnd(16)}${'logs'.padEnd(20)}  lost  right  unknown  missed  wrong  invented`)
  for (const directory of directories) {
    const night = JSON.parse(readFileSync(join(directory, 'night.json'), 'utf8')) as Night
    const temporary = mkdtempSync(join(tmpdir(), 'kafka-ha-night-'))
    const half = halfOf(night, directory, temporary)
    for (const view of [...viewsOf(night, directory), half.view]) {
      const { lost, right, unknown, missed, wrong, invented, differences } = await compareNight(
        view === half.view ? half.night : night,
        view,
      )
      const cells = [lost, right, unknown, missed, wrong, invented]
      const widths = [4, 5, 7, 6, 5, 8]
      const row = cells.map((cell, index) => String(cell).padStart((widths[index] ?? 0) + 2)).join('')
      console.log(`${basename(directory).padEnd(16)}${view.name.padEnd(20)}${row}`)
      if (!isQuiet) for (const line of differences) console.log(`    ${line}`)
      isGood &&= wrong === 0 && invented === 0
    }
    rmSync(temporary, { recursive: true })
  }
  return isGood ? 0 : 1
}

exitWithNpm()
try {
  process.exit(await main(process.argv.slice(2)))
} catch (error) {
  console.error(`nights: ${error instanceof Error ? error.message : String(error)}`)
  process.exit(1)
}
