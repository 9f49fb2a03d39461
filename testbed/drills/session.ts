/** The state of a running drill. Polls the servers, scrapes /metrics, and passes each moment to every watch. */
import type { Cluster, Server } from '../types.ts'
import { AnnouncedWatch, BoundWatch, HoldWatch, InLogsWatch } from './claims.ts'
import { Evidence } from './evidence.ts'
import type { Metrics } from './exposition.ts'
import { FailoverWatch } from './failovers.ts'
import { fetchControllerRole, fetchMetadata, fetchZooKeeperRole, type Metadata, type Part } from './kafka.ts'
import { LogFiles } from './logs.ts'
import { LeaderWatch, RuleWatch, rules, ScrapeWatch } from './rules.ts'
import { hasOutage, type Act, type Check, type Moment, type Scenario } from './scenario.ts'
import { scrapeContinuously, scrapeInNamespace, scrapeOf, type ScrapeResponse } from './scrape.ts'
import { KafkaChanges, metricChanges, type Row } from './timeline.ts'
import { controllerOf, truthOf, type Truth, type UnitState } from './truth.ts'
import { Writers } from './writers.ts'

const BROKERS_EVERY_MS = 200
const MEMBERS_EVERY_MS = 250
/** These drills measure seconds, and also poll the status and may-stop. */
const OUTAGE_SCRAPES_EVERY_MS = 300

interface Watch {
  /** False while the watch needs further scrapes to judge what it has seen. */
  readonly isSettled?: boolean
  step(moment: Moment): void
  checks(): readonly Check[]
}

function watchesOf(scenario: Scenario, sessionTimeoutMs: number, mode: Cluster['mode']): readonly Watch[] {
  const { bounds, holds = [], announced = [], logs = [], leaderWithinS = 1, exporterKnows } = scenario
  return [
    ...bounds.map((bound) => new BoundWatch(bound)),
    ...holds.map((hold) => new HoldWatch(hold)),
    ...announced.map((expiry) => new AnnouncedWatch(expiry)),
    ...rules(exporterKnows !== 'brokers').map((rule) => new RuleWatch(rule)),
    new LeaderWatch(leaderWithinS),
    ...logs.filter(({ only = mode }) => only === mode).map((expected) => new InLogsWatch(expected, sessionTimeoutMs)),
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
  readonly #samplers = new Map<string, { start(): void; stop(): void }[]>()
  readonly #scrapes = new ScrapeWatch()
  readonly #watches: readonly Watch[]
  readonly #acts = new Map<string, Act>()
  readonly #silences: { readonly broker: number; readonly at: number }[] = []
  readonly #kafkaChanges = new KafkaChanges()
  readonly #sides = new Map<number, Metrics>()
  readonly #stops: (() => void)[] = []
  #endScrapes: (() => void) | undefined
  #metrics: Metrics | undefined
  /** The last successful scrape. */
  #lastGoodScrape: Metrics | undefined

  constructor(scenario: Scenario, cluster: Cluster, sessionTimeoutMs: number, print: (row: Row) => void) {
    this.#print = print
    this.evidence = new Evidence(`${scenario.name}-${cluster.kafka}`)
    this.#scrapeEveryMs = hasOutage(scenario) ? OUTAGE_SCRAPES_EVERY_MS : undefined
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
      if (response === undefined) {
        if (this.truth.states.get(`kafka${id}`) === 'up') this.#silences.push({ broker: id, at: this.now })
        this.truth.brokers.delete(id)
      } else this.truth.hear(id, response, this.now)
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
    return {
      at,
      unix: (performance.timeOrigin + this.#began + at) / 1000,
      cause,
      truth: this.truth,
      metrics: this.#metrics,
      sides: this.#sides,
      acts: this.#acts,
      names: this.names,
      writes: this.writers.writes,
      silences: this.#silences,
    }
  }

  #step(cause: Moment['cause']): void {
    const moment = this.#momentOf(cause)
    this.logs.step(moment)
    this.failovers.step(moment)
    for (const watch of this.#watches) watch.step(moment)
  }

  start(): void {
    for (const sampler of [...this.#samplers.values()].flat()) sampler.start()
  }

  /** Stops all polling and scraping. */
  stop(): void {
    for (const sampler of [...this.#samplers.values()].flat()) sampler.stop()
    for (const end of this.#stops) end()
    this.#endScrapes?.()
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

  /** Scrapes an exporter inside a node's network namespace, also while the node is cut off. */
  scrapeInside(node: number, namespace: string, url: string): void {
    const end = scrapeInNamespace(namespace, url, (response) => {
      const scrape = scrapeOf(response)
      this.evidence.addScrape(this.now, scrape, `scrapes-in-node-${node}.txt`)
      const { metrics } = scrape
      if (metrics === undefined) {
        this.#sides.delete(node)
        return
      }
      for (const line of metricChanges(this.#sides.get(node), metrics))
        this.print('metrics', `in node ${node}: ${line}`)
      this.#sides.set(node, metrics)
      this.#step('side')
    })
    this.#stops.push(end)
  }

  /** Records the start of an act, from which bounds can be measured. */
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

  get isSettled(): boolean {
    return this.#watches.every(({ isSettled = true }) => isSettled)
  }

  checks(): readonly Check[] {
    return [...this.#watches.flatMap((watch) => watch.checks()), ...this.#scrapes.checks()]
  }
}

/** Polls one server every `everyMs`, without overlap. A response that arrives after `stop` is dropped. */
class Sampler<Answer> {
  readonly #everyMs: number
  readonly #request: () => Promise<Answer>
  readonly #onResult: (answer: Answer | undefined, error: string) => void
  #timer: NodeJS.Timeout | undefined
  #run = 0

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
    void this.#poll(this.#run)
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#run++
  }

  async #poll(run: number): Promise<void> {
    const began = performance.now()
    const [answer, error] = await this.#request().then(
      (response) => [response, ''] as const,
      (failure: unknown) => [undefined, String(failure)] as const,
    )
    if (run !== this.#run) return
    this.#onResult(answer, error)
    this.#timer = setTimeout(() => void this.#poll(run), Math.max(0, began + this.#everyMs - performance.now()))
  }
}
