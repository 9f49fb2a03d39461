/** The alerts of a recording under the shipped rules and their plain form, with one exporter and with two. */
import { beforeAll, describe, expect, it } from 'vitest'
import { compare, rowText, type Row } from './comparison.ts'
import { evaluate, faultsOf, ruleMessagesOf } from './rendered-messages.ts'
import { ruleFile, rules, withRulerLabel } from './rules.ts'
import { firingsOf, healthyView, intervalSeconds, seriesOf, watch, type Watched } from './side-by-side.ts'

const TIMEOUT_MS = 600_000

describe.each(['zk-quorum-lost', 'zk-data-loss', 'kraft-blocked-link'])('%s', { timeout: TIMEOUT_MS }, (recording) => {
  let watched: Watched
  let rows: readonly Row[]
  beforeAll(async () => {
    watched = await watch(recording)
    rows = compare(watched)
  }, TIMEOUT_MS)

  it('fires the recorded alerts in each set-up', async () => {
    await expect(rows.map((row) => `${rowText(row)}\n`).join('')).toMatchFileSnapshot(
      `__snapshots__/side-by-side/${recording}.txt`,
    )
  })

  it("loses no alert of one exporter by the other's restart", () => {
    const firedIn = (wanted: Row['setUp']) =>
      rows.filter(({ setUp, now }) => setUp === wanted && now !== undefined).map(({ alert }) => alert)
    expect(firedIn('two, one restarted without state')).toEqual(firedIn('one exporter'))
  })

  it("gives the same alerts on a ruler with its own label, and keeps a fleet's clusters apart", () => {
    const { first } = watched
    const input = [
      ...seriesOf(first, 'job="fleet",instance="a",kafka_cluster="pay"'),
      ...seriesOf(healthyView(first), 'job="fleet",instance="a",kafka_cluster="shop"'),
    ]
    const fired = firingsOf(withRulerLabel(rules), input, (first.length - 1) * intervalSeconds).get('fleet') ?? []
    const alone = rows
      .filter(({ setUp }) => setUp === 'one exporter')
      .flatMap(({ alert, now }) => (now ? [[alert, now]] : []))
    expect(Object.fromEntries(fired)).toEqual(Object.fromEntries(alone))
  })

  it('gives complete messages', async () => {
    const alerts = evaluate(watched.first, 'shop', ruleFile)
    const messages = ruleMessagesOf(alerts, 'shop')
    expect(messages.length > 0).toBe(rows.some(({ setUp }) => setUp === 'one exporter'))
    await expect(messages.map(({ text }) => `${text}\n`).join('\n')).toMatchFileSnapshot(
      `__snapshots__/side-by-side/${recording}.messages.txt`,
    )
    expect(faultsOf(messages, 'shop')).toEqual([])
    expect(watched.longestLabel).toBeLessThanOrEqual(200)
  })
})
