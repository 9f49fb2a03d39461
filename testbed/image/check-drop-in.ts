/**
 * Runs the image of the target kafka_exporter as that exporter's users do: at its port, through a shell, checked with
 * wget, and within 128 MiB. Port 9308 of this machine must be free. Argument: IMAGE.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { startFakeCluster, type RunningFake } from '../fake-kafka/cluster/start.ts'
import { PermanentFailure, waitUntil } from '../helpers/wait.ts'
import { buildah, configOf, passed, timeoutMs, until } from './buildah.ts'
import { createMemoryCgroup } from './memory-cgroup.ts'
import { limitCpu } from '../helpers/cpu-limit.ts'

const mebibyte = 2 ** 20
const limitBytes = 128 * mebibyte
const shape = { brokers: 3, partitions: 1_000, groups: 20, 'group-commits': 50 }
const scrapesPerState = 6
const scrapeEveryMs = 5_000
const origin = 'http://127.0.0.1:9308'

const [image = ''] = process.argv.slice(2)
const config = await configOf(image)
const container = await buildah('from', '--pull-never', image)
const cgroup = createMemoryCgroup(limitBytes)

const shell = (script: string) => buildah('run', container, '--', '/bin/sh', '-ec', script)

/** The process joins the cgroup before it runs the command, so that Node sizes its heap by the limit. */
async function startLimited([program = '', ...enter]: readonly string[], command: readonly string[], cores?: number) {
  const waitThenRun = ['/bin/sh', '-c', 'echo "pid=$$"; read -r go; exec "$@"', 'sh']
  const child = spawn(program, [...enter, ...waitThenRun, ...command])
  let log = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (log += String(chunk)))
  await waitUntil('the container to start', () => /^pid=\d+\n/m.test(log), timeoutMs)
  // With buildah's chroot isolation, the container has this machine's pids.
  const pid = Number(/^pid=(\d+)/m.exec(log)?.[1])
  cgroup.add(pid)
  const removeCpuLimit = cores === undefined ? undefined : limitCpu(pid, cores)
  child.stdin.end('\n')
  const isRunning = () => child.exitCode === null && child.signalCode === null
  const exitCode = async () => {
    if (isRunning()) await once(child, 'exit', { signal: AbortSignal.timeout(timeoutMs) })
    return child.exitCode
  }
  return { pid, log: () => log, isRunning, exitCode, removeCpuLimit }
}

/**
 * Runs the image's health check in the exporter's mount namespace, as a container runtime does. Naming an absent config
 * file keeps the check from guessing an address.
 */
async function healthCheck(pid: number): Promise<number | null> {
  const enter = ['nsenter', `--target=${pid}`, '--mount', '--root', '--wd', '--setuid=65534', '--setgid=65534']
  const env = ['/bin/env', '-i', ...config.Env, 'KAFKA_HA_CONFIG_FILE=/absent']
  return (await startLimited([...enter, ...env], config.Healthcheck.Test.slice(1))).exitCode()
}

async function scrape(): Promise<string> {
  const response = await fetch(`${origin}/metrics`, { signal: AbortSignal.timeout(timeoutMs) })
  assert.equal(response.status, 200)
  return response.text()
}

async function checkContents(kafkaFlag: string): Promise<void> {
  const { Entrypoint, ExposedPorts, User, WorkingDir } = config
  assert.deepEqual(
    { Entrypoint, ports: Object.keys(ExposedPorts), User, WorkingDir },
    { Entrypoint: ['/bin/kafka_exporter'], ports: ['9308/tcp'], User: '65534:65534', WorkingDir: '/' },
  )
  assert.equal(await shell('id -un; touch /var/lib/kafka-ha-exporter/state.json'), 'nobody')
  assert.match(await buildah('run', container, '--', ...Entrypoint, '--version'), /started as kafka_exporter$/)
  assert.match(await shell('kafka_exporter --help'), /^usage: kafka_exporter [^]*=:9308/)
  const fromFile = `echo ${kafkaFlag} >/tmp/flags; bin/kafka_exporter @tmp/flags --config.check`
  assert.match(await shell(fromFile), /listen-address: :9308/)
  await shell('cd /app; /nodejs/bin/node -e \'require("kerberos")\'; kinit --help 2>&1 | grep -qi usage')
  passed("kafka_exporter's path, port, user and directory, a shell, and Kerberos")
}

async function checkProbes(): Promise<void> {
  for (const path of ['/', '/metrics', '/healthz', '/health', '/ready'])
    await shell(`wget -q -O /dev/null ${origin}${path}; wget -q --spider ${origin}${path}`)
  await shell('nc -z 127.0.0.1 9308')
  for (const name of ['kafka_exporter', 'kafka-ha-exporter'])
    assert.match(await shell(`${name} status || true`), /^(OK|WARNING): Serving/)
  passed('wget, nc and status reach it')
}

/** Each state must show in the metrics. The health check is a second Node process within the same limit. */
async function checkOutage(kafka: RunningFake, pid: number): Promise<void> {
  const watch = async (state: string, shown: RegExp): Promise<void> => {
    for (let scrapes = 1; scrapes <= scrapesPerState; scrapes++) {
      await sleep(scrapeEveryMs)
      const [, health] = await Promise.all([scrape(), scrapes % 3 === 0 ? healthCheck(pid) : 0])
      assert.equal(health, 0, `the health check with ${state}`)
    }
    await until(`it shows ${state}`, async () => shown.test(await scrape()))
  }
  const healthy = /^kafka_ha_under_replicated_partitions 0$/m
  await watch('a healthy cluster', healthy)
  await kafka.send({ do: 'kill', broker: 3, elect: true })
  await watch('a failover', /^kafka_ha_under_replicated_partitions 1000$/m)
  await kafka.send({ do: 'kill', broker: 2, elect: false })
  await watch('a dead leader', /^kafka_ha_unavailable_partitions [1-9]/m)
  await kafka.send({ do: 'kill', broker: 1, elect: false })
  await watch('no broker', /^kafka_ha_cluster_reachable 0$/m)
  for (const broker of [1, 2, 3]) await kafka.send({ do: 'revive', broker })
  await kafka.send({ do: 'heal' })
  await watch('the cluster back', healthy)
}

async function checkExporter(kafka: RunningFake, kafkaFlag: string): Promise<void> {
  // Evict Node's files from the page cache, because pages that are already cached would be charged to another cgroup.
  const node = `${await buildah('mount', container)}/nodejs`
  execFileSync('sync', ['--file-system', node], { timeout: timeoutMs })
  const evict = ['-exec', 'dd', 'if={}', 'iflag=nocache', 'count=0', 'status=none', ';']
  execFileSync('find', [node, '-type', 'f', ...evict], { timeout: timeoutMs })
  const exporter = await startLimited(
    ['buildah', 'run', container, '--'],
    ['/bin/sh', '-c', `kafka_exporter ${kafkaFlag}`],
  )
  try {
    await until('it listens at 9308', () => {
      if (!exporter.isRunning()) throw new PermanentFailure('the exporter has exited')
      return /listening.* port=9308/.test(exporter.log())
    })
    const offsets = async () => (await scrape()).match(/^kafka_topic_partition_current_offset\{/gm)?.length
    await until('it exports 1,000 partitions', async () => (await offsets()) === shape.partitions)
    await checkOutage(kafka, exporter.pid)
    await checkProbes()
    const status = readFileSync(`/proc/${exporter.pid}/status`, 'utf8')
    const mebibytes = (key: string) => Math.round(Number(new RegExp(`${key}:\\s+(\\d+)`).exec(status)?.[1]) / 1_024)
    assert.equal(cgroup.oomKills(), 0)
    passed(`within 128 MiB: at most ${mebibytes('VmHWM')} MiB resident, and now ${mebibytes('RssAnon')} MiB anonymous`)
    process.kill(exporter.pid, 'SIGTERM')
    assert.equal(await exporter.exitCode(), 0)
    passed('it stops on SIGTERM')
  } catch (error) {
    process.stderr.write(exporter.log())
    throw error
  } finally {
    if (exporter.isRunning()) process.kill(exporter.pid, 'SIGKILL')
  }
}

/**
 * Checks that /healthz responds before the exporter logs "listening". The time is only printed, because it depends on
 * the machine.
 */
async function checkStartUnderCpuLimit(kafkaFlag: string): Promise<void> {
  const exporter = await startLimited(['buildah', 'run', container, '--'], [...config.Entrypoint, kafkaFlag], 0.1)
  const startedAt = performance.now()
  try {
    const isHealthy = async () => (await fetch(`${origin}/healthz`, { signal: AbortSignal.timeout(timeoutMs) })).ok
    await waitUntil('/healthz', isHealthy, timeoutMs, 20)
    assert.doesNotMatch(exporter.log(), /listening/)
    const seconds = (performance.now() - startedAt) / 1_000
    passed(`under a CPU limit of 100m, /healthz responds before it has loaded, after ${seconds.toFixed(1)} s`)
  } finally {
    if (exporter.isRunning()) process.kill(exporter.pid, 'SIGKILL')
    await exporter.exitCode()
    exporter.removeCpuLimit?.()
  }
}

const kafka = await startFakeCluster(shape)
try {
  const kafkaFlag = `--kafka.server=${kafka.servers.flat().join()}`
  await checkContents(kafkaFlag)
  await checkStartUnderCpuLimit(kafkaFlag)
  await checkExporter(kafka, kafkaFlag)
} finally {
  await kafka.stop()
  await cgroup.remove()
  await buildah('rm', container)
}
