import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'

const scratch = mkdtempSync(join(tmpdir(), 'package-'))
const program = join(scratch, 'global', 'bin', 'kafka-ha-exporter')
const installed = join(scratch, 'global', 'lib', 'node_modules')
const dist = join(installed, 'kafka-ha-exporter', 'dist')
const minutes = 60_000
let contents: string[]

const npm = (args: readonly string[], cwd: string): string =>
  execFileSync('npm', [...args, '--prefer-offline', '--no-audit', '--no-fund'], {
    cwd,
    encoding: 'utf8',
    timeout: 4 * minutes,
  })

beforeAll(() => {
  const [packed] = JSON.parse(npm(['pack', '--json', '--silent', `--pack-destination=${scratch}`], '.')) as [
    { readonly filename: string; readonly files: readonly { readonly path: string }[] },
  ]
  contents = packed.files.map(({ path }) => path)
  npm(['install', '--global', `--prefix=${join(scratch, 'global')}`, join(scratch, packed.filename)], scratch)
}, 5 * minutes)
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

it('contains every file that the README links to, and no tests', () => {
  const linked = [...readFileSync('README.md', 'utf8').matchAll(/\]\((?!https?:|#)([^)#]+)/g)].map(
    ([, path = '']) => path,
  )
  expect(linked.length).toBeGreaterThan(10)
  expect(linked.filter((path) => !contents.some((file) => file === path || file.startsWith(`${path}/`)))).toEqual([])
  expect(contents.filter((path) => /^(test|src|testbed)\//.test(path))).toEqual([])
})

it('installs no other package', () => {
  expect(readdirSync(installed).filter((name) => !name.startsWith('.'))).toEqual(['kafka-ha-exporter'])
  expect(contents.filter((path) => path.includes('node_modules'))).toEqual([])
})

/** The names of the bundled packages according to the source maps, which the build script does not read. */
function mappedPackages(): ReadonlySet<string> {
  const maps = readdirSync(dist).filter((name) => name.endsWith('.map'))
  const sources = maps.flatMap((name) => {
    return (JSON.parse(readFileSync(join(dist, name), 'utf8')) as { readonly sources: readonly string[] }).sources
  })
  const packages = new Set(sources.flatMap((path) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []))
  expect(packages.size).toBeGreaterThan(50)
  return packages
}

it('includes the licence of every bundled package', () => {
  const licenses = readFileSync(join(dist, 'third-party-licenses.txt'), 'utf8')
  expect([...mappedPackages()].filter((name) => !licenses.includes(`\n${name} `))).toEqual([])
})

interface Package {
  readonly name: string
  readonly version: string
}
interface Sbom {
  readonly metadata: { readonly component: Package & { readonly purl: string } }
  readonly components: readonly (Package & { readonly purl: string; readonly hashes: readonly unknown[] })[]
  readonly dependencies: readonly { readonly ref: string; readonly dependsOn: readonly string[] }[]
}

describe('the SBOM', () => {
  const sbom = (): Sbom => JSON.parse(readFileSync(join(dist, 'sbom.cdx.json'), 'utf8')) as Sbom
  const idsOf = (packages: readonly Package[]) => new Set(packages.map(({ name, version }) => `${name}@${version}`))

  it('lists exactly the bundled packages, in the versions of the lock file', () => {
    const { components } = sbom()
    expect(new Set(components.map(({ name }) => name))).toEqual(mappedPackages())
    // A component has a hash only if the lock file has its version.
    expect(components.filter(({ hashes }) => hashes.length === 0)).toEqual([])
  })

  it('leads from the program to every package', () => {
    const { metadata, components, dependencies } = sbom()
    const reached = new Set([metadata.component.purl])
    for (const purl of reached)
      dependencies.find(({ ref }) => ref === purl)?.dependsOn.forEach((next) => reached.add(next))
    expect(reached).toEqual(new Set([metadata.component, ...components].map(({ purl }) => purl)))
  })

  it('is the same in every build', () => {
    npm(['run', 'build'], '.')
    expect(readFileSync('dist/sbom.cdx.json', 'utf8')).toBe(readFileSync(join(dist, 'sbom.cdx.json'), 'utf8'))
  })

  it("becomes one package.json for each package, for the image's scanners", () => {
    const directory = join(scratch, 'manifests')
    execFileSync(process.execPath, ['scripts/sbom.mjs', 'manifests', directory])
    const manifests = readdirSync(directory, { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('/package.json'))
      .map((path) => JSON.parse(readFileSync(join(directory, path), 'utf8')) as Package)
    expect(idsOf(manifests)).toEqual(idsOf(sbom().components))
  })

  const advisory = {
    id: 1,
    url: 'https://example.com/1',
    title: 'Invented',
    severity: 'high',
    vulnerable_versions: '*',
  }
  it.each([
    ['passes without advisories', 200, {}, 0, 'found 0 vulnerabilities'],
    ['fails on an advisory for an indirect dependency', 200, { qs: [advisory] }, 1, 'Invented'],
    ['fails if the registry gives no answer', 404, {}, 1, 'audit endpoint returned an error'],
  ])('is audited as a whole: the audit %s', async (_, status, advisories, code, message) => {
    let asked: Readonly<Record<string, readonly string[]>> = {}
    const registry = createServer((request, response) => {
      void buffer(request).then((body) => {
        if (!request.url?.endsWith('/advisories/bulk')) return response.writeHead(404).end('{}')
        asked = JSON.parse(gunzipSync(body).toString()) as typeof asked
        return response.writeHead(status).end(JSON.stringify(advisories))
      })
    })
    onTestFinished(() => void registry.close())
    await once(registry.listen(0, '127.0.0.1'), 'listening')
    const { port } = registry.address() as AddressInfo
    const flags = [`--registry=http://127.0.0.1:${port}`, '--noproxy=127.0.0.1', `--cache=${join(scratch, 'cache')}`]
    const audit = spawn(process.execPath, ['scripts/sbom.mjs', 'audit', '--loglevel=warn', ...flags], {
      timeout: minutes,
    })
    const [stdout, stderr] = await Promise.all([text(audit.stdout), text(audit.stderr), once(audit, 'exit')])
    expect(stdout + stderr).toContain(message)
    expect(audit.exitCode).toBe(code)
    const packages = Object.entries(asked).flatMap(([name, versions]) => versions.map((version) => ({ name, version })))
    expect(idsOf(packages)).toEqual(idsOf(sbom().components))
  })
})

// Needs Debian's krb5-user, which `.ci/run --all` installs.
it('copies Kerberos for the image with its dpkg entries and licences', () => {
  const root = join(scratch, 'image')
  execFileSync('scripts/copy-kerberos.sh', [root])
  const packages = readdirSync(join(root, 'var/lib/dpkg/status.d'))
  expect(packages).toEqual(expect.arrayContaining(['krb5-user', 'libkrb5-3', 'libgssapi-krb5-2']))
  expect(readdirSync(join(root, 'usr/lib'))).toContain('libgssapi_krb5.so.2')
  for (const name of packages) {
    expect(readFileSync(join(root, 'var/lib/dpkg/status.d', name), 'utf8')).toMatch(/^Version: \d/m)
    expect(readFileSync(join(root, 'usr/share/doc', name, 'copyright'), 'utf8')).toMatch(/copyright/i)
  }
})

/** V8's coverage report lists every script that the program loaded, including Node's own. */
function runAndListScripts(args: readonly string[]) {
  const coverage = mkdtempSync(join(scratch, 'coverage-'))
  const { status } = spawnSync(program, args, { env: { ...process.env, NODE_V8_COVERAGE: coverage }, timeout: minutes })
  const scripts = readdirSync(coverage).flatMap((name) => {
    const { result } = JSON.parse(readFileSync(join(coverage, name), 'utf8')) as { result: { url: string }[] }
    return result.map(({ url }) => url)
  })
  return { status, scripts }
}

// Loading code is most of a short command's work. `npm run bench -- commands` measures the time.
it.each([
  { command: '--version', maxKilobytes: 600, exitCode: 0 },
  { command: '--help', maxKilobytes: 600, exitCode: 0 },
  { command: 'status http://127.0.0.1:1', maxKilobytes: 100, exitCode: 3 },
  { command: 'may-stop --help', maxKilobytes: 100, exitCode: 0 },
])('loads less than $maxKilobytes kB of the bundle for $command', ({ command, maxKilobytes, exitCode }) => {
  const { status, scripts } = runAndListScripts(command.split(' '))
  expect(status).toBe(exitCode)
  const files = scripts.filter((url) => url.startsWith('file:'))
  expect(files).toContainEqual(expect.stringMatching(/\/dist\/main\.js$/))
  const bytes = files.reduce((sum, url) => sum + statSync(new URL(url)).size, 0)
  expect(bytes / 1_000).toBeLessThan(maxKilobytes)
  expect(files.length).toBeLessThan(35)
  // The size excludes Node's own modules. Among them, undici (`fetch`) is slow to load.
  expect(scripts).toContainEqual(expect.stringMatching(/^node:internal\//))
  expect(scripts.filter((url) => url.includes('undici'))).toEqual([])
})

it('prints source-mapped stack traces', () => {
  const broken = join(scratch, 'broken.mjs')
  writeFileSync(broken, "process.stdout.write = () => { throw new Error('no output') }")
  const { stderr } = spawnSync(process.execPath, ['--import', broken, join(dist, 'main.js'), '--help'], {
    encoding: 'utf8',
  })
  expect(stderr).toMatch(/ at \w+ \(\S*src\/commands\/cli\/exporter\.ts:\d+:\d+\)/)
})

it('serves /metrics when it is installed elsewhere', async () => {
  const exporter = spawn(program, ['--kafka.server=127.0.0.1:1', '--web.listen-address=127.0.0.1:0'], {
    cwd: scratch,
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  try {
    let log = ''
    const port = await new Promise<string>((resolve, reject) => {
      exporter.on('error', reject)
      exporter.on('exit', () => reject(new Error(`it ended: ${log}`)))
      exporter.stderr.on('data', (chunk: Buffer) => {
        log += chunk.toString()
        const listening = /msg=listening .*port=(\d+)/.exec(log)?.[1]
        if (listening !== undefined) resolve(listening)
      })
    })
    const page = await fetch(`http://127.0.0.1:${port}/metrics`, { signal: AbortSignal.timeout(minutes) })
    expect(await page.text()).toContain('kafka_ha_bootstrap_up{address="127.0.0.1:1"}')
  } finally {
    if (exporter.exitCode === null && exporter.kill()) await once(exporter, 'exit')
  }
})

it('analyzes logs when it is installed elsewhere', () => {
  const logs = resolve('test/fixtures/logs/3.9.1/B')
  const analyze = (...flags: readonly string[]): string =>
    execFileSync(program, ['analyze', ...flags, logs], { cwd: scratch, encoding: 'utf8' })
  const { incidents } = JSON.parse(analyze('--format=json')) as { readonly incidents: readonly unknown[] }
  expect(incidents[0]).toMatchObject({ losses: [{ role: 'broker', id: 1, how: 'stop' }] })
  expect(analyze()).toMatch(/broker 1\b/i)
})
