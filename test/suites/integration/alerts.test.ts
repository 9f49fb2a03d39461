/**
 * Drill B with real servers, Prometheus and Alertmanager, and the shipped rules and routes. `npm run trial -- alerts`
 * covers more outages.
 */
import { readFileSync } from 'node:fs'
import { beforeAll, describe, expect, it } from 'vitest'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { seriesOf } from '../../../testbed/monitoring/alerts.ts'
import { tryOutage, type FiredAlert, type Report } from '../../../testbed/monitoring/matrix.ts'
import { outagesOf } from '../../../testbed/monitoring/outages.ts'
import { DEADLINE_MS } from './deadline.ts'

interface Panel {
  readonly type: string
  readonly title: string
  readonly targets?: readonly { readonly expr: string }[]
}

/**
 * The tables list next steps, alerts, unhealthy topics and why a broker is down. On a healthy cluster their queries may
 * return nothing.
 */
const mayBeEmpty = ({ type }: Panel): boolean => type === 'table'

async function emptyPanels(prometheus: string): Promise<readonly string[]> {
  const { panels } = JSON.parse(
    readFileSync(new URL('../../../dashboards/kafka-ha-overview.json', import.meta.url), 'utf8'),
  ) as { panels: readonly Panel[] }
  const empty: string[] = []
  for (const panel of panels) {
    for (const { expr } of panel.targets ?? []) {
      const query = expr.replaceAll(/\$__\w+/g, '1m').replaceAll(/\$[a-z]\w*/g, '.*')
      const series = await seriesOf(prometheus, query)
      if (series === 0 && !mayBeEmpty(panel)) empty.push(`${panel.title}: ${query}`)
    }
  }
  return empty
}

describe('brokers 1 and 2 stopped, with the shipped rules and routes', () => {
  let empty: readonly string[] | undefined
  let report: Report
  const firedAlert = (name: string): FiredAlert | undefined => report.fired.find(({ alert }) => alert === name)

  beforeAll(async () => {
    const whole = outagesOf('zookeeper').find(({ scenario }) => scenario === 'B')
    if (whole === undefined) throw new Error('there is no outage B')
    const whenHealthy = async (prometheus: string): Promise<void> => {
      // Rates need several scrapes.
      const areFilled = async () => (empty = await emptyPanels(prometheus)).length === 0
      await waitUntil('data in every panel', areFilled, DEADLINE_MS, 1_000).catch(() => undefined)
    }
    report = await tryOutage({ ...whole, lastsS: 110 }, { everyS: 1, whenHealthy })
  }, 1_200_000)

  it('every dashboard panel other than the tables has data on a healthy cluster', () => {
    expect(empty).toEqual([])
  })

  it('the expected alerts reach the pager and the chat, no other alert fires, and all resolve', () => {
    // These two alerts may not fire, or not be delivered, if the brokers restart quickly.
    const late =
      /^(KafkaBrokerDown broker=2|KafkaPartitionsUnderMinIsr)( did not fire|: muted, not \w+|: \S+ was not notified)$/
    // How long an alert takes is for `npm run trial -- alerts` to judge.
    const slow = / fired after .*, not \d+ s$/
    expect(report.problems.filter((problem) => !late.test(problem) && !slow.test(problem))).toEqual([])
  })

  it('the notification names the offline partition and the broker to start', () => {
    const description = firedAlert('KafkaPartitionsLeaderless')?.description
    expect(description).toContain('kafka-ha')
    expect(description).toContain('Partition test-topic-2 has no leader.')
    // Broker 1 had left the ISR, so only broker 2 has a last copy.
    expect(description).toMatch(/To do: .*start broker 2 first, then broker 1\b.*Keep broker 2's disk/i)
  })
})
