import { expect, it } from 'vitest'
import { createParser } from '../../../src/collect/logs/parse/line-parser.ts'
import { nextAlerts } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { alertNames } from '../../../src/engine/tracking/faults/alerts.ts'
import type { LogEvent } from '../../../src/model/facts/log-event.ts'
import { alertTextOf } from '../../../src/outputs/alerts/alert-text.ts'
import { briefOf } from '../../../src/outputs/alerts/brief.ts'
import { logsOf } from '../../../testbed/scenes/logs.ts'
import { onlyAnswering, rf3, running } from '../../support/outages.ts'

const error = 'The checkpoint is damaged'

it("quotes a server's error in its own alert and in one that pages, and not in the outage's other alerts", () => {
  const before = [rf3(1), { leader: 3, replicas: [3], isr: [3] }]
  const after = [rf3(1, [1]), { leader: -1, replicas: [3], isr: [3] }]
  const store = onlyAnswering(running(before, { minIsr: 2 }), [1], after)
  const time = new Date(store.now.wall).toISOString().replace('T', ' ').replace('.', ',').slice(0, -1)
  const newest: LogEvent[] = []
  const sink = { line: () => undefined, event: (event: LogEvent) => newest.push(event) }
  const parser = createParser({ file: 'server.log', component: 'kafka', timeZone: 'UTC' })
  const fatal = '[KafkaServer id=3] Fatal error during KafkaServer startup. Prepare to shutdown'
  parser.take(`[${time}] ERROR ${fatal} (kafka.server.KafkaServer)\njava.io.IOException: ${error}\n`, sink)
  parser.flush(sink)
  store.receives('logs', logsOf({ newest }))
  for (let second = 0; second < 130; second++) onlyAnswering(store, [1], after)
  const { state } = store
  const alerts = nextAlerts([], state, state.at, new Map(alertNames.map((name) => [name, 0])))
  const quotes = alerts.map((alert) => [
    `${alert.name} ${alert.labels['broker'] ?? ''}`.trim(),
    briefOf(alert, alertTextOf(alert, state), state).description.includes(error),
  ])
  expect(Object.fromEntries(quotes)).toEqual({
    'KafkaBrokerDown 2': false,
    'KafkaBrokerDown 3': true,
    KafkaNoBrokerFailureMargin: false,
    KafkaPartitionsLeaderless: true,
    KafkaPartitionsUnderMinIsr: false,
  })
})
