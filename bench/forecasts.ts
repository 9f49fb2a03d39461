/** `npm run bench -- forecasts`: the cost of the list of what is coming, while every disk fills up. */
import type { LogDir } from '../src/collect/kafka/describe-log-dirs.ts'
import { ContentSums } from '../src/collect/sources/log-dir-contents.ts'
import { riskReportOf } from '../src/answers/risks/report.ts'
import { forecastsOf } from '../src/engine/tracking/faults/forecasts.ts'
import type { Disks } from '../src/model/facts/disks.ts'
import type { Partitions } from '../src/model/facts/topology.ts'
import { risksView } from '../src/outputs/web/pages/risks-view.ts'
import { configs, liveness, topology, up } from '../testbed/scenes/facts.ts'
import { TestStore } from '../testbed/scenes/state.ts'

const BROKERS = Array.from({ length: 12 }, (_, i) => i + 1)
const PARTITIONS_PER_TOPIC = 12
const MINUTES = 25
const MIB = 1024 ** 2

function timed<Value>(times: number[], work: () => Value): Value {
  const from = performance.now()
  const value = work()
  times.push(performance.now() - from)
  return value
}

/** Each broker has three partitions of every topic. The first topic fills the disks in 40 minutes. */
function disksAt(partitions: Partitions, minute: number, times: number[]): Disks {
  const { layout } = partitions
  const bytesOf = (t: number): number => (t === 0 ? 1 + 1_000 * minute : 10) * MIB
  const listed = layout.topics.map(({ name }, t) => ({ topic: name, first: 3 * t, end: 3 * t + 3 }))
  const bytes = Float64Array.from({ length: 3 * listed.length }, (_, i) => bytesOf(Math.floor(i / 3)))
  const sizeBytes = bytes.reduce((sum, each) => sum + each, 0)
  const replicasOf = (id: number): LogDir['replicas'] => {
    const numbers = Int32Array.from(bytes, (_, i) => (id - 1 - (i % 3) + BROKERS.length) % BROKERS.length)
    return { topics: listed, partitions: numbers, bytes }
  }
  const responses = BROKERS.map((id) => [id, [{ path: '/data', replicas: replicasOf(id) }]] as const)
  const sizes = {
    layout,
    topicBytes: new Float64Array(listed.length),
    partitionBytes: Float64Array.from(layout.topicOf, bytesOf),
  }
  const contents = timed(times, () => {
    const sums = new ContentSums(partitions)
    for (const [id, directories] of responses) Array.from(sums.add(id, directories))
    return sums.finish(sizes)
  })
  const usableBytes = 3_000 * (40 - minute) * MIB
  const directory = { path: '/data', isOnline: true, sizeBytes, usableBytes, totalBytes: sizeBytes + usableBytes }
  return { brokers: new Map(BROKERS.map((id) => [id, [directory]])), sizes, contents, largest: [] }
}

function measure(count: number): Record<string, number | string> {
  const specs = BROKERS.map((leader) => ({
    leader,
    replicas: [0, 1, 2].map((i) => ((leader - 1 + i) % BROKERS.length) + 1),
  }))
  const names = Array.from({ length: count / PARTITIONS_PER_TOPIC }, (_, t) => `topic-${t}`)
  const metadata = topology({ brokers: BROKERS, topics: Object.fromEntries(names.map((name) => [name, specs])) })
  const probes = liveness(Object.fromEntries(BROKERS.map((id) => [id, up({ brokerIds: BROKERS })])))
  const settings = configs(Object.fromEntries(names.map((name) => [name, 2])))
  const store = new TestStore()
  const times = { 'sum up a poll': [], 'apply a poll': [], 'the list': [], 'the report': [], 'the page': [] }
  for (let minute = 0; minute < MINUTES; minute++) {
    store.pass(60_000).receives('liveness', probes).receives('topology', metadata).receives('configs', settings)
    const disks = disksAt(metadata.partitions, minute, times['sum up a poll'])
    const { state } = timed(times['apply a poll'], () => store.receives('disks', disks))
    timed(times['the list'], () => forecastsOf(state))
    timed(times['the report'], () => riskReportOf(state))
    timed(times['the page'], () => risksView({ state: () => state }, { root: './', hasRunbook: true }))
  }
  const median = (all: readonly number[]): string => (all.slice(-15).sort((a, b) => a - b)[7] ?? Number.NaN).toFixed(2)
  const medians = Object.entries(times).map(([name, all]) => [`${name}, ms`, median(all)] as const)
  return { partitions: count, forecasts: forecastsOf(store.state).length, ...Object.fromEntries(medians) }
}

console.table([6_000, 60_000].map(measure))
