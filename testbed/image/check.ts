/**
 * Runs the default image that scripts/image.sh has built against a fake cluster, and checks what only the image can get wrong.
 * Arguments: IMAGE REVISION SOURCE.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { startFakeAws } from '../fake-kafka/fake-aws.ts'
import { FakeCluster } from '../fake-kafka/cluster/cluster.ts'
import { buildah, configOf, passed, timeoutMs, until, type ImageConfig } from './buildah.ts'

const stateFile = '/var/lib/kafka-ha-exporter/state.json'
const [image = '', revision = '', source = ''] = process.argv.slice(2)
const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly version: string }

function lastDescendantOf(pid: number): number {
  const child = readdirSync('/proc').find((entry) => {
    try {
      return readFileSync(`/proc/${entry}/status`, 'utf8').includes(`\nPPid:\t${pid}\n`)
    } catch {
      // Not a process, or one that has just exited.
      return false
    }
  })
  return child === undefined ? pid : lastDescendantOf(Number(child))
}

async function checkContents(container: string, { Labels, Entrypoint, ExposedPorts }: ImageConfig): Promise<void> {
  for (const [name, value] of Object.entries({ version, revision, source }))
    assert.equal(Labels[`org.opencontainers.image.${name}`], value)
  const versionText = await buildah('run', container, '--', ...Entrypoint, '--version')
  assert.ok(versionText.includes(`version ${version} (revision ${revision},`), versionText)
  passed(`the labels match ${versionText}`)
  const evaluate = (code: string) => buildah('run', container, '--', Entrypoint[0], '--print', code)
  assert.equal(await evaluate('process.getuid()'), '65532')
  assert.equal(await evaluate('typeof require("kerberos").initializeClient'), 'function')
  for (const program of ['kinit', 'kvno'])
    assert.match(await evaluate(`String(child_process.spawnSync("${program}", ["--help"]).stderr)`), /usage/i)
  assert.equal(await evaluate('fs.existsSync("/bin/sh")'), 'false')
  assert.deepEqual(Object.keys(ExposedPorts), ['10308/tcp'])
  passed('not root, no shell, and Kerberos loads')
}

async function checkExporter(container: string, { Entrypoint, Healthcheck }: ImageConfig, kafka: string) {
  const flags = [`--kafka.server=${kafka}`, '--web.listen-address=127.0.0.1:0', `--state.file=${stateFile}`]
  const exporter = spawn('buildah', ['run', container, '--', ...Entrypoint, ...flags])
  let log = ''
  for (const stream of [exporter.stdout, exporter.stderr]) stream.on('data', (chunk) => (log += String(chunk)))
  const port = () => /listening.* port=(\d+)/.exec(log)?.[1]
  const address = () => `127.0.0.1:${port() ?? ''}`
  const get = (path: string) => fetch(`http://${address()}${path}`, { signal: AbortSignal.timeout(timeoutMs) })
  const healthCheck = () =>
    buildah('run', `--env=KAFKA_HA_WEB_LISTEN_ADDRESS=${address()}`, container, '--', ...Healthcheck.Test.slice(1))
  try {
    await until('it listens', () => port() !== undefined)
    await until('it exports three brokers', async () => /^kafka_brokers 3$/m.test(await (await get('/metrics')).text()))
    assert.equal((await get('/runbook')).status, 200)
    await healthCheck()
    passed('the runbook and the health check')
    assert.ok(exporter.pid !== undefined)
    // Signal the exporter directly, because buildah would turn the signal into SIGKILL.
    process.kill(lastDescendantOf(exporter.pid), 'SIGTERM')
    await once(exporter, 'close', { signal: AbortSignal.timeout(timeoutMs) })
    assert.equal(exporter.exitCode, 0)
    assert.ok(readFileSync(`${await buildah('mount', container)}${stateFile}`).length > 0)
    await assert.rejects(healthCheck)
    passed('it stops on SIGTERM, and has written its state')
  } catch (error) {
    process.stderr.write(log)
    throw error
  } finally {
    exporter.kill()
  }
}

async function checkAwsRole(container: string, { Entrypoint }: ImageConfig): Promise<void> {
  const aws = await startFakeAws()
  // The fake accepts any file as the token.
  const role = { AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/exporter', AWS_WEB_IDENTITY_TOKEN_FILE: '/app/LICENSE' }
  const env = Object.entries({ ...aws.env, ...role }).map(([name, value]) => `--env=${name}=${value}`)
  try {
    await buildah('run', ...env, container, '--', ...Entrypoint, 'check', '--fail-on=never', ...aws.flags)
    assert.deepEqual([...aws.signers], ['AssumeRoleWithWebIdentity'])
    passed('it authenticates with an AWS role')
  } finally {
    aws.stop()
  }
}

const config = await configOf(image)
const shape = { brokers: 3, partitions: 6, topicPartitions: 3, replicas: 3, port: 0 }
const { brokers } = await FakeCluster.start({ ...shape, versions: '3.9', mode: 'zookeeper', order: 'stable' })
const created = await buildah('from', '--pull-never', image)
try {
  await checkContents(created, config)
  await checkAwsRole(created, config)
  const servers = brokers.map(({ listener }) => `127.0.0.1:${listener.port}`)
  await checkExporter(created, config, servers.join())
} finally {
  for (const { listener } of brokers) listener.kill()
  await buildah('rm', created)
}
