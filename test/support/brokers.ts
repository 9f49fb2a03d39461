import { afterEach } from 'vitest'
import { FakeBroker, type FakeBrokerOptions } from '../../testbed/fake-kafka/broker.ts'
import { useSteppedClock } from './stepped-clock.ts'

/**
 * Returns a function that starts fake brokers, which are stopped after each test. It also installs the test clock of
 * stepped-clock.ts.
 */
export function useFakeBrokers(): (options?: FakeBrokerOptions) => Promise<FakeBroker> {
  useSteppedClock()
  const brokers: FakeBroker[] = []
  afterEach(async () => {
    await Promise.all(brokers.splice(0).map((broker) => broker.stop()))
  })
  return async (options) => {
    const broker = await FakeBroker.start(options)
    brokers.push(broker)
    return broker
  }
}
