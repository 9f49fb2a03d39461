/** Invariant 12: all outputs agree on the state of a broker's process. No typed field has that state, so this reads texts. */
import { bounds } from '../bounds.ts'
import { isVoter, stepMs, type Cluster, type LifeEvent } from '../kafka/cluster.ts'
import { voterNumberOf } from '../operator.ts'
import type { Outputs } from '../outputs.ts'
import { storyTimeOf } from '../wire/addresses.ts'
import type { Moment, Objection } from './invariant.ts'
import { nameOf, serversIn } from './report.ts'

const starting = /(?:is|are|still|been) starting|(?:\(|: )starting\b/
/** The words for the errors of wire/logs.ts. */
const loggedCause = /cannot start|out of memory|lost\+found|\.lock|already in use|Acceptors/i
const crashLoop = /repeated failures/

const isFailedStart = ({ what }: LifeEvent): boolean => what === 'out-of-memory' || what === 'stray-directory'
const rowOf = ({ brokers }: Outputs, id: number): string | undefined => brokers.find((row) => row.id === id)?.text

/** The first clause that has these words and names the broker. */
function clauseAbout(id: number, words: RegExp, texts: readonly string[]): string | undefined {
  return texts
    .flatMap((text) => text.split(/[.;] |, and |\n/))
    .find((clause) => words.test(clause) && serversIn(clause).some((server) => nameOf(server) === `broker ${id}`))
}

function refusalsOf({ brokers }: Cluster, outputs: Outputs): readonly string[] {
  return brokers.flatMap(({ id }) => outputs.mayStop(`broker=${id}`).reasons.map(({ text }) => text))
}

function isInMaintenance(outputs: Outputs, id: number): boolean {
  const planned = outputs.status.turns.flatMap(({ servers }) => servers.filter((each) => each.isInMaintenance))
  const isInTurn = planned.some((server) => server.kind === 'broker' && server.id === String(id))
  return isInTurn || rowOf(outputs, id)?.includes('in maintenance') === true
}

/** Since when this exporter must know of a failed start that no successful one has followed. */
function knownToFailSince({ lifeEvents, watchedSince }: Cluster, id: number): number {
  const own = lifeEvents.filter(({ broker }) => broker === id)
  const sinceStart = own.slice(own.findLastIndex(({ what }) => what === 'started') + 1)
  const read = sinceStart.find((event) => isFailedStart(event) && !event.isMissed && event.at > watchedSince)
  return (read?.at ?? Infinity) + bounds.logLineMs
}

export function* failedStartHolds({ truth: { cluster, hiddenUntil }, outputs }: Moment): Iterable<Objection> {
  for (const { id } of cluster.brokers) {
    // A log explains a failure, but only a probe shows that there is one.
    const since = Math.max(knownToFailSince(cluster, id), hiddenUntil + bounds.silenceMs)
    const row = cluster.now < since ? undefined : rowOf(outputs, id)
    if (row === undefined) continue
    if (!row.includes('cannot start')) yield ['the status omits a failed start', `broker ${id}: ${row}`]
    if (isInMaintenance(outputs, id)) yield ['maintenance after a failed start', `broker ${id}: ${row}`]
    for (const { action, reason, kind, targets, text } of outputs.status.nextSteps) {
      const isAboutIt = (kind === 'broker' || isVoter(cluster, id)) && targets.map(voterNumberOf).includes(id)
      if (isAboutIt && action === 'wait' && reason === 'starting') yield ['a step waits for a failed start', text]
    }
    const said = {
      'the summary': [outputs.status.summary],
      'an alert': outputs.exporter.messages.filter(({ at }) => storyTimeOf(at) >= since).map(({ text }) => text),
      'may-stop': refusalsOf(cluster, outputs),
    }
    for (const [output, texts] of Object.entries(said)) {
      const clause = clauseAbout(id, starting, texts)
      if (clause !== undefined) yield [`${output} calls a failed start starting`, clause]
    }
  }
}

export function* responseEndsCause({ truth: { cluster, chronicle }, outputs }: Moment): Iterable<Objection> {
  const fatalLines = cluster.lifeEvents.filter((event) => isFailedStart(event) || event.what === 'second-process')
  for (const id of new Set(fatalLines.map(({ broker }) => broker))) {
    const seenUpAt = chronicle.seenUpAt(id)
    const isOutlived = ({ what, at }: LifeEvent): boolean =>
      seenUpAt > at + (what === 'second-process' ? bounds.logLineMs + bounds.shutdownMs : 0)
    const { summary, nextSteps } = outputs.status
    const texts = [`broker ${id} ${rowOf(outputs, id) ?? ''}`, summary, ...nextSteps.map(({ text }) => text)]
    const clause = clauseAbout(id, loggedCause, texts)
    if (clause === undefined) continue
    if (seenUpAt === cluster.now) yield ['an exit cause for a broker that responds', clause]
    else if (fatalLines.filter(({ broker }) => broker === id).every(isOutlived))
      yield ['an old line explains a later exit', clause]
  }
}

/**
 * Checks that a killed broker is not reported as maintenance. A kill after the handover, or of a process that was not
 * seen to run, is exempt: it cannot be distinguished from the stop before it.
 */
export function* killIsNoMaintenance({ truth: { cluster, chronicle }, outputs }: Moment): Iterable<Objection> {
  // A single broker hands nothing over, and a log without a signal may have lost that line, or omit INFO.
  if (cluster.brokers.length === 1) return
  for (const { id, process, since, wasKilled, hasHandedOver } of cluster.brokers) {
    const isKilled = process === 'down' && wasKilled && !hasHandedOver && chronicle.seenUpAt(id) >= since - stepMs
    if (isKilled && isInMaintenance(outputs, id)) yield ['a kill is maintenance', `broker ${id}: ${rowOf(outputs, id)}`]
  }
}

/** After a failed start the steps stay the same through a supervisor's attempts, and warn against a second process. */
export function* noSecondProcess({ truth: { cluster, neverListed }, outputs }: Moment): Iterable<Objection> {
  // With ZooKeeper the log line has no broker id, so a local file may belong to any unresponsive broker, and to one
  // that the exporter has never seen.
  const isAmbiguous =
    cluster.setup.mode === 'zookeeper' &&
    (neverListed.size > 0 || outputs.brokers.filter(({ state }) => state === 'down').length > 1)
  if (cluster.setup.followsLogs !== true || isAmbiguous) return
  for (const { id, process, since } of cluster.brokers) {
    const line = cluster.lifeEvents.findLast(({ broker }) => broker === id)
    const isLogged = line?.what === 'starting' && line.at === since && !line.isMissed && since > cluster.watchedSince
    if (process !== 'starting' || !isLogged || cluster.now < since + bounds.logLineMs) continue
    const hasFailed = rowOf(outputs, id)?.includes('cannot start') === true
    for (const { action, kind, targets, text } of outputs.status.nextSteps) {
      const startsIt = action === 'start' && kind === 'broker' && targets.map(voterNumberOf).includes(id)
      const warns = hasFailed && /unless \w+ process/.test(text)
      if (startsIt && !warns) yield ['a step starts a broker that is starting', text]
    }
  }
}

export function* startEndsCrashLoop({ truth: { cluster, chronicle }, outputs }: Moment): Iterable<Objection> {
  for (const { id } of cluster.brokers) {
    const failed = cluster.lifeEvents.filter((event) => event.broker === id && isFailedStart(event))
    if (chronicle.seenUpAt(id) < cluster.now || failed.length === 0) continue
    // A running broker can also run out of memory, so a successful start does not disprove that crash loop.
    if (failed.some(({ what }) => what === 'out-of-memory')) continue
    const faults = chronicle.injections.filter(({ servers }) => servers.includes(`broker ${id}`))
    if (faults.some(({ type }) => type !== 'stop' && type !== 'failed start')) continue
    const clause = clauseAbout(id, crashLoop, refusalsOf(cluster, outputs))
    if (clause !== undefined) yield ['failed starts alone leave a crash loop', clause]
  }
}
