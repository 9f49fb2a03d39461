/** The command line of `npm run trial -- drill`, and the default Kafka version and session timeout of each scenario. */
import { parseArgs } from 'node:util'
import { DEFAULT_VERSIONS } from '../servers/distribution.ts'
import type { Mode } from '../types.ts'
import type { Kind } from './cluster.ts'
import { hasOutage, type Scenario } from './scenario.ts'

const DEGRADED_MATRIX: readonly string[] = ['2.6.0', '3.9.1', DEFAULT_VERSIONS.kraft]
const CANARIES: Readonly<Record<string, readonly boolean[]>> = { off: [false], on: [true], both: [false, true] }

export const HELP = `npm run trial -- drill [options] SCENARIO... | all | degraded

Breaks a real cluster as a scenario describes, and checks every scrape of the exporter against Kafka's own metadata.

  --kafka VERSION          Kafka version; can be repeated. Default: 2.6.0, with KRaft ${DEFAULT_VERSIONS.kraft}.
                           "all" runs the ZooKeeper scenarios on 2.6.0 and 3.9.1.
                           "degraded" runs the scenarios of brokers that answer and do not work,
                           on ${DEGRADED_MATRIX.join(', ')}, with and without the canary.
  --canary off|on|both     Whether the exporter runs its canary in those scenarios. Default: off; with "degraded" both.
  --kraft                  Use KRaft instead of ZooKeeper. Kafka 4 always does.
  --session-timeout MS     zookeeper.session.timeout.ms. Default: 18000 on Kafka 2.x; on later versions 6000,
                           or 12000 if the scenario cuts the network.
                           With KRaft: broker.session.timeout.ms. Default: 9000.
  --whitelist all|default  Four-letter words that ZooKeeper allows. Default: ZooKeeper's own, which is only srvr,
                           unless the scenario is about another word.
  --minutes N              Duration of the scenario CALM. Default: 10.
  --json FILE              Write a JSON report, updated after each drill.
  --list                   List the scenarios.
  --help                   Show this text.

Exit code: 0 if every check passed, 1 if a check failed or a drill could not run, 2 for wrong usage.`

const MATRIX: readonly string[] = ['2.6.0', '3.9.1']
/** Kafka's default `broker.session.timeout.ms`. */
const KRAFT_SESSION_MS = 9_000

export class UsageError extends Error {}

export interface Options {
  readonly mode: 'run' | 'list' | 'help'
  readonly scenarios: readonly Scenario[]
  /** The requested Kafka versions. Empty: each scenario uses its default. */
  readonly kafka: readonly string[]
  /** `all` was given: run every scenario on every version of `MATRIX`. */
  readonly isMatrix: boolean
  /** One run of each scenario with an outage for each entry: with the canary or without. */
  readonly canaries: readonly boolean[]
  readonly sessionTimeoutMs: number | undefined
  readonly json: string | undefined
  readonly whitelist: Kind['whitelist']
  readonly calmMs: number
  readonly withKraft: boolean
}

function parse(argv: readonly string[]) {
  try {
    return parseArgs({
      args: [...argv],
      allowPositionals: true,
      options: {
        kafka: { type: 'string', multiple: true, default: [] },
        'session-timeout': { type: 'string' },
        canary: { type: 'string' },
        json: { type: 'string' },
        whitelist: { type: 'string', default: 'default' },
        minutes: { type: 'string', default: '10' },
        kraft: { type: 'boolean', default: false },
        list: { type: 'boolean' },
        help: { type: 'boolean', short: 'h' },
      },
    })
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error))
  }
}

export function parseOptions(argv: readonly string[], all: readonly Scenario[]): Options {
  const { values, positionals } = parse(argv)
  const mode = values.help === true ? 'help' : values.list === true ? 'list' : 'run'
  if (mode === 'run' && positionals.length === 0) throw new UsageError('name a scenario; --list shows them')
  const { whitelist, kafka, json, minutes, kraft } = values
  if (whitelist !== 'all' && whitelist !== 'default')
    throw new UsageError(`--whitelist ${whitelist}: must be all or default`)
  const timeout = values['session-timeout']
  const isMatrix = positionals[0] === 'all'
  const isDegraded = positionals[0] === 'degraded'
  const canaries = CANARIES[values.canary ?? (isDegraded ? 'both' : 'off')]
  if (canaries === undefined) throw new UsageError(`--canary ${values.canary ?? ''}: must be off, on or both`)
  const named = (name: string): Scenario => {
    const found = all.find((scenario) => scenario.name.toLowerCase() === name.toLowerCase())
    if (found === undefined) throw new UsageError(`unknown scenario ${name}; --list shows them`)
    return found
  }
  return {
    mode,
    scenarios: isMatrix ? all : isDegraded ? all.filter(hasOutage) : positionals.map(named),
    kafka:
      isDegraded && kafka.length === 0
        ? DEGRADED_MATRIX.filter((version) => !kraft || !version.startsWith('2.'))
        : kafka,
    canaries,
    isMatrix,
    sessionTimeoutMs: timeout === undefined ? undefined : above0('session-timeout', timeout),
    json,
    whitelist,
    calmMs: above0('minutes', minutes) * 60_000,
    withKraft: kraft,
  }
}

function above0(flag: string, text: string): number {
  const value = Number(text)
  if (!(value > 0 && value <= 86_400_000)) throw new UsageError(`--${flag} ${text}: must be a number above 0`)
  return value
}

/** The versions given with `--kafka`. Without it: the default KRaft version, or 2.6.0 with ZooKeeper; `all` adds 3.9.1. */
export function versionsFor({ mode }: Scenario, { kafka, isMatrix, withKraft }: Options): readonly string[] {
  if (kafka.length > 0) return kafka
  if (mode === 'kraft' || withKraft) return [DEFAULT_VERSIONS.kraft]
  return isMatrix ? MATRIX : MATRIX.slice(0, 1)
}

/** Kafka 2.x keeps the 18 s of the reference test. Later versions use a shorter timeout, which saves minutes. */
export function sessionTimeoutOf(scenario: Scenario, kafka: string, given: number | undefined, mode: Mode): number {
  if (mode === 'kraft') return given ?? scenario.sessionTimeoutMs ?? KRAFT_SESSION_MS
  // A broker whose ZooKeeper server is cut off reconnects only after two thirds of the session timeout. With 6 s a healthy
  // broker sometimes loses its session, and Kafka fails over to the unreachable broker.
  const short = scenario.plan === 'namespaces' ? 12_000 : 6_000
  return given ?? scenario.sessionTimeoutMs ?? (kafka.startsWith('2.') ? 18_000 : short)
}
