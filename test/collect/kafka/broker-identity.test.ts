import { expect, it, onTestFinished, vi } from 'vitest'
import { Connection } from '../../../src/collect/kafka/connection.ts'
import { BrokerIdentity } from '../../../src/collect/kafka/broker-identity.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { longTimeoutMs, plain } from '../../support/connections.ts'
import { TestCounters } from '../../support/counters.ts'
import { silent } from '../../../testbed/fake-kafka/behaviours.ts'
import { valueOf } from '../../support/results.ts'

const startBroker = useFakeBrokers()

it('a broker that timed out is queried again after ten minutes, on another connection', async () => {
  const broker = await startBroker()
  broker.configOf = ({ name }) => ({ error: name === '2' ? 0 : 42 })
  broker.behaviours = { DescribeConfigs: silent }
  const ids = new BrokerIdentity({ connection: plain, counters: new TestCounters() })
  const ask = async (deadlineMs: number): Promise<number | undefined> => {
    const connection = valueOf(await Connection.open(broker.address, plain, {}, longTimeoutMs))
    onTestFinished(() => connection.destroy())
    return ids.identify(connection, broker.text, [[1], [1, 2]], deadlineMs)
  }
  expect(await ask(20)).toBeUndefined()
  broker.behaviours = {}
  expect(await ask(longTimeoutMs)).toBeUndefined()
  expect(broker.count('DescribeConfigs')).toBe(1)
  const now = performance.now.bind(performance)
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + 601_000)
  onTestFinished(() => clock.mockRestore())
  expect(await ask(longTimeoutMs)).toBe(2)
})
