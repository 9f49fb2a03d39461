/** `npm run trial -- restarts`: the guide's restart loop on a real cluster, with starts that fail. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from '../../cluster.ts'
import { readStatus } from '../../demo/watch.ts'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { Exporter } from '../../exporter/exporter.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { startWebhook } from '../../monitoring/webhook.ts'
import { startSidecar } from '../../exporter/sidecar.ts'
import { broker, startFaults, unit, wrongPassword, type StartFault } from './faults.ts'

const cases = ['rolling', 'slow', ...Object.keys(startFaults)]
const HELP = `Restarts a broker as the guide does, under a supervisor that retries at once. The logs come through sidecars.
Prints the first alert and may-stop's answers. All cases take about 15 minutes.

  npm run trial -- restarts zookeeper|kraft [${cases.join('|')}]...`

const [mode, ...chosen] = process.argv.slice(2)
if ((mode !== 'zookeeper' && mode !== 'kraft') || chosen.some((name) => !cases.includes(name))) {
  console.log(HELP)
  process.exit(process.argv.includes('--help') ? 0 : 2)
}
exitWithNpm()

const DEADLINE_MS = 480_000
/** Long enough for several attempts, and for an early alert not to end the case. */
const MIN_LOOP_MS = 40_000
const NODES = [1, 2, 3] as const
const cluster = await startCluster({
  kafka: mode === 'kraft' ? '4.4.0' : '3.9.1',
  mode,
  ownHosts: true,
  quickStart: true,
  // The slow start is a paused one, which must not run into Kafka's own timeouts.
  brokerConfig: { 'initial.broker.registration.timeout.ms': '300000', 'zookeeper.connection.timeout.ms': '300000' },
})
const webhook = await startWebhook()
const alertsSince = (from: number) => webhook.deliveries.filter(({ at, status }) => at >= from && status === 'firing')

async function startExporter(): Promise<Exporter> {
  const sidecars = await Promise.all(NODES.map((node) => startSidecar(cluster, node)))
  const flags = [
    ...flagsOf(cluster, { withoutLogs: true }),
    ...sidecars.map(({ url }) => `--logs.sidecar=${url}`),
    `--alert.webhook=${webhook.url}restarts`,
  ]
  const { directory } = cluster
  const exporter = await Exporter.launch(flags, { ledger: directory, output: join(directory, 'exporter.txt') })
  await exporter.waitUntilReady(() => exporter.text('/-/ready'), DEADLINE_MS)
  return exporter
}

async function mayStop(exporter: Exporter, id: number, ...flags: string[]): Promise<string> {
  const { stdout } = await exporter.command(['may-stop', String(id), ...flags])
  return stdout.trim().split('\n').at(-1) ?? ''
}

async function stopInTurn(exporter: Exporter, id: (typeof NODES)[number], startWithin = '5m'): Promise<void> {
  assert.match(await mayStop(exporter, id, '--wait=30m', '--turn=30m', `--start-within=${startWithin}`), /^Yes/)
  await cluster.act('stop', `kafka${id}`)
}

/** Waits until the status is OK, and every alert has resolved. */
async function recovery(exporter: Exporter): Promise<void> {
  const isOver = async (): Promise<boolean> => {
    const last = new Map(webhook.deliveries.map(({ labels, status }) => [labels['alertname'], status]))
    return ![...last.values()].includes('firing') && (await readStatus(exporter.url)).level === 'ok'
  }
  await waitUntil('the recovery', isOver, DEADLINE_MS, 1_000)
}

async function restartAll(exporter: Exporter): Promise<void> {
  for (const id of NODES) {
    await stopInTurn(exporter, id)
    await cluster.act('start', `kafka${id}`)
  }
}

/** The start takes twice as long as its limit, which is shorter than the guide's to save time. */
async function startSlowly(exporter: Exporter): Promise<void> {
  await stopInTurn(exporter, broker, '45s')
  const log = join(cluster.directory, unit, 'logs/server.log')
  const starts = (): number => readFileSync(log, 'utf8').split(/INFO starting \(|\] Starting controller/).length
  const before = starts()
  const started = cluster.act('start', unit)
  await waitUntil('the first line of the start', () => starts() > before, DEADLINE_MS, 20)
  await cluster.act('pause', unit)
  await sleep(90_000)
  console.log(`  may-stop meanwhile: ${await mayStop(exporter, 3, '--ask')}`)
  await cluster.act('resume', unit)
  await started
}

/** Starts the broker whenever it is not running, as systemd does after 100 ms. Returns the function that ends this. */
function supervise(): () => void {
  const timer = setInterval(() => {
    if (!cluster.isRunning(unit)) cluster.act('start', unit).catch(() => undefined)
  }, 100)
  return () => clearInterval(timer)
}

async function failStarts(exporter: Exporter, { inject, words, isLogged }: StartFault): Promise<void> {
  await stopInTurn(exporter, broker)
  const stoppedAt = Date.now()
  const repair = await inject(cluster)
  const stopSupervisor = supervise()
  try {
    const rows: string[] = []
    const hasAlerted = async (): Promise<boolean> => {
      const servers = (await readStatus(exporter.url)).nodes.flatMap((node) => node.servers)
      const row = servers.find(({ name }) => name === `broker ${broker}`)?.text ?? ''
      if (rows.length > 0 || row.includes('cannot start')) rows.push(row)
      return alertsSince(stoppedAt).length > 0 && Date.now() - stoppedAt > MIN_LOOP_MS
    }
    await waitUntil('an alert', hasAlerted, DEADLINE_MS, 500)
    const refusal = await mayStop(exporter, 3, '--ask')
    for (const { at, labels, annotations } of alertsSince(stoppedAt))
      console.log(
        `  ${labels['alertname']} after ${Math.round((at - stoppedAt) / 1_000)} s: ${annotations['description']}`,
      )
    console.log(`  may-stop before the repair: ${refusal}`)
    assert.match(alertsSince(stoppedAt)[0]?.annotations['description'] ?? '', words)
    assert.match(refusal, isLogged ? /^Not .*cannot start/ : /^Not /)
    assert.deepEqual(
      rows.filter((row) => !row.startsWith('cannot start')),
      [],
    )
    assert.ok(!JSON.stringify(webhook.deliveries).includes(wrongPassword))

    repair()
    const repairedAt = Date.now()
    // Shorter than the ten minutes for which a crash loop blocks.
    const answer = await mayStop(exporter, 3, '--ask', '--wait=2m')
    console.log(`  may-stop ${Math.round((Date.now() - repairedAt) / 1_000)} s after the repair: ${answer}`)
    assert.match(answer, /^Yes/)
  } finally {
    stopSupervisor()
  }
}

try {
  await cluster.createTopic({
    name: 'orders',
    partitions: 3,
    replicationFactor: 3,
    config: { 'min.insync.replicas': '2' },
  })
  const exporter = await startExporter()
  for (const name of chosen.length === 0 ? cases : chosen) {
    console.log(`${mode}, ${name}`)
    const from = Date.now()
    const fault = startFaults[name]
    if (fault !== undefined) await failStarts(exporter, fault)
    else await (name === 'slow' ? startSlowly : restartAll)(exporter)
    await recovery(exporter)
    if (fault === undefined) {
      assert.deepEqual(alertsSince(from), [])
      console.log('  no alert')
    }
  }
} finally {
  webhook.stop()
  await cluster.destroy()
}
process.exit()
