/** Compares the outages that `analyze` finds in a random night's logs with the faults that the night caused. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { run } from '../exporter/analyze.ts'
import { lossesOf, type Night, type TrueLoss } from './truth.ts'

/** The part of `analyze --format=json` that is compared. */
interface Analysis {
  readonly incidents: readonly {
    /**
     * If true, the exact time of the failure is unknown, and `from` is the server's last log line. The server failed
     * between that line and its next start.
     */
    readonly isFromLastLine: boolean
    readonly losses: readonly {
      readonly role: string
      readonly id: number | null
      readonly name: string
      readonly how: string
      readonly from: string
      readonly backAt: string | null
    }[]
  }[]
}

export interface Comparison {
  /**
   * The number of server failures that really happened. Failures that no other server could have noticed are left out.
   */
  readonly lost: number
  readonly right: number
  /** Server failures that `analyze` reported without a cause. */
  readonly unknown: number
  readonly missed: number
  /** Server failures that `analyze` reported with a wrong cause or a wrong recovery time. */
  readonly wrong: number
  /** Server failures that `analyze` reported but that did not happen. */
  readonly invented: number
  readonly differences: readonly string[]
}

/**
 * A fault must appear in the logs within the session timeout plus this time. The extra time is needed because ZooKeeper
 * rounds session expiry up to its next tick.
 */
const noticedMs = 8000
/** Tolerance for imprecise log timestamps: a reported time may be this much earlier than the real event. */
const earlyMs = 1500
/** The allowed time between a broker's fatal error and the exit of its process. */
const shutdownMs = 20_000
/** The allowed time between a repair and the log line about the recovery. Servers reconnect with exponential backoff. */
const returnMs = 45_000

const hows = {
  stop: ['stop'],
  kill: ['crash'],
  pause: ['frozen', 'silent'],
  cut: ['cut', 'silent'],
} as const

/**
 * A subset of a night's logs to run `analyze` on. `covers` selects the processes whose failures these logs can show.
 */
export interface View {
  readonly name: string
  readonly files: readonly string[]
  readonly covers: (process: string) => boolean
  /**
   * True if the subset has the log of every process. `analyze` must then report the start and the end of each failure.
   */
  readonly hasAllLogs: boolean
}

/**
 * The log subsets to test:
 * - all logs
 * - the logs of the node with the least downtime
 * - the brokers' logs
 * - the exporter's log
 */
export function viewsOf(night: Night, directory: string): View[] {
  const awayOf = (id: number): number =>
    lossesOf(night)
      .filter(({ process }) => process.endsWith(String(id)))
      .reduce((sum, { from, upAt }) => sum + Math.min(upAt, night.until) - from, 0)
  const [survivor = 1] = [1, 2, 3].sort((a, b) => awayOf(a) - awayOf(b))
  const servers = readdirSync(directory).filter((name) => /^[a-z]+\d$/.test(name))
  const view = (name: string, isIn: (server: string) => boolean, covers: View['covers'] = () => true): View => ({
    name,
    files: servers.filter(isIn).map((server) => join(directory, server)),
    covers,
    hasAllLogs: name === 'all',
  })
  const exporter = join(directory, 'exporter.log.gz')
  const isBroker = (name: string): boolean => name.startsWith('kafka')
  return [
    view('all', () => true),
    view(`of node ${survivor}`, (name) => name.endsWith(String(survivor))),
    ...(servers.every(isBroker) ? [] : [view('of the brokers', isBroker, isBroker)]),
    ...(existsSync(exporter)
      ? [
          { ...view("the exporter's", () => false), files: [exporter] },
          {
            ...view('all and exporter', () => true),
            files: [...servers.map((name) => join(directory, name)), exporter],
          },
        ]
      : []),
  ]
}

/** All logs, but truncated in the middle of the night, while faults are still in progress. */
export function halfOf(night: Night, directory: string, into: string): { night: Night; view: View } {
  const until = night.acts[Math.floor(night.acts.length / 2)]?.[0] ?? night.until
  const end = new Date(until * 1000).toISOString().slice(0, 23).replace('T', ' ').replace('.', ',')
  const servers = readdirSync(directory).filter((name) => /^[a-z]+\d$/.test(name))
  for (const server of servers) {
    mkdirSync(join(into, server), { recursive: true })
    for (const name of readdirSync(join(directory, server))) {
      const lines = gunzipSync(readFileSync(join(directory, server, name)))
        .toString()
        .split('\n')
      const after = lines.findIndex((line) => /^\[\d{4}-/.test(line) && line.slice(1, 24) > end)
      if (after !== 0)
        writeFileSync(
          join(into, server, name.replace('.gz', '')),
          lines.slice(0, after < 0 ? undefined : after).join('\n'),
        )
    }
  }
  const files = servers.map((server) => join(into, server))
  return {
    night: { ...night, until, acts: night.acts.filter(([at]) => at < until) },
    view: { name: 'all, halfway', files, covers: () => true, hasAllLogs: true },
  }
}

/** Runs `analyze` on the files, and compares its result with the faults and repairs that really happened. */
export async function compareNight(night: Night, { files, ...view }: Omit<View, 'name'>): Promise<Comparison> {
  const argv = ['--format=json', '--time-zone=UTC', ...files]
  const { code, out, err } = await run(argv)
  if (code !== 0) throw new Error(`analyze exited with ${code}: ${err}`)
  return compare(night, JSON.parse(out) as Analysis, view)
}

interface ReportedLoss {
  readonly process: string
  readonly how: string
  readonly from: number
  readonly isAfter: boolean
  readonly backAt: number | undefined
}

function compare(
  night: Night,
  { incidents }: Analysis,
  { covers, hasAllLogs }: Pick<View, 'covers' | 'hasAllLogs'>,
): Comparison {
  const all = lossesOf(night)
  const done = all.filter((loss) => covers(loss.process))
  const reported = incidents.flatMap(({ losses, isFromLastLine }) =>
    losses.map((loss): ReportedLoss => ({
      process: processOf(loss),
      how: loss.how,
      from: Date.parse(loss.from),
      isAfter: isFromLastLine,
      backAt: loss.backAt === null ? undefined : Date.parse(loss.backAt),
    })),
  )
  const used = new Set<ReportedLoss>()
  const counts = { right: 0, unknown: 0, missed: 0, wrong: 0 }
  const differences: string[] = []
  let unseen = 0
  const differs = (at: number, text: string): void => void differences.push(`${timeOf(at)}  ${text}`)
  for (const loss of done) {
    const from = loss.from * 1000
    const what = `${loss.causes.join(', ')} ${loss.process} until ${timeOf(loss.upAt * 1000)}`
    // Other servers may first notice a crash when its session expires, even if the process was restarted immediately.
    const hasEnded = loss.causes.some((cause) => cause === 'stop' || cause === 'kill')
    const repaired = (hasEnded ? loss.upAt : loss.repairedAt) * 1000 + earlyMs
    // The start time of a failure is checked strictly only if the logs can show it. That time comes from other servers'
    // logs.
    const isMissed = couldBeNoticed(loss, all, night)
    const latest =
      hasAllLogs && isMissed ? Math.min(repaired, from + noticedMs + night.sessionMs) : loss.upAt * 1000 + earlyMs
    const earliest = from - (loss.hasCrashed ? shutdownMs : earlyMs + night.sessionMs / 3)
    const isThen = (candidate: ReportedLoss): boolean =>
      !used.has(candidate) &&
      candidate.from <= latest &&
      (candidate.isAfter
        ? candidate.backAt === undefined || candidate.backAt > loss.repairedAt * 1000
        : candidate.from >= earliest)
    const found =
      reported.find((candidate) => candidate.process === loss.process && isThen(candidate)) ??
      // Without the broker's own log, `analyze` can report only that a session expired, not which broker owned it.
      (loss.process.startsWith('kafka')
        ? reported.find((candidate) => candidate.process.startsWith('session') && isThen(candidate))
        : undefined)
    if (found === undefined && !isMissed) {
      unseen++
      continue
    }
    if (found === undefined) {
      counts.missed++
      differs(from, `missed: ${what}`)
      continue
    }
    used.add(found)
    const next = all.find((later) => later.process === loss.process && later.from > loss.from)
    const fault = faultOf(found, loss, hasAllLogs ? Math.min(next?.from ?? night.until, night.until) : 0)
    if (fault !== undefined) {
      counts.wrong++
      differs(from, `wrong: ${what}: reported ${found.how}, ${fault}`)
    } else if (found.how === 'unknown' || found.process !== loss.process) {
      counts.unknown++
      differs(from, `unknown: ${what}`)
    } else counts.right++
  }
  const invented = reported.filter(
    (candidate) =>
      !used.has(candidate) &&
      covers(candidate.process) &&
      !wasLeftAlone(candidate, all) &&
      !wasOfBroker(candidate, all),
  )
  for (const { process, how, from, backAt } of invented) {
    differs(from, `invented: ${process} ${how} until ${backAt === undefined ? 'the end' : timeOf(backAt)}`)
  }
  return { lost: done.length - unseen, ...counts, invented: invented.length, differences: differences.sort() }
}

const processOf = ({ role, id, name }: { role: string; id: number | null; name: string }): string => {
  // Some servers appear in the logs only by address. Node 2 of the testbed has 10.77.0.2.
  const node = name.replace(/:\d+$/, '').at(-1) ?? ''
  if (role === 'zookeeper') return `zk${id ?? node}`
  if (role === 'node' && id === null) return `controller${node}`
  if (role === 'client') return `session ${name}`
  // The testbed's separate controllers are members 101 to 103.
  return id !== null && id > 100 ? `controller${id - 100}` : `kafka${id ?? ` ${name}`}`
}

/**
 * Describes what `analyze` got wrong about a server failure. Returns undefined if the cause and the recovery time are
 * each either correct or not stated.
 */
function faultOf({ process, how, backAt }: ReportedLoss, loss: TrueLoss, until: number): string | undefined {
  const { causes, repairedAt, upAt } = loss
  // ZooKeeper logs nothing on shutdown, so a stop and a kill look the same.
  const right = causes.flatMap((cause): string[] =>
    process.startsWith('zk') && (cause === 'stop' || cause === 'kill') ? ['ended'] : [...hows[cause]],
  )
  if (how !== 'unknown' && !right.includes(how)) return 'another cause'
  if (backAt === undefined) return until - upAt > returnMs / 1000 ? 'without its recovery' : undefined
  if (backAt < repairedAt * 1000 - earlyMs) return `and back too early, ${timeOf(backAt)}`
  return backAt > upAt * 1000 + returnMs ? `and back too late, ${timeOf(backAt)}` : undefined
}

/**
 * Whether the logs can show this server failure. A restart appears in the process's own log. Any other failure appears
 * only if another node was running for long enough to notice it.
 */
function couldBeNoticed(
  { process, from, repairedAt, upAt, causes }: TrueLoss,
  all: readonly TrueLoss[],
  night: Night,
): boolean {
  if (upAt < Infinity && causes.some((cause) => cause === 'stop' || cause === 'kill')) return true
  const missedMs = night.sessionMs + noticedMs / 2
  return [1, 2, 3].some((id) => {
    if (process.endsWith(String(id))) return false
    const away = all.filter((loss) => loss.process.endsWith(String(id)) && loss.upAt > from && loss.from < repairedAt)
    let there = from
    for (const loss of away) {
      if ((loss.from - there) * 1000 >= missedMs) return true
      there = Math.max(there, loss.upAt)
    }
    return (repairedAt - there) * 1000 >= missedMs
  })
}

/** Whether an expired session belongs to a broker that was down at that time. */
const wasOfBroker = ({ process, from }: ReportedLoss, done: readonly TrueLoss[]): boolean =>
  process.startsWith('session') &&
  done.some((loss) => loss.process.startsWith('kafka') && loss.from * 1000 <= from && from <= loss.upAt * 1000)

/**
 * Whether both other nodes were down or cut off from the network. The remaining node then has no peer to reach, so
 * `analyze` may report it as cut off too.
 */
function wasLeftAlone({ process, how, from }: ReportedLoss, done: readonly TrueLoss[]): boolean {
  if (how !== 'cut' && how !== 'silent') return false
  const others = done
    .filter((loss) => loss.from * 1000 <= from + earlyMs && loss.upAt * 1000 >= from - noticedMs)
    .filter((loss) => process.startsWith('zk') === loss.process.startsWith('zk'))
    .filter((loss) => loss.process.at(-1) !== process.at(-1))
  return (
    new Set(others.map((loss) => loss.process.at(-1))).size === 2 && others.some(({ causes }) => causes.includes('cut'))
  )
}

const timeOf = (at: number): string => (Number.isFinite(at) ? new Date(at).toISOString().slice(11, 21) : 'the end')
