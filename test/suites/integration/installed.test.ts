/**
 * Installs the program outside the checkout, and runs the exporter and every subcommand against a real cluster. By
 * default it installs the tarball with this machine's npm. `npm run suite -- installs` tries every method with npm 11 and 12,
 * and takes the git URL from the last commit.
 */
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { eventually } from '../../support/exporter-process.ts'

const minutes = 60_000
const scratch = mkdtempSync(join(tmpdir(), 'installed-'))
const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly version: string }
const tarball = `./kafka-ha-exporter-${version}.tgz`

function gitUrl(): string {
  const commit = execFileSync('git', ['rev-parse', 'HEAD'], { encoding: 'utf8' }).trim()
  return `git+${pathToFileURL('.').href}#${commit}`
}

const installGlobally = ['install', '--global', '--prefix=.', tarball]
/** The npm commands of docs/install.md and docs/topics/packages.md, and where they put the program. */
const methods = {
  'the tarball': { bin: 'bin', commands: () => [['pack', '--ignore-scripts', resolve('.')], installGlobally] },
  'a packed git URL': { bin: 'bin', commands: () => [['pack', '--allow-git=all', gitUrl()], installGlobally] },
  'a git dependency': { bin: 'node_modules/.bin', commands: () => [['install', '--allow-git=all', gitUrl()]] },
}
const toolchains = {
  "this machine's npm": [],
  'npm 11': ['npm@11'],
  'npm 12': ['npm@12'],
}
type Install = readonly [keyof typeof methods, keyof typeof toolchains]
const installs: readonly Install[] =
  process.env['INSTALLS'] === 'all'
    ? (Object.keys(methods) as Install[0][]).flatMap((method): Install[] => [
        [method, 'npm 11'],
        [method, 'npm 12'],
      ])
    : [['the tarball', "this machine's npm"]]

interface Place {
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
}

/** `output` has both stdout and stderr. */
function run(command: string, args: readonly string[], place: Place): Promise<{ code: unknown; output: string }> {
  return new Promise((done) => {
    execFile(command, args, { ...place, timeout: 8 * minutes }, (error, stdout, stderr) =>
      done({ code: error ? (error.code ?? error.signal) : 0, output: stdout + stderr }),
    )
  })
}

async function npm(args: readonly string[], place: Place): Promise<void> {
  const { code, output } = await run('npm', [...args, '--prefer-offline', '--no-audit', '--no-fund'], place)
  expect(code, output).toBe(0)
}

/** Returns the directory with the toolchain's programs. */
async function installToolchain(name: keyof typeof toolchains): Promise<string> {
  const directory = join(scratch, name.replaceAll(/\W/g, '-'))
  if (toolchains[name].length > 0 && !existsSync(directory)) {
    mkdirSync(directory)
    await npm(['install', '--prefix=.', '--ignore-scripts', ...toolchains[name]], { cwd: directory, env: process.env })
  }
  return join(directory, 'node_modules/.bin')
}

let cluster: Cluster
beforeAll(async () => {
  cluster = await startCluster({ kafka: '3.9.1', mode: 'kraft', quickStart: true, copiesStorage: true })
  await cluster.createTopic({
    name: 'orders',
    partitions: 3,
    replicationFactor: 3,
    config: { 'min.insync.replicas': '2' },
  })
})
afterAll(async () => {
  rmSync(scratch, { recursive: true, force: true })
  await cluster.destroy()
})

describe.each(installs)('installed from %s with %s', (method, toolchain) => {
  let place: Place
  let exporter: ChildProcess | undefined
  let url: string
  const program = (...args: readonly string[]) => run('kafka-ha-exporter', args, place)
  const servers = (): string => `--kafka.server=${cluster.bootstrap.join(',')}`

  beforeAll(async () => {
    const cwd = mkdtempSync(join(scratch, 'user-'))
    writeFileSync(join(cwd, 'package.json'), '{ "private": true }')
    // `npm run` puts the checkout's build tools on the PATH, and a user does not have them.
    const system = (process.env['PATH'] ?? '').split(delimiter).filter((path) => !path.includes('node_modules'))
    const paths = [join(cwd, methods[method].bin), await installToolchain(toolchain), ...system]
    place = { cwd, env: { ...process.env, PATH: paths.join(delimiter) } }
    const major = /\d+/.exec(toolchain)?.[0] ?? '\\d+'
    expect((await run('npm', ['--version'], place)).output).toMatch(new RegExp(`^${major}\\.`))
    for (const args of methods[method].commands()) await npm(args, place)

    exporter = spawn('kafka-ha-exporter', [servers(), '--web.listen-address=127.0.0.1:0'], place)
    let log = ''
    exporter.stderr?.on('data', (chunk: Buffer) => (log += chunk.toString()))
    await once(exporter, 'spawn')
    url = `http://127.0.0.1:${await eventually(() => /msg=listening .*port=(\d+)/.exec(log)?.[1], minutes)}`
    await eventually(async () => (await get('/-/ready')).startsWith('ready') || undefined, minutes)
  }, 10 * minutes)
  afterAll(async () => {
    if (exporter?.exitCode === null && exporter.kill()) await once(exporter, 'exit')
  })

  const get = async (path: string): Promise<string> =>
    (await fetch(`${url}${path}`, { signal: AbortSignal.timeout(minutes) })).text()

  it('has the version of package.json', async () => {
    expect((await program('--version')).output).toContain(version)
    expect(await get('/metrics')).toContain(`kafka_ha_exporter_build_info{version="${version}"`)
  })

  it('serves the metrics and the runbook', async () => {
    expect(await get('/metrics')).toMatch(/^kafka_brokers 3$/m)
    expect(await get('/runbook')).toContain('KafkaBrokerDown')
  })

  it('runs check, also with a client.properties', async () => {
    writeFileSync(join(place.cwd, 'client.properties'), `bootstrap.servers=${cluster.bootstrap.join(',')}\n`)
    // If the file were ignored, `check` would contact the default server, which is not on this machine.
    const { output: config } = await program('--command-config=client.properties', '--config.check')
    expect(config).toContain(cluster.bootstrap[0])
    for (const flag of [servers(), '--command-config=client.properties']) {
      const { code, output } = await program('check', flag)
      expect(output).toMatch(/^(OK|WARNING): Serving/)
      expect(code).toBe(output.startsWith('OK') ? 0 : 1)
    }
  })

  it('runs status', async () => {
    const { code, output } = await program('status', url)
    expect(output).toMatch(/^OK: Serving/)
    expect(code).toBe(0)
  })

  it('runs may-stop', async () => {
    const { code, output } = await program('may-stop', '2', '--turn=0', '--wait=1m', `--url=${url}`)
    expect(code, output).toBe(0)
    expect(await program('may-stop', '1', '2', '--ask', `--url=${url}`)).toMatchObject({ code: 1 })
  })

  it('runs failover-test, which has no result if its command breaks nothing', async () => {
    const flags = ['--wait=1m', '--fault-timeout=1s', `--url=${url}`]
    const { code, output } = await program('failover-test', '2', ...flags, '--', 'touch', 'fault')
    expect(output).toMatch(/^NO RESULT/m)
    expect(code).toBe(3)
    expect(existsSync(join(place.cwd, 'fault'))).toBe(true)
  })

  it('runs test-alert', async () => {
    const bodies: string[] = []
    const webhook = createServer((request, response) => {
      void text(request).then((body) => response.end(String(bodies.push(body))))
    })
    onTestFinished(() => void webhook.close())
    await once(webhook.listen(0, '127.0.0.1'), 'listening')
    const { port } = webhook.address() as AddressInfo
    const { code, output } = await program('test-alert', servers(), `--alert.webhook=http://127.0.0.1:${port}/`)
    expect(code, output).toBe(0)
    expect(bodies[0]).toMatch(/test/i)
  })

  it('runs analyze', async () => {
    expect((await program('analyze', resolve('test/fixtures/logs/3.9.1/B'))).output).toMatch(/broker 1\b/i)
  })
})
