/** The real sources and engine, against a cluster in which one broker has too much to list. */
import { expect, it } from 'vitest'
import type { ApiName } from '../../../src/collect/kafka/api.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { announces } from '../../../testbed/fake-kafka/behaviours.ts'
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
  expect(notes).toContainEqual(
    expect.stringMatching(/producer ids on broker 1 has reached 2.1 MiB.* is not known until/),
  )
  expect(view.state().view.groups?.value.commits.lag.every((lag) => lag > 0)).toBe(true)
})

it('reports a flood of groups after one request, and exports no lag of that coordinator', async () => {
  const { mock, start, pass, view } = await prepareWatch(kafka)
  start()
  await pass(5)
  const coordinator = view.state().view.groups?.value.groups[0]?.coordinator ?? 0
  const requests = requestsTo(mock.broker(coordinator))
  mock.broker(coordinator).behaviours = { ListGroups: announces(300 * 2 ** 20) }
  await pass(50)
  expect(requests.filter((api) => api === 'ListGroups')).toHaveLength(1)
  expect(view.status().findings.map(({ text }) => text)).toEqual([
    expect.stringMatching(
      `consumer groups on broker ${coordinator} has reached 300 MiB.* lag of those groups is not known`,
    ),
  ])
  expect(view.status().level).toBe('warning')
  expect(view.state().view.groups?.value.commits.lag).toHaveLength(0)
})
