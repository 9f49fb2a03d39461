/** `npm run bench -- detection`: plays faults on a real cluster, and prints how soon /metrics shows each. */
import { z } from 'zod'
import { drillCluster } from '../testbed/drills/cluster.ts'
import { answering, elected, healthy, leadsNothing, serving, unregistered } from '../testbed/drills/conditions.ts'
import { runDrill } from '../testbed/drills/drill.ts'
import type { Reaction, Scenario, Step } from '../testbed/drills/scenario.ts'
import { createdTopic } from '../testbed/drills/scenarios/claims.ts'
import { formatChecks, type Report } from '../testbed/drills/timeline.ts'
import { reexecInObserver } from '../testbed/observer.ts'
import type { Cluster, Mode } from '../testbed/types.ts'
import { formatTable } from './figures.ts'
import { readOptions } from './options.ts'

const help = `npm run bench -- detection [--modes zookeeper,kraft]

Prints the time from each fault to the first scrape that shows it, with ten scrapes a second.
Needs root on Linux and nftables, and takes about seven minutes for each mode.`

const { modes } = readOptions(
  help,
  z.object({ modes: z.array(z.enum(['zookeeper', 'kraft'])).default(['zookeeper', 'kraft']) }),
)

/** The session timeouts are Kafka's defaults. */
const clusters = {
  zookeeper: { kafka: '3.9.1', controllers: undefined, sessionTimeoutMs: 18_000 },
  kraft: { kafka: '4.4.0', controllers: 'separate', sessionTimeoutMs: 9_000 },
} as const

const calm: Step = { seconds: 62, why: 'the exporter returns to its calm pace, at which a fault takes longest to show' }

function stepsOf(mode: Mode): readonly Step[] {
  const voter = mode === 'zookeeper' ? 'zk' : 'controller'
  const link = (verb: 'block' | 'unblock') => (cluster: Cluster) => cluster.faults[verb](2, 3)
  const repaired: readonly Step[] = [{ until: healthy }, { until: serving(3) }, calm]
  return [
    ...createdTopic({ name: 'written', replicaAssignment: '3:2:1' }, 1),
    { exporter: 'start' },
    { writes: ['written/0'] },
    calm,
    { change: 'block the link', run: link('block') },
    { change: 'unblock the link', run: link('unblock') },
    ...repaired,
    { act: 'kill', on: ['kafka1'] },
    { until: leadsNothing('1') },
    { act: 'start', on: ['kafka1'] },
    ...repaired,
    { act: 'pause', on: ['kafka2'] },
    { until: unregistered(2) },
    { act: 'resume', on: ['kafka2'] },
    { writes: 'end' },
    ...repaired,
    { act: 'kill', on: [`${voter}1`], as: 'kill a voter' },
    { until: serving(2) },
    { act: 'kill', on: [`${voter}2`], as: 'kill another voter' },
    { act: 'start', on: [`${voter}1`, `${voter}2`], as: 'start the voters' },
    ...repaired,
    { act: 'pause', on: [`${voter}1`, `${voter}2`], as: 'pause two voters' },
  ]
}

// prettier-ignore
const rows: readonly (readonly [name: string, Reaction['since'], Reaction['shows']])[] = [
  ['broker killed',                        { act: 'kill kafka1' },                                       { 'kafka_ha_broker_up{broker="1"}': 0 }],
  ['new partition leaders',                { act: 'kill kafka1', truth: elected(leadsNothing('1'), 0) }, { 'kafka_ha_broker_leaders{broker="1"}': 0, kafka_ha_unavailable_partitions: 0 }],
  ['broker back',                          { act: 'start kafka1', truth: answering(1) },                 { 'kafka_ha_broker_up{broker="1"}': 1 }],
  ['broker paused',                        { act: 'pause kafka2' },                                      { 'kafka_ha_broker_up{broker="2"}': 0 }],
  ['writes stall for a paused follower',   { act: 'pause kafka2' },                                      { kafka_ha_unreachable_isr_partitions: '> 0' }],
  ['writes stall for a blocked link',      { act: 'block the link' },                                    { kafka_ha_stalled_partitions: '> 0' }],
  ['one voter killed',                     { act: 'kill a voter' },                                      { kafka_ha_quorum_serving_voters: 2 }],
  ['quorum lost by a second kill',         { act: 'kill another voter' },                                { kafka_ha_quorum_available: 0 }],
  ['quorum lost by a pause of two voters', { act: 'pause two voters' },                                  { kafka_ha_quorum_available: 0 }],
  ['all voters back',                      { act: 'start the voters', edge: 'end', truth: serving(3) },  { kafka_ha_quorum_serving_voters: 3 }],
]

async function play(mode: Mode): Promise<Report> {
  const { sessionTimeoutMs } = clusters[mode]
  const scenario: Scenario = {
    name: 'DETECTION',
    title: 'detection times',
    plan: 'namespaces',
    withoutLogs: true,
    steps: stepsOf(mode),
    reactions: rows.map(([name, since, shows]) => ({ name, since, shows })),
  }
  const kind = { mode, plan: scenario.plan, whitelist: 'default', isDegradable: true, isShared: true } as const
  const cluster = await drillCluster({ ...clusters[mode], ...kind })
  try {
    return await runDrill(scenario, cluster, {
      sessionTimeoutMs,
      calmMs: 0,
      print: ({ column, text }) => column === 'act' && console.error(`${mode}: ${text}`),
    })
  } finally {
    await cluster.destroy()
  }
}

async function main(): Promise<number> {
  const code = await reexecInObserver(modes.map((mode) => clusters[mode].kafka))
  if (code !== undefined) return code
  const reports: Report[] = []
  for (const mode of modes) reports.push(await play(mode))
  const timeOf = ({ checks }: Report, row: string): string => {
    const seconds = checks.find(({ name }) => name === row)?.seconds
    return seconds === undefined ? 'not shown' : `${seconds.toFixed(1)} s`
  }
  const table = formatTable([
    ['event', ...reports.map(({ mode, kafka }) => `${mode}, Kafka ${kafka}`)],
    ...rows.map(([name]) => [name, ...reports.map((report) => timeOf(report, name))]),
  ])
  const failed = reports.flatMap(({ checks }) => checks.filter(({ ok }) => !ok))
  console.log([...table, ...formatChecks(failed)].join('\n'))
  return failed.length === 0 ? 0 : 1
}

process.exitCode = await main()
