import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import type { Logger } from '../../../src/answers/journal/logger.ts'
import { ConfigFiles } from '../../../src/server/reload/config-files.ts'
import { Reloader } from '../../../src/server/reload/reloader.ts'
import { Renewal } from '../../../src/server/reload/renewal.ts'
import { withoutDiskDeadlines } from '../../support/slow-disk.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { temporaryDirectory } from './running-app.ts'

withoutDiskDeadlines()

const tls = makeTlsMaterial()
afterAll(() => tls.remove())

function started() {
  const directory = temporaryDirectory()
  const [path, store] = [join(directory, 'client.properties'), join(directory, 'ca.pem')]
  const write = (host: string): void =>
    writeFileSync(path, `bootstrap.servers=${host}:1\nsecurity.protocol=SSL\nssl.truststore.location=${store}\n`)
  copyFileSync(tls.ca, store)
  write('old')
  const files = new ConfigFiles((...disk) => loadConfig([`--command-config=${path}`], {}, ...disk))
  const log = (): void => undefined
  const reloader = new Reloader(files, {
    logger: { info: log, warn: log, error: log } as unknown as Logger,
    warningsOf: () => [],
    apply: () => Promise.resolve({ added: [], changed: [], removed: [], needsRestart: [] }),
  })
  const renewal = new Renewal(files, { apply: log, info: log, warn: log })
  const inUse = () => (files.loaded.ok ? files.loaded.config.kafka : undefined)
  const watch = async (polls: number): Promise<void> => {
    for (let n = 0; n < polls; n++) await reloader.watch()
  }
  return { path, store, write, reloader, renewal, inUse, watch }
}

it('a store of client.properties is renewed by itself, and its servers by a reload', async () => {
  const { store, write, reloader, renewal, inUse } = started()
  write('new')
  copyFileSync(tls.otherCa, store)
  await renewal.check()
  expect(inUse()).toMatchObject({ servers: [{ host: 'old' }], tls: { ca: { pem: readFileSync(tls.otherCa, 'utf8') } } })
  await reloader.reload('SIGHUP')
  expect(inUse()?.servers).toMatchObject([{ host: 'new' }])
})

it('the watch reloads client.properties, but not the first line of one that is being written', async () => {
  const { path, write, inUse, watch } = started()
  writeFileSync(path, 'bootstrap.servers=new:1\n')
  await watch(5)
  expect(inUse()?.tls).toBeDefined()
  write('new')
  await watch(2)
  expect(inUse()?.servers).toMatchObject([{ host: 'new' }])
})

it('an emptied client.properties does not switch TLS off', async () => {
  const path = join(temporaryDirectory(), 'client.properties')
  writeFileSync(path, 'security.protocol=SSL\n')
  const files = new ConfigFiles((...disk) => loadConfig([`--command-config=${path}`, '--kafka.server=b'], {}, ...disk))
  const logger = { error: () => undefined } as unknown as Logger
  const reloader = new Reloader(files, { logger, warningsOf: () => [], apply: () => Promise.reject(new Error()) })
  writeFileSync(path, '')
  expect((await reloader.reload('SIGHUP')).text).toContain(`--command-config: ${path} is empty`)
})

const login = (user: string, password: string, protocol = 'SASL_SSL', server = 'a:1'): string =>
  `bootstrap.servers=${server}\nsecurity.protocol=${protocol}\nsasl.mechanism=PLAIN\nsasl.username=${user}\nsasl.password=${password}\n`

it.each([
  ['a new password is used', login('u', 'new'), 'u new'],
  ['a new user is used', login('v', 'new'), 'v new'],
  ['less security needs a reload', login('u', 'new', 'SASL_PLAINTEXT'), 'u old'],
  ['another server needs a reload', login('u', 'new', 'SASL_SSL', 'b:1'), 'u old'],
  ['a half-written file is not used', 'bootstrap.servers=a:1\n', 'u old'],
])('renewal of client.properties: %s', async (_, text, expected) => {
  const { path, reloader, renewal, inUse } = started()
  writeFileSync(path, login('u', 'old'))
  await reloader.reload('SIGHUP')
  writeFileSync(path, text)
  await renewal.check()
  const sasl = inUse()?.sasl
  expect(sasl?.mechanism === 'plain' && `${sasl.username} ${sasl.password.reveal()}`).toBe(expected)
})

it('a renewal follows client.properties to a store with another name', async () => {
  const { path, store, renewal, inUse } = started()
  writeFileSync(path, readFileSync(path, 'utf8').replace(store, `${store}.2`))
  await renewal.check()
  copyFileSync(tls.otherCa, `${store}.2`)
  await renewal.check()
  expect(inUse()?.tls?.ca?.pem).toBe(readFileSync(tls.otherCa, 'utf8'))
})

it("the controllers' file is renewed by itself, and a reload can empty it", async () => {
  const path = join(temporaryDirectory(), 'controller.properties')
  writeFileSync(path, login('old', 'p'))
  const flags = [`--controller-command-config=${path}`, '--kafka.server=b']
  const files = new ConfigFiles((...disk) => loadConfig(flags, {}, ...disk))
  const inUse = () => (files.loaded.ok ? files.loaded.config.kafka.controllerSecurity : undefined)
  const log = (): void => undefined
  const renewal = new Renewal(files, { apply: log, info: log, warn: log })
  for (const text of [login('new', 'q'), '']) {
    writeFileSync(path, text)
    await renewal.check()
    expect(inUse()?.sasl).toMatchObject({ username: 'new' })
  }
  await new Reloader(files, {
    logger: { info: log, warn: log, error: log } as unknown as Logger,
    warningsOf: () => [],
    apply: () => Promise.resolve({ added: [], changed: [], removed: [], needsRestart: [] }),
  }).reload('SIGHUP')
  expect(inUse()).toEqual({ commandConfig: path })
})
