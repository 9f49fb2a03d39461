import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import { describe, expect, it } from 'vitest'
import { runStatus } from '../../../src/commands/cli/status.ts'
import type { Status } from '../../../src/answers/status/status-json.ts'
import { createWebServer } from '../../../src/outputs/web/http/server.ts'
import { routes } from '../../../src/outputs/web/routes.ts'
import { basicAuth } from '../../../src/outputs/web/http/basic-auth.ts'
import { depsWith, STATUS, statusWith } from '../../../testbed/scenes/web-deps.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { closing, serve } from '../../support/serve.ts'

const exporter = (changes: Partial<Status> = {}): Promise<string> =>
  serve(routes(depsWith({ status: () => statusWith(changes) })))

async function run(argv: readonly string[], env = {}): Promise<{ code: number; text: string; line: string }> {
  let text = ''
  const out = new Writable({
    write(chunk, _, done) {
      text += String(chunk)
      done()
    },
  })
  const code = await runStatus(argv, { out, env })
  return { code, text, line: text.split('\n')[0] ?? '' }
}

describe('kafka-ha-exporter status', () => {
  it.each([
    ['ok', 0, 'OK: Serving.'],
    ['warning', 1, 'WARNING: Serving.'],
    ['critical', 2, 'CRITICAL: Serving.'],
    ['unknown', 3, 'UNKNOWN: Serving.'],
  ] as const)('%s exits with %i', async (level, code, line) => {
    expect(await run([await exporter({ level, summary: 'Serving.' })])).toMatchObject({ code, line })
  })

  it('accepts --url, and prints JSON with the same exit code', async () => {
    const summary = 'Topic a\u202e\u009b has no leader.'
    const { code, text } = await run([`--url=${await exporter({ level: 'critical', summary })}`, '--json'])
    expect([code, JSON.parse(text)]).toEqual([2, { ...STATUS, level: 'critical', summary }])
    expect(text).toMatch(/^[\n -~]+$/)
  })

  it('prints a usage error as JSON too', async () => {
    const { code, text } = await run(['--json', '--cluster='])
    expect([code, JSON.parse(text)]).toMatchObject([
      3,
      { level: 'unknown', summary: '--cluster takes the name of one cluster' },
    ])
  })

  it('prints the sections of the page, without terminal control characters', async () => {
    const since = '2025-01-02T03:03:05.000Z'
    const { text } = await run([
      await exporter({
        level: 'critical',
        summary: 'Partition t-1 has\n no | leader.\u001b[2J',
        advice: 'Start broker 2 first.',
        broken: [
          {
            topic: 't',
            state: 'leaderless',
            partitions: '1',
            count: 1,
            of: 3,
            since,
            text: 'no leader',
            electionLoss: 'Broker 2 has everything.',
          },
        ],
        changes: [
          {
            at: since,
            text: 'Broker 2 does not answer\u001b]0;x\u0007',
            count: 3,
            firstAt: '2025-01-02T03:02:35.000Z',
          },
        ],
        moreNodes: 4,
      }),
    ])
    expect(text).toBe(`CRITICAL: Partition t-1 has\ufffd no / leader.\ufffd[2J Start broker 2 first.

Nodes
  Broker 1 (kafka1:9092): answers
  and 4 more

Partitions
  t 1: no leader since 03:03:05 (60 s). Broker 2 has everything.

Last changes (UTC)
  03:03:05, 60 s ago: Broker 2 does not answer\ufffd]0;x\ufffd (3 times; first 03:02:35, 90 s ago)
`)
  })

  it.each(['/', '/metrics', '/api/v1/status', ''])('accepts the URL of any page: %s', async (path) => {
    expect((await run([`${await exporter()}${path}`])).code).toBe(0)
  })

  it('reports an unreachable exporter as unknown, not as a Kafka outage', async () => {
    const silent = await serve(() => undefined)
    expect(await run(['--timeout=0.2', silent])).toMatchObject({
      code: 3,
      line: `UNKNOWN: request to the exporter at ${silent} failed: no response within 0.2 s`,
    })
    const missing = await serve((_, response) => void response.writeHead(404).end())
    expect((await run([missing])).line).toContain('page not found')
    const garbage = await serve((_, response) => void response.end('<html>'))
    expect((await run([garbage])).code).toBe(3)
    const endless = await serve((_, response) => {
      const more = (): void => {
        if (!response.destroyed) response.write('x'.repeat(1_000_000), () => setImmediate(more))
      }
      more()
    })
    expect((await run([endless])).line).toContain('too long')
  })

  it.each(['{}', '[]', 'null', '{"level":"toString","findings":[]}', 'hello'])(
    'reports that another service responded: %s',
    async (answer) => {
      const other = await serve((_, response) => void response.end(answer))
      const { code, line } = await run([other])
      expect([code, line]).toEqual([3, `UNKNOWN: ${other} sent an unexpected response: is this the exporter?`])
    },
  )

  it.each([
    [['--loud'], "Unknown option '--loud'"],
    [['--cluster=a', '--cluster=b', 'http://127.0.0.1:1'], 'the name of one cluster'],
    [['http://u:geheim@127.0.0.1:1'], 'is visible in the process list'],
    [['--timeout=soon', 'http://127.0.0.1:1'], '--timeout=soon: must be a number of seconds'],
    [['--username=u', 'http://127.0.0.1:1'], 'basic authentication requires'],
    [['--ca-file=/no/such', 'http://127.0.0.1:1'], 'cannot read "/no/such": no such file'],
  ])('rejects %j', async (argv, message) => {
    const { code, text } = await run(argv)
    expect(code).toBe(3)
    expect(text).toContain(message)
    expect(text).not.toContain('geheim')
  })

  it('authenticates, and verifies the certificate', async () => {
    const material = makeTlsMaterial()
    closing.push(() => material.remove())
    const { cert, key } = material.issue('server')
    const auth = basicAuth(
      { ops: `$2b$04$${'.'.repeat(53)}` },
      { compare: (password) => Promise.resolve(password === 'geheim'), close: () => Promise.resolve() },
    )
    const server = createWebServer({
      listen: { host: '127.0.0.1', port: 0 },
      tls: { cert: readFileSync(cert), key: readFileSync(key), clientAuth: 'none' },
      handler: routes(depsWith({ auth })),
      onError: () => undefined,
    })
    const { port } = await server.start()
    closing.push(() => server.stop(0))
    const url = `https://127.0.0.1:${port}`
    const password = join(material.directory, 'password')
    writeFileSync(password, 'geheim\n')
    const credentials = ['--username=ops', `--password-file=${password}`]
    expect((await run([...credentials, url])).line).toMatch(/^UNKNOWN: .*certificate/)
    expect((await run([...credentials, '--insecure-skip-verify', url])).code).toBe(0)
    const env = { EXPORTER_USERNAME: 'ops', EXPORTER_PASSWORD: 'geheim' }
    expect((await run([`--ca-file=${material.ca}`, url], env)).code).toBe(0)
    const wrong = await run([`--ca-file=${material.ca}`, url], { ...env, EXPORTER_PASSWORD: 'falsch' })
    expect(wrong.line).toContain('authentication failed')
    expect(wrong.text).not.toContain('falsch')
  })
})
