/** Only for Kafka before 2.7 is the end of a time under min ISR estimated. The release is read from the API versions. */
import { expect, it, onTestFinished } from 'vitest'
import { createLogger } from '../../src/answers/journal/logger.ts'
import { loadConfig } from '../../src/config/load.ts'
import { createCluster } from '../../src/server/cluster.ts'
import { RunningSources } from '../../src/server/running-sources.ts'
import { FakeCluster } from '../../testbed/fake-kafka/cluster/cluster.ts'
import { run } from '../../testbed/fake-kafka/cluster/commands.ts'
import { useFastClock } from '../support/stepped-clock.ts'

useFastClock(50)

const pass = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

// The fake's followers have all records throughout, so the estimate for 2.6 is the earliest possible end.
it.each([
  ['3.9', false, 15],
  ['2.6', true, 7.5],
] as const)('for Kafka %s, 20 s under min ISR are an estimate: %s', async (versions, isEstimate, minSeconds) => {
  const shape = { brokers: 3, partitions: 3, topicPartitions: 3, replicas: 3 }
  const kafka = await FakeCluster.start({ ...shape, versions, mode: 'zookeeper', order: 'stable', port: 0 })
  const loaded = loadConfig([`--kafka.server=127.0.0.1:${kafka.brokers[0]?.listener.port}`], {})
  if (!loaded.ok) throw new Error(loaded.message)
  const cluster = createCluster(loaded.config, {
    clock: () => ({ mono: performance.now(), wall: Date.now() }),
    logger: createLogger({ level: 'error', format: 'logfmt' }),
    build: { version: '', revision: '', node: '' },
    onOtherCluster: () => undefined,
    createSources: (...args) => new RunningSources(...args),
  })
  onTestFinished(async () => {
    await cluster.stop()
    for (const { listener } of kafka.brokers) listener.kill()
  })
  cluster.start()
  for (const isr of ['leader', 'replicas']) {
    await pass(20_000)
    await run(kafka, JSON.stringify({ do: 'partitions', set: { isr } }))
  }
  await pass(10_000)
  const [incident] = cluster.view.incidents()
  expect(incident?.notes.some((note) => note.startsWith('Before Kafka 2.7'))).toBe(isEstimate)
  expect(incident?.impactMs).toBeGreaterThanOrEqual(minSeconds * 1_000)
})
