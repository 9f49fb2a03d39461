import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeEach, describe, expect, it } from 'vitest'
import type { Config } from '../../../src/config/config.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { ConfigFiles, type Valid } from '../../../src/server/reload/config-files.ts'
import { Renewal } from '../../../src/server/reload/renewal.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'

withoutDiskDeadlines()

const material = makeTlsMaterial()
const pairs = [material.issue('one'), material.issue('two')].map(({ cert, key }) => ({
  cert: readFileSync(cert, 'utf8'),
  key: readFileSync(key, 'utf8'),
}))
const [first = { cert: '', key: '' }, second = first] = pairs
const [ca, otherCa] = [material.ca, material.otherCa].map((path) => readFileSync(path, 'utf8')) as [string, string]
const users = (name: string): string =>
  `basic_auth_users: { ${name}: $2b$10$abcdefghijklmnopqrstuuABCDEFGHIJKLMNOPQRSTUVWXYZ01234 }\n`

const root = mkdtempSync(join(tmpdir(), 'renewal-'))
afterAll(() => {
  material.remove()
  rmSync(root, { recursive: true })
})

let mounted = ''
let logged: string[] = []
let used: Config[] = []
let renewal: Renewal
let versions = 0

/** Mounts files like a Kubernetes Secret: each file links into `..data`, a symlink that is swapped on every update. */
function mount(files: Readonly<Record<string, string>>): void {
  const version = `..v${versions++}`
  mkdirSync(join(mounted, version))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(mounted, version, name), text)
  symlinkSync(version, join(mounted, '..new'))
  renameSync(join(mounted, '..new'), join(mounted, '..data'))
}

const validFiles = {
  ...{ 'ca.pem': ca, 'cert.pem': first.cert, 'key.pem': first.key },
  ...{ 'web.yml': users('ann'), 'web.pem': first.cert, 'web.key': first.key },
  ...{ 'hook.pem': first.cert, 'hook.key': first.key },
}

beforeEach(() => {
  mounted = mkdtempSync(join(root, 'secret-'))
  mount(validFiles)
  for (const name of Object.keys(validFiles)) symlinkSync(join('..data', name), join(mounted, name))
  const at = (name: string): string => join(mounted, name)
  const flags = [
    '--kafka.server=127.0.0.1:1',
    ...[
      '--tls.enabled',
      `--tls.ca-file=${at('ca.pem')}`,
      `--tls.cert-file=${at('cert.pem')}`,
      `--tls.key-file=${at('key.pem')}`,
    ],
    `--web.config.file=${at('web.yml')}`,
    ...['--server.tls.enabled', `--server.tls.cert-file=${at('web.pem')}`, `--server.tls.key-file=${at('web.key')}`],
    ...[`--evictions.cert-file=${at('hook.pem')}`, `--evictions.key-file=${at('hook.key')}`],
  ]
  renewal = renewalOf(flags)
})

/** Starts to record in `logged` and `used`. In a fleet, `used` has the configuration of each cluster. */
function renewalOf(flags: readonly string[]): Renewal {
  const files = new ConfigFiles((readFile) => loadConfig(flags, {}, readFile))
  if (!files.loaded.ok) throw new Error(files.loaded.message)
  logged = []
  used = [files.loaded.config]
  const log = (message: string, { what, kafka_cluster }: Readonly<Record<string, string>>): void => {
    logged.push(`${message}: ${what}${kafka_cluster === undefined ? '' : ` of ${kafka_cluster}`}`)
  }
  const apply = ({ config, clusters }: Valid): number => used.push(...(clusters?.values() ?? [config]))
  return new Renewal(files, { apply, info: log, warn: log })
}

const newest = () => {
  const { kafka, web } = used.at(-1) ?? {}
  return {
    ca: kafka?.tls?.ca?.pem.trim(),
    cert: kafka?.tls?.client?.cert.pem.trim(),
    key: kafka?.tls?.client?.key.reveal().trim(),
    users: Object.keys(web?.users ?? {}),
  }
}
const old = { ca: ca.trim(), cert: first.cert.trim(), key: first.key.trim(), users: ['ann'] }

describe('renewed files', () => {
  it('are loaded after the symlink is swapped, and logged once', async () => {
    expect(newest()).toEqual(old)
    mount({ ...validFiles, 'ca.pem': otherCa, 'cert.pem': second.cert, 'key.pem': second.key, 'web.yml': users('bob') })
    for (let n = 0; n < 3; n++) await renewal.check()
    expect(newest()).toEqual({ ca: otherCa.trim(), cert: second.cert.trim(), key: second.key.trim(), users: ['bob'] })
    expect(logged).toEqual([
      'changed files were reloaded: TLS to Kafka',
      'changed files were reloaded: users of the pages',
    ])
  })

  it('give a warning when they remove the last user', async () => {
    mount({ ...validFiles, 'web.yml': '' })
    await renewal.check()
    expect(newest().users).toEqual([])
    expect(logged).toEqual([
      'the web configuration has no users any more: the last ones stay in use, and a restart removes the password: users of the pages',
    ])
  })

  it('give a warning that the first user needs a restart', async () => {
    mount({ ...validFiles, 'web.yml': '' })
    const withoutUsers = renewalOf([`--web.config.file=${join(mounted, 'web.yml')}`])
    mount(validFiles)
    await withoutUsers.check()
    expect(logged).toEqual([
      'the web configuration has users now: pages are served without a password until a restart: users of the pages',
    ])
  })

  it.each<[why: string, files: Readonly<Record<string, string>>]>([
    ['a certificate without its new key', { 'cert.pem': second.cert }],
    ['a truncated file', { 'ca.pem': otherCa.slice(0, 200) }],
    ['a bundle truncated after its first certificate', { 'ca.pem': otherCa + ca.slice(0, 200) }],
    ['an empty file', { 'key.pem': '' }],
  ])('%s keeps the last valid files, is logged once, and does not block the reload of users', async (_, broken) => {
    mount({ ...validFiles, ...broken, 'web.yml': users('bob') })
    for (let n = 0; n < 3; n++) await renewal.check()
    expect(newest()).toEqual({ ...old, users: ['bob'] })
    expect(logged).toEqual([
      'changed files cannot be reloaded: the previous ones stay in use: TLS to Kafka',
      'changed files were reloaded: users of the pages',
    ])
    mount({ ...validFiles, 'cert.pem': second.cert, 'key.pem': second.key, 'web.yml': users('bob') })
    await renewal.check()
    expect(newest()).toMatchObject({ cert: second.cert.trim(), key: second.key.trim() })
  })

  it('of the web server are loaded once certificate and key match', async () => {
    mount({ ...validFiles, 'web.pem': second.cert })
    for (let n = 0; n < 2; n++) await renewal.check()
    mount({ ...validFiles, 'web.pem': second.cert, 'web.key': second.key })
    await renewal.check()
    expect(used.at(-1)?.web.tls?.pair.cert.pem.trim()).toBe(second.cert.trim())
    expect(logged).toEqual([
      'changed TLS files cannot be reloaded: the previous ones stay in use: TLS of the web server',
      'changed files were reloaded: TLS of the web server',
    ])
  })

  it('of the eviction webhook are loaded', async () => {
    mount({ ...validFiles, 'hook.pem': second.cert, 'hook.key': second.key })
    await renewal.check()
    expect(used.at(-1)?.evictions?.tls.pair.cert.pem.trim()).toBe(second.cert.trim())
    expect(logged).toEqual(['changed files were reloaded: TLS for evictions'])
  })

  it('that disappear leave the last valid files in use', async () => {
    rmSync(join(mounted, '..data'))
    for (let n = 0; n < 3; n++) await renewal.check()
    expect(newest()).toEqual(old)
    expect(logged).toHaveLength(4)
  })

  it('do not bring a changed configuration file with them', async () => {
    const path = join(mounted, 'settings.yml')
    const write = (name: string): void =>
      writeFileSync(path, `tls: { enabled: true, server-name: ${name}, ca-file: ${join(mounted, 'ca.pem')} }\n`)
    write('old')
    const settings = renewalOf([`--config.file=${path}`])
    write('new')
    await settings.check()
    expect(logged).toEqual([])
    mount({ ...validFiles, 'ca.pem': otherCa })
    await settings.check()
    expect(used.map(({ kafka }) => kafka.tls?.serverName)).toEqual(['old', 'old'])
    expect(newest().ca).toBe(otherCa.trim())
  })
})

describe('in a fleet', () => {
  const names = ['a', 'b', 'c', 'd', 'e']
  const at = (name: string): string => join(mounted, name)
  const inUse = () => used.slice(-names.length)

  beforeEach(() => {
    const entries = names.map((name) => {
      writeFileSync(at(`${name}.pem`), ca)
      writeFileSync(at(`${name}.txt`), 'old')
      const sasl = `sasl: { enabled: true, username: u, password-file: ${at(`${name}.txt`)} }`
      return `  ${name}: { kafka: { server: [127.0.0.1:1] }, tls: { enabled: true, ca-file: ${at(`${name}.pem`)} }, ${sasl} }`
    })
    writeFileSync(at('fleet.yml'), `clusters:\n${entries.join('\n')}\n`)
    renewal = renewalOf([`--config.file=${at('fleet.yml')}`])
  })

  it("one cluster's broken certificate blocks no other cluster's", async () => {
    for (const name of names) writeFileSync(at(`${name}.pem`), name === 'b' ? otherCa.slice(0, 200) : otherCa)
    for (let n = 0; n < 3; n++) await renewal.check()
    const isRenewed = inUse().map(({ kafka }) => kafka.tls?.ca?.pem.trim() === otherCa.trim())
    expect(isRenewed).toEqual([true, false, true, true, true])
    expect(logged.filter((line) => line.includes('cannot'))).toEqual([
      'changed files cannot be reloaded: the previous ones stay in use: TLS to Kafka of b',
    ])
  })

  it("one cluster's missing password file blocks no other cluster's password", async () => {
    for (const name of names) writeFileSync(at(`${name}.txt`), 'new')
    rmSync(at('a.txt'))
    await renewal.check()
    const passwords = inUse().map(({ kafka: { sasl } }) => sasl && 'password' in sasl && sasl.password?.reveal())
    expect(passwords).toEqual(['old', 'new', 'new', 'new', 'new'])
  })
})
