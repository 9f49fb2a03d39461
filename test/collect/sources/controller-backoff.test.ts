import { once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { isListening } from '../../../src/collect/net/listening.ts'
import { ControllerBackoff } from '../../../src/collect/sources/controller-backoff.ts'
import type { Failure } from '../../../src/model/helpers/result.ts'
import { optionNamesIn } from '../../../src/model/text/option-names.ts'
import { finished } from '../../support/stepped-clock.ts'

const closed: Failure = { reason: 'closed', detail: 'closed during the TLS handshake' }

class Controller {
  seconds = 0
  listens: boolean | undefined = true
  hasAnswered = false
  failure: Failure | undefined
  /** When it was probed, in seconds. */
  readonly probes: number[] = []
  readonly backoff = new ControllerBackoff({
    clock: () => ({ mono: this.seconds * 1_000, wall: 0 }),
    probe: () => {
      this.probes.push(this.seconds)
      return Promise.resolve(this.failure)
    },
    isListening: () => Promise.resolve(this.listens),
    hasAnswered: () => this.hasAnswered,
  })

  constructor(failure: Failure) {
    this.failure = failure
  }

  async pollUntil(seconds: number): Promise<this> {
    for (; this.seconds < seconds; this.seconds += 5) await this.backoff.probeIfDue()
    return this
  }

  get text(): string | undefined {
    const answer = this.failure && this.backoff.answerOf(this.failure)
    return answer?.kind === 'refused' ? answer.detail : undefined
  }
}

describe('settings that do not fit', () => {
  it.each<[string, Failure]>([
    ['TLS to a plain listener', closed],
    ['plain to TLS', { reason: 'tls', detail: 'this listener wants TLS', sign: 'wants_tls' }],
    ['no client certificate', { reason: 'tls', detail: 'sslv3 alert bad certificate' }],
    ['no SASL', { reason: 'closed', detail: 'closed at the first request: wants SASL?' }],
    ['SASL to a listener without it', { reason: 'auth', detail: 'no SASL mechanism', sign: 'no_sasl' }],
  ])('%s is tried less and less often, and names the setting', async (_, failure) => {
    const { probes, text } = await new Controller(failure).pollUntil(800)
    expect(probes).toEqual([0, 30, 150, 450, 750])
    expect(text).toMatch(/do not fit.*--controller-command-config/)
  })

  it.each(['refused', 'hung'] as const)('do not mask a controller that is %s, or its return', async (reason) => {
    const controller = await new Controller(closed).pollUntil(200)
    Object.assign(controller, { listens: false, failure: { reason, detail: '' } })
    expect((await controller.pollUntil(205)).text).toBeUndefined()
    Object.assign(controller, { listens: true, failure: undefined })
    expect((await controller.pollUntil(210)).probes.slice(3)).toEqual([200, 205])
  })

  it('are tried at once after a reset', async () => {
    const controller = await new Controller(closed).pollUntil(200)
    controller.backoff.reset()
    expect((await controller.pollUntil(205)).probes.at(-1)).toBe(200)
  })

  it('are blamed only at the third rejection if the controller has responded before', async () => {
    const controller = Object.assign(new Controller(closed), { hasAnswered: true })
    expect((await controller.pollUntil(10)).text).toBeUndefined()
    expect((await controller.pollUntil(45)).text).toContain('do not fit')
    expect(controller.probes).toEqual([0, 5, 10, 40])
  })
})

describe('a controller that rejects the authentication', () => {
  const rejected: Failure = { reason: 'auth', detail: 'Authentication failed' }

  it('is tried every 30 s if it has responded before, as when its identity provider is down', async () => {
    const controller = await Object.assign(new Controller(rejected), { hasAnswered: true }).pollUntil(120)
    expect(controller.probes).toEqual([0, 5, 10, 40, 70, 100])
  })

  it('is tried every 30 s if an empty connection cannot show its exit', async () => {
    const controller = await Object.assign(new Controller(rejected), { listens: false }).pollUntil(100)
    expect(controller.probes).toEqual([0, 30, 60, 90])
  })

  it('is watched from the moment that its state is reported', async () => {
    const controller = await Object.assign(new Controller(rejected), { listens: undefined }).pollUntil(200)
    expect(controller.probes).toEqual([0, 30, 150])
    Object.assign(controller, { listens: false, failure: { reason: 'refused', detail: '' } })
    expect((await controller.pollUntil(205)).probes.at(-1)).toBe(200)
  })
})

it.each([
  [true, undefined],
  [false, closed.detail],
])('a proxy without servers is probed in every poll (has responded: %s)', async (hasAnswered, text) => {
  const controller = await Object.assign(new Controller(closed), { hasAnswered, listens: false }).pollUntil(25)
  expect([controller.probes, controller.text]).toEqual([[0, 5, 10, 15, 20], text])
})

it.each<Failure>([
  { reason: 'tls', detail: 'certificate has expired' },
  { reason: 'auth', detail: 'no token in time', isExporterSide: true },
])('"$detail" blames no setting, and is tried every 30 s', async (failure) => {
  const { probes, text } = await new Controller(failure).pollUntil(100)
  expect([probes, text]).toEqual([[0, 30, 60, 90], failure.detail])
})

it.each<[string, (socket: Socket) => unknown, boolean]>([
  ['a running server', (socket) => socket.resume().on('end', () => socket.end()), true],
  ['a paused server', (socket) => onTestFinished(() => void socket.destroy()), false],
  ['a proxy without servers', (socket) => socket.destroy(), false],
])('an empty connection to %s', async (_, accept, expected) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const server = createServer({ allowHalfOpen: true }, accept).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
  expect(await finished(isListening(address, 1_000))).toBe(expected)
})

it.each<[string, (socket: Socket) => unknown, boolean]>([
  ['a proxy that gives up on its server', (socket) => setTimeout(() => socket.resume().end(), 400), false],
  ['a running server', (socket) => socket.resume().on('end', () => socket.end()), true],
])('a probe that is closed after 400 ms by %s', async (_, accept, isRejection) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const server = createServer({ allowHalfOpen: true }, accept).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
  let mono = 0
  const backoff = new ControllerBackoff({
    clock: () => ({ mono, wall: 0 }),
    probe: () => {
      mono += 400
      return Promise.resolve(closed)
    },
    isListening: (closedAfterMs) => isListening(address, 2_000, closedAfterMs),
    hasAnswered: () => true,
  })
  for (let poll = 0; poll < 3; poll++) await finished(backoff.probeIfDue())
  expect(backoff.answerOf(closed)?.kind === 'refused').toBe(isRejection)
})

it("in a fleet, the message names the key in the cluster's entry", () => {
  const backoff = new ControllerBackoff({
    clock: () => ({ mono: 0, wall: 0 }),
    probe: () => Promise.resolve(closed),
    isListening: () => Promise.resolve(true),
    hasAnswered: () => false,
    option: optionNamesIn('eu'),
  })
  expect(JSON.stringify(backoff.answerOf(closed))).toContain('settings in clusters.eu.controller-command-config')
})
