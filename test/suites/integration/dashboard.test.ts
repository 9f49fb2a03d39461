/** The overview dashboard's queries, against a real Prometheus that scrapes a real cluster. */
import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { seriesOf } from '../../../testbed/monitoring/alerts.ts'
import { startSite } from '../../../testbed/monitoring/site.ts'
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

it('every panel other than the tables has data on a healthy cluster', { timeout: 600_000 }, async () => {
  const { monitoring, destroy } = await startSite(
    {
      kafka: '2.6.0',
      mode: 'zookeeper',
      controllers: undefined,
      plan: 'loopback',
      sessionTimeoutMs: 18_000,
      whitelist: 'default',
    },
    1,
  )
  onTestFinished(destroy)
  // Rates need several scrapes.
  await expect.poll(() => emptyPanels(monitoring.prometheus), { timeout: DEADLINE_MS, interval: 1_000 }).toEqual([])
})
