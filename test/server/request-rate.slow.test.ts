/** What a failover adds to the load on the brokers. On a stepped clock, no poll is slowed by its cost. */
import { expect, it, onTestFinished } from 'vitest'
import { createLogger } from '../../src/answers/journal/logger.ts'
import { loadConfig } from '../../src/config/load.ts'
import { createCluster } from '../../src/server/cluster.ts'
import { RunningSources } from '../../src/server/running-sources.ts'
import { FakeCluster } from '../../testbed/fake-kafka/cluster/cluster.ts'
import { run, type Command } from '../../testbed/fake-kafka/cluster/commands.ts'
import { useFastClock } from '../support/stepped-clock.ts'

useFastClock(50)

const scrapeEveryMs = 15_000
const pass = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

async function watchedCalmCluster() {
  const shape = { brokers: 3, partitions: 12, topicPartitions: 12, replicas: 3, groups: 12, groupCommits: 12 }
  const kafka = await FakeCluster.start({ ...shape, versions: '3.9', mode: 'zookeeper', order: 'stable', port: 0 })
  const loaded = loadConfig([`--kafka.server=127.0.0.1:${kafka.brokers[0]?.listener.port}`], {})
  if (!loaded.ok) throw new Error(loaded.message)
  let sources: RunningSources | undefined
  const cluster = createCluster(loaded.config, {
    clock: () => ({ mono: performance.now(), wall: Date.now() }),
    logger: createLogger({ level: 'error', format: 'logfmt' }),
    build: { version: '', revision: '', node: '' },
    onOtherCluster: () => undefined,
    createSources: (config, store, deps) => (sources = new RunningSources(config, store, deps)),
  })
  onTestFinished(async () => {
    await cluster.stop()
    for (const { listener } of kafka.brokers) listener.kill()
  })
  const send = (command: Command) => run(kafka, JSON.stringify(command))
  const ageMs = (name: 'offsets' | 'groups' | 'replicas'): number =>
    performance.now() - (cluster.view.state().view[name]?.at.mono ?? -Infinity)
  const scrape = async (times: number): Promise<{ requests: number; maxAgeMs: number }> => {
    let maxAgeMs = 0
    kafka.takeCounts()
    for (let i = 0; i < times; i++) {
      await pass(scrapeEveryMs)
      sources?.noteScrape({ client: 'prometheus', isPrometheus: true })
      maxAgeMs = Math.max(maxAgeMs, ageMs('offsets'), ageMs('groups'), ageMs('replicas'))
    }
    return { requests: Object.values(kafka.takeCounts()).reduce((sum, count) => sum + count), maxAgeMs }
  }
  const writer = setInterval(() => void send({ do: 'advance', by: 100 }), 500)
  onTestFinished(() => clearInterval(writer))
  cluster.start()
  await scrape(6)
  return { send, scrape }
}

it('a failover at most doubles the requests, and each scrape still gets fresh offsets', async () => {
  const { send, scrape } = await watchedCalmCluster()
  const calm = await scrape(4)
  await send({ do: 'kill', broker: 2, elect: true })
  const failover = await scrape(4)
  expect(failover.requests).toBeLessThanOrEqual(2 * calm.requests)
  expect(failover.maxAgeMs).toBeLessThanOrEqual(2_000)
})
