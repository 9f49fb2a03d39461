/**
 * The path from a closed socket to the store, with the real sources and their scheduler. No regular poll is due for an
 * hour, so only a trigger can bring a new fact, however slow the machine is.
 */
import { expect, it, onTestFinished } from 'vitest'
import { createLogger } from '../../src/answers/journal/logger.ts'
import { loadConfig } from '../../src/config/load.ts'
import { createCluster } from '../../src/server/cluster.ts'
import { RunningSources } from '../../src/server/running-sources.ts'
import { FakeBroker } from '../../testbed/fake-kafka/broker.ts'
import { waitUntil } from '../../testbed/helpers/wait.ts'
import { useFastClock } from '../support/stepped-clock.ts'

useFastClock()

const hourMs = 3_600_000
const hourly = { calmMs: hourMs, alertMs: hourMs, deadlineMs: hourMs, maxAgeMs: 3 * hourMs }

it('a closed socket triggers a probe, and the failed probe triggers a read of the leaders', async () => {
  const brokers = await Promise.all([FakeBroker.start(), FakeBroker.start()])
  const [survivor, victim] = brokers
  const elect = (leader: number): void => {
    const partitions = [{ partition: 0, leader, replicas: [2, 1], isr: [leader], epoch: 2 - leader }]
    const nodes = brokers.map(({ address }, i) => ({ id: i + 1, ...address }))
    for (const broker of brokers)
      broker.metadata = { ...broker.metadata, brokers: nodes, topics: [{ name: 'a', partitions }] }
  }
  elect(2)
  const loaded = loadConfig([`--kafka.server=${survivor.text}`], {})
  if (!loaded.ok) throw new Error(loaded.message)
  const cluster = createCluster(loaded.config, {
    clock: () => ({ mono: performance.now(), wall: Date.now() }),
    logger: createLogger({ level: 'error', format: 'logfmt' }),
    build: { version: '', revision: '', node: '' },
    onOtherCluster: () => undefined,
    createSources: (config, store, deps) => new RunningSources(config, store, { ...deps, paceOf: () => hourly }),
  })
  onTestFinished(async () => {
    await cluster.stop()
    for (const broker of brokers) broker.kill()
  })
  /** `expect.poll` would advance the fake clock. */
  const shows = (isVictimUp: boolean, leader: number): Promise<void> => {
    const hasArrived = (): boolean => {
      const { liveness, topology } = cluster.view.state().view
      return (
        liveness?.value.targets.get(victim.text)?.up === isVictimUp && topology?.value.partitions.leader[0] === leader
      )
    }
    return waitUntil(`broker 2 ${isVictimUp ? 'up' : 'down'}, leader ${leader}`, hasArrived, hourMs / 30, 2)
  }
  cluster.start()
  await shows(true, 2)
  // The first polls trigger each other, and the loss of a connection that is under 1 s old triggers nothing.
  await new Promise((resolve) => setTimeout(resolve, 3_000))

  elect(1)
  victim.kill()
  await expect(shows(false, 1)).resolves.toBeUndefined()
})
