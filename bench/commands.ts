/** `npm run bench -- commands`: the CPU time of the short commands, which scripts and probes run often. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { startFakeCluster } from '../testbed/fake-kafka/cluster/start.ts'
import { waitUntil } from '../testbed/helpers/wait.ts'
import { launchMeasured } from './launch.ts'
import { formatSpread, formatTable, spreadOf } from './figures.ts'

const help = `CPU time (user and system) of the commands that end by themselves, against an exporter on a healthy fake cluster.
Needs bash.

  npm run bench -- commands [--partitions N] [--rounds N] [--check-rounds N] [--node PATH] [--beside DIR]... [--peer PATH]

  --partitions N    default 100. From 1000 on, there are 12 brokers, and a consumer group for every 100 partitions
  --rounds N        runs of each command, default 11
  --check-rounds N  runs of check, which reads the whole cluster; default 1
  --node PATH       the Node.js binary that runs the commands
  --beside DIR      another built checkout to compare with
  --peer PATH       a kafka_exporter binary, for --help and --version`

const deadlineMs = 90_000

const { values } = parseArgs({
  options: {
    partitions: { type: 'string', default: '100' },
    rounds: { type: 'string', default: '11' },
    'check-rounds': { type: 'string', default: '1' },
    node: { type: 'string', default: process.execPath },
    beside: { type: 'string', multiple: true, default: [] },
    peer: { type: 'string' },
    help: { type: 'boolean' },
  },
})
if (values.help === true) console.log(help)
else await bench(['.', ...values.beside])
process.exit()

async function bench(builds: readonly string[]): Promise<void> {
  const partitions = Number(values.partitions)
  const shape = partitions < 1_000 ? { brokers: 3 } : { brokers: 12, groups: Math.floor(partitions / 100) }
  const cluster = await startFakeCluster({ partitions, ...shape })
  const servers = cluster.ports.map((broker) => `--kafka.server=127.0.0.1:${broker}`)
  const exporter = await launchMeasured(servers)
  try {
    const url = new URL(exporter.url).origin
    const isHealthy = () => Promise.resolve(run([values.node, 'dist/main.js', 'status', url]).code === 0)
    await waitUntil('a healthy status', isHealthy, deadlineMs, 500)
    const ours = builds.map((build) => [values.node, join(build, 'dist/main.js')])
    const peers = values.peer === undefined ? [] : [[values.peer]]
    const checks = ours.map((program) => [...program, 'check', ...servers])
    const row = (programs: readonly string[][], first: string, ...rest: string[]): string[] => [
      [first, ...rest.filter((word) => /^--\w+$/.test(word))].join(' '),
      ...compare(programs.map((program) => [...program, first, ...rest])),
    ]
    const rows = [
      ['min / median / max', ...builds, ...peers.flat()],
      row(ours, 'status', url),
      row(ours, 'may-stop', '--ask', `--url=${url}`, '1'),
      row(ours, 'may-stop', '--plan', `--url=${url}`),
      row(ours, 'availability', url),
      row(ours, 'rules'),
      ['check', ...compare(checks, Number(values['check-rounds']))],
      row([...ours, ...peers], '--help'),
      row([...ours, ...peers], '--version'),
      ['empty script', ...compare([[values.node, '-e', '0']])],
    ]
    console.log(formatTable(rows).join('\n'))
  } finally {
    await exporter.stop()
    await cluster.stop()
  }
}

/** Alternates between the commands, so that a change of the machine's load affects all alike. */
function compare(commands: readonly (readonly string[])[], rounds = Number(values.rounds)): readonly string[] {
  const results = Array.from({ length: rounds }, () => commands.map(run))
  return commands.map((_, index) => {
    const runs = results.flatMap((round) => round[index] ?? [])
    const codes = [...new Set(runs.map(({ code }) => code))].join(', ')
    return `${formatSpread(spreadOf(runs.map(({ cpuMs }) => cpuMs)))} (exit ${codes})`
  })
}

function run(command: readonly string[]): { readonly code: number | null; readonly cpuMs: number } {
  const { status, stderr } = spawnSync('bash', ['-c', 'time "$@" &>/dev/null', 'bash', ...command], {
    env: { PATH: process.env['PATH'], TIMEFORMAT: '%U %S' },
    stdio: ['ignore', 'ignore', 'pipe'],
    encoding: 'utf8',
    timeout: deadlineMs,
  })
  const [user = NaN, system = NaN] = stderr.split(' ').map(Number)
  return { code: status, cpuMs: (user + system) * 1_000 }
}
