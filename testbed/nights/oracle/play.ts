/** Plays a night on a real cluster, and keeps its record and its logs. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { keepLogs } from '../play.ts'
import { letFaultsShow, recheckRefusals } from './callers.ts'
import { eventsOf, failingStreams, isHealthy, latest } from './history.ts'
import { readIncidents } from './incidents.ts'
import { REPORT_DEADLINE_MS, unreportedLosses } from './judges/data-loss.ts'
import { END_DEADLINE_MS } from './judges/incidents.ts'
import { playMove } from './moves.ts'
import { startObservers } from './observers.ts'
import { brokerProcess, hasOperations, type Episode, type NightPlan } from './plan.ts'
import { describeMessages, describeTruth } from './reading.ts'
import { Recorder, type Event, type NightRecord } from './record.ts'
import { recover } from './recovery.ts'
import { createTopics, openSite, type Place, type Prepared, type Site } from './site.ts'
import { messageOf, within } from './waiting.ts'
import { playWorkloads } from './workloads.ts'

const READY_DEADLINE_MS = 90_000
/** An alert resolves up to 2 minutes after its fault. */
const RESOLVE_DEADLINE_MS = 150_000

export interface PlayOptions extends Place {
  readonly prepared: Prepared
  /** How long the night may idle at its end, so that firing alerts can resolve. */
  readonly lingerMs?: number | undefined
  readonly onEvent?: ((event: Event) => void) | undefined
}

/** If the cluster or the test machine breaks, the error is stored in the record's `failure`. */
export async function playOracleNight(plan: NightPlan, options: PlayOptions): Promise<NightRecord> {
  const { directory, prepared, lingerMs = 0, onEvent = () => undefined } = options
  const record = new Recorder(plan, onEvent)
  const undos: (() => void | Promise<void>)[] = []
  mkdirSync(directory, { recursive: true })
  // Remove the files of an earlier run of this seed.
  for (const name of ['state.json', 'exporter.log', 'incidents.json', 'reports'])
    rmSync(join(directory, name), { force: true, recursive: true })
  try {
    const site = await openSite(record, prepared, options, (undo) => undos.push(undo))
    undos.push(() => keepLogs(site.cluster, directory), startObservers(site))
    await (hasOperations(plan.setup) ? beginEmpty(site) : begin(site))
    for (const episode of plan.episodes) await playEpisode(site, episode)
    if (plan.setup.load !== undefined) await playWorkloads(site, plan.setup.load, prepared)
    requireProcesses(site)
    await within(lingerMs, () => !hasFiringAlerts(record), 1_000)
    await keepIncidents(site, directory)
    record.note('the night is over')
  } catch (error) {
    record.failure = messageOf(error)
  }
  const { events, attempts, consumed, failure } = record
  const kept: NightRecord = structuredClone({ plan, events, attempts, consumed, failure })
  writeFileSync(join(directory, 'record.json'), `${JSON.stringify(kept)}\n`)
  for (const undo of undos.reverse()) await undo()
  writeFileSync(join(directory, 'messages.md'), describeMessages(kept))
  writeFileSync(join(directory, 'truth.md'), describeTruth(kept))
  return kept
}

/**
 * Begins a night with operations, with only its first brokers. The first episode adds the other brokers, the topics and
 * the clients, while the exporter watches.
 */
async function beginEmpty({ record, servers, exporter }: Site): Promise<void> {
  const { brokers, firstBrokers = [] } = record.plan.setup
  for (const { id } of brokers) if (!firstBrokers.includes(id)) servers.markAbsent(brokerProcess(id))
  await exporter.start()
}

async function begin(site: Site): Promise<void> {
  const { record, cluster, client, exporter } = site
  await createTopics(cluster, record.plan.setup)
  await client.startProducers()
  if (record.plan.setup.load === undefined) await client.startGroup()
  const isReady = (now: number): boolean => {
    requireProcesses(site)
    return isHealthy(record, now) && failingStreams(record, now).length === 0
  }
  if (!(await within(READY_DEADLINE_MS, isReady))) throw new Error('the clients did not work on the new cluster')
  await exporter.start()
  const hasSeenCluster = async (): Promise<boolean> => Object.keys((await exporter.scrape()).highWatermarks).length > 0
  if (!(await within(READY_DEADLINE_MS, hasSeenCluster, 300))) throw new Error('the exporter did not read the cluster')
  const hasCanaryTopic = (now: number): boolean => Object.keys(latest(record, 'view', now)?.canary ?? {}).length > 0
  if (record.plan.setup.hasCanary === true && !(await within(READY_DEADLINE_MS, hasCanaryTopic)))
    throw new Error("the exporter did not create the canary's topic")
  // Give the exporter's other sources time for their first poll.
  await sleep(1_000)
}

/**
 * Waits until the critical alerts of the last episode have resolved, and its quiet minute is over. Until then `may-stop`
 * refuses most stops, which would leave the oracle no yes to judge.
 */
async function letAlertsResolve({ exporter }: Site): Promise<void> {
  const haveResolved = async (): Promise<boolean> => {
    // Ask about two brokers, because the one at fault need not wait.
    const answers = await Promise.all([1, 2].map((id) => exporter.mayStop('GET', `broker=${id}`)))
    return ![await exporter.status(), ...answers].some(({ text }) => /still firing|quiet minute/.test(text))
  }
  await within(RESOLVE_DEADLINE_MS, haveResolved, 1_000)
}

async function playEpisode(site: Site, { name, moves }: Episode): Promise<void> {
  const { record, client } = site
  if (moves.some((move) => move.do === 'ask' || move.do === 'two-callers')) await letAlertsResolve(site)
  const from = Date.now()
  record.add({ kind: 'episode', name })
  for (const move of moves) {
    await playMove(site, move)
    requireProcesses(site)
  }
  await letFaultsShow(site)
  await recover(site)
  const startedAt = Date.now()
  record.add({ kind: 'read', startedAt, numbers: await client.readFromBeginning() })
  await recheckRefusals(site, from)
  const isSettled = (now: number): boolean =>
    unreportedLosses(record).every(({ next }) => now > next.doneAt + REPORT_DEADLINE_MS)
  await within(REPORT_DEADLINE_MS, isSettled, 1_000)
  requireProcesses(site)
}

/** Waits for the last incident to end. The whole response and the reports are saved for people, and the record gets what is checked. */
async function keepIncidents({ record, exporter }: Site, directory: string): Promise<void> {
  const haveEnded = async (): Promise<boolean> => {
    const json = await exporter.incidentsJson()
    return json === undefined || readIncidents(json, 'incidents').every(({ until }) => until !== undefined)
  }
  await within(END_DEADLINE_MS, haveEnded, 500)
  const json = await exporter.incidentsJson()
  if (json === undefined) {
    record.note('this exporter has no incidents')
    return
  }
  writeFileSync(join(directory, 'incidents.json'), json)
  const incidents = readIncidents(json, 'incidents')
  record.add({ kind: 'incidents', incidents })
  mkdirSync(join(directory, 'reports'))
  for (const { id } of incidents) writeFileSync(join(directory, 'reports', `${id}.md`), await exporter.report(id))
}

function requireProcesses({ client, exporter }: Site): void {
  if (client.failure !== undefined) throw new Error(client.failure)
  if (exporter.hasCrashed) throw new Error('the exporter exited by itself; see exporter.log')
}

function hasFiringAlerts(record: NightRecord): boolean {
  const byAlert = eventsOf(record, 'alert').map(
    ({ receiver, labels, status }) => [JSON.stringify([receiver, labels]), status] as const,
  )
  return [...new Map(byAlert).values()].includes('firing')
}
