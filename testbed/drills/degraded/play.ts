/**
 * Plays one outage beside a real producer. First nobody acts until Kafka has shrunk its ISRs, so that the exporter is
 * judged before and after that. Then an operator follows the next steps until the cluster is healthy.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Status } from '../../../src/answers/status/status-json.ts'
import type { Cluster } from '../../types.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { NumberedProducer } from '../../clients/witness/numbered.ts'
import { healthy as isHealthy } from '../conditions.ts'
import type { Check, RunningDrill } from '../scenario.ts'
import { controllerOf } from '../truth.ts'
import { causeIn, CHECKS, FAILING_AFTER_S, judge, saysServing } from './judge.ts'
import { askMayStop, describeStep, Operator } from './operator.ts'
import { PARTITIONS, REPLICAS, TOPIC, type Outage, type PartitionTruth, type Sample, type Site } from './outage.ts'

const SAMPLE_EVERY_MS = 400
/** Kafka removes a follower from the ISR after 30 to 45 s, but never if the leader cannot reach the controller. */
const SHRINK_DEADLINE_S = 55
/** Time for two polls at calm pace, and for a trend. */
const SETTLE_S = 15
/** A generous deadline that only ends a hang. */
const DEADLINE_S = 180

export async function playOutage(outage: Outage, cluster: Cluster, drill: RunningDrill): Promise<readonly Check[]> {
  const { truth } = drill.moment()
  const culprit = truth.brokerIds.findLast((id) => id !== controllerOf(truth)) ?? -1
  const healthy = truth.brokerIds.filter((id) => id !== culprit)
  const producer = new NumberedProducer(cluster.bootstrap.filter((_, index) => healthy.includes(index + 1)))
  try {
    await producer.start()
    return await new Play({ cluster, drill, culprit, healthy }, outage, producer).run()
  } finally {
    await producer.stop()
  }
}

class Play {
  readonly #site: Site
  readonly #outage: Outage
  readonly #producer: NumberedProducer
  readonly #samples: Sample[] = []
  #beganAt = 0
  #printed = ''

  constructor(site: Site, outage: Outage, producer: NumberedProducer) {
    this.#site = site
    this.#outage = outage
    this.#producer = producer
  }

  async run(): Promise<readonly Check[]> {
    const { cluster, drill, culprit } = this.#site
    await waitUntil(
      'the exporter reports a calm cluster',
      async () => this.#isCalm(await this.#status()),
      DEADLINE_S * 1000,
    )
    await this.#outage.begin(this.#site)
    this.#beganAt = performance.now()
    drill.print(`broker ${culprit} is broken`)
    await this.#hold()
    const followed = await this.#follow()
    const checks = [
      ...judge({ outage: this.#outage, culprit, hasCanary: drill.hasCanary, samples: this.#samples }),
      followed,
    ]
    if (!followed.ok) return checks
    await this.#producer.stop()
    const lost = await this.#producer.countLost(cluster)
    const detail = `${lost} of ${this.#producer.acknowledged}`
    return [...checks, { kind: 'step', name: CHECKS.lost, ok: lost === 0, detail }]
  }

  get #seconds(): number {
    return (performance.now() - this.#beganAt) / 1000
  }

  async #hold(): Promise<void> {
    const hasShrunk = (): boolean => this.#partitions().some(({ isr }) => isr.length < REPLICAS)
    const hasLostFollowers = (): boolean =>
      this.#partitions().some(({ leader, isr }) => leader === this.#site.culprit && isr.length < REPLICAS)
    const isNamed = (): boolean =>
      this.#samples.slice(-1).some((sample) => causeIn({ outage: this.#outage, culprit: this.#site.culprit }, sample))
    const isShrunk = (): boolean => hasShrunk() && (this.#outage.losesFollowers !== true || hasLostFollowers())
    await this.#watch('held', SHRINK_DEADLINE_S, isShrunk)
    await this.#watch('held', DEADLINE_S, isNamed)
    await this.#watch('held', SETTLE_S)
    const { worsen } = this.#outage
    if (worsen !== undefined) await Promise.all([worsen(this.#site), this.#watch('held', SETTLE_S)])
  }

  async #follow(): Promise<Check> {
    const operator = new Operator(this.#site, this.#outage)
    const from = this.#seconds
    let isOver = false
    const work = async (): Promise<void> => {
      while (!isOver && operator.repeatedErrors.length === 0 && this.#seconds - from < DEADLINE_S) {
        const status = await this.#status()
        const doWritesFail = this.#partitions().some(({ silentS }) => silentS > FAILING_AFTER_S)
        isOver =
          operator.isRepaired && !doWritesFail && isHealthy.holds(this.#site.drill.moment()) && this.#isCalm(status)
        if (!isOver) await operator.takeNextStep(status, doWritesFail)
        await sleep(SAMPLE_EVERY_MS)
      }
    }
    const ended = new AbortController()
    await Promise.all([
      work().finally(() => ended.abort()),
      this.#watch('followed', Infinity, () => ended.signal.aborted),
    ])
    const ok = (isOver as boolean) && operator.repeatedErrors.length === 0
    const steps = operator.taken.join(', ') || 'no step'
    const detail = [steps, ...operator.repeatedErrors, ...(ok ? [] : [`at the end: ${this.#printed}`])].join('\n')
    return { kind: 'step', name: CHECKS.followed, ok, seconds: this.#seconds - from, detail }
  }

  #isCalm(status: Status): boolean {
    const { metrics } = this.#site.drill.moment()
    const verified = metrics?.all('kafka_ha_canary_up').filter(({ value }) => value === 1) ?? []
    const isVerified = !this.#site.drill.hasCanary || verified.length > 0
    const isAnyDegraded = (metrics?.all('kafka_ha_broker_degraded').length ?? 0) > 0
    return saysServing(status) && status.nextSteps.length === 0 && isVerified && !isAnyDegraded
  }

  async #watch(phase: Sample['phase'], seconds: number, isDone = (): boolean => false): Promise<void> {
    const end = this.#seconds + seconds
    while (this.#seconds < end && !isDone()) {
      const sample = await this.#sample(phase)
      // A failed scrape is reported by its own check, and says nothing about which broker is named.
      if (sample !== undefined) {
        this.#samples.push(sample)
        this.#print(sample)
      }
      await sleep(SAMPLE_EVERY_MS)
    }
  }

  async #status(): Promise<Status> {
    return (await this.#site.drill.json('/api/v1/status')) as Status
  }

  async #sample(phase: Sample['phase']): Promise<Sample | undefined> {
    const { drill, culprit, healthy } = this.#site
    const answerFor = async (id: number) => [id, (await askMayStop(this.#site, id)).answer] as const
    const [{ level, summary, nextSteps }, answers] = await Promise.all([
      this.#status(),
      Promise.all([...healthy, culprit].map(answerFor)),
    ])
    const { metrics } = drill.moment()
    if (metrics === undefined) return undefined
    const degraded = metrics.all('kafka_ha_broker_degraded')
    return {
      at: this.#seconds,
      phase,
      level,
      summary,
      steps: nextSteps,
      degraded: new Map(degraded.map(({ labels }) => [Number(labels['broker']), labels['reason'] ?? ''])),
      stalledPartitions: metrics.value('kafka_ha_stalled_partitions'),
      mayStop: new Map(answers),
      partitions: this.#partitions(),
    }
  }

  /** From a healthy broker, because the culprit's metadata may be stale. */
  #partitions(): readonly PartitionTruth[] {
    const { truth } = this.#site.drill.moment()
    const metadata = this.#site.healthy.map((id) => truth.brokers.get(id)).find((response) => response !== undefined)
    return PARTITIONS.flatMap((partition) => {
      const found = metadata?.partitions.get(`${TOPIC}/${partition}`)
      if (found === undefined) return []
      return [{ silentS: this.#producer.silentSeconds(partition), leader: found.leader, isr: found.isr }]
    })
  }

  /** Prints a sample if more than a count of seconds or records has changed. */
  #print({ level, summary, steps, mayStop, partitions }: Sample): void {
    const failing = partitions.flatMap(({ silentS }, partition) => (silentS > FAILING_AFTER_S ? [partition] : []))
    const text = [
      `writes fail: ${failing.join() || 'none'}`,
      `${level}: ${summary}`,
      `steps: ${steps.map(describeStep).join(', ') || 'none'}`,
      `may-stop ${[...mayStop].map(([id, answer]) => `${id} ${answer}`).join(', ')}`,
    ].join('; ')
    const withoutCounts = (line: string): string => line.replaceAll(/[\d.,]+ (s|records?)\b/g, '')
    if (withoutCounts(text) !== withoutCounts(this.#printed)) this.#site.drill.print(text)
    this.#printed = text
  }
}
