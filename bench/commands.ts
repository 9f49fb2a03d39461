/** `npm run bench -- commands`: the CPU time of the short commands, which scripts and probes run often. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { startFakeCluster } from '../testbed/fake-kafka/cluster/start.ts'
import { waitUntil } from '../testbed/helpers/wait.ts'
import { launchMeasured } from './launch.ts'
import { formatSpread, formatTable, spreadOf } from './peers/report.ts'

const help = `CPU time (user and system) of status, may-stop and --help, against an exporter on a healthy fake cluster. The commands
run without NODE_EXTRA_CA_CERTS, with which Node 20 parses all CA certificates before any script starts. Needs bash.

  npm run bench -- commands [--node PATH] [--beside DIR]...

  --node PATH   the Node.js binary that runs the commands
  --beside DIR  another built checkout to compare with`

const rounds = 11
const deadlineMs = 30_000

const { values } = parseArgs({
  options: {
    node: { type: 'string', default: process.execPath },
    beside: { type: 'string', multiple: true, default: [] },
    help: { type: 'boolean' },
  },
})
if (values.help === true) console.log(help)
else await bench(['.', ...values.beside])
process.exit()

async function bench(builds: readonly string[]): Promise<void> {
  const cluster = await startFakeCluster({ brokers: 3, partitions: 100 })
  const servers = cluster.ports.map((broker) => `--kafka.server=127.0.0.1:${broker}`)
  const exporter = await launchMeasured(servers)
  try {
    const url = new URL(exporter.url).origin
    const isHealthy = () => Promise.resolve(run(['dist/main.js', 'status', url]).code === 0)
    await waitUntil('a healthy status', isHealthy, deadlineMs, 500)
    const rows = [['status', url], ['may-stop', '--ask', `--url=${url}`, '1'], ['--help']].map((args) => [
      args[0] ?? '',
      ...compare(builds.map((build) => [join(build, 'dist/main.js'), ...args])),
    ])
    const baseline = ['empty script', ...compare([['-e', '0']])]
    console.log(formatTable([['min / median / max', ...builds], ...rows, baseline]).join('\n'))
  } finally {
    await exporter.stop()
    await cluster.stop()
  }
}

/** Alternates between the commands, so that a change of the machine's load affects all alike. */
function compare(commands: readonly (readonly string[])[]): readonly string[] {
  const results = Array.from({ length: rounds }, () => commands.map(run))
  return commands.map((_, index) => {
    const runs = results.flatMap((round) => round[index] ?? [])
    const codes = [...new Set(runs.map(({ code }) => code))].join(', ')
    return `${formatSpread(spreadOf(runs.map(({ cpuMs }) => cpuMs)))} (exit ${codes})`
  })
}

function run(args: readonly string[]): { readonly code: number | null; readonly cpuMs: number } {
  const { status, stderr } = spawnSync('bash', ['-c', 'time "$@" &>/dev/null', 'bash', values.node, ...args], {
    env: { PATH: process.env['PATH'], TIMEFORMAT: '%U %S' },
    stdio: ['ignore', 'ignore', 'pipe'],
    encoding: 'utf8',
    timeout: deadlineMs,
  })
  const [user = NaN, system = NaN] = stderr.split(' ').map(Number)
  return { code: status, cpuMs: (user + system) * 1_000 }
}
