import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'

const root = resolve(import.meta.dirname, '../../..')
const read = (path: string): string => readFileSync(resolve(root, path), 'utf8')
const chartPath = 'deploy/helm/kafka-ha-exporter/Chart.yaml'

const versionScript = (cwd: string, ...args: readonly string[]) =>
  spawnSync(process.execPath, [join(root, 'scripts/version.mjs'), ...args], { cwd, encoding: 'utf8', timeout: 60_000 })

/** A copy of the files that have the version, with each at the given version. */
function project({ npm = '2.0.0', chart = '2.0.0', image = '2.0.0', changelog = '2.0.0' }): string {
  const directory = mkdtempSync(join(tmpdir(), 'release-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  mkdirSync(dirname(join(directory, chartPath)), { recursive: true })
  writeFileSync(join(directory, chartPath), `apiVersion: v2\nversion: ${chart}\nappVersion: ${chart}\n`)
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ version: npm }))
  writeFileSync(join(directory, 'CHANGELOG.md'), `# Changelog\n\n## ${changelog}\n`)
  writeFileSync(join(directory, 'Dockerfile'), `LABEL org.opencontainers.image.version="${image}"\n`)
  return directory
}

describe('the version', () => {
  it('is the same in package.json, the lock file, the chart and the changelog', () => {
    const { version } = JSON.parse(read('package.json')) as { readonly version: string }
    expect(JSON.parse(read('package-lock.json'))).toMatchObject({ version, packages: { '': { version } } })
    expect(versionScript(root, 'check', `v${version}`)).toMatchObject({ status: 0, stderr: '' })
  })

  it.each([
    ['another tag', 'v2.0.1', {}, 'The tag is v2.0.1'],
    ['the tag of a pre-release', 'v2.0.0-rc.1', {}, 'The tag is v2.0.0-rc.1'],
    ['an old chart', 'v2.0.0', { chart: '1.0.0' }, 'Chart.yaml does not have 2.0.0'],
    ['an old image label', 'v2.0.0', { image: '1.0.0' }, 'Dockerfile does not have 2.0.0'],
    ['an old changelog', 'v2.0.0', { changelog: '1.0.0' }, 'CHANGELOG.md has no section'],
    [
      'unreleased entries',
      'v2.0.0',
      { changelog: 'Unreleased\n\n- A fix.\n\n## 2.0.0' },
      '"## Unreleased" above 2.0.0',
    ],
    ['entries of a later version', 'v2.0.0', { changelog: '2.1.0\n\n- A fix.\n\n## 2.0.0' }, '"## 2.1.0" above 2.0.0'],
  ])('fails a release with %s', (_, tag, versions, problem) => {
    const { status, stderr } = versionScript(project(versions), 'check', tag)
    expect(stderr).toContain(problem)
    expect(status).toBe(1)
  })

  it('is copied into the chart and the Dockerfile, also for a pre-release', () => {
    const version = '2.0.0-rc.1'
    const directory = project({ npm: version, chart: '1.0.0' })
    versionScript(directory, 'sync')
    expect(parse(read(join(directory, chartPath)))).toEqual({ apiVersion: 'v2', version, appVersion: version })
    expect(versionScript(directory, 'check', `v${version}`).status).toBe(0)
  })
})

describe('the GitHub workflows', () => {
  it.each(readdirSync(join(root, '.github/workflows')))('%s pins every action to a commit', (name) => {
    const actions = [...read(`.github/workflows/${name}`).matchAll(/uses: (\S+)/g)].map(([, action = '']) => action)
    expect(actions.length).toBeGreaterThan(1)
    expect(actions.filter((action) => !/^\.\/|@[0-9a-f]{40}$/.test(action))).toEqual([])
  })

  it.each(['ci.yml', 'rebuild.yml'])('%s publishes each image of the Dockerfile under its own tags', (name) => {
    const { jobs } = parse(read(`.github/workflows/${name}`)) as { readonly jobs: { readonly image: object } }
    const include = [
      { target: '', suffix: '' },
      { target: 'kafka_exporter', suffix: '-kafka_exporter' },
    ]
    expect(jobs.image).toMatchObject({ strategy: { matrix: { include } } })
    expect(read('Dockerfile').match(/^FROM runtime.*/gm)).toEqual(['FROM runtime AS kafka_exporter', 'FROM runtime'])
  })

  it('publish only after every other job has passed', () => {
    const { jobs } = parse(read('.github/workflows/ci.yml')) as {
      readonly jobs: Readonly<Record<string, { readonly needs?: readonly string[] }>>
    }
    const { image, package: npm, release, archive, publish, ...checks } = jobs
    expect([release?.needs, archive?.needs, publish?.needs]).toEqual([['image'], ['release'], ['archive']])
    expect(JSON.stringify(release)).toContain(' --draft ')
    expect(JSON.stringify(publish)).toContain('--draft=false')
    for (const job of [image, npm]) expect(new Set(job?.needs)).toEqual(new Set(Object.keys(checks)))
  })
})
