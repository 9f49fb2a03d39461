/** The real sources and engine, against a cluster whose broker 1 has too much to list. */
import { expect, it } from 'vitest'
import type { ApiName } from '../../../src/collect/kafka/api.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { kafka } from '../../../testbed/fake-kafka/services/service.ts'
import { respondWithProducers } from '../../support/producers.ts'
import { prepareWatch } from './watch.ts'

/** The APIs of the broker's requests from now on. */
function requestsTo(broker: FakeBroker): readonly ApiName[] {
  const apis: ApiName[] = []
  const { intercept } = broker
  broker.intercept = (request) => {
    apis.push(request.api)
    return intercept(request)
  }
  return apis
}

it('reports a flood of producer ids after one request, and keeps the lag', async () => {
  const { mock, start, pass, view } = await prepareWatch({
    ...kafka,
    versions: { ...kafka.versions, DescribeProducers: [0, 0] },
  })
  respondWithProducers(mock.broker(1), () => 60_000)
  const [flooded, other] = [1, 2].map((id) => requestsTo(mock.broker(id)))
  start()
  await pass(40)
  expect(flooded?.filter((api) => api === 'DescribeProducers')).toHaveLength(1)
  expect(other).toContain('Fetch')
  expect(view.status().level).toBe('ok')
  const notes = view.status().findings.map(({ text }) => text)
  expect(notes).toContainEqual(expect.stringMatching(/took 2 MiB in a response of broker 1\..* not known whether/))
  expect(view.state().view.groups?.value.commits.lag.every((lag) => lag > 0)).toBe(true)
})
