/** The built program in kafka_exporter's place: under its name, with its environment and its command lines. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { BUILT, Exporter } from '../../../testbed/exporter/exporter.ts'
import { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { run } from '../../../testbed/helpers/run.ts'
import { serveChain } from '../../collect/net/ca-files.ts'
import { issue } from '../../support/certificates.ts'

const timeoutMs = 60_000
const scratch = mkdtempSync(join(tmpdir(), 'drop-in-'))
const link = join(scratch, 'kafka_exporter')
symlinkSync(BUILT, link)
afterAll(() => rmSync(scratch, { recursive: true }))

function fileWith(name: string, text: string): string {
  writeFileSync(join(scratch, name), text)
  return join(scratch, name)
}

const runAs = (program: string, ...argv: readonly string[]) =>
  spawnSync(process.execPath, [program, ...argv], { encoding: 'utf8', timeout: timeoutMs, env: {} })

describe('under the name kafka_exporter', () => {
  it('differs only in the port and the client id', () => {
    const [own = [], linked = []] = [BUILT, link].map((program) => runAs(program, '--config.check').stdout.split('\n'))
    const changed = linked.filter((line, i) => line !== own[i] && !line.startsWith('#'))
    expect(changed).toEqual(['  client-id: kafka_exporter', '  listen-address: :9308'])
  })

  it('lets a file override these defaults', () => {
    const file = fileWith('exporter.yml', 'web: {listen-address: ":1234"}')
    expect(runAs(link, '--config.check', `--config.file=${file}`).stdout).toContain('listen-address: :1234')
  })

  it.each(['--help', '--help-all', 'status --help', 'may-stop --help', 'failover-test --help'])(
    '%s shows that name and its port',
    (command) => {
      expect(runAs(link, ...command.split(' ')).stdout).toMatch(/^usage: kafka_exporter [^]*:9308/)
    },
  )

  it("does not present its own version as kafka_exporter's", () => {
    expect(runAs(link, '--version').stdout).toMatch(/^kafka-ha-exporter, version .*, started as kafka_exporter\n$/)
  })
})

describe('@FILE', () => {
  it('gives the exporter its flags', () => {
    const { stdout } = runAs(BUILT, `@${fileWith('flags', '--kafka.server=b:1\n--config.check\n')}`)
    expect(stdout).toContain('- b:1')
  })

  it.each([
    [[], 2],
    [['check'], 3],
    [['test-alert'], 2],
  ])('is refused by %j as wrong usage', (command, code) => {
    const { status, stdout, stderr } = runAs(
      BUILT,
      ...command,
      '--kafka.server=127.0.0.1:1',
      `@${fileWith('secret', 'hunter2')}`,
    )
    expect([status, stdout + stderr]).toEqual([code, expect.stringContaining('not a known flag')])
    expect(stdout + stderr).not.toContain('hunter2')
  })
})

describe('TLS', () => {
  const ca = issue('ca', { isCa: true })
  const leaf = issue('loopback', { by: ca })
  const caFile = fileWith('ca.pem', ca.cert)
  const otherCaFile = fileWith('other.crt', issue('other', { isCa: true }).cert)

  async function start(flags: readonly string[], env: NodeJS.ProcessEnv) {
    const broker = await FakeBroker.start({ tls: { cert: leaf.cert, key: leaf.key } })
    broker.metadata = { ...broker.metadata, brokers: [{ id: 1, ...broker.address }] }
    const exporter = await Exporter.launch([`--kafka.server=${broker.text}`, '--tls.enabled', ...flags], { env })
    onTestFinished(async () => {
      await exporter.stop()
      await broker.stop()
    })
    await exporter.waitUntilReady(() => exporter.text('/ready'), timeoutMs)
    return exporter
  }

  it.each<[why: string, flags: string[], env: NodeJS.ProcessEnv, connects: boolean]>([
    ['trusts SSL_CERT_FILE', [], { SSL_CERT_FILE: caFile }, true],
    ['trusts SSL_CERT_DIR', [], { SSL_CERT_DIR: scratch }, true],
    ['still trusts NODE_EXTRA_CA_CERTS', [], { SSL_CERT_FILE: otherCaFile, NODE_EXTRA_CA_CERTS: caFile }, true],
    ['refuses a CA that no variable names', [], { SSL_CERT_FILE: otherCaFile }, false],
    ['lets a CA file replace the variables', [`--tls.ca-file=${otherCaFile}`], { SSL_CERT_FILE: caFile }, false],
    ['verifies an IP address as the server name', ['--tls.server-name=127.0.0.1'], { SSL_CERT_FILE: caFile }, true],
    ['refuses another IP address', ['--tls.server-name=127.0.0.2'], { SSL_CERT_FILE: caFile }, false],
  ])('%s', async (_, flags, env, connects) => {
    const exporter = await start(flags, env)
    const log = (): string => exporter.lastLines.join('\n')
    const outcome = async () => ({
      connects: /^kafka_brokers 1$/m.test(await exporter.text('/metrics', timeoutMs)),
      refuses: log().includes('reason=tls'),
    })
    // The exporter is also ready after a first poll that timed out, which shows neither outcome.
    await expect.poll(outcome).not.toEqual({ connects: false, refuses: false })
    expect(await outcome()).toEqual({ connects, refuses: !connects })
    expect(log()).not.toContain('DeprecationWarning')
  })

  it.each([
    [caFile, 0],
    [otherCaFile, 1],
  ])('verifies an HTTPS server with SSL_CERT_FILE %#', async (file, code) => {
    const webhook = `--alert.webhook=https://127.0.0.1:${await serveChain([leaf])}/`
    const command = [`SSL_CERT_FILE=${file}`, process.execPath, BUILT, 'test-alert', webhook]
    expect(await run('env', command, { deadlineMs: timeoutMs })).toMatchObject({ code })
  })

  it('answers a request in absolute form without a warning', async () => {
    const exporter = await start([], { SSL_CERT_FILE: caFile })
    const socket = connect(Number(new URL(exporter.url).port), '127.0.0.1')
    socket.write(`GET ${exporter.url} HTTP/1.0\r\n\r\n`)
    expect(String(await once(socket, 'data', { signal: AbortSignal.timeout(timeoutMs) }))).toMatch(/^HTTP\/1.1 200/)
    socket.destroy()
    await exporter.stop()
    expect(exporter.lastLines.join('\n')).not.toContain('DeprecationWarning')
  })
})
