/** `npm run trial -- lost-request`: the network loses requests to a healthy broker, and the exporter must recover quietly. */
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { Status } from '../../src/answers/status/status-json.ts'
import { apiKeys } from '../../src/collect/kafka/api.ts'
import { startCluster } from '../cluster.ts'
import { BUILT, commandOf, Exporter, mainOf } from '../exporter/exporter.ts'
import { BrokerProxy } from '../faults/broker-proxy.ts'
import { evidenceDirectory } from '../helpers/evidence.ts'
import { exitWithNpm } from '../helpers/parent.ts'
import { waitUntil, withDeadline } from '../helpers/wait.ts'
import type { Cluster } from '../types.ts'
import { parseExposition, seriesKey } from '../drills/exposition.ts'

const HELP = `A proxy silently loses one ListOffsets, and later one of the canary's writes. Exits with 1 if the values stay stale,
an alert fires, or a step would take a server down.

  npm run trial -- lost-request [--kafka VERSION] [--checkout BUILT_DIR]`

const TOPIC = 'orders'
/**
 * The deadline for the recovery. It is longer than the wait of an alert on a degraded broker, and shorter than the
 * pause before a second retry.
 */
const DEADLINE_MS = 90_000
const SAMPLE_EVERY_MS = 250
/** Long enough for the first poll of every source, so that the loss hits a regular request. */
const SETTLE_MS = 5_000
const FIRING = 2
const DISRUPTIVE_ACTIONS = new Set(['stop', 'kill', 'restart'])
const END_OFFSET = seriesKey('kafka_topic_partition_current_offset', { topic: TOPIC, partition: '0' })
const CANARY_SUCCESSES = seriesKey('kafka_ha_canary_duration_seconds_count', { broker: '3', step: 'consume' })

class LossDrill {
  /** What any sample got wrong. */
  readonly findings = new Set<string>()
  readonly #cluster: Cluster
  readonly #exporter: Exporter
  #records = 0

  constructor(cluster: Cluster, exporter: Exporter) {
    this.#cluster = cluster
    this.#exporter = exporter
  }

  async lose(proxy: BrokerProxy, api: keyof typeof apiKeys): Promise<void> {
    await sleep(SETTLE_MS)
    await withDeadline(`a ${api} to lose`, proxy.loseNext(apiKeys[api]), DEADLINE_MS)
    const from = performance.now()
    try {
      await this.awaitFresh()
      console.log(`lost ${api}: fresh and OK after ${((performance.now() - from) / 1_000).toFixed(1)} s`)
    } catch (error) {
      this.findings.add(`lost ${api}: ${(error as Error).message}`)
    }
  }

  /** Writes a record, and waits until the exporter shows it, further successes of the canary, and the status OK. */
  async awaitFresh(): Promise<void> {
    const before = await this.#sample()
    await this.#cluster.produce(TOPIC, 0, 1)
    this.#records++
    const isFresh = async (): Promise<boolean> => {
      const { endOffset, canarySuccesses, status } = await this.#sample()
      if (endOffset !== this.#records) throw new Error(`the end offset is ${endOffset}, and not ${this.#records}`)
      // The first further success can be that of a write before the loss.
      if (canarySuccesses < before.canarySuccesses + 2) throw new Error('the canary does not advance')
      if (status.level !== 'ok') throw new Error(status.summary)
      return true
    }
    await waitUntil('fresh values', isFresh, DEADLINE_MS, SAMPLE_EVERY_MS)
  }

  async #sample() {
    const { series } = parseExposition(await this.#exporter.text('/metrics'))
    const status = (await this.#exporter.json('/api/v1/status')) as Status
    for (const { name, labels, value } of series.values())
      if (name === 'kafka_ha_alert_state' && value === FIRING) this.findings.add(`${labels['alertname']} fired`)
    for (const { action, targets } of status.nextSteps)
      if (DISRUPTIVE_ACTIONS.has(action)) this.findings.add(`a step says: ${action} ${targets.join(', ')}`)
    return {
      endOffset: series.get(END_OFFSET)?.value,
      canarySuccesses: series.get(CANARY_SUCCESSES)?.value ?? 0,
      status,
    }
  }
}

/** Returns the findings. All losses are on the way to broker 3, which leads the topic. */
async function play(kafka: string, command: readonly string[], output: string): Promise<ReadonlySet<string>> {
  const proxies = await Promise.all([BrokerProxy.start(), BrokerProxy.start(), BrokerProxy.start()])
  const cluster = await startCluster({
    kafka,
    quickStart: true,
    copiesStorage: true,
    configOfBroker: (broker) => proxies[broker.id - 1]?.settingsOf(broker) ?? {},
  })
  await cluster.createTopic({ name: TOPIC, replicaAssignment: '3:1:2' })
  await cluster.createTopic({ name: 'canary', replicaAssignment: '1:2:3,2:3:1,3:1:2' })
  const flags = [...proxies.map(({ address }) => `--kafka.server=${address}`), '--canary.topic=canary']
  const exporter = await Exporter.launch(flags, { command, output })
  try {
    await exporter.waitUntilReady(() => exporter.text('/metrics'), DEADLINE_MS)
    const drill = new LossDrill(cluster, exporter)
    await drill.awaitFresh()
    await drill.lose(proxies[2], 'ListOffsets')
    // The second loss means something only after a recovery from the first.
    if (drill.findings.size === 0) await drill.lose(proxies[2], 'Produce')
    return drill.findings
  } finally {
    await exporter.stop()
    for (const proxy of proxies) proxy.close()
    await cluster.destroy()
  }
}

const { values } = parseArgs({
  options: { kafka: { type: 'string', default: '4.4.0' }, checkout: { type: 'string' }, help: { type: 'boolean' } },
})
if (values.help === true) {
  console.log(HELP)
  process.exit(0)
}
exitWithNpm()
const main = values.checkout === undefined ? BUILT : mainOf(resolve(values.checkout))
const log = join(evidenceDirectory('lost-request'), 'exporter.log')
const findings = await play(values.kafka, commandOf(main), log)
for (const finding of findings) console.log(`FAILED: ${finding}`)
console.log(`The exporter's log: ${log}`)
process.exit(findings.size > 0 ? 1 : 0)
