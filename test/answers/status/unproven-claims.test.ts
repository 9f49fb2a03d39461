/** The status claims no failure that only the exporter's view, or old metadata, suggests. */
import { expect, it } from 'vitest'
import { unnamedOfflineDirs } from '../../../src/engine/questions/brokers/log-dirs.ts'
import { dead, ensemble, follows, leads } from '../../../testbed/scenes/coordinators.ts'
import { all, onlyAnswering, rf3, running, statusIn } from '../../support/outages.ts'

it('offline replicas show a failed log directory only once their broker has been back for a minute', () => {
  const store = running([rf3(1, [1])])
  const dirsAfter = (seconds: number, ids: readonly number[]) => {
    for (let i = 0; i < seconds; i++) onlyAnswering(store, ids, [rf3(-1, [1], [1])])
    return unnamedOfflineDirs(store.state).map(({ broker }) => broker)
  }
  expect([dirsAfter(90, [2, 3]), dirsAfter(3, all), dirsAfter(60, all)]).toEqual([[], [], [1]])
})

it.each([
  [undefined, '2 of 3 ZooKeeper servers answer'],
  [1, 'ZooKeeper runs with 2 of 3 servers'],
])("only the leader's count of followers (%s) shows that an unresponsive server has left", (synced, text) => {
  const store = running([rf3(1)]).receives('zookeeper', ensemble(follows(), leads(synced && 2), follows()))
  for (let i = 0; i < 20; i++)
    onlyAnswering(store, all, [rf3(1)]).receives('zookeeper', ensemble(dead('timeout'), leads(synced), follows()))
  expect(
    statusIn(store)
      .findings.map((finding) => finding.text)
      .join(),
  ).toContain(text)
})
