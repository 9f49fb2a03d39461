import { expect, it } from 'vitest'
import { judgeStop } from '../../../../src/answers/may-stop/may-stop.ts'
import { planRestarts } from '../../../../src/answers/may-stop/restart-plan.ts'
import { answerText } from '../../../../src/answers/may-stop/stop-text.ts'
import { findingsOf } from '../../../../src/answers/status/findings.ts'
import { overviewNodes } from '../../../../src/answers/status/overview-nodes.ts'
import { noServers } from '../../../../src/engine/questions/what-if/processes.ts'
import { watchedCluster, type WatchedCluster } from '../../../answers/incidents/watched-cluster.ts'

const crash = (cluster: WatchedCluster) => cluster.kill(3).pass(10).start(3).pass(25)
const looping = () => crash(crash(crash(watchedCluster())))
const warning = ({ store }: WatchedCluster) =>
  findingsOf(store.state).find(({ kind }) => kind === 'broker_crash_loop')?.text

it("the broker's card shows a warning between its crashes", () => {
  expect(overviewNodes(looping().store.state).map(({ level }) => level)).toEqual(['ok', 'ok', 'warning'])
})

it('the warning says that Kafka is serving only while it is', () => {
  const cluster = looping()
  expect(warning(cluster)).toMatch(/^Serving, but broker 3/)
  expect(warning(cluster.kill(3).pass(5))).toMatch(/^Broker 3/)
})

it('the refusal of a stop says when it ends', () => {
  const { state } = looping().store
  expect(answerText(state, judgeStop(state, { ...noServers, brokers: new Set([2]) }))).toContain('up for 10 minutes')
})

it('a restart plan begins with the crashing broker, whose own stop is not blocked by the crash loop', () => {
  const plan = planRestarts(looping().store.state)
  expect(plan?.rounds[0]?.brokers).toEqual([3])
  expect(plan?.now?.against.map(({ cause }) => cause)).not.toContain('open_fault')
})
