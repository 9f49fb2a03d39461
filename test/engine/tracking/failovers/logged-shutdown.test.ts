/** When no broker is left to show how another broker went down, only that broker's own log can show it. */
import { expect, it } from 'vitest'
import { logsOf } from '../../../../testbed/scenes/logs.ts'
import { watchedCluster } from '../../../answers/incidents/watched-cluster.ts'
import { parseText } from '../../../collect/logs/lines.ts'

const signal = 'Terminating process due to signal SIGTERM (org.apache.kafka.common.utils.LoggingSignalHandler)'
const line = (text: string) => `[BrokerServer id=3] ${text} (kafka.server.BrokerServer)`
const completed = line('shut down completed')
const timedOut = line('Timed out waiting for the controller to approve controlled shutdown')

it.each([
  ['a completed shutdown', 'clean_stop', [signal, completed], 0],
  ['an unfinished shutdown', 'unknown', [signal, line('shutting down')], 0],
  ['a shutdown without a signal', 'unknown', [completed], 0],
  ['a failed controlled shutdown', 'unknown', [signal, timedOut, completed], 0],
  ['a cancelled start', 'unknown', [line('Starting broker'), signal, completed], 0],
  ["an earlier process's shutdown", 'unknown', [signal, completed], -60_000],
  ["a later process's shutdown", 'unknown', [signal, completed], 60_000],
])('after %s, the cause is %s', (_, cause, lines, offsetMs) => {
  const cluster = watchedCluster().kill(1).kill(2).kill(3).pass(1)
  const time = new Date(cluster.store.now.wall + offsetMs).toISOString().slice(0, 19).replace('T', ' ')
  const text = lines.map((each) => `[${time},000] INFO ${each}\n`).join('')
  cluster.store.receives('logs', logsOf({ newest: parseText(text, { file: 'server.log' }).events }))
  expect(cluster.pass(10).store.state.failovers.records[0]?.members.find(({ id }) => id === '3')?.cause).toBe(cause)
})
