/**
 * The alerts of a recording under today's rules and under those of 1.8.0, all on the scrapes of today's exporter. The
 * tables in __snapshots__/side-by-side show each difference. `npm run trial -- rules` compares every recording.
 */
import { beforeAll, describe, expect, it } from 'vitest'
import { compare, firingsInSetUps, rowText, type Row } from './comparison.ts'
import { evaluate, faultsOf, ruleMessagesOf } from './rendered-messages.ts'
import { fullRulesOf180, plainRules, plainRulesOf180, ruleFile, rules, rulesIn, withRulerLabel } from './rules.ts'
import { firingsOf, healthyView, intervalSeconds, seriesOf, watch, type Watched } from './side-by-side.ts'

const TIMEOUT_MS = 600_000

describe.each(['zk-quorum-lost', 'zk-data-loss', 'kraft-blocked-link'])('%s', { timeout: TIMEOUT_MS }, (recording) => {
  let watched: Watched
  let rows: readonly Row[]
  beforeAll(async () => {
    watched = await watch(recording)
    rows = compare(watched)
  }, TIMEOUT_MS)

  it('fires each alert of the full rules of 1.8.0, no later and no more often', async () => {
    await expect(rows.map((row) => `${rowText(row)}\n`).join('')).toMatchFileSnapshot(
      `__snapshots__/side-by-side/${recording}.txt`,
    )
    const worse = rows.filter(({ full, now }) => full && !(now && now.from <= full.from && now.times <= full.times))
    expect(worse.map(rowText)).toEqual([])
  })

  it('lets a healthy exporter veto what the full rules let it veto', () => {
    const vetoed = rows.filter(({ setUp, full }) => setUp === 'two, one seeing a healthy cluster' && full === undefined)
    expect(vetoed.filter(({ now }) => now !== undefined).map(rowText)).toEqual([])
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

  it('gives complete messages, and the same ones with the plain file of 1.8.0', async () => {
    const alerts = evaluate(watched.first, 'shop', ruleFile)
    const messages = ruleMessagesOf(alerts, 'shop')
    expect(messages.length > 0).toBe(rows.some(({ setUp }) => setUp === 'one exporter'))
    await expect(messages.map(({ text }) => `${text}\n`).join('\n')).toMatchFileSnapshot(
      `__snapshots__/side-by-side/${recording}.messages.txt`,
    )
    expect(faultsOf(messages, 'shop')).toEqual([])
    expect(watched.longestLabel).toBeLessThanOrEqual(200)
    expect(evaluate(watched.first, 'shop', plainRulesOf180)).toEqual(alerts)
  })

  it('fires the same alerts with the plain file of 1.8.0 as with the plain rules, in each set-up', () => {
    expect(firingsInSetUps(watched, rulesIn(plainRulesOf180))).toEqual(firingsInSetUps(watched, plainRules))
  })

  it('still fires each alert with the full file of 1.8.0, which also pages with KafkaHaNoDecisions', () => {
    const ofOne = rows.filter(({ setUp }) => setUp === 'one exporter')
    expect(ofOne.map(({ alert, full }) => [alert, full?.from])).toEqual(
      ofOne.map(({ alert, now }) => [alert, now?.from]),
    )

    const [scrape] = healthyView(watched.first)
    const calm = Array.from({ length: 30 }, () => scrape)
    const fired = firingsOf(rulesIn(fullRulesOf180), seriesOf(calm, 'job="j",instance="a"'), 29 * intervalSeconds)
    // 120 s is the rule's own `for`.
    expect(fired.get('j')?.get('KafkaHaNoDecisions')).toMatchObject({ from: 120, times: 1 })
  })
})
