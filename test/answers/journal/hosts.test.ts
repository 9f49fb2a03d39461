import { expect, it } from 'vitest'
import { Journal } from '../../../src/answers/journal/journal.ts'
import { pageText } from '../../../src/answers/journal/kinds.ts'
import type { FailureReason } from '../../../src/model/helpers/result.ts'
import { dead, follows, leads } from '../../../testbed/scenes/coordinators.ts'
import { down, liveness, up } from '../../../testbed/scenes/facts.ts'
import { onBrokerHosts, rf3, running } from '../../support/outages.ts'

const named = ['kafka1', 'Host kafka1 is unreachable']

it.each<[why: string, probes: (FailureReason | 'up')[], entries: unknown[]]>([
  ['once, whatever the probes alternate between', ['up', 'timeout', 'no_route', 'hung', 'timeout'], [named]],
  ['again after it was back', ['up', 'timeout', 'up', 'timeout'], [named, named]],
  ['not if it refuses connections', ['up', 'refused'], []],
  ['only in the log if it was never reached', ['timeout'], [['kafka1', undefined]]],
])('names an unreachable host %s', (_, probes, expected) => {
  const store = running([rf3(2)])
  const journal = new Journal()
  const entries = probes.flatMap((probe) => {
    const before = store.state
    store
      .tick(100)
      .receives('liveness', liveness({ 1: probe === 'up' ? up() : down(probe), 2: up(), 3: up() }))
      .receives('zookeeper', onBrokerHosts(probe === 'up' ? follows() : dead(probe), follows(), leads(1)))
    return journal.entries(before, store.state).filter(({ kind }) => kind === 'host_unreachable')
  })
  expect(entries.map((found) => [found.fields['address'], pageText(found)])).toEqual(expected)
})
