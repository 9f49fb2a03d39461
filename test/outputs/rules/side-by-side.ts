/** Scrapes the exporter during a recording, and has promtool evaluate rules on these scrapes. */
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import type { Exporter, Setup, StartExporter, StoreInput } from '../../suites/recordings/exporter.ts'
import { startExporter } from '../../suites/recordings/product.ts'
import { feed } from '../../suites/recordings/replay.ts'
import { promtoolTest } from '../../support/promtool.ts'
import type { Recording, Rule } from './rules.ts'

export const intervalSeconds = 5

/** The series of one target at each interval. undefined: the scrape failed. */
export type Scrapes = (ReadonlyMap<string, number> | undefined)[]

export interface Watched {
  readonly first: Scrapes
  /** An exporter that watches no quorum, runs no canary, and knows of no turn. */
  readonly plain: Scrapes
  /** The first exporter, but in the middle of each alert it is down for 15 s and loses its state. */
  readonly restarted: Scrapes
  readonly longestLabel: number
}

const notInPlain = ['zookeeper', 'znodes', 'sessions', 'quorum', 'canary']
const downSeconds = 15

const alertText = (name: string, labels: object): string =>
  [name, ...Object.entries(labels).map(([label, value]) => `${label}=${String(value)}`)].sort().join(' ')

export async function watch(recording: string): Promise<Watched> {
  const scrapes = { first: [] as Scrapes, plain: [] as Scrapes, restarted: [] as Scrapes }
  let [beganAt, restartAt, longestLabel] = [Number.NaN, Infinity, 0]

  function scrape(exporter: Exporter): ReadonlyMap<string, number> {
    const { series } = parseExposition(exporter.read((routes) => routes.metrics()))
    return new Map(
      [...series.values()].map(({ name, labels, value }) => {
        const pairs = Object.entries(labels).filter(([label]) => label !== 'kafka_cluster')
        for (const [, text] of pairs) longestLabel = Math.max(longestLabel, Buffer.byteLength(text))
        const isTime = name.endsWith('_timestamp_seconds') && value > 0
        const text = pairs.map(([label, text]) => `,${label}=${JSON.stringify(text)}`).join('')
        // Promtool's clock begins at 0.
        return [`${name}{TARGET${text}}`, isTime ? value - beganAt / 1_000 : value]
      }),
    )
  }

  const start: StartExporter = (setup) => {
    const quiet: Setup = { ...setup, log: () => undefined, webhook: () => undefined }
    const another = (name: string): Exporter =>
      startExporter({
        ...quiet,
        argv: [...setup.argv, `--kafka.client-id=${name}`],
        stateFile: `${setup.stateFile}.${name}`,
      })
    const [first, plain] = [startExporter(quiet), another('plain')]
    const sources: StoreInput[] = []
    let restarted: Exporter | undefined
    return {
      ...first,
      take(input) {
        first.take(input)
        restarted?.take(input)
        if (!('source' in input && notInPlain.includes(input.source))) plain.take(input)
        if (input.kind === 'add_source' || input.kind === 'remove_source') sources.push(input)
      },
      async timer() {
        await Promise.all([first.timer(), plain.timer(), restarted?.timer()])
        if (Number.isNaN(beganAt)) beganAt = setup.clock().wall
        const second = (setup.clock().wall - beganAt) / 1_000
        const alerts = first.read((routes) => routes.alerts() ?? []) as readonly unknown[]
        if (alerts.length > 0) restartAt = Math.min(restartAt, second + 2 * intervalSeconds)
        if (restarted === undefined && second >= restartAt + downSeconds) {
          restarted = another('restarted')
          for (const input of sources) restarted.take(input)
        }
        const at = Math.floor(second / intervalSeconds)
        if (at < scrapes.first.length) return
        scrapes.first[at] = scrape(first)
        scrapes.plain[at] = scrape(plain)
        scrapes.restarted[at] = second < restartAt ? scrapes.first[at] : restarted && scrape(restarted)
      },
    }
  }
  await feed(recording, start)
  return { ...scrapes, longestLabel }
}

/** The scrapes of an exporter that sees no fault throughout: the calm scrape with the most decisions, repeated. */
export function healthyView(scrapes: Scrapes): Scrapes {
  const statesIn = (scrape: Scrapes[number]): readonly number[] =>
    [...(scrape ?? [])].flatMap(([series, value]) => (series.startsWith('kafka_ha_alert_state{') ? [value] : []))
  const [calm] = scrapes
    .filter((scrape) => statesIn(scrape).every((state) => state === 0))
    .sort((a, b) => statesIn(b).length - statesIn(a).length)
  return Array.from(scrapes, () => calm)
}

export interface Series {
  readonly series: string
  readonly values: string
}

/** `target` has the target's labels, such as `job="one",instance="a"`. */
export function seriesOf(scrapes: Scrapes, target: string): readonly Series[] {
  const all = Array.from(
    scrapes,
    (scrape) => new Map([...(scrape ?? []), ['up{TARGET}', Number(scrape !== undefined)]]),
  )
  return [...new Set(all.flatMap((scrape) => [...scrape.keys()]))].map((key) => ({
    // Give each job its own cluster id. With a shared id, a cluster that is not scraped would count as renamed.
    series: key.replace('TARGET', target).replace('cluster_id="', `$&${target.split('"')[1] ?? ''}`),
    values: all.map((scrape, i) => scrape.get(key) ?? (all[i - 1]?.has(key) === true ? 'stale' : '_')).join(' '),
  }))
}

export interface Firing {
  readonly from: number
  readonly until: number
  /** How often the alert began. */
  readonly times: number
}

/** By job, and then by alert: when it fired, in seconds. */
export function firingsOf(
  all: readonly (Rule | Recording)[],
  input: readonly Series[],
  seconds: number,
): Map<string, Map<string, Firing>> {
  const rules = all.map((rule) => ({ ...rule, annotations: undefined }))
  const read = new Set(rules.flatMap(({ expr }) => expr.match(/\w+/g) ?? []))
  const [firing, range] = ['ALERTS{alertstate="firing"}', `[${seconds + 60}s:${intervalSeconds}s]`]
  const queries = [
    `min_over_time(timestamp(${firing})${range})`,
    `max_over_time(timestamp(${firing})${range})`,
    `count_over_time((${firing} unless ${firing} offset ${intervalSeconds}s)${range})`,
  ]
  const test = {
    interval: `${intervalSeconds}s`,
    input_series: input.filter(({ series }) => read.has(series.slice(0, series.indexOf('{')))),
    // Promtool prints a result only if it is not the expected one.
    promql_expr_test: queries.map((expr) => ({
      expr,
      eval_time: `${seconds}s`,
      exp_samples: [{ labels: 'x', value: 0 }],
    })),
  }
  const { text } = promtoolTest({ evaluation_interval: `${intervalSeconds}s`, tests: [test] }, rules)
  const results = [...text.matchAll(/got: ?(.*)/g)].map(
    ([, line = '']) =>
      new Map([...line.matchAll(/\{(.*?)\} ([\d.E+]+)/g)].map(([, key = '', value]) => [key, Number(value)])),
  )
  const [from, until, times] = results
  if (from === undefined || until === undefined || times === undefined) throw new Error(text)
  const byJob = new Map<string, Map<string, Firing>>()
  for (const [key, at] of from) {
    const pairs = [...key.matchAll(/(\w+)="([^"]*)"/g)].map(([, name = '', value = '']) => [name, value] as const)
    const { alertname = '', job = '', ...rest } = Object.fromEntries(pairs)
    const notSubject = ['alertstate', 'severity', 'component', 'cluster', 'kafka_cluster']
    const subject = Object.fromEntries(Object.entries(rest).filter(([name]) => !notSubject.includes(name)))
    const ofJob = byJob.get(job) ?? new Map<string, Firing>()
    byJob.set(
      job,
      ofJob.set(alertText(alertname, subject), { from: at, until: until.get(key) ?? 0, times: times.get(key) ?? 0 }),
    )
  }
  return byJob
}
