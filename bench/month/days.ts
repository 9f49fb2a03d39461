/** Plays day after day against one exporter, and checks each story with the simulator's invariants. */
import { sources } from '../../src/model/sources.ts'
import { Prng } from '../../testbed/helpers/prng.ts'
import { Checker } from '../../testbed/simulator/checker.ts'
import { createCluster, noteChange, stepMs, withTopics, type Cluster } from '../../testbed/simulator/kafka/cluster.ts'
import { step } from '../../testbed/simulator/kafka/step.ts'
import { Operator } from '../../testbed/simulator/operator.ts'
import { canSkip, scheduleOf } from '../../testbed/simulator/play.ts'
import { Pollers } from '../../testbed/simulator/sources/pollers.ts'
import { brokerAddress, instantAt } from '../../testbed/simulator/sources/world.ts'
import { canaryTopic, type Setup } from '../../testbed/simulator/story.ts'
import { Truth } from '../../testbed/simulator/truth.ts'
import { groupsOf } from './groups.ts'
import { LastingExporter } from './lasting-exporter.ts'
import { churnPrefix, storiesOf, topicsOfHour, type DailyStory } from './plan.ts'

const hourMs = 3_600_000
/** How many calm seconds are played every second hour, before that hour's story if it has one. */
export const calmSeconds = 8
const scrapeEveryMs = 60_000

export class Days {
  readonly findings: string[] = []
  readonly counts = {
    'seconds played': 0,
    faults: 0,
    turns: 0,
    'alert messages': 0,
    scrapes: 0,
    'new topics and groups': 0,
  }
  readonly exporter: LastingExporter
  readonly #cluster: Cluster
  readonly #pollers: Pollers
  #groupsDueAt = 0
  #scrapeDueAt = 0

  constructor(setup: Setup, stateFile: string) {
    this.#cluster = createCluster({ setup, acts: [] })
    const pollers = new Pollers(this.#cluster, new Prng(0), true)
    this.#pollers = pollers
    this.exporter = new LastingExporter({
      clock: () => instantAt(pollers.now),
      bootstrapServers: this.#cluster.brokers.map(({ id }) => brokerAddress(id)),
      canaryTopic,
      refresh: () => pollers.refresh(),
      stateFile,
      keepsJournal: true,
    })
    this.exporter.addSource('groups')
    pollers.exporters.push(this.exporter)
    pollers.start()
  }

  /** `day` counts from 0. */
  async play(day: number): Promise<void> {
    for (let hour = 0; hour < 24; hour += 2) {
      this.#jumpTo(day * 24 + hour)
      await this.#playCalm()
      const story = storiesOf(day).find((each) => each.hour === hour)
      if (story !== undefined) await this.#playStory(story)
      if (story !== undefined || hour === 22) await this.exporter.writeStateFile()
    }
  }

  #jumpTo(hour: number): void {
    const cluster = this.#cluster
    const topics = topicsOfHour(hour)
    const skippedMs = hour * hourMs - cluster.now
    cluster.now += skippedMs
    for (const broker of cluster.brokers)
      broker.session &&= { ...broker.session, expiresAt: broker.session.expiresAt + skippedMs }
    const lasting = cluster.partitions.filter(({ topic }) => !topic.startsWith(churnPrefix))
    cluster.partitions = withTopics(lasting, topics)
    noteChange(cluster)
    this.counts['new topics and groups'] += topics.length
  }

  async #playCalm(): Promise<void> {
    const { exporter } = this
    exporter.beginStory()
    for (let second = 0; second < calmSeconds; second++) {
      this.#step()
      await this.#watch()
    }
    const { level, summary } = exporter.status()
    if (level !== 'ok') this.#find(`the healthy cluster is ${level}: ${summary}`)
    for (const { name } of exporter.firingAlerts()) this.#find(`${name} fires for the healthy cluster`)
    for (const { title } of exporter.incidents()) this.#find(`the healthy cluster has an incident: ${title}`)
  }

  async #playStory({ name, isFault, acts }: DailyStory): Promise<void> {
    const [cluster, { exporter, counts }] = [this.#cluster, this]
    const truth = new Truth(cluster)
    truth.isAllPlanned = !isFault
    const operator = new Operator(truth, [exporter])
    const checker = new Checker(truth, true)
    const schedule = scheduleOf({ acts })
    exporter.beginStory()
    let actedAt = cluster.now
    for (let ms = stepMs; ms <= Math.max(...schedule.keys()); ms += stepMs) {
      for (const act of schedule.get(ms) ?? []) operator.perform(act, checker.status)
      if (schedule.has(ms)) actedAt = cluster.now
      operator.startStoppedBrokers()
      this.#step()
      truth.observe(this.#pollers.brokers.staleMinIsr)
      if (!checker.isWaiting && canSkip(truth, actedAt)) continue
      await this.#watch()
      exporter.atOneInstant(() => checker.check(exporter, undefined, []))
      await operator.requestTurns((question, answer) => {
        checker.checkTurn(question, answer)
        counts.turns++
      })
    }
    const [incidents, messages] = [exporter.incidents().length, exporter.messages.length]
    for (const { signature, detail } of checker.violations.values()) this.#find(`${name}: ${signature}: ${detail}`)
    if (operator.isBusy) this.#find(`${name} has not finished`)
    if (incidents !== 1) this.#find(`${name} has ${incidents} incidents`)
    if (isFault ? messages < 2 : messages > 0) this.#find(`${name} has ${messages} alert messages`)
    counts['alert messages'] += messages
    if (isFault) counts.faults++
  }

  #step(): void {
    step(this.#cluster)
    this.#pollers.beginSecond()
    this.counts['seconds played']++
  }

  /** Lets the exporter see the current second. */
  async #watch(): Promise<void> {
    const [{ now }, pollers, { exporter }] = [this.#cluster, this.#pollers, this]
    pollers.pollUntil(now + stepMs - 1)
    if (now >= this.#groupsDueAt) {
      this.#groupsDueAt = now + sources.groups.pace.calmMs
      exporter.accept('groups', groupsOf(pollers.brokers), instantAt(pollers.now))
    }
    await exporter.tick()
    if (now < this.#scrapeDueAt) return
    this.#scrapeDueAt = now + scrapeEveryMs
    await exporter.scrape()
    this.counts.scrapes++
  }

  #find(text: string): void {
    const hour = Math.floor(this.#cluster.now / hourMs)
    this.findings.push(`day ${1 + Math.floor(hour / 24)}, hour ${hour % 24}: ${text}`)
  }
}
