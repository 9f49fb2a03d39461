/** Plays one case of the overload drill on a new cluster. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { StopAnswer } from '../../../src/answers/may-stop/answers.ts'
import { startCluster } from '../../cluster.ts'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { Exporter } from '../../exporter/exporter.ts'
import { Overload } from '../../faults/overload.ts'
import { withSlowAuthorizer } from '../../faults/slow-authorizer.ts'
import type { Cluster } from '../../types.ts'
import type { Case } from './cases.ts'
import { Clients, TOPIC } from './clients.ts'
import { securedListeners } from './secured.ts'
import { DEADLINE_MS, degradedAlert, Watcher, type Sample } from './watcher.ts'

/** How long each request waits in the queue of an overloaded broker. */
const QUEUE_MS = 2_500
/** The exporter's deadlines follow its last three probes, so they are stretched after this many rounds of the queue. */
const ROUNDS_TO_STRETCH = 5

export interface Run {
  readonly case: Case
  /** Runs the exporter. */
  readonly command: readonly string[]
  readonly hasCanary: boolean
  /** For the timeline, the logs and the incidents. */
  readonly directory: string
}

/** The keys of `/api/v1/incidents` that the drill reads. */
interface Incident {
  readonly kind: string
  readonly title: string
  readonly impactSeconds: number | null
  readonly summary: Readonly<Record<'impact' | 'cause' | 'end', string>>
}

const seconds = (ms = 0): string => `${(ms / 1_000).toFixed(1)} s`
const print = (line: string): void => console.log(`  ${line}`)

/** Prints the figures, and returns the findings. Rejects if the cluster does not do what the case needs. */
export async function play(run: Run): Promise<ReadonlySet<string>> {
  const { case: played, command, hasCanary, directory } = run
  mkdirSync(directory, { recursive: true })
  const secured = played.isSecured === true ? await securedListeners(directory) : undefined
  const options = await withSlowAuthorizer({
    kafka: played.kafka,
    quickStart: true,
    copiesStorage: true,
    brokerConfig: {
      // With one replica, may-stop would never say yes.
      'offsets.topic.replication.factor': '3',
      'offsets.topic.num.partitions': '3',
      // A commit waits for its followers' fetches, which are in the queue too. With the default of 5 s, it would fail.
      'offsets.commit.timeout.ms': '30000',
    },
    ...(secured && { configOfBroker: secured.configOfBroker }),
  })
  const cluster = await startCluster(options)
  let exporter: Exporter | undefined
  try {
    await secured?.createUser(cluster)
    for (const name of hasCanary ? [TOPIC, 'canary'] : [TOPIC])
      await cluster.createTopic({ name, replicaAssignment: '1:2:3,2:3:1,3:1:2' })
    const clients = await Clients.start(cluster, join(directory, 'clients.log'))
    const flags = [
      ...(secured?.flags ?? flagsOf(cluster, { withoutLogs: true })),
      ...(hasCanary ? ['--canary.topic=canary'] : []),
    ]
    exporter = await Exporter.launch(flags, { command, env: secured?.env, output: join(directory, 'exporter.log') })
    return await new OverloadDrill(run, cluster, clients, exporter).play()
  } finally {
    await exporter?.stop()
    await cluster.destroy()
  }
}

class OverloadDrill {
  readonly #slow: readonly number[]
  readonly #directory: string
  readonly #cluster: Cluster
  readonly #clients: Clients
  readonly #exporter: Exporter
  readonly #watcher: Watcher

  constructor(run: Run, cluster: Cluster, clients: Clients, exporter: Exporter) {
    this.#slow = run.case.slow
    this.#directory = run.directory
    this.#cluster = cluster
    this.#clients = clients
    this.#exporter = exporter
    this.#watcher = new Watcher(exporter, clients, join(run.directory, 'timeline.txt'))
  }

  async play(): Promise<ReadonlySet<string>> {
    const watcher = this.#watcher
    await this.#exporter.waitUntilReady(() => this.#exporter.text('/metrics'), DEADLINE_MS)
    await watcher.untilAdvanced()
    await this.#untilOk()
    if (watcher.findings.size > 0) throw new Error(`before the overload: ${[...watcher.findings].join('; ')}`)
    const earlierIncidents = (await this.#incidents()).length
    await watcher.judging(this.#slow, async () => {
      await this.#overloaded((overload) => this.#checkOverload(overload))
      await watcher.untilAdvanced()
      await this.#untilOk()
    })
    print(`worst age: ${[...watcher.worstAgeMs].map(([name, ms]) => `${name} ${seconds(ms)}`).join(', ')}`)
    print(`alerts: ${[...watcher.fired].join(', ') || 'none'}`)
    await this.#checkReports(earlierIncidents)
    await this.#checkWrites()
    await this.#checkRealFailures()
    return watcher.findings
  }

  async #overloaded(work: (overload: Overload) => Promise<void>): Promise<void> {
    const overload = new Overload(this.#cluster, this.#slow, QUEUE_MS)
    this.#watcher.note('-- the overload begins')
    await work(overload).finally(() => overload.end())
    this.#watcher.note('-- the overload ends')
  }

  async #checkOverload(overload: Overload): Promise<void> {
    const watcher = this.#watcher
    const isReported = ({ alerts, value }: Sample): boolean =>
      this.#slow.every(
        (id) =>
          alerts.includes(degradedAlert(id)) &&
          value('kafka_ha_broker_degraded', { broker: `${id}`, reason: 'slow' }) === 1,
      )
    await watcher.until('the queues are full', () => overload.rounds >= ROUNDS_TO_STRETCH)
    await watcher.untilAdvanced()
    await watcher.until('KafkaBrokerDegraded fires with the reason slow', isReported)
    await watcher.untilAdvanced()
    if (overload.medianResponseMs < QUEUE_MS / 2) throw new Error('the load did not fill the queues')

    const [sample, stop] = [await watcher.sample(), await this.#mayStop()]
    writeFileSync(join(this.#directory, 'metrics.txt'), await this.#exporter.text('/metrics'))
    print(`a request takes ${seconds(overload.medianResponseMs)}`)
    print(`status: ${sample.status.level}: ${sample.status.summary} ${sample.status.advice}`)
    print(`may-stop 1: ${stop.text}`)
    if (!isReported(sample)) watcher.findings.add('at the end of the overload, a slow broker is not reported')
    if (sample.status.level === 'ok') watcher.findings.add('the status is OK in the overload')
    if (stop.answer === 'yes') watcher.findings.add('may-stop says yes in the overload')
  }

  async #checkReports(earlierIncidents: number): Promise<void> {
    const all = await this.#incidents()
    const incidents = all.slice(0, all.length - earlierIncidents)
    writeFileSync(join(this.#directory, 'incidents.json'), JSON.stringify(incidents, undefined, 2))
    if (incidents.length === 0) print('report: none')
    for (const { kind, title, summary, impactSeconds } of incidents) {
      print(`report (${kind}): ${title}. ${summary.impact} ${summary.cause} ${summary.end}`)
      if (kind === 'outage' || (impactSeconds ?? 0) > 0)
        this.#watcher.findings.add(`a report claims an outage: ${title}`)
    }
  }

  async #checkWrites(): Promise<void> {
    const { sent, latenciesMs } = await this.#clients.stop()
    const times = `median ${seconds(latenciesMs[latenciesMs.length >> 1])}, slowest ${seconds(latenciesMs.at(-1))}`
    print(`producer: ${latenciesMs.length} of ${sent} writes acknowledged, ${times}`)
    if (latenciesMs.length < sent) this.#watcher.findings.add(`unacknowledged writes: ${sent - latenciesMs.length}`)
  }

  /**
   * Checks that a pause and a kill still show: beside the slow broker, or right after an overload of all brokers. This
   * uses a second overload, so that the report of the first has no real failure.
   */
  async #checkRealFailures(): Promise<void> {
    const isBeside = this.#slow.length < this.#cluster.brokers.length
    await this.#overloaded(async (overload) => {
      await this.#watcher.until('the queues are full again', () => overload.rounds >= ROUNDS_TO_STRETCH)
      if (!isBeside) overload.end()
      for (const [verb, id] of [
        ['pause', 3],
        ['kill', 1],
      ] as const) {
        const what = `a ${verb} of broker ${id} shows ${isBeside ? 'beside the slow broker' : 'right after the overload'}`
        const up = ({ value }: Sample): number | undefined => value('kafka_ha_broker_up', { broker: `${id}` })
        if (up(await this.#watcher.sample()) !== 1)
          this.#watcher.findings.add(`broker ${id} is not up before its ${verb}`)
        await this.#cluster.act(verb, `kafka${id}`)
        const from = performance.now()
        await this.#watcher.until(what, (sample) => up(sample) === 0)
        print(`${what}: ${seconds(performance.now() - from)}`)
      }
    })
  }

  #untilOk(): Promise<void> {
    return this.#watcher.until(
      'the status is OK, no alert fires, and may-stop says yes',
      async ({ status, alerts }) => {
        if (status.level !== 'ok' || alerts.length > 0) throw new Error(`${status.summary} [${alerts.join(', ')}]`)
        const { answer, text } = await this.#mayStop()
        if (answer !== 'yes') throw new Error(text)
        return true
      },
    )
  }

  async #mayStop(): Promise<StopAnswer> {
    return (await this.#exporter.json('/api/v1/may-stop?broker=1')) as StopAnswer
  }

  /** The newest first. */
  async #incidents(): Promise<readonly Incident[]> {
    return ((await this.#exporter.json('/api/v1/incidents')) as { incidents: Incident[] }).incidents
  }
}
