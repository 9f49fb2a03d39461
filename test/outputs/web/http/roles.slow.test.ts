import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { hashSync } from 'bcryptjs'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { connectionOf, Forbidden, PermanentFailure, requestExporter } from '../../../../src/commands/cli/client.ts'
import { runFailoverTest } from '../../../../src/commands/cli/failover-test.ts'
import { runMayStop } from '../../../../src/commands/cli/may-stop.ts'
import { loadConfig } from '../../../../src/config/load.ts'
import { checkOutput } from '../../../../src/config/redacted.ts'
import { httpText } from '../../../../src/collect/net/http-text.ts'
import { ConfigFiles } from '../../../../src/server/reload/config-files.ts'
import { Renewal } from '../../../../src/server/reload/renewal.ts'
import { namesIn } from '../../../../src/outputs/web/http/client-certificate.ts'
import { onlyPermittedCallers } from '../../../../src/outputs/web/evictions/eviction-callers.ts'
import { routes } from '../../../../src/outputs/web/routes.ts'
import { createWebServer } from '../../../../src/outputs/web/http/server.ts'
import { fakeKafka, runningApp, temporaryDirectory } from '../../../server/reload/running-app.ts'
import { serve } from '../../../support/serve.ts'
import { depsWith } from '../../../../testbed/scenes/web-deps.ts'
import { makeTlsMaterial } from './tls-material.ts'

const material = makeTlsMaterial()
afterAll(() => material.remove())
const pem = ({ cert, key }: Record<'cert' | 'key', string>) => ({ cert: readFileSync(cert), key: readFileSync(key) })
const ca = readFileSync(material.ca)
const server = material.issue('server')
const deployer = pem(material.issue('deployer'))
const deployerOfOtherCa = pem(material.issue('deployer', 'otherCa'))
const aliceByCertificate = pem(material.issue('alice'))

const hash = hashSync('secret', 4)
const users = { basic_auth_users: { alice: hash, deployer: hash } }
const keyPair = { cert_file: server.cert, key_file: server.key }
const unverified = { tls_server_config: { ...keyPair, client_auth_type: 'RequestClientCert' } }
const verified = {
  tls_server_config: { ...keyPair, client_auth_type: 'VerifyClientCertIfGiven', client_ca_file: material.ca },
}

function webFile(content: object): string {
  const file = join(temporaryDirectory(), 'web.yml')
  writeFileSync(file, JSON.stringify(content))
  return file
}

const token = 'a-token-of-enough-letters'

function tokenFile(content = token): string {
  const file = join(temporaryDirectory(), 'token')
  writeFileSync(file, `${content}\n`)
  return file
}

interface Client {
  readonly user?: string
  readonly pair?: typeof deployer
  readonly token?: string
  /** Whether the request looks as if a proxy had forwarded it. */
  readonly isRemote?: boolean
}

function send(url: string, method: string, { user, pair, token, isRemote }: Client = {}, body = '') {
  const headers = {
    'Content-Type': 'application/json',
    ...(isRemote === true && { 'X-Forwarded-For': '192.0.2.1' }),
    ...(token !== undefined && { Authorization: `Bearer ${token}` }),
  }
  const options = { method, headers, body, auth: user && `${user}:secret`, tls: { ca, ...pair } }
  return httpText(url, { ...options, agent: false, maxBytes: 1e6, isAnswer: () => true })
}

async function exporter(web: object, { isFleet = false, scheme = 'http' } = {}) {
  const cluster = { kafka: { server: (await fakeKafka()).servers } }
  const settings = isFleet ? { clusters: { a: cluster } } : cluster
  const running = await runningApp({ ...settings, web })
  const root = running.url.replace('http', scheme)
  const base = isFleet ? `${root}/clusters/a` : root
  const changes = [
    ...['POST', 'DELETE'].flatMap((method) =>
      ['may-stop', 'failover-test'].map((route) => ({ method, url: `${base}/api/v1/${route}` })),
    ),
    ...['POST', 'PUT'].map((method) => ({ method, url: `${root}/-/reload` })),
  ]
  return {
    base,
    logged: running.logged,
    lines: running.lines,
    /** The statuses of all requests for a change. */
    change: (client?: Client) =>
      Promise.all(changes.map(async ({ url, method }) => (await send(url, method, client)).status)),
    reload: (newest: object) => {
      running.write({ ...settings, web: newest })
      return running.app.reloader?.reload('SIGHUP')
    },
  }
}

/** The routes' own responses to a request without parameters. */
const admitted = [400, 400, 400, 410, 200, 200]
const forbidden = admitted.map(() => 403)
const openPort = 'any client that reaches this port can take a turn to stop a server'

describe.each([false, true])('roles (fleet: %s)', (isFleet) => {
  it('let only admins make changes, and distinguish a user from a certificate of the same name', async () => {
    const web = { config: { file: webFile({ ...users, ...verified }) }, admin: ['user:alice', 'cert:deployer'] }
    const { change, base, logged } = await exporter(web, { isFleet, scheme: 'https' })
    expect(await change({ user: 'alice' })).toEqual(admitted)
    expect(await change({ user: 'deployer', pair: deployer })).toEqual(admitted)
    expect(await change({ user: 'deployer', pair: aliceByCertificate })).toEqual(forbidden)
    expect((await send(`${base}/metrics`, 'GET', { user: 'deployer' })).status).toBe(200)
    expect((await send(`${base}/api/v1/may-stop?broker=1`, 'GET', { user: 'deployer' })).text).toContain('"forbidden"')
    expect(logged(openPort)).toEqual([])
  })

  it('let only local clients make changes by default, and every client read', async () => {
    const { change, base, logged } = await exporter({}, { isFleet })
    expect(await change()).toEqual(admitted)
    expect(await change({ isRemote: true })).toEqual(forbidden)
    expect(await change({ isRemote: true, user: 'alice' })).toEqual(forbidden)
    expect(await change({ isRemote: true, token })).toEqual(forbidden)
    expect((await send(`${base}/metrics`, 'GET', { isRemote: true })).status).toBe(200)
    const { text } = await send(`${base}/api/v1/may-stop`, 'POST', { isRemote: true })
    expect(text).toMatch(/--web\.token-file.*--web\.allow-remote-changes/)
    expect(logged(openPort)).toEqual([])
  })

  it('allow everyone on request, which is logged once, and change with a reload', async () => {
    const { change, base, logged, reload } = await exporter({ 'allow-remote-changes': true }, { isFleet })
    expect(await change({ isRemote: true })).toEqual(admitted)
    expect((await send(`${base}/exporter`, 'GET')).text).toContain('Every client may')
    expect(await reload({ 'read-only': true })).toMatchObject({ ok: true, needsRestart: [] })
    expect(await change()).toEqual(forbidden)
    expect((await send(`${base}/exporter`, 'GET')).text).toContain('Read-only')
    expect([logged(openPort).length, logged('the roles have changed').length]).toEqual([1, 1])
  })

  it('let a remote client make changes with the current token, and never show it', async () => {
    const { change, base, reload, lines } = await exporter({ 'token-file': tokenFile() }, { isFleet })
    expect(await change({ isRemote: true, token })).toEqual(admitted)
    expect(await change({ isRemote: true, token: `${token}s` })).toEqual(forbidden)
    expect(await change({ isRemote: true })).toEqual(forbidden)
    expect(await change()).toEqual(forbidden)
    expect((await send(`${base}/metrics`, 'GET', { isRemote: true })).status).toBe(200)
    await reload({ 'token-file': tokenFile(`${token}s`) })
    expect(await change({ isRemote: true, token })).toEqual(forbidden)
    expect(await change({ isRemote: true, token: `${token}s` })).toEqual(admitted)
    expect(JSON.stringify([lines, await send(`${base}/exporter`, 'GET')])).not.toContain(token)
  })
})

describe('a local client without credentials', () => {
  it('is refused behind a proxy, and learns what to set', async () => {
    const { change, base } = await exporter({ 'external-url': 'https://kafka-ha.example.com' })
    expect(await change()).toEqual(forbidden)
    expect((await send(`${base}/api/v1/may-stop`, 'POST')).text).toMatch(/--web\.external-url.*--web\.token-file/)
  })

  it('is refused if other clients have certificates', async () => {
    const { change } = await exporter({ config: { file: webFile(verified) } }, { scheme: 'https' })
    expect(await change()).toEqual(forbidden)
  })

  it('is refused only while a token is configured', async () => {
    const { change, reload } = await exporter({})
    await reload({ 'token-file': tokenFile() })
    expect(await change()).toEqual(forbidden)
    await reload({})
    expect(await change()).toEqual(admitted)
  })
})

describe('a remote client', () => {
  const open = { 'allow-remote-changes': true }
  it.each([
    ['with a password', users, {}, { user: 'alice' }, admitted],
    ['with the token instead of a password', users, { admin: 'user:alice' }, { token }, admitted],
    ['with a wrong token instead of a password', users, {}, { token: 'wrong' }, admitted.map(() => 401)],
    ['with the token at a read-only port', users, { 'read-only': true }, { token }, forbidden],
    ['with a verified certificate', verified, {}, { pair: deployer }, admitted],
    ['without the optional certificate', verified, {}, {}, forbidden],
    ['with a certificate that is not verified', unverified, {}, { pair: deployerOfOtherCa }, forbidden],
    ['that is no admin, at an open port', verified, { ...open, admin: 'cert:deployer' }, {}, forbidden],
  ])('%s', async (_, file, web, client, expected) => {
    const settings = { config: { file: webFile(file) }, 'token-file': tokenFile(), ...web }
    const { change } = await exporter(settings, { scheme: 'tls_server_config' in file ? 'https' : 'http' })
    expect(await change({ isRemote: true, ...client })).toEqual(expected)
  })
})

describe('a token', () => {
  const ownTokenFile = `${material.ca}.token`
  writeFileSync(ownTokenFile, `${token}\n`)

  it.each([
    ['is sent to this host', '127.0.0.1', ownTokenFile, `Bearer ${token}`],
    // 0.0.0.0 also reaches this machine, but is not a loopback address.
    ['is not sent to another host', '0.0.0.0', ownTokenFile, 'none'],
    ['is left out if it cannot be read', '127.0.0.1', `${ownTokenFile}.missing`, 'none'],
  ])("of the exporter's environment %s", async (_, host, file, expected) => {
    const url = new URL(await serve(({ headers }, response) => response.end(headers.authorization ?? 'none')))
    url.hostname = host
    const options = connectionOf({ timeout: '60' }, { KAFKA_HA_WEB_TOKEN_FILE: file })
    expect(await requestExporter(url, options)).toBe(expected)
  })

  it.each(['', 'geheim', 'geheim geheim geheim'])('is refused without being shown: %j', (content) => {
    const loaded = loadConfig([`--web.token-file=${tokenFile(content)}`], {})
    const message = loaded.ok ? '' : loaded.message
    expect(message).toContain('the file must hold 16 to')
    expect(message).not.toContain('geheim')
  })

  it('is not in the output of --config.check', () => {
    const pair = [`--evictions.cert-file=${server.cert}`, `--evictions.key-file=${server.key}`]
    const loaded = loadConfig([...pair, `--web.token-file=${tokenFile()}`, `--evictions.token-file=${tokenFile()}`], {})
    const output = loaded.ok ? checkOutput(loaded) : ''
    expect(output.match(/token: <secret>/g)).toHaveLength(2)
    expect(output).not.toContain(token)
  })

  it.each([
    ['a file', () => [`--token-file=${tokenFile()}`], {}, 0],
    ['a variable', () => [], { EXPORTER_TOKEN: token }, 0],
    ["the exporter's environment, as with kubectl exec", () => [], { KAFKA_HA_WEB_TOKEN_FILE: ownTokenFile }, 0],
    ['an empty variable', () => [], { EXPORTER_TOKEN: '' }, 3],
    ['a variable with a line break', () => [], { EXPORTER_TOKEN: `${token}\n${token}` }, 3],
  ])('is taken by may-stop from %s', async (_, flags, env, code) => {
    const web = { config: { file: webFile(users) }, 'token-file': tokenFile() }
    const { base } = await exporter(web)
    let text = ''
    const io = { write: (line: string) => (text += line), env }
    await expect.poll(() => runMayStop(['1', '--release', `--url=${base}`, ...flags()], io)).toBe(code)
    expect(text).not.toContain(token)
  })
})

describe('--web.admin', () => {
  it('trusts no admin name until a restart has enabled the authentication for it', async () => {
    const { change, reload } = await exporter({ config: { file: webFile(unverified) } }, { scheme: 'https' })
    await reload({ config: { file: webFile({ ...users, ...verified }) }, admin: ['user:alice', 'cert:deployer'] })
    expect(await change({ user: 'alice', pair: deployerOfOtherCa })).toEqual(forbidden)
  })

  it('keeps the old admins if a reload names an unknown user', async () => {
    const config = { file: webFile(users) }
    const { reload, base } = await exporter({ config, admin: 'user:alice' })
    expect((await reload({ config, admin: 'user:alcie' }))?.text).toContain('has no user "alcie"')
    expect((await send(`${base}/api/v1/may-stop`, 'POST', { user: 'alice' })).status).toBe(400)
  })

  it('does not keep a deleted user valid', async () => {
    const file = webFile(users)
    const files = new ConfigFiles((read) =>
      loadConfig([`--web.config.file=${file}`, '--web.admin=user:alice'], {}, read),
    )
    writeFileSync(file, JSON.stringify({ basic_auth_users: { deployer: hash } }))
    const seen: unknown[] = []
    await new Renewal(files, {
      apply: ({ config }) => seen.push(Object.keys(config.web.users ?? {})),
      warn: (message) => seen.push(message),
      info: () => undefined,
    }).check()
    expect(seen).toEqual([['deployer'], expect.stringContaining('an admin is no longer a user')])
  })

  it.each([
    ['', users, 'is empty'],
    ['alice', users, 'user:NAME or cert:NAME'],
    ['user:alice:secret', users, 'user:NAME or cert:NAME'],
    ['user:alice', verified, 'requires basic_auth_users'],
    ['cert:deployer', users, 'requires verified client certificates'],
    ['cert:deployer', unverified, 'requires verified client certificates'],
    ['cert:CN=deployer,O=ops', verified, 'write only the name'],
    ['cert:*.example.com', verified, 'wildcards'],
  ])('refuses %j where it cannot work', (admin, web, reason) => {
    const loaded = loadConfig([`--web.config.file=${webFile(web)}`, `--web.admin=${admin}`], {})
    const message = loaded.ok ? '' : loaded.message
    expect(message).toContain(reason)
    expect(message).not.toContain('secret')
  })

  it('matches common and alternative names', () => {
    const subjectaltname = 'DNS:a.test, IP Address:10.0.0.1, URI:spiffe://x/y, DNS:"b\\u002c DNS:c", email:d@e.test'
    expect(namesIn({ subject: { CN: ['f', 'g'] }, subjectaltname })).toEqual([
      'f',
      'g',
      'a.test',
      'spiffe://x/y',
      'd@e.test',
    ])
  })
})

describe('a command without permission', () => {
  async function run(command: typeof runFailoverTest, answer: 'yes' | 'no', ...flags: readonly string[]) {
    const result = { text: '', waitedMs: 0, turns: 0 }
    const reply = { answer, text: answer, reasons: [], canWait: true }
    const takeTurn = () => {
      result.turns++
      return Promise.resolve(reply)
    }
    const urlOf = async (isReadOnly: boolean) => {
      const access = {
        isReadOnly,
        admins: undefined,
        allowsRemoteChanges: false,
        token: undefined,
        checksPasswords: false,
        verifiesCertificates: false,
        trustsLoopback: true,
        webhook: undefined,
      }
      return `--url=${await serve(routes(depsWith({ mayStop: () => reply, takeTurn, access: () => access })))}`
    }
    const write = (text: string) => (result.text += text)
    const timer = { now: () => result.waitedMs, sleep: (ms: number) => Promise.resolve(void (result.waitedMs += ms)) }
    const code = await command(['2', await urlOf(false), await urlOf(true), ...flags], {
      write,
      warn: write,
      env: {},
      timer,
    })
    return { code, ...result }
  }

  it.each([
    ['a yes', runMayStop, 'yes', []],
    ['a no that could pass', runMayStop, 'no', ['--wait=1m', '--force']],
    ['a release', runMayStop, 'yes', ['--release']],
    ['a failover test', runFailoverTest, 'no', ['--wait=1m']],
  ] as const)('exits at once and takes no turn elsewhere: %s', async (_, command, answer, flags) => {
    const { text, ...rest } = await run(command, answer, ...flags)
    expect(rest).toEqual({ code: 3, waitedMs: 0, turns: 0 })
    expect(text.match(/No permission at .*--web\.read-only/g)).toHaveLength(1)
  })

  it.each(['verify_if_given', 'require_and_verify'] as const)(
    'distinguishes a rejected certificate from a lost connection: %s',
    async (clientAuth) => {
      const web = createWebServer({
        listen: { host: '127.0.0.1', port: 0 },
        tls: { ...pem(server), ca, clientAuth },
        handler: ({ url }, response) => (url === '/-/healthy' ? response.end() : response.destroy()),
        onError: () => undefined,
      })
      const url = new URL(`https://127.0.0.1:${(await web.start()).port}/api/v1/may-stop`)
      onTestFinished(() => web.stop(0))
      const request = (pair: typeof deployer) =>
        requestExporter(url, { cluster: undefined, timeoutMs: 60_000, headers: {}, tls: { ca, ...pair } })
      await expect(request(deployerOfOtherCa)).rejects.toBeInstanceOf(Forbidden)
      await expect(request(deployer)).rejects.not.toBeInstanceOf(PermanentFailure)
    },
  )

  it('can still use --ask', async () => {
    expect(await run(runMayStop, 'yes', '--ask')).toMatchObject({ code: 0, text: 'yes\n' })
  })
})

describe('--evictions.client-ca-file', () => {
  it("refuses an unverified caller's eviction in an AdmissionReview, which no failurePolicy overrides", async () => {
    const webhook = createWebServer({
      listen: { host: '127.0.0.1', port: 0 },
      tls: { ...pem(server), ca, clientAuth: 'request' },
      handler: onlyPermittedCallers(
        (_, response) => response.end('served'),
        () => ({ token: undefined, verifiesCertificates: true, allowsRemoteChanges: false, trustsLoopback: true }),
      ),
      onError: () => undefined,
    })
    const url = `https://127.0.0.1:${(await webhook.start()).port}/api/v1/evictions`
    onTestFinished(() => webhook.stop(0))
    const review = JSON.stringify({ request: { uid: 'u' } })
    expect((await send(url, 'POST', { pair: deployer }, review)).text).toBe('served')
    expect((await send(url, 'GET')).text).toBe('served')
    expect((await send(url, 'POST', {}, '{')).status).toBe(403)
    for (const client of [{}, { pair: deployerOfOtherCa }]) {
      const { status, text = '' } = await send(url, 'POST', client, review)
      expect([status, JSON.parse(text)]).toMatchObject([200, { response: { uid: 'u', allowed: false } }])
    }
  })
})
