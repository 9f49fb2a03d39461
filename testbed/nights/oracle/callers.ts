/**
 * Simulates users of `may-stop`. Each one asks, stops its servers after a yes, and then watches the Kafka clients for
 * errors.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { hasManyLoopbackHosts } from '../../servers/layout.ts'
import { eventsOf, isHealthy, workingStreams } from './history.ts'
import { isHarmless, showsWayForward } from './judges/no.ts'
import { handoverMs, harmedStreams } from './run/stops.ts'
import {
  isBroker,
  TURN_SECONDS,
  votersOf,
  type AskMove,
  type Process,
  type Target,
  type TwoCallersMove,
} from './plan.ts'
import type { Answer, Question } from './record.ts'
import type { Site } from './site.ts'
import { within } from './waiting.ts'

const ASK_EVERY_MS = 700
const TURN = `turn=${TURN_SECONDS}s`
/** How long to wait after a fault before calling `may-stop`: the exporter's promised detection time plus one second. */
const NOTICE_MS = { impairment: 11_000, pause: 6_000, other: 2_000 }
/**
 * How long to keep repeating a refused request after the recovery. Longer than any of the exporter's poll intervals
 * just after a change in the cluster.
 */
const RECHECK_MS = 20_000
/**
 * The only `may-stop` reasons that a caller accepts. For these, the oracle can work out which partitions may fail.
 * Accepting a reason such as `unproven-quorum` would permit any failure, and leave nothing to check.
 */
const BOUNDED_REASONS = ['single-replica', 'strict-min-isr', 'only-copy']
/** Reasons that waiting cannot remove. */
const PERMANENT_REASONS = ['single-replica', 'strict-min-isr']

export async function askAndStop(site: Site, move: AskMove): Promise<void> {
  const { processes } = move.target
  const question = await ask(site, move.target, move)
  if (question?.answer !== 'yes') return
  const accepted = acceptedIn(question)
  await stopAndWatch(site, processes, accepted)
  if (move.replacesDisk && !accepted.includes('only-copy'))
    for (const broker of processes.filter(isBroker)) site.servers.emptyDisk(broker, 'allowed')
  if (move.restarts) await site.servers.bringBack(processes, 'operator')
}

export async function twoCallers(site: Site, { first, restartsFirst, second }: TwoCallersMove): Promise<void> {
  const { record, servers } = site
  const firstAnswer = await ask(site, first, { accepts: true, retryForMs: 3_000 })
  if (firstAnswer?.answer !== 'yes') return
  if (restartsFirst.length > 0) {
    await stopAndWatch(site, restartsFirst, acceptedIn(firstAnswer))
    await servers.bringBack(restartsFirst, 'operator')
    await within(10_000, (now) => isHealthy(record, now))
  }
  const reserved = first.processes.filter((process) => !restartsFirst.includes(process))
  const other = await ask(site, second, { accepts: true, retryForMs: 2_000 }, reserved)
  if (other?.answer === 'yes')
    await stopAndWatch(site, [...reserved, ...second.processes], [...acceptedIn(firstAnswer), ...acceptedIn(other)])
  else await stopAndWatch(site, reserved, acceptedIn(firstAnswer))
}

function acceptedIn({ reasons }: Answer): string[] {
  return reasons.filter(({ isAccepted }) => isAccepted).map(({ reason }) => reason)
}

/**
 * Calls `may-stop` until it says yes or the caller stops waiting. Returns undefined without calling if the target is
 * still starting, or if no query can identify the target.
 */
async function ask(
  site: Site,
  target: Target,
  { accepts, retryForMs }: Pick<AskMove, 'accepts' | 'retryForMs'>,
  reserved: readonly Process[] = [],
): Promise<Question | undefined> {
  const { record, servers, exporter } = site
  const { processes } = target
  const query = queryOf(site, target)
  if (query === undefined || processes.some((process) => servers.stateOf(process) === 'starting')) return undefined
  await letFaultsShow(site)
  const firstAskedAt = Date.now()
  const post = (accepted: readonly string[]): Promise<Answer> =>
    exporter.mayStop('POST', [query, TURN, ...accepted.map((reason) => `accept=${reason}`)].join('&'))
  for (;;) {
    let answer = await post([])
    const acceptable = BOUNDED_REASONS.filter((bounded) => answer.reasons.some(({ reason }) => reason === bounded))
    if (answer.answer !== 'yes' && accepts && acceptable.length > 0) answer = await post(acceptable)
    const isFinal = answer.reasons.some(({ reason, isAccepted }) => !isAccepted && PERMANENT_REASONS.includes(reason))
    if (answer.answer === 'yes' || isFinal || Date.now() - firstAskedAt >= retryForMs) {
      const question: Question = {
        kind: 'question',
        purpose: 'stop',
        query,
        processes,
        firstAskedAt,
        reserved,
        ...answer,
      }
      record.add(question)
      return question
    }
    await sleep(ASK_EVERY_MS)
  }
}

/** The query string for a target. Undefined for a host target if all nodes share one host. */
function queryOf({ cluster }: Site, { names }: Target): string | undefined {
  if (!hasManyLoopbackHosts && names.some(([kind]) => kind === 'host')) return undefined
  const parts = names.map(([kind, value]) => {
    if (kind === 'host') return `host=${cluster.brokers[Number(value) - 1]?.host ?? ''}`
    const server = cluster.zookeepers[Number(value) - 1]
    // ZooKeeper's default whitelist hides a server's id, so the operator always gives the address.
    return kind.startsWith('zookeeper') ? `zookeeper=${server?.host ?? ''}:${server?.port ?? 0}` : `${kind}=${value}`
  })
  return parts.join('&')
}

/**
 * Waits until the exporter's detection time for the last fault has passed. The wait also keeps client errors from that
 * fault from being blamed on the next stop.
 */
export async function letFaultsShow({ record }: Site): Promise<void> {
  const shownAt = record.events.flatMap((event) => {
    if (event.kind === 'min-isr') return [event.at + NOTICE_MS.other]
    if (event.kind === 'impairment' && event.isActive) return [event.at + NOTICE_MS.impairment]
    if (event.kind !== 'act' || event.cause !== 'fault' || ['start', 'up'].includes(event.verb)) return []
    return [event.at + (event.verb === 'pause' ? NOTICE_MS.pause : NOTICE_MS.other)]
  })
  await sleep(Math.max(0, Math.max(0, ...shownAt) - Date.now()))
}

async function stopAndWatch(site: Site, processes: readonly Process[], accepted: readonly string[]): Promise<void> {
  const { record, servers } = site
  const { setup } = record.plan
  const signalledAt = Date.now()
  await servers.stop(processes, 'allowed')
  const stop = { processes, accepted, signalledAt, exitedAt: Date.now() }
  // After stopping a voter, wait before checking the clients. If the stop broke the quorum, clients fail only later,
  // when the brokers lose their sessions.
  const isVoterAlone = processes.some((process) => !isBroker(process) && votersOf(setup).includes(process))
  if (isVoterAlone && workingStreams(record, signalledAt).length > 0) await sleep(setup.sessionMs / 2)
  await within(handoverMs(setup), (now) => harmedStreams(record, stop, now).length === 0)
  record.add({ kind: 'allowed-stop', ...stop })
}

/**
 * After the recovery, repeats the `may-stop` requests that were refused since `from`. A request for several servers is
 * repeated only if they can safely stop together.
 */
export async function recheckRefusals(site: Site, from: number): Promise<void> {
  const { record } = site
  const questions = eventsOf(record, 'question', from)
  const refused = questions.filter(
    ({ answer, processes }) =>
      answer !== 'yes' && (processes.length === 1 || isHarmless(record, processes, Date.now())),
  )
  for (const question of new Map(refused.map((question) => [question.query, question])).values())
    await recheck(site, question)
}

async function recheck({ record, exporter }: Site, { query, processes }: Question): Promise<void> {
  const firstAskedAt = Date.now()
  let answer = await exporter.mayStop('GET', query)
  // Retry with POST, because only a request for a turn makes the exporter re-read the configs. The turn is so short
  // that it expires before the next request.
  while (!showsWayForward(answer) && Date.now() - firstAskedAt < RECHECK_MS) {
    answer = await exporter.mayStop('POST', `${query}&turn=500ms`)
    await sleep(ASK_EVERY_MS)
    // An earlier turn may still be held, because the exporter can miss a restart that takes only a second or two.
    // Release that turn, as its holder would.
    if (answer.reasons.some(({ reason }) => reason === 'turn'))
      for (const taken of eventsOf(record, 'question').filter((question) => question.answer === 'yes'))
        await exporter.releaseTurn(taken.query)
  }
  record.add({ kind: 'question', purpose: 'recheck', query, processes, firstAskedAt, reserved: [], ...answer })
}
