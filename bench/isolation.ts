/** `npm run bench -- isolation`: whether one misbehaving cluster delays or falsifies the verdicts on the others. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { waitUntil } from '../testbed/helpers/wait.ts'
import { startFakeCluster, type RunningFake } from '../testbed/fake-kafka/cluster/start.ts'
import { detectKill, slowestOf, type Detection } from './fleet/detection.ts'
import { clusterName, clustersAt, FleetExporter, smallCluster, type Settings } from './fleet/exporter.ts'
import { cases, troubled, type Case } from './isolation/cases.ts'
import { isInNamespaces, rerunInNamespaces, searchDomain, startNameServer } from '../testbed/servers/name-server.ts'
import { mebibyte, usageOf } from './usage.ts'

const help = `One exporter watches a troubled cluster and three others. While the trouble lasts, a broker of the first is killed again
and again, the second stays healthy, and the third is added by a reload, under host names that were never resolved before.
Runs in a network and a mount namespace of its own (unshare and ip, on Linux).

  npm run bench -- isolation [--check] [--cases NAME[,NAME...]] [--seconds N] [--command 'NODE MAIN']

  --check                exits with 1 if a kill is shown after more than 1 s, or a healthy cluster does not look healthy
  --cases LIST           default: ${cases.map(({ name }) => name).join(',')}
  --seconds N            length of each case, default 20
  --command 'NODE MAIN'  another build`

const maxDelayMs = 1_000
/** The trouble has taken effect after this time, which is one calm poll of the metadata. */
const onsetMs = 6_000
const [killed, healthy, added] = [0, 1, 2]

const { values } = parseArgs({
  options: {
    check: { type: 'boolean' },
    cases: { type: 'string' },
    seconds: { type: 'string', default: '20' },
    command: { type: 'string' },
    help: { type: 'boolean' },
  },
})
if (values.help === true) console.log(help)
else if (!isInNamespaces) process.exitCode = rerunInNamespaces()
else if (!(await runCases()) && values.check === true) process.exitCode = 1
process.exit()

async function runCases(): Promise<boolean> {
  const wanted = values.cases?.split(',') ?? cases.map(({ name }) => name)
  const others = await startFakeCluster({ ...smallCluster, clusters: 3 })
  const address = others.servers[added]?.[0]?.split(':')[0]
  await startNameServer(53, (name) => (name.endsWith(`.${searchDomain}`) ? address : undefined))
  let passed = true
  for (const name of wanted) {
    const chosen = cases.find((known) => known.name === name)
    const problems = chosen ? await run(chosen, others).catch((error: unknown) => [String(error)]) : ['no such case']
    for (const problem of problems.slice(0, 5)) console.log(`  FAILED ${name}: ${problem}`)
    passed &&= problems.length === 0
  }
  return passed
}

/** Prints the figures, and returns the problems. */
async function run({ name, shape, settings, preload, trouble, shows }: Case, others: RunningFake): Promise<string[]> {
  const directory = mkdtempSync(join(tmpdir(), 'isolation-'))
  const fake = await startFakeCluster(shape)
  const servers = fake.servers[0] ?? []
  const clusters = {
    ...clustersAt(others.servers.slice(0, added)),
    [troubled]: { kafka: { server: servers.slice(0, 3) }, ...settings?.(directory) },
  }
  const problems: string[] = []
  const exporter = await FleetExporter.start({
    directory,
    settings: { state: { directory }, clusters },
    command: values.command?.split(' '),
    env: preload === undefined ? undefined : { NODE_OPTIONS: `--import=${preload}`, THROW_FOR: servers.join() },
    onLog(line) {
      const isOfHealthy = [healthy, added].some((index) => line.kafka_cluster === clusterName(index))
      if (isOfHealthy && ['warn', 'error'].includes(line.level)) problems.push(`logged: ${JSON.stringify(line)}`)
    },
  })
  const ending = new AbortController()
  try {
    await untilOk(exporter, killed)
    await untilOk(exporter, healthy)
    const troubling = trouble({ fake, exporter, directory, signal: ending.signal }).catch((error: unknown) => {
      problems.push(`the trouble: ${String(error)}`)
    })
    await sleep(onsetMs)
    const [kills, addedMs] = await Promise.all([
      killRepeatedly(exporter, others, problems),
      add(exporter, others, { state: { directory } }, clusters),
    ])
    const shown = await statusAndMetrics(exporter)
    ending.abort()
    await troubling
    if (!shows.test(shown)) problems.push(`the trouble is not shown: ${shown.slice(0, 300)}`)
    if (kills.some(({ ms }) => ms > maxDelayMs)) problems.push('a kill was shown too late')
    // Throws if the added cluster's state file has not been written.
    readFileSync(join(directory, `${clusterName(added)}.json`))
    console.log(
      `${name.padEnd(18)} ${slowestOf(kills)}, added cluster ok after ` +
        `${addedMs.toFixed(0)} ms, peak RSS ${(usageOf(exporter.pid).peakBytes / mebibyte).toFixed(0)} MiB, load ${loadavg()[0]?.toFixed(1)}`,
    )
  } catch (error) {
    problems.push(String(error))
  }
  ending.abort()
  await exporter.stop()
  await fake.stop()
  if (problems.length === 0) rmSync(directory, { recursive: true })
  else console.log(`  the log of ${name} is in ${directory}`)
  return problems
}

/** Returns the time until each kill was shown. */
async function killRepeatedly(exporter: FleetExporter, others: RunningFake, problems: string[]): Promise<Detection[]> {
  const times: Detection[] = []
  const endsAt = performance.now() + Number(values.seconds) * 1_000
  while (performance.now() < endsAt) {
    times.push(await detectKill(exporter, others, killed))
    const { level, summary } = await exporter.status(clusterName(healthy))
    if (level !== 'ok') problems.push(`the healthy cluster is ${level}: ${summary}`)
    // The exporter does not react at once to the end of a connection that is younger than a second.
    await sleep(1_200)
  }
  return times
}

/** Returns the time from the reload until the added cluster is ok. Its names need the search domain. */
async function add(exporter: FleetExporter, others: RunningFake, top: Settings, clusters: Settings): Promise<number> {
  const server = others.servers[added]?.map((address, i) => address.replace(/^.*:/, `bootstrap-${i}:`))
  const startedAt = performance.now()
  exporter.reload({ ...top, clusters: { ...clusters, [clusterName(added)]: { kafka: { server } } } })
  await untilOk(exporter, added)
  return performance.now() - startedAt
}

function untilOk(exporter: FleetExporter, index: number): Promise<void> {
  const name = clusterName(index)
  const isOk = async (): Promise<boolean> => {
    const { level, summary } = await exporter.status(name)
    if (level !== 'ok') throw new Error(`${level}: ${summary}`)
    return true
  }
  return waitUntil(`${name} is ok`, isOk, 30_000, 200)
}

/** What the exporter says of the troubled cluster, which may be an error. */
async function statusAndMetrics(exporter: FleetExporter): Promise<string> {
  const status = await exporter.status(troubled).then(JSON.stringify, String)
  const isLarge = /"total":\d{6}/.test(status)
  return isLarge ? status : `${status}\n${await exporter.text(`/clusters/${troubled}/metrics`).catch(String)}`
}
