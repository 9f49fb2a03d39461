/** The real sources, against a cluster that loses requests on the way to many brokers at once. */
import { expect, it } from 'vitest'
import { silent } from '../../../testbed/fake-kafka/behaviours.ts'
import { kafka } from '../../../testbed/fake-kafka/services/service.ts'
import { watch } from './watch.ts'

it('tests the network at three brokers at a time, and at every broker in the end', async () => {
  const brokers = [1, 2, 3, 4, 5, 6, 7, 8]
  const { mock, pass, view } = await watch({ ...kafka, brokers })
  await pass(40)
  const [polled] = view.state().view.topology?.value.respondedFrom ?? []
  const others = brokers.map((id) => mock.broker(id)).filter(({ text }) => text !== polled)
  const tested = new Set<string>()
  const inFlight = { now: 0, max: 0 }
  for (const broker of others) {
    broker.behaviours.ListGroups = silent
    broker.behaviours.Metadata = ({ socket, body, correctResponse }) => {
      // A request for all topics begins with a null array, and a probe with an empty one.
      if (body[0] !== 0) return void socket.write(correctResponse)
      tested.add(broker.text)
      inFlight.max = Math.max(inFlight.max, ++inFlight.now)
      setTimeout(() => void (inFlight.now--, socket.write(correctResponse)), 500)
    }
  }
  await pass(40)
  expect(inFlight.max).toBe(3)
  expect(tested.size).toBe(others.length)
})
