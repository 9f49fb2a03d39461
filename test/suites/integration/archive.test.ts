/** The archive on a machine without Node. It contains the npm package, so this also tests the bundled AWS SDK. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { startFakeAws } from '../../../testbed/fake-kafka/fake-aws.ts'
import { startFakeCluster } from '../../../testbed/fake-kafka/cluster/start.ts'
import { patiently } from './deadline.ts'

const scratch = mkdtempSync(join(tmpdir(), 'archive with spaces '))
const link = join(scratch, 'link')
const nodeLicense = 'Stands in for the licence of Node.js.'
let root: string

/** Copies this machine's Node into a directory without a licence file, because not every installation has one. */
function copyOfNode(directory: string): string {
  const node = join(scratch, directory, 'bin/node')
  cpSync(process.execPath, node)
  return node
}

beforeAll(() => {
  const node = copyOfNode('licensed')
  writeFileSync(join(scratch, 'licensed/LICENSE'), nodeLicense)
  const archive = execFileSync(node, ['scripts/archive.mjs', scratch], { encoding: 'utf8' }).trim()
  execFileSync('sha256sum', ['--check', `${archive}.sha256`], { cwd: scratch })
  execFileSync('tar', ['-xf', archive, '-C', scratch])
  root = archive.replace(/\.tar\.gz$/, '')
  symlinkSync(relative(scratch, join(root, 'kafka-ha-exporter')), link)
})
afterAll(() => rmSync(scratch, { recursive: true }))

function start(program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const child = spawn(program, args, { cwd: '/', env: { PATH: '/nonexistent', HOME: scratch, ...env } })
  onTestFinished(() => void child.kill('SIGKILL'))
  const output = { out: '', log: '' }
  child.stdout.on('data', (chunk) => (output.out += String(chunk)))
  child.stderr.on('data', (chunk) => (output.log += String(chunk)))
  const exitCode = once(child, 'close').then(() => child.exitCode)
  return { child, output, exitCode }
}

async function kafkaFlag(): Promise<string> {
  const fake = await startFakeCluster({ brokers: 3, partitions: 6, port: 0 })
  onTestFinished(() => fake.stop())
  return `--kafka.server=${fake.servers.flat().join()}`
}

it('has the licences of Node and of the bundled packages', () => {
  expect(readFileSync(join(root, 'node/LICENSE'), 'utf8')).toBe(nodeLicense)
  expect(readFileSync(join(root, 'dist/third-party-licenses.txt'), 'utf8')).toMatch(
    /nested-clients .*\s+Apache License/,
  )
})

it('is not built with a Node that has no licence file', () => {
  const { status, stderr } = spawnSync(copyOfNode('unlicensed'), ['scripts/archive.mjs', scratch], { encoding: 'utf8' })
  expect([status, stderr]).toEqual([1, expect.stringContaining('has no licence file')])
})

it.each([
  ['directly', () => join(root, 'kafka-ha-exporter')],
  ['through a symbolic link', () => link],
])('runs check %s', async (_, program) => {
  const { output, exitCode } = start(program(), ['check', await kafkaFlag(), '--json', '--fail-on=critical'])
  expect(await exitCode, output.out + output.log).toBe(0)
  expect(JSON.parse(output.out)).toMatchObject({ cluster: { reachable: true } })
})

it.each([
  ['kafka-ha-exporter', 10308],
  ['kafka_exporter', 9308],
])('has %s with the default port %i', async (name, port) => {
  const { output, exitCode } = start(join(root, name), ['--config.check'])
  expect(await exitCode, output.log).toBe(0)
  expect(output.out).toContain(`listen-address: :${port}`)
})

it('serves the runbook, and stops on SIGTERM', async () => {
  const { child, output, exitCode } = start(link, [await kafkaFlag(), '--web.listen-address=127.0.0.1:0'])
  const port = () => /msg=listening .*port=(\d+)/.exec(output.log)?.[1]
  await expect.poll(port, patiently).toBeDefined()
  expect((await fetch(`http://127.0.0.1:${port()}/runbook`)).status).toBe(200)
  child.kill()
  expect(await exitCode).toBe(0)
})

describe('IAM authentication', () => {
  const role = 'arn:aws:iam::123456789012:role/exporter'
  const profiles = `[default]\nrole_arn=${role}\nsource_profile=keys\n[profile keys]\naws_access_key_id=A\naws_secret_access_key=s\n`
  function fileWith(name: string, text: string): string {
    writeFileSync(join(scratch, name), text)
    return join(scratch, name)
  }

  /** V8's coverage report lists the files that a process has loaded, and their source maps list the packages. */
  function hasLoadedSdk(coverage: string): boolean {
    const report = readdirSync(coverage)
      .map((name) => readFileSync(join(coverage, name), 'utf8'))
      .join()
    return readdirSync(join(root, 'dist'))
      .filter((name) => name.endsWith('.js') && report.includes(`/dist/${name}"`))
      .some((name) => /@aws-sdk|@smithy/.test(readFileSync(join(root, 'dist', `${name}.map`), 'utf8')))
  }

  it.each<[what: string, signer: string, env: (url: string) => NodeJS.ProcessEnv]>([
    ['keys, and without the SDK', 'Keys', () => ({ AWS_ACCESS_KEY_ID: 'Keys', AWS_SECRET_ACCESS_KEY: 's' })],
    [
      "a service account's role",
      'AssumeRoleWithWebIdentity',
      () => ({ AWS_ROLE_ARN: role, AWS_WEB_IDENTITY_TOKEN_FILE: fileWith('token', 'jwt') }),
    ],
    [
      'EKS Pod Identity',
      'Container',
      (url) => ({
        AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/container`,
        AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: fileWith('token', 'jwt'),
      }),
    ],
    [
      "an EC2 instance's role",
      'Instance',
      (url) => ({ AWS_EC2_METADATA_SERVICE_ENDPOINT: url, AWS_EC2_METADATA_DISABLED: 'false' }),
    ],
    ["a profile's role", 'AssumeRole', () => ({ AWS_CONFIG_FILE: fileWith('config', profiles) })],
  ])('works with %s', async (_, signer, env) => {
    const aws = await startFakeAws()
    onTestFinished(() => aws.stop())
    const coverage = join(scratch, signer)
    const flags = [...aws.flags, '--web.listen-address=127.0.0.1:0', '--log.format=json']
    const { child, output, exitCode } = start(link, flags, { ...aws.env, ...env(aws.url), NODE_V8_COVERAGE: coverage })
    await expect.poll(() => [...aws.signers].join() || output.log, patiently).toBe(signer)
    child.kill()
    expect(await exitCode).toBe(0)
    expect(hasLoadedSdk(coverage)).toBe(signer !== 'Keys')
    expect(
      output.log
        .trim()
        .split('\n')
        .filter((line) => !line.startsWith('{')),
    ).toEqual([])
  })
})
