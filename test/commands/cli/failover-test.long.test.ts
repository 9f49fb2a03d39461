import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { runFailoverTest } from '../../../src/commands/cli/failover-test.ts'
import { startCommand, type CommandState } from '../../../src/commands/cli/fault-command.ts'
import type { WebDeps } from '../../../src/outputs/web/contract.ts'
import { routes } from '../../../src/outputs/web/routes.ts'
import { crash, Scene, type Script } from '../../answers/failover-test/scene.ts'
import { closing, serve } from '../../support/serve.ts'
import { depsWith } from '../../../testbed/scenes/web-deps.ts'

function exporterOf(scene: Scene, changes: Partial<WebDeps> = {}): Promise<string> {
  return serve(routes(depsWith({ ...scene.turns, failoverTests: scene.tests, ...changes })))
}

interface Setup {
  readonly scene?: Scene
  readonly script?: Script
  readonly command?: CommandState
  readonly deps?: Partial<WebDeps>
  readonly interruptAtMs?: number
}

/** The script begins when the command is run, or when the user is asked for the fault. */
async function run(argv: readonly string[], setup: Setup = {}) {
  const { scene = new Scene(), script = crash(), command = { kind: 'succeeded' }, interruptAtMs = Infinity } = setup
  const url = await exporterOf(scene, setup.deps)
  const interruption = new AbortController()
  const commands: (readonly string[])[] = []
  let [output, progress, now] = ['', '', 0]
  const sleep = (ms: number): Promise<void> => {
    now += ms
    scene.pass(ms)
    if (now >= interruptAtMs) interruption.abort()
    return Promise.resolve()
  }
  const code = await runFailoverTest([`--url=${url}`, '--holder=ops', ...argv], {
    write: (text) => (output += text.replaceAll(url, 'URL')),
    warn(text) {
      progress += text.replaceAll(url, 'URL')
      if (!/Running|Cause the fault/.test(text)) return
      scene.play(script)
      if (script.length > 0) scene.incidents.unshift({ id: '20261122-120003', until: undefined })
    },
    env: {},
    interrupted: interruption.signal,
    timer: { now: () => now, sleep },
    start: (words) => (commands.push(words), () => command),
  })
  return { code, output, progress, commands, now, turns: scene.store.state.turns.length }
}

const failed: CommandState = { kind: 'failed', text: 'exited with code 255' }

describe('the servers of a failover test', () => {
  const voterDown = (seconds: number, voter = 1): Script => [
    [seconds, { votersDown: [voter] }],
    [1, {}],
  ]
  const zookeeper = { quorum: 'zookeeper' } as const
  const kraft = { quorum: 'kraft' } as const
  const racks = { racks: ['a', 'b', 'c'] }

  it.each<readonly [string, string, ConstructorParameters<typeof Scene>[0], Script, number, RegExp]>([
    ['a rack', 'rack=b', racks, crash(), 0, /stalled for 9\.1 s.*Broker 2 was in sync again/],
    ['the fault hits another rack', 'rack=a', racks, crash(), 3, /No fault was seen on broker 1\..*Broker 2 went down/],
    ['a rack holds two of three replicas', 'rack=a', { racks: ['a', 'a', 'b'] }, [], 1, /^REFUSED/],
    ['an unknown rack', 'rack=d', racks, [], 3, /^REFUSED.*knows no rack d/],
    ['a host', 'host=kafka2', {}, crash(), 0, /stalled for 9\.1 s.*Broker 2 was in sync again/],
    ['an unknown host', 'host=kafka9', {}, [], 3, /^REFUSED.*knows no host kafka9/],
    ['a ZooKeeper server', 'zookeeper=zk1', zookeeper, voterDown(8), 0, /0\.1 s.*zk1:2181 was in sync again after 8 s/],
    ['the host of a ZooKeeper server', 'host=zk1', zookeeper, voterDown(8), 0, /zk1:2181 was in sync again/],
    ['the fault hits another ZooKeeper server', 'zookeeper=zk1', zookeeper, voterDown(8, 2), 3, /No fault was seen/],
    ['a ZooKeeper server stays down', 'zookeeper=zk1', zookeeper, voterDown(99), 1, /deadline: .*zk1:2181 is down/],
    ['a controller', 'controller=3001', kraft, voterDown(12), 0, /0\.1 s.*Controller 3001 was in sync again/],
    ['a controller is missing for a moment', 'controller=3001', kraft, voterDown(3), 3, /No failover took place/],
    ['a controller stays down', 'controller=3001', kraft, voterDown(99), 1, /deadline: controller 3001 is down/],
    [
      'another controller stays down',
      'controller=3001',
      kraft,
      [...voterDown(12), [1, { votersDown: [2] }]],
      1,
      /has not regained all its voters/,
    ],
  ])('%s', async (_, server, setup, script, code, text) => {
    const result = await run([server, '--deadline=30s'], { scene: new Scene(setup), script })
    expect(result.output).toMatch(text)
    expect(result.code).toBe(code)
  })
})

describe('kafka-ha-exporter failover-test', () => {
  it('runs the command as given, shows progress, and links to the incident', async () => {
    const command = ['ssh', 'kafka2', 'sudo systemctl kill -s KILL kafka', '--json', '--', '--help']
    const result = await run(['2', '--max-unavailable=20s', '--', ...command])
    expect(result).toMatchObject({ code: 0, commands: [command], turns: 0 })
    await expect(result.progress + result.output).toMatchFileSnapshot('failover-test.txt')
  })

  it('waits for a fault by hand, and prints JSON', async () => {
    const { code, output, commands } = await run(['2', '--json', '--fault-timeout=1'], {
      script: [[5, {}], ...crash()],
    })
    expect([code, commands]).toEqual([0, []])
    expect(JSON.parse(output)).toMatchObject({
      result: 'passed',
      lostRecords: 0,
      report: 'URL/incidents/20261122-120003',
    })
  })

  it.each<readonly [string, string, Setup, code: number, turns: number]>([
    ['the limit is exceeded', '--max-unavailable=5', {}, 1, 0],
    ['the command fails after causing the fault', '--wait=0', { command: failed }, 0, 0],
    [
      'the command fails without a fault, so the turn is released',
      '--fault-timeout=2',
      { command: failed, script: [] },
      3,
      0,
    ],
    ['the fault may still come, so the turn stays', '--fault-timeout=2', { script: [] }, 3, 1],
    ['the command does not exist', '--wait=0', { command: { kind: 'not_started', text: '' }, script: [] }, 3, 0],
    ['the broker stays down', '--deadline=20s', { script: crash().slice(0, 2) }, 1, 0],
    ['Ctrl-C ends ssh before the fault', '--wait=0', { command: failed, script: [], interruptAtMs: 3_000 }, 3, 1],
    ['Ctrl-C during the fault', '--wait=0', { interruptAtMs: 5_000 }, 3, 1],
  ])('%s', async (_, flag, setup, code, turns) => {
    expect(await run(['2', flag, '--', 'x'], setup)).toMatchObject({ code, turns })
  })

  it('measures until the deadline while the command runs, because it may cause more', async () => {
    const result = await run(['2', '--deadline=30s', '--', 'x'], { command: { kind: 'running', pid: 7 } })
    expect(result).toMatchObject({ code: 0, now: 30_000 })
    expect(result.output).toContain('still running (pid 7)')
  })

  it('runs nothing if may-stop says no', async () => {
    const result = await run(['2', '--', 'x'], { scene: new Scene({ orders: [2] }) })
    expect(result).toMatchObject({ code: 1, commands: [], turns: 0 })
    expect(result.output).toMatch(/^REFUSED\. No/)
    expect(result.output).not.toContain('--wait')
  })

  it('mentions --wait if a refusal can pass', async () => {
    const { output } = await run(['2', '--', 'x'], { scene: new Scene({ canary: [[1, 2, 3]] }) })
    expect(output).toMatch(/^REFUSED.*add --wait=5m/)
  })

  it('runs nothing if a second exporter says no', async () => {
    const second = await exporterOf(new Scene({ orders: [2] }))
    expect(await run(['2', `--url=${second}`, '--', 'x'])).toMatchObject({ code: 1, commands: [], turns: 0 })
  })

  it('runs nothing if the canary fails or the user interrupts before the start', async () => {
    const scene = new Scene()
    scene.play([[1, { error: 'not_replicated' }]])
    expect(await run(['2', '--', 'x'], { scene })).toMatchObject({ code: 3, commands: [], turns: 0 })
    expect(await run(['2', '--', 'x'], { interruptAtMs: 0 })).toMatchObject({ code: 3, commands: [], turns: 0 })
  })

  it('does not blame the canary for an interruption', async () => {
    const { output } = await run(['2', '--', 'x'], { interruptAtMs: 0 })
    expect(output).toContain('The test was interrupted. The command was not run.')
  })

  it('retries a refusal with --wait', async () => {
    const scene = new Scene()
    scene.play([
      [8, { behind: [2] }],
      [1, {}],
    ])
    scene.pass(1_000)
    expect(await run(['2', '--wait=2m', '--', 'x'], { scene })).toMatchObject({ code: 0 })
  })

  it('has no result if the exporter restarts', async () => {
    const scene = new Scene()
    const failoverTests: WebDeps['failoverTests'] = {
      start: (query, caller) => scene.tests.start(query, caller),
      progress: (id) =>
        scene.store.state.judgement.brokers.get(2)?.state === 'up' ? scene.tests.progress(id) : undefined,
      end: () => undefined,
    }
    const { code, output } = await run(['2', '--', 'x'], { scene, deps: { failoverTests } })
    expect([code, output]).toEqual([3, expect.stringContaining('may have restarted')])
  })

  it.each([
    [[]],
    [['2', 'ssh', 'kafka2']],
    [['2', '--']],
    [['2', '--force']],
    [['2', '--url=http://ops:secret@127.0.0.1']],
    [['2', '--deadline=2h']],
    [['2', '--max-unavailable=x']],
  ])('rejects %j', async (argv) => expect(await run(argv)).toMatchObject({ code: 3, commands: [], turns: 0 }))
})

describe('/api/v1/failover-test', () => {
  it.each(['POST', 'GET', 'DELETE'])('%s needs the password, and is closed to other sites', async (method) => {
    const scene = new Scene()
    const statusAt = async (url: string, headers = {}) =>
      (await fetch(`${url}/api/v1/failover-test?broker=2`, { method, headers })).status
    expect(await statusAt(await exporterOf(scene, { auth: () => Promise.resolve('denied') }))).toBe(401)
    expect(await statusAt(await exporterOf(scene), { Origin: 'https://other.test' })).toBe(403)
    expect([scene.store.state.turns, scene.shortened]).toEqual([[], undefined])
  })
})

describe("the user's command", () => {
  it('gets its arguments without a shell', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'fault-command-'))
    closing.push(() => rmSync(directory, { recursive: true }))
    const [file, word] = [join(directory, 'argument'), '$HOME; * `id`']
    const state = startCommand([
      process.execPath,
      '-e',
      'fs.writeFileSync(process.argv[1], process.argv[2])',
      file,
      word,
    ])
    await expect.poll(state).toEqual({ kind: 'succeeded' })
    expect(readFileSync(file, 'utf8')).toBe(word)
  })

  it.each([
    [[process.execPath, '-e', 'process.exit(4)'], 'failed'],
    [['no-such-program --flag'], 'not_started'],
    [[''], 'not_started'],
  ])('%j: %s', async (argv, kind) => {
    await expect.poll(startCommand(argv)).toMatchObject({ kind })
  })
})
