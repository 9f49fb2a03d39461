/**
 * The alerts of a recording from the released rules, the current full and plain rules, and the exporter itself. The
 * tables in __snapshots__/side-by-side show each difference. RECORDINGS=all compares every recording.
 */
import { readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { RECORDINGS } from '../../../testbed/recordings/recording.ts'
import { evaluate, faultsOf, ruleMessagesOf } from './rendered-messages.ts'
import { plainRuleFile, plainRules, releasedRuleFiles, ruleFile, rulesIn, withRulerLabel } from './rules.ts'
import {
  firingsOf,
  intervalSeconds,
  seriesOf,
  watch,
  type Firing,
  type Scrapes,
  type Series,
  type Watched,
} from './side-by-side.ts'

const all = readdirSync(RECORDINGS).flatMap((file) => /^(.+)\.jsonl\.br$/.exec(file)?.[1] ?? [])
const recordings = process.env['RECORDINGS'] === 'all' ? all : ['zk-quorum-lost', 'zk-data-loss', 'kraft-blocked-link']
const jobs = ['one', 'two', 'restart', 'fleet'] as const

/** Each set-up is a job. The fleet has a second cluster, which stays as the first one was before its fault. */
function inputOf({ first, plain, restarted }: Watched): readonly Series[] {
  const calm = Array.from(first, () => first[1])
  const ofFleet = 'job="fleet",instance="a"'
  const constant = (series: string, value: number): Series => ({ series, values: `${value}x${first.length}` })
  return [
    ...seriesOf(first, 'job="one",instance="a"'),
    ...seriesOf(first, 'job="two",instance="a"'),
    ...seriesOf(plain, 'job="two",instance="b"'),
    ...seriesOf(restarted, 'job="restart",instance="a"'),
    ...seriesOf(first, `${ofFleet},kafka_cluster="pay"`),
    ...seriesOf(calm, `${ofFleet},kafka_cluster="shop"`),
    ...['pay', 'shop'].map((name) => constant(`kafka_ha_cluster_configured{${ofFleet},kafka_cluster="${name}"}`, 1)),
    constant(`kafka_ha_clusters{${ofFleet}}`, 2),
    constant(`up{${ofFleet}}`, 1),
  ]
}

const firingText = (firing: Firing | undefined): string =>
  firing === undefined ? '-' : `${firing.from}-${firing.until} s${firing.times > 1 ? ` (${firing.times}x)` : ''}`

/** Why the plain rules may differ from the full ones. With one exporter that keeps running, no alert about Kafka may. */
function reasonFor(job: string, name: string, full: Firing | undefined, plain: Firing | undefined): string {
  if (name.startsWith('KafkaHaLogNotRead ') && job === 'restart')
    return 'only the full rule holds while its exporter is down'
  const covers = plain !== undefined && (full === undefined || (plain.from <= full.from && plain.until >= full.until))
  if (job === 'two' && covers) return 'one exporter is enough'
  if (job === 'restart' && covers && plain.from === full?.from) return 'no state file, so the last sample has to expire'
  return 'UNEXPLAINED'
}

type Firings = ReturnType<typeof firingsOf>

function comparePlain(full: Firings | undefined, plain: Firings): readonly string[] {
  return jobs.flatMap((job) => {
    const names = new Set([...(full?.get(job)?.keys() ?? []), ...(plain.get(job)?.keys() ?? [])])
    const differences = [...names].sort().flatMap((name) => {
      const [a, b] = [full?.get(job)?.get(name), plain.get(job)?.get(name)]
      if (firingText(a) === firingText(b)) return []
      return `  ${name}: full ${firingText(a)}, plain ${firingText(b)}: ${reasonFor(job, name, a, b)}`
    })
    return [`plain rules, ${job}: ${names.size - differences.length} of ${names.size} the same`, ...differences]
  })
}

const fixture = (name: string): string => fileURLToPath(new URL(`../../fixtures/rules/${name}.yaml`, import.meta.url))

/** Today's and the released rules, each with today's and the released templates. */
async function expectMessages(recording: string, scrapes: Scrapes, hasAlerts: boolean): Promise<void> {
  const alertsFrom = (file: string) => evaluate(scrapes, 'shop', file)
  const [plain, full] = [alertsFrom(plainRuleFile), alertsFrom(ruleFile)]
  const recommended = ruleMessagesOf(plain, 'shop')
  expect(recommended.length > 0).toBe(hasAlerts)
  await expect(recommended.map(({ text }) => `${text}\n`).join('\n')).toMatchFileSnapshot(
    `__snapshots__/side-by-side/${recording}.messages.txt`,
  )
  expect(faultsOf([...recommended, ...ruleMessagesOf(full, 'shop')], 'shop')).toEqual([])

  const mixed = [
    ...['1.2.0', '1.3.0-plain'].map((release) => ruleMessagesOf(alertsFrom(fixture(release)), 'shop')),
    ruleMessagesOf(plain, 'shop', fixture('1.3.0-alertmanager')),
    ...[plain, full].map((alerts) => ruleMessagesOf(alerts, 'shop', fixture('1.2.0-alertmanager'))),
  ]
  const problems = new Set(
    plain
      .flat()
      .filter(({ annotations }) => !annotations['ended'])
      .map(({ annotations }) => annotations['problem']?.split(/(?<=\.) /)[0] ?? ''),
  )
  const sent = [...problems].filter((problem) => recommended.some(({ text }) => text.includes(problem)))
  for (const messages of mixed) {
    const all = messages.map(({ text }) => text).join('\n')
    expect(sent.filter((problem) => !all.includes(problem))).toEqual([])
    expect(all).not.toContain('<no value>')
  }
  const fixed = ruleMessagesOf(alertsFrom(fixture('1.2.0-plain')), 'shop')
  expect(fixed.map(({ firing }) => firing)).toEqual(recommended.map(({ firing }) => firing))
}

describe('side by side', () => {
  it.each(recordings)('%s', async (recording) => {
    const watched = await watch(recording)
    const [input, seconds] = [inputOf(watched), (watched.first.length - 1) * intervalSeconds]
    const [released, current] = [releasedRuleFiles['1.0.0-last'] ?? '', ruleFile].map((file) =>
      firingsOf(rulesIn(file), input, seconds),
    )
    const rows = jobs.flatMap((job) => {
      const [before, now] = [released?.get(job), current?.get(job)]
      const names = new Set([...(before?.keys() ?? []), ...(now?.keys() ?? []), ...watched.direct.keys()])
      return [...names].sort().map((name) => ({ job, name, before: before?.get(name), now: now?.get(name) }))
    })
    const lines = rows.map(({ job, name, before, now }) => {
      const direct = job === 'one' ? `  direct ${watched.direct.get(name) ?? '-'}` : ''
      return `${job.padEnd(8)}${name.padEnd(62)} 1.0.0 ${firingText(before).padEnd(16)} now ${firingText(now).padEnd(16)}${direct}`
    })
    const plain = firingsOf(plainRules, input, seconds)
    lines.push(...comparePlain(current, plain))
    await expect(`${lines.map((line) => line.trimEnd()).join('\n')}\n`).toMatchFileSnapshot(
      `__snapshots__/side-by-side/${recording}.txt`,
    )
    expect(lines.filter((line) => line.endsWith('UNEXPLAINED'))).toEqual([])
    expect(firingsOf(withRulerLabel(plainRules), input, seconds)).toEqual(plain)
    const late = rows.filter(({ before, now }) => before && (now?.from ?? Infinity) > before.from + intervalSeconds)
    expect(late).toEqual([])
    expect(watched.longestLabel).toBeLessThanOrEqual(200)
    // The messages are checked here, because the replay costs more than their rendering.
    await expectMessages(recording, watched.first, current?.has('one') === true)
  })
})
