/** The state of a running drill. Polls the servers, scrapes /metrics, and passes each moment to every watch. */
import type { Cluster, Server } from '../types.ts'
import { AnnouncedWatch, asSecond, HoldWatch, InLogsWatch, ofSecond, onSecond, ReactionWatch } from './claims.ts'
import { Evidence } from './evidence.ts'
import type { Metrics } from './exposition.ts'
import { FailoverWatch } from './failovers.ts'
import { fetchControllerRole, fetchMetadata, fetchZooKeeperRole, type Metadata, type Part } from './kafka.ts'
import { LeaderWatch } from './leaders.ts'
import { LogFiles } from './logs.ts'
import { RuleWatch, rules, ScrapeWatch } from './rules.ts'
import {
  hasOutage,
  secondExporterOf,
  type Act,
  type Check,
  type Moment,
  type Scenario,
  type Watch,
} from './scenario.ts'
import { scrapeContinuously, scrapeInNamespace, scrapeOf, type ScrapeResponse } from './scrape.ts'
import { KafkaChanges, metricChanges, type Row } from './timeline.ts'
import { controllerOf, truthOf, type Truth, type UnitState } from './truth.ts'
import { Writers } from './writers.ts'

const BROKERS_EVERY_MS = 200
const MEMBERS_EVERY_MS = 250
/**
 * A longer scrape interval, which saves CPU time for a second exporter and in drills that also poll the status and
 * may-stop.
 */
const SLOW_SCRAPES_EVERY_MS = 300

function watchesOf(scenario: Scenario, sessionTimeoutMs: number, mode: Cluster['mode']): readonly Watch[] {
  const { reactions = [], holds = [], announced = [], logs = [] } = scenario
  const second = secondExporterOf(scenario)
  const invariants = (knowsControllers: boolean): readonly Watch[] => [
    ...rules(knowsControllers).map((rule) => new RuleWatch(rule)),
    new LeaderWatch(),
  ]
  const on = (exporter: 'second' | undefined, watch: Watch): Watch => (exporter === 'second' ? onSecond(watch) : watch)
  // The drill sees only its own side of a cut, so its truth does not apply to an exporter inside a node.
  const sharesTruth = second !== undefined && second.inNode === undefined
  return [
    ...reactions.map((reaction) => on(reaction.of, new ReactionWatch(reaction))),
    ...holds.map((hold) => on(hold.of, new HoldWatch(hold))),
    ...announced.map((expiry) => new AnnouncedWatch(expiry, sessionTimeoutMs)),
    ...invariants(true),
    ...(sharesTruth ? invariants(second.knows !== 'brokers').map(onSecond) : []),
    ...logs.filter(({ only = mode }) => only === mode).map((expected) => new InLogsWatch(expected)),
  ]
}

export class Session {
  readonly truth: Truth
  readonly names: Map<string, number | string>
  readonly writers = new Writers()
  readonly logs: LogFiles
  readonly failovers: FailoverWatch
  readonly evidence: Evidence
  readonly rows: Row[] = []
  readonly #print: (row: Row) => void
  readonly #scrapeEveryMs: number | undefined
  readonly #began = performance.now()
  /** Unit -> the samplers that poll its server. */
  readonly #samplers = new Map<string, Pick<Sampler<unknown>, 'start' | 'stop' | 'askedAt'>[]>()
  readonly #scrapes = new ScrapeWatch()
  readonly #secondScrapes = new ScrapeWatch()
  readonly #watches: readonly Watch[]
  readonly #acts = new Map<string, Act>()
  readonly #kafkaChanges = new KafkaChanges()
  readonly #hasSecond: boolean
  #second: Metrics | undefined
  #endScrapes: (() => void) | undefined
  #endSecondScrapes: (() => void) | undefined
  #metrics: Metrics | undefined
  /** The last successful scrape. */
  #lastGoodScrape: Metrics | undefined

  constructor(scenario: Scenario, cluster: Cluster, sessionTimeoutMs: number, print: (row: Row) => void) {
    this.#print = print
    this.evidence = new Evidence(`${scenario.name}-${cluster.kafka}`)
    this.#scrapeEveryMs = hasOutage(scenario) ? SLOW_SCRAPES_EVERY_MS : undefined
    this.#hasSecond = secondExporterOf(scenario) !== undefined
    this.truth = truthOf(cluster)
    this.logs = new LogFiles(cluster)
    this.failovers = new FailoverWatch(scenario.failovers ?? [])
    this.#watches = watchesOf(scenario, sessionTimeoutMs, cluster.mode)
    const { brokers, zookeepers, controllers } = cluster
    const addresses = [
      ...brokers.map((server) => ['kafka', server] as const),
      ...zookeepers.map((server) => ['zk', server] as const),
    ]
    this.names = new Map(addresses.map(([role, { id, host, port }]) => [`${role}${id}`, `${host}:${port}`]))
    for (const broker of brokers)
      this.#sample(`kafka${broker.id}`, BROKERS_EVERY_MS, () => fetchMetadata(broker), this.#onBrokerResult(broker.id))
    const { kind, role } = this.truth.coordinators
    const fetchRole = (server: Server): Promise<Part> =>
      kind === 'zookeeper' ? fetchZooKeeperRole(server) : fetchControllerRole(server)
    for (const [index, server] of (kind === 'zookeeper' ? zookeepers : controllers).entries())
      this.#sample(`${role}${index + 1}`, MEMBERS_EVERY_MS, () => fetchRole(server), this.#onVoterResult(index + 1))
  }

  #sample<Answer>(
    unit: string,
    everyMs: number,
    request: () => Promise<Answer>,
    onResult: (answer: Answer | undefined, error: string) => void,
  ): void {
    const onSample = (answer: Answer | undefined, error: string): void => {
      onResult(answer, error)
      this.#step('truth')
    }
    this.#samplers.set(unit, [...(this.#samplers.get(unit) ?? []), new Sampler(everyMs, request, onSample)])
  }

  #onBrokerResult(id: number): (metadata: Metadata | undefined, error: string) => void {
    return (response, error) => {
      if (response === undefined) this.truth.brokers.delete(id)
      else this.truth.hear(id, response, this.now)
      for (const line of this.#kafkaChanges.linesFor(id, response, error, this.truth.coordinators.kind))
        this.print('kafka', line)
    }
  }

  #onVoterResult(node: number): (part: Part | undefined, error: string) => void {
    return (part, error) => {
      const { kind, ids } = this.truth.coordinators
      const before = this.truth.members.get(node)
      if (part === undefined) this.truth.members.delete(node)
      else this.truth.members.set(node, part)
      const name = kind === 'zookeeper' ? `zk${node}` : `controller ${ids[node - 1]}`
      if (part !== before) this.print('kafka', `${name}: ${part ?? `silent (${error})`}`)
    }
  }

  get now(): number {
    return performance.now() - this.#began
  }

  get moment(): Moment {
    return this.#momentOf('truth')
  }

  #momentOf(cause: Moment['cause']): Moment {
    const at = this.now
    const askedAt = [...this.#samplers.values()].flat().map((sampler) => sampler.askedAt - this.#began)
    return {
      at,
      unix: (performance.timeOrigin + this.#began + at) / 1000,
      cause,
      truth: this.truth,
      sampledAt: Math.min(at, ...askedAt),
      metrics: this.#metrics,
      second: this.#second,
      acts: this.#acts,
      names: this.names,
      writes: this.writers.writes,
    }
  }

  #step(cause: Moment['cause']): void {
    const moment = this.#momentOf(cause)
    this.logs.step(moment)
    this.failovers.step(this.#hasSecond ? ofSecond(moment) : moment)
    for (const watch of this.#watches) watch.step(moment)
  }

  start(): void {
    for (const sampler of [...this.#samplers.values()].flat()) sampler.start()
  }

  /** Stops all polling and scraping. */
  stop(): void {
    for (const sampler of [...this.#samplers.values()].flat()) sampler.stop()
    this.#endScrapes?.()
    this.#endSecondScrapes?.()
  }

  /** Stops scraping for a restart of the exporter, until the next call of `scrape`. */
  pauseScrapes(): void {
    this.#endScrapes?.()
    this.#metrics = undefined
    this.#scrapes.restarted()
  }

  scrape(url: string): void {
    let hasAnswered = false
    const onResponse = (response: ScrapeResponse): void => {
      const scrape = scrapeOf(response)
      // Failed scrapes do not count while the exporter is still starting.
      hasAnswered ||= scrape.metrics !== undefined
      if (!hasAnswered) return
      this.evidence.addScrape(this.now, scrape)
      this.#metrics = scrape.metrics
      this.#scrapes.hear(scrape, this.now)
      if (scrape.metrics === undefined) this.print('metrics', `SCRAPE FAILED: ${scrape.error ?? ''}`)
      else {
        for (const line of metricChanges(this.#lastGoodScrape, scrape.metrics)) this.print('metrics', line)
        this.#lastGoodScrape = scrape.metrics
      }
      this.#step('scrape')
    }
    this.#endScrapes = scrapeContinuously(url, onResponse, this.#scrapeEveryMs)
  }

  /** With a `namespace`, the scrapes go on while that node is cut off. */
  scrapeSecond(url: string, namespace: string | undefined): void {
    let hasAnswered = false
    const onResponse = (response: ScrapeResponse): void => {
      const scrape = scrapeOf(response)
      hasAnswered ||= scrape.metrics !== undefined
      if (!hasAnswered) return
      this.#secondScrapes.hear(scrape, this.now)
      this.evidence.addScrape(this.now, scrape, 'second-scrapes.txt')
      if (scrape.metrics !== undefined)
        for (const line of metricChanges(this.#second, scrape.metrics)) this.print('metrics', `second: ${line}`)
      this.#second = scrape.metrics
      this.#step('second')
    }
    this.#endSecondScrapes =
      namespace === undefined
        ? scrapeContinuously(url, onResponse, SLOW_SCRAPES_EVERY_MS)
        : scrapeInNamespace(namespace, url, onResponse)
  }

  /** Records the start of an act, to which claims refer. */
  actBegins(name: string, text = name): void {
    this.#acts.set(name, {
      startedAt: this.now,
      endedAt: undefined,
      metrics: this.#lastGoodScrape,
      controller: controllerOf(this.truth),
      leaders: [...this.truth.named.values()].map(({ leader }) => leader),
    })
    this.print('act', text)
  }

  actEnds(name: string): void {
    const act = this.#acts.get(name)
    if (act === undefined) throw new Error(`${name} has not begun`)
    this.#acts.set(name, { ...act, endedAt: this.now })
    if (this.now - act.startedAt > 500) this.print('act', `${name}: done`)
    // An act can end between two samples. The watches must know of it, or the next act would not wait for the exporter.
    this.#step('truth')
  }

  print(column: Row['column'], text: string): void {
    const row = { at: this.now, column, text }
    this.rows.push(row)
    this.evidence.addRow(row)
    this.#print(row)
  }

  /**
   * Records a server's new state. A server that is down or paused is not polled: its listen backlog holds only 51
   * connections, and the exporter needs them.
   */
  unitIs(unit: string, state: UnitState): void {
    this.truth.states.set(unit, state)
    const samplers = this.#samplers.get(unit) ?? []
    if (state === 'up') for (const sampler of samplers) sampler.start()
    if (state === 'up' || state === 'starting' || state === 'stopping') return
    for (const sampler of samplers) sampler.stop()
    const node = Number(/\d+$/.exec(unit)?.[0])
    if (unit.startsWith('kafka')) {
      this.truth.brokers.delete(node)
      this.#kafkaChanges.forget(node)
    }
    if (unit.startsWith(this.truth.coordinators.role)) this.truth.members.delete(node)
    this.#step('truth')
  }

  /** What an exporter has yet to show before this act, or before the end. */
  awaited(act: string | undefined): readonly string[] {
    return [...this.#watches.flatMap((watch) => watch.awaited?.(act) ?? []), ...this.failovers.awaited()]
  }

  checks(): readonly Check[] {
    const ofSecondScrapes = this.#hasSecond ? this.#secondScrapes.checks().map(asSecond) : []
    return [...this.#watches.flatMap((watch) => watch.checks()), ...this.#scrapes.checks(), ...ofSecondScrapes]
  }
}

/** Polls one server every `everyMs`, without overlap. A response that arrives after `stop` is dropped. */
class Sampler<Answer> {
  readonly #everyMs: number
  readonly #request: () => Promise<Answer>
  readonly #onResult: (answer: Answer | undefined, error: string) => void
  #timer: NodeJS.Timeout | undefined
  #run = 0
  /** When the newest finished request began. Infinity while stopped, so that nothing waits for this server. */
  askedAt = Infinity

  constructor(
    everyMs: number,
    request: () => Promise<Answer>,
    onResult: (answer: Answer | undefined, error: string) => void,
  ) {
    this.#everyMs = everyMs
    this.#request = request
    this.#onResult = onResult
  }

  start(): void {
    this.stop()
    this.askedAt = -Infinity
    void this.#poll(this.#run)
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#run++
    this.askedAt = Infinity
  }

  async #poll(run: number): Promise<void> {
    const began = performance.now()
    const [answer, error] = await this.#request().then(
      (response) => [response, ''] as const,
      (failure: unknown) => [undefined, String(failure)] as const,
    )
    if (run !== this.#run) return
    this.askedAt = began
    this.#onResult(answer, error)
    this.#timer = setTimeout(() => void this.#poll(run), Math.max(0, began + this.#everyMs - performance.now()))
  }
}
