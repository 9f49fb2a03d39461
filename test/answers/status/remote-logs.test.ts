import { expect, it } from 'vitest'
import type { LogEvent } from '../../../src/model/facts/log-event.ts'
import type { LogOrigin } from '../../../src/model/facts/logs.ts'
import { withoutSecrets } from '../../../src/model/text/log-secrets.ts'
import { logEvent, logsOf } from '../../../testbed/scenes/logs.ts'
import { startedAt } from '../../../testbed/scenes/state.ts'
import { onlyAnswering, rf3, running, statusIn, stepsIn } from '../../support/outages.ts'

const only = (...ids: number[]) => onlyAnswering(running([rf3(1)]), ids, [rf3(1, ids)])
const host = only(1, 2).state.judgement.brokers.get(3)?.address?.host ?? ''
const origin: LogOrigin = { name: `${host}:10310`, host, isListed: false, up: true }
const fatal = (more: Partial<LogEvent>) =>
  logEvent('kafka_fatal', { class: 'fatal', at: startedAt.wall, host, ...more })

it.each([origin, { ...origin, host: '10.0.0.3', otherHosts: [host] }])(
  'gives a log without an id to the broker on $host',
  (each) => {
    const logs = logsOf({ origins: [each], newest: [fatal({ host: each.host })] })
    expect(stepsIn(only(1).receives('logs', logs))).toContain('check_broker 3 (fatal_error)')
  },
)

const old = { at: startedAt.wall - 86_400_000, fields: { self: 3 } }
const started = logEvent('kafka_started', { ...old, class: 'lifecycle', at: old.at + 60_000 })
it.each([
  ['a sidecar that is read late', [fatal(old)]],
  ['a file that is read after the last start', [started, fatal({ ...old, host: undefined, file: 'controller.log' })]],
])("takes no cause from yesterday's fatal line in %s", (_, newest) => {
  expect(stepsIn(only(1, 2).receives('logs', logsOf({ newest })))).toEqual(['start 3 (down)'])
})

it("dates the JVM's own fatal line by its reading, and not by the line before it", () => {
  const text = 'Terminating due to java.lang.OutOfMemoryError: Java heap space'
  const newest = [fatal({ ...old, event: 'kafka_oom', text, readAt: startedAt.wall })]
  expect(stepsIn(only(1, 2).receives('logs', logsOf({ newest })))).toContain('repair 3 (out_of_memory)')
})

it.each([
  { ids: [1, 2, 3], forMs: 61_000, warns: true },
  { ids: [1, 2, 3], forMs: 30_000, warns: false },
  { ids: [1, 2], forMs: 61_000, warns: false },
])('warns of missing logs only while their server runs: %j', ({ ids, forMs, warns }) => {
  const store = only(...ids)
  const failure = { text: 'no route', since: store.state.at.mono - forMs }
  const { findings, logs } = statusIn(store.receives('logs', logsOf({ origins: [{ ...origin, up: false, failure }] })))
  expect(findings.some(({ text }) => text.includes('(broker 3) are missing: no route'))).toBe(warns)
  expect(logs?.troubled).toEqual([{ path: origin.name, text: 'no route (broker 3)' }])
})

it('hides a secret that is attached to a path', () => {
  expect(withoutSecrets('Error in /etc/kafka/x.yml:ssl.key.password: hunter2')).not.toContain('hunter2')
})
