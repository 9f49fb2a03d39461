/** The real sources and engine, against a cluster in which one broker has too much to list. */
import { expect, it } from 'vitest'
import type { ApiName } from '../../../src/collect/kafka/api.ts'
import type { Behaviour, FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { announces, http } from '../../../testbed/fake-kafka/behaviours.ts'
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

/** Watches the mock for a while. Then the group's coordinator answers one ListGroups request with `behaviour`. */
async function afterOneListing(behaviour: Behaviour) {
  const watched = await prepareWatch(kafka)
  const { mock, start, pass, view } = watched
  start()
  await pass(5)
  const groups = () => view.state().view.groups?.value
  const coordinator = groups()?.groups[0]?.coordinator ?? 0
  const broker = mock.broker(coordinator)
  const requests = requestsTo(broker)
  broker.behaviours = {
    ListGroups: (request) => {
      broker.behaviours = {}
      behaviour(request)
    },
  }
  await pass(50)
  const listings = () => requests.filter((api) => api === 'ListGroups').length
  const findings = () => view.status().findings.map(({ text }) => text)
  return { ...watched, coordinator, groups, listings, findings }
}

const flood = announces(300 * 2 ** 20)

it('reports a flood of groups after one request', async () => {
  const { view, coordinator, listings, findings } = await afterOneListing(flood)
  expect(listings()).toBe(1)
  expect(findings()).toEqual([
    expect.stringMatching(`groups on broker ${coordinator} has reached 300 MiB.* not listed before is not known`),
  ])
  expect(view.status().level).toBe('warning')
})

it('keeps reading the lag and the state of known groups after a flood, also after a reload', async () => {
  const { mock, pass, reload, groups, listings } = await afterOneListing(flood)
  await reload(['--group.filter=^bill'])
  mock.lag = () => 700
  await pass(30)
  expect([...new Set(groups()?.commits.lag)]).toEqual([700])
  expect(groups()?.groups).toMatchObject([{ id: 'billing', state: 'Stable', members: 1 }])

  mock.stopConsumers()
  await pass(30)
  expect(groups()?.groups).toMatchObject([{ id: 'billing', state: 'Empty', members: 0 }])
  expect(listings()).toBe(1)
})

it('shows no group that has lost its commits while it cannot be listed', async () => {
  const { mock, pass, groups } = await afterOneListing(flood)
  mock.deleteGroup()
  await pass(30)
  expect(groups()).toMatchObject({ groups: [], knownIds: ['billing'] })
})

it('does not take stray bytes for the size of a response', async () => {
  const { listings, findings } = await afterOneListing(http)
  expect(listings()).toBeGreaterThan(1)
  expect(findings()).toEqual([])
})
