/** `npm run trial -- sidecars`: exit causes on a cluster whose logs reach the exporter only through sidecars. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from '../../cluster.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { startWebhook } from '../../monitoring/webhook.ts'
import { reexecInObserver } from '../../observer.ts'
import { defaultVersion } from '../../servers/distribution.ts'
import { startWithWrongSetting } from '../../servers/failed-start.ts'
import type { Unit } from '../../types.ts'
import { startSidecar } from '../../exporter/sidecar.ts'
import { Watcher } from './watchers.ts'

const HELP = `Each node has a network namespace with a broker, a ZooKeeper server and a sidecar. Two exporters read only the sidecars, and a
third reads the files. A rolling restart of the hosts must raise no alert. Then all must name the same cause for each fault, in the
status, in an alert and in the report. The delays are only printed. Needs root, and takes about 15 minutes.

  npm run trial -- sidecars`

if (process.argv.length > 2) {
  console.log(HELP)
  process.exit(process.argv.includes('--help') ? 0 : 2)
}
exitWithNpm()
const kafka = defaultVersion('zookeeper')
const code = await reexecInObserver([kafka])
if (code !== undefined) process.exit(code)

const NODES = [1, 2, 3] as const
const EXIT_DEADLINE_MS = 300_000
const STATUS = '/api/v1/status'
const brokerConfig = { 'log.retention.check.interval.ms': '2000', 'log.initial.task.delay.ms': '1000' }
const cluster = await startCluster({ kafka, plan: 'namespaces', quickStart: true, brokerConfig })
const webhook = await startWebhook()
const [first, second] = [new Watcher('first', cluster, webhook), new Watcher('second', cluster, webhook)]
const watchers = [first, second, new Watcher('local', cluster, webhook)]
const disks = { kafka: join(cluster.directory, 'kafka-disk'), zookeeper: join(cluster.directory, 'zookeeper-disk') }
const delaysMs: number[] = []

const exitOf = (unit: Unit) => waitUntil(`the exit of ${unit}`, () => !cluster.isRunning(unit), EXIT_DEADLINE_MS, 50)
const fill = (disk: string) => spawnSync('dd', ['if=/dev/zero', `of=${join(disk, 'filler')}`, 'bs=4k'])
const recovery = () => Promise.all(watchers.map((each) => each.isOk()))

/** Moves a stopped server's data to another disk. */
function moveToDisk(unit: Unit, disk: string, file: string, setting: string): void {
  execFileSync('cp', ['-a', '--sparse=always', join(cluster.directory, unit, 'data'), join(disk, unit)])
  appendFileSync(join(cluster.directory, unit, file), `\n${setting}=${join(disk, unit)}\n`)
}

/** Expects every exporter to report this exit cause. Call this as soon as the process has exited. */
async function expectCause(title: string, cause: RegExp, inAlert = cause): Promise<void> {
  const exitedAt = Date.now()
  console.log(`\n${title}`)
  await Promise.all(
    watchers.map(async (each) => {
      const status = await each.shows(STATUS, new RegExp(`(?:exited|cannot start): .*${cause.source}`))
      const delayMs = Date.now() - exitedAt
      delaysMs.push(delayMs)
      const [alert, report] = [await each.sends(exitedAt, inAlert), await each.shows('/api/v1/incidents', cause)]
      console.log(`  ${each.name}, after ${delayMs} ms: ${status}\n    alert: ${alert}\n    report: ${report}`)
    }),
  )
}

async function restartHosts(): Promise<void> {
  const sidecars = await Promise.all(NODES.map((node) => startSidecar(cluster, node)))
  await Promise.all(watchers.map((each) => each.restart()))
  const urls = watchers.slice(1).map(({ exporter }) => `--url=${new URL(exporter.url).origin}`)
  for (const node of NODES) {
    const turn = await first.exporter.command([
      'may-stop',
      `host=${cluster.brokers[node - 1]?.host}`,
      '--wait=2m',
      ...urls,
    ])
    assert.equal(turn.code, 0, turn.stdout + turn.stderr)
    await sidecars[node - 1]?.process.stop()
    await cluster.act('stop', `kafka${node}`)
    await cluster.act('stop', `zk${node}`)
    moveToDisk(`zk${node}`, disks.zookeeper, 'zoo.cfg', 'dataDir')
    if (node === 1) moveToDisk('kafka1', disks.kafka, 'server.properties', 'log.dirs')
    // Longer than the minute for which logs may be missing.
    if (node === 1) await sleep(65_000)
    await cluster.act('start', `node${node}`)
    await startSidecar(cluster, node)
  }
  await recovery()
  assert.deepEqual(
    watchers.flatMap((each) => each.alertsSince(0)),
    [],
  )
  console.log('The rolling restart of the hosts raised no alert.')
}

async function fillBrokerDisk(): Promise<void> {
  fill(disks.kafka)
  await exitOf('kafka1')
  await expectCause("A broker's disk is full", /disk full/)
  await second.restart()
  console.log(`  after a restart of the exporter: ${await second.shows(STATUS, /exited: disk full/)}`)
  await cluster.act('cut', 'node1')
  await first.shows(STATUS, /[Hh]ost [\d.]+ is unreachable/)
  await sleep(70_000)
  console.log(`  while its host is cut off: ${await first.shows(STATUS, /exited: disk full/)}`)
  await cluster.act('heal', 'node1')
  rmSync(join(disks.kafka, 'filler'))
  await cluster.act('start', 'kafka1')
}

async function deleteSegments(): Promise<void> {
  await cluster.createTopic({ name: 'brief', replicaAssignment: '2:3:1', config: { 'retention.ms': '15000' } })
  await cluster.produce('brief', 0, 10)
  const partition = join(cluster.directory, 'kafka3/data/brief-0')
  for (const file of readdirSync(partition)) if (file.startsWith('0')) rmSync(join(partition, file))
  await exitOf('kafka3')
  await expectCause('Segments are deleted', /log directory failed/)
  await cluster.act('start', 'kafka3')
}

async function failStart(): Promise<void> {
  await cluster.act('stop', 'kafka2')
  await startWithWrongSetting(cluster, 2)
  await expectCause('A start fails', /log\.retention\.hours/)
  await cluster.act('start', 'kafka2')
}

async function fillZookeeperDisk(): Promise<void> {
  fill(disks.zookeeper)
  cluster.createTopic({ name: 'new', partitions: 60, replicationFactor: 3 }).catch(() => undefined)
  await waitUntil('an exit', () => NODES.some((node) => !cluster.isRunning(`zk${node}`)), EXIT_DEADLINE_MS, 50)
  await expectCause(
    "ZooKeeper's disks are full",
    /(?:disk full \(No space|ZooKeeper[^;]*disk full)/,
    /KafkaQuorum.*No space left/,
  )
}

try {
  for (const disk of Object.values(disks)) {
    mkdirSync(disk)
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16m', 'tmpfs', disk])
  }
  await cluster.createTopic({ name: 'orders', partitions: 3, replicationFactor: 3 })
  for (const play of [restartHosts, fillBrokerDisk, deleteSegments, failStart]) {
    await play()
    await recovery()
  }
  await fillZookeeperDisk()
  assert.doesNotMatch(watchers.flatMap((each) => each.alertsSince(0)).join('\n'), /KafkaHaRemoteLogsNotRead/)
  console.log(`\nThe slowest cause took ${Math.max(...delaysMs)} ms.`)
} finally {
  webhook.stop()
  for (const disk of Object.values(disks)) spawnSync('umount', ['--lazy', disk])
  await cluster.destroy()
}
process.exit()
