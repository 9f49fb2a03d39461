import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer as createHttp, type Server } from 'node:http'
import { createServer as createHttps } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { makeTlsMaterial, type TlsMaterial } from '../../outputs/web/http/tls-material.ts'

let files: TlsMaterial
let keyPair: { cert: string; key: string }
beforeAll(() => {
  files = makeTlsMaterial()
  keyPair = files.issue('own')
})
afterAll(() => files.remove())

/** Runs the health check against this server, with these exporter settings, and returns its exit code. */
async function runCheck(server: Server, settings: Readonly<Record<string, string>>): Promise<number | null> {
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const env = { PATH: process.env['PATH'], KAFKA_HA_WEB_LISTEN_ADDRESS: address, ...settings }
  const check = spawn(process.execPath, ['src/commands/cli/healthcheck.ts'], {
    env,
    stdio: 'inherit',
  })
  const [code] = (await once(check, 'exit')) as [number | null]
  server.closeAllConnections()
  server.close()
  return code
}

it('passes on any response, including a 401', async () => {
  expect(
    await runCheck(
      createHttp((_, response) => response.writeHead(401).end()),
      {},
    ),
  ).toBe(0)
})

it.each(['TLSv1.2', 'TLSv1.3'] as const)(
  'passes if the server requires a client certificate, with %s',
  async (version) => {
    const [cert, key, ca] = [keyPair.cert, keyPair.key, files.ca].map((path) => readFileSync(path))
    const mutualTls = {
      cert,
      key,
      ca,
      requestCert: true,
      rejectUnauthorized: true,
      minVersion: version,
      maxVersion: version,
    }
    const settings = {
      KAFKA_HA_SERVER_TLS_ENABLED: 'true',
      KAFKA_HA_SERVER_TLS_CERT_FILE: keyPair.cert,
      KAFKA_HA_SERVER_TLS_KEY_FILE: keyPair.key,
    }
    expect(await runCheck(createHttps(mutualTls), settings)).toBe(0)
  },
)

// The check's deadline runs on the real clock of another process, so the tests that wait for it run together.
it.concurrent('fails if the server never responds', async () => {
  const silent = createHttp(() => undefined)
  expect(await runCheck(silent, {})).toBe(1)
})

it.concurrent('does not count a proxy response as healthy', async () => {
  const proxy = createHttp((_, response) => response.writeHead(502).end()).listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  const { port } = proxy.address() as AddressInfo
  const settings = { NODE_USE_ENV_PROXY: '1', http_proxy: `http://127.0.0.1:${port}`, no_proxy: '', NO_PROXY: '' }
  const code = await runCheck(
    createHttp(() => undefined),
    settings,
  )
  proxy.close()
  expect(code).toBe(1)
})

it('fails if no exporter runs and the configuration is invalid', async () => {
  const bystander = createHttp((_, response) => response.end())
  expect(await runCheck(bystander, { KAFKA_HA_CONFIG_FILE: '/missing.yml' })).toBe(1)
})

describe.runIf(process.platform === 'linux')('beside a running exporter', () => {
  const plain = "require('node:http').createServer((_, response) => response.end())"
  const withTls = "require('node:https').createServer({ cert: read(process.env.CERT), key: read(process.env.KEY) })"
  const hang = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000)'
  // The configuration never leads to the server, whose port is chosen by the system.
  const broken = 'web: {'
  const moved = 'web: {listen-address: "127.0.0.1:1"}'

  it.concurrent.for<[why: string, file: string, server: string, afterwards: string, code: number]>([
    ['passes after a failed reload', broken, plain, '', 0],
    ['passes with TLS after a failed reload', broken, withTls, '', 0],
    ['passes while a new address waits for a restart', moved, plain, '', 0],
    ['fails if it hangs after a failed reload', broken, plain, hang, 1],
    ['fails if it hangs, with TLS', broken, withTls, hang, 1],
  ])('%s', async ([, file, server, afterwards, expected], { onTestFinished }) => {
    const directory = mkdtempSync(join(tmpdir(), 'healthcheck-'))
    const at = (name: string): string => join(directory, name)
    const script = `const read = require('node:fs').readFileSync
      ${server}.listen(0, '127.0.0.1', () => { require('node:fs').writeSync(1, 'listening'); ${afterwards} })`
    writeFileSync(at('main.js'), script)
    writeFileSync(at('c.yml'), file)
    symlinkSync(resolve('src/commands/cli/healthcheck.ts'), at('healthcheck.ts'))
    const exporter = spawn(process.execPath, [at('main.js')], { env: { CERT: keyPair.cert, KEY: keyPair.key } })
    onTestFinished(() => {
      exporter.kill('SIGKILL')
      rmSync(directory, { recursive: true })
    })
    await once(exporter.stdout, 'data')
    const env = { PATH: process.env['PATH'], KAFKA_HA_CONFIG_FILE: at('c.yml') }
    const check = spawn(process.execPath, [at('healthcheck.ts')], { env, stdio: 'inherit' })
    expect((await once(check, 'exit'))[0]).toBe(expected)
  })
})
