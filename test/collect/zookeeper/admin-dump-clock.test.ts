import { describe, expect, it } from 'vitest'
import { narrowClock, type ElapsedClock } from '../../../src/collect/zookeeper/admin-dump.ts'

const begin = Date.UTC(2026, 10, 27)

interface Client {
  readonly id: string
  readonly timeoutMs: number
  /** The time of the first heartbeat and the heartbeat interval, in ms on the exporter's clock. */
  readonly from: number
  readonly everyMs: number
  /** The time after which the client sends no more heartbeats. */
  readonly until?: number
}

/** Simulates the leader's session tracker: expiry times are rounded up to a tick, and expired buckets are removed. */
class Leader {
  readonly #offsetMs: number
  readonly #tickMs: number
  readonly #clients: readonly Client[]
  /** The delay of a heartbeat that a follower forwards. */
  readonly #forwardingMs: number

  constructor(clients: readonly Client[], { offsetMs = 28_000_123, tickMs = 3_000, forwardingMs = 0 } = {}) {
    this.#offsetMs = offsetMs
    this.#tickMs = tickMs
    this.#clients = clients
    this.#forwardingMs = forwardingMs
  }

  get offsetMs(): number {
    return this.#offsetMs
  }

  buckets(now: number): { at: number; sessions: string[] }[] {
    const buckets = new Map<number, string[]>()
    for (const { id, timeoutMs, from, everyMs, until = Infinity } of this.#clients) {
      let last: number | undefined
      for (let heartbeat = from; heartbeat + this.#forwardingMs <= Math.min(now, until); heartbeat += everyMs) {
        last = this.#roundUp(heartbeat + this.#forwardingMs + timeoutMs)
        buckets.set(last, buckets.get(last) ?? [])
      }
      if (last !== undefined) buckets.get(last)?.push(id)
    }
    const isOver = (at: number): boolean => at <= now + this.#offsetMs
    return [...buckets]
      .map(([at, sessions]) => ({ at, sessions }))
      .filter(({ at }) => !isOver(at))
      .sort((a, b) => a.at - b.at)
  }

  #roundUp(at: number): number {
    return (Math.floor((at + this.#offsetMs) / this.#tickMs) + 1) * this.#tickMs
  }
}

const brokers: readonly Client[] = [
  { id: '0x1', timeoutMs: 18_000, from: 100, everyMs: 6_010 },
  { id: '0x2', timeoutMs: 18_000, from: 1_300, everyMs: 6_020 },
  { id: '0x3', timeoutMs: 18_000, from: 2_900, everyMs: 5_990 },
]
const exporterClient: Client = { id: '0xe', timeoutMs: 9_000, from: 450, everyMs: 3_005 }
const timeouts = new Map(brokers.map(({ id, timeoutMs }) => [id, timeoutMs]))

function dumped(
  leader: Leader,
  now: number,
  before?: ElapsedClock,
  exporter: Client | null = exporterClient,
): ElapsedClock | undefined {
  const sentAt = { mono: now, wall: begin + now }
  const receivedAt = { mono: now + 20, wall: begin + now + 20 }
  return narrowClock(before, {
    buckets: leader.buckets(now + 10),
    sentAt,
    receivedAt,
    timeoutOf: (session) => timeouts.get(session),
    ownSession:
      exporter === null
        ? undefined
        : {
            id: exporter.id,
            timeoutMs: exporter.timeoutMs,
            touchedAt: begin + now - ((now - exporter.from) % exporter.everyMs),
          },
  })
}

/** Takes a dump every `everyMs` until `endMs`, and returns the clock estimate after each dump. */
function settled(
  leader: Leader,
  everyMs: number,
  endMs: number,
  exporter: Client | null = exporterClient,
): ElapsedClock[] {
  const known: ElapsedClock[] = []
  for (let now = 30_000; now <= endMs; now += everyMs) {
    const next = dumped(leader, now, known.at(-1), exporter)
    if (next === undefined) throw new Error(`nothing at ${now}`)
    known.push(next)
  }
  return known
}

describe("a server's elapsed time", () => {
  it.each([
    ['with clients on the leader', new Leader([...brokers, exporterClient])],
    ['with clients on followers', new Leader([...brokers, exporterClient], { forwardingMs: 1_500 })],
    ['with a short tick', new Leader([...brokers, exporterClient], { tickMs: 500 })],
    ['on a machine that has just booted', new Leader([...brokers, exporterClient], { offsetMs: -29_000 })],
  ])('%s is always within the estimated bounds, which get narrower', (_, leader) => {
    const known = settled(leader, 10_300, 160_000)
    for (const { min, max } of known) {
      expect(min).toBeLessThanOrEqual(leader.offsetMs)
      expect(max).toBeGreaterThanOrEqual(leader.offsetMs)
    }
    const widths = known.map(({ min, max }) => max - min)
    expect(widths[0]).toBeLessThan(9_000)
    expect(widths.at(-1)).toBeLessThan(2_000)
  })

  it.each([5_000, 8_000])('is within the bounds with an unusually long tick of %i ms', (tickMs) => {
    // A server grants a timeout of at least two ticks.
    const exporter = { ...exporterClient, timeoutMs: 2 * tickMs }
    for (const offsetMs of [28_000_123, 28_001_900, 28_003_700]) {
      const leader = new Leader([...brokers, exporter], { tickMs, offsetMs })
      for (const { min, max } of settled(leader, 10_300, 160_000, exporter)) {
        expect(min).toBeLessThanOrEqual(leader.offsetMs)
        expect(max).toBeGreaterThanOrEqual(leader.offsetMs)
      }
    }
  })

  it('is not affected by a session with an unknown timeout', () => {
    const leader = new Leader([
      ...brokers,
      exporterClient,
      { id: '0xf', timeoutMs: 600_000, from: 700, everyMs: 200_000 },
    ])
    for (const { min, max } of settled(leader, 10_300, 160_000)) {
      expect(min).toBeLessThanOrEqual(leader.offsetMs)
      expect(max).toBeGreaterThanOrEqual(leader.offsetMs)
    }
  })

  it("can be estimated without the exporter's own session", () => {
    const leader = new Leader(brokers)
    for (const { min, max } of settled(leader, 10_300, 160_000, null)) {
      expect(min).toBeLessThanOrEqual(leader.offsetMs)
      expect(max).toBeGreaterThanOrEqual(leader.offsetMs)
    }
  })

  it('is within the bounds while a session is expiring', () => {
    const dead = { ...brokers[0], until: 61_000 } as Client
    const leader = new Leader([dead, ...brokers.slice(1), exporterClient])
    const { min = Infinity, max = -Infinity } = settled(leader, 1_000, 78_000).at(-1) ?? {}
    expect(min).toBeLessThanOrEqual(leader.offsetMs)
    expect(max).toBeGreaterThanOrEqual(leader.offsetMs)
    expect(Math.abs((min + max) / 2 - leader.offsetMs)).toBeLessThan(1_000)
    expect(max - min).toBeLessThan(3_000)
  })

  it('is estimated from scratch after a change of machine or a reboot', () => {
    const before = dumped(new Leader([...brokers, exporterClient]), 60_000)
    const leader = new Leader([...brokers, exporterClient], { offsetMs: 5_000_000 })
    expect(dumped(leader, 70_000, before)).toEqual(dumped(leader, 70_000))
  })

  it('has bounds that widen over time, to allow for drift', () => {
    const leader = new Leader([...brokers, exporterClient])
    const before: ElapsedClock = { min: leader.offsetMs - 1, max: leader.offsetMs + 1, at: 30_000 }
    expect(dumped(leader, 90_000, before)).toEqual({
      min: leader.offsetMs - 7,
      max: leader.offsetMs + 7,
      at: 90_000,
    })
  })

  it('is unknown without sessions', () => {
    const moment = { mono: 0, wall: begin }
    const evidence = { sentAt: moment, receivedAt: moment, timeoutOf: () => undefined }
    expect(narrowClock(undefined, { ...evidence, buckets: [], ownSession: undefined })).toBeUndefined()
    expect(
      narrowClock(undefined, { ...evidence, buckets: [{ at: 3_000, sessions: [] }], ownSession: undefined }),
    ).toBeUndefined()
  })
})
