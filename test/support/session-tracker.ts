import type { Instant } from '../../src/model/time/instant.ts'
import type { SessionDump } from '../../src/model/facts/sessions.ts'
import type { Prng } from '../../testbed/helpers/prng.ts'

const epochStart = Date.UTC(2026, 10, 22, 12)
export const instant = (ms: number): Instant => ({ mono: ms, wall: epochStart + ms })

interface Tracked {
  readonly broker: number
  expiresAt: number
  pingedAt: number
  isAlive: boolean
}

/** Simulates ZooKeeper's session tracker: expiry is rounded up to a tick, and reset by pings and by each new leader. */
export class SessionTracker {
  readonly timeoutMs: number
  readonly tickMs: number
  epoch = 1
  leader = 'zk1:2181'
  /** The period without a leader. */
  #outage: { readonly from: number; readonly to: number } | undefined
  /** A leader that was paused. Until `to` it claims to lead an old epoch, and lists no sessions. */
  staleLeader:
    { readonly from: number; readonly to: number; readonly epoch: number; readonly server: string } | undefined
  readonly sessions = new Map<string, Tracked>()
  /** The true outcome of each session, for comparison with the exporter's counts. */
  readonly ends: { readonly broker: number; readonly session: string; readonly kind: 'closed' | 'expired' }[] = []
  #next = 1
  readonly #random: Prng

  constructor(random: Prng, timeoutMs: number, tickMs: number) {
    this.#random = random
    this.timeoutMs = timeoutMs
    this.tickMs = tickMs
  }

  leads(now: number): boolean {
    return this.#outage === undefined || now < this.#outage.from || now >= this.#outage.to
  }

  opens(broker: number, now: number): void {
    const session = `0x1000000000000${(this.#next++).toString(16).padStart(3, '0')}`
    this.sessions.set(session, { broker, expiresAt: this.#bucket(now), pingedAt: now, isAlive: true })
  }

  of(broker: number): string | undefined {
    return [...this.sessions].find(([, tracked]) => tracked.broker === broker)?.[0]
  }

  closes(broker: number): void {
    const session = this.of(broker)
    if (session === undefined) return
    this.sessions.delete(session)
    this.ends.push({ broker, session, kind: 'closed' })
  }

  dies(broker: number): void {
    for (const tracked of this.sessions.values()) if (tracked.broker === broker) tracked.isAlive = false
  }

  isAlive(broker: number): boolean {
    return [...this.sessions.values()].some((tracked) => tracked.broker === broker && tracked.isAlive)
  }

  /** Kills or pauses the leader. After `forMs` without a leader, another server takes over and resets every session. */
  changesLeader(now: number, forMs: number, isPaused: boolean): void {
    this.#outage = { from: now, to: now + forMs }
    if (isPaused) {
      const from = now + forMs + this.#random.below(10_000)
      this.staleLeader = { from, to: from + this.#random.below(this.tickMs), epoch: this.epoch, server: this.leader }
    }
  }

  passes(now: number): void {
    if (this.#outage !== undefined && now >= this.#outage.to) {
      this.#outage = undefined
      this.epoch++
      this.leader = this.leader === 'zk1:2181' ? 'zk2:2181' : 'zk1:2181'
      for (const tracked of this.sessions.values()) tracked.expiresAt = this.#bucket(now)
    }
    if (!this.leads(now)) return
    for (const [session, tracked] of this.sessions) {
      if (tracked.isAlive && now - tracked.pingedAt >= this.timeoutMs / 3) {
        tracked.pingedAt = now
        tracked.expiresAt = this.#bucket(now)
      }
      if (tracked.expiresAt > now) continue
      this.sessions.delete(session)
      this.ends.push({ broker: tracked.broker, session, kind: 'expired' })
    }
  }

  dump(now: number, isStale = false): SessionDump {
    const listed = isStale ? [] : [...this.sessions]
    return {
      at: instant(now),
      server: isStale ? (this.staleLeader?.server ?? '') : this.leader,
      epoch: isStale ? this.staleLeader?.epoch : this.epoch,
      errorMs: 500,
      sessions: new Map(
        listed.map(([session, { broker, expiresAt }]) => {
          const printed = Math.floor(expiresAt / 1_000) * 1_000 + 500
          return [session, { broker, expiresAt: epochStart + printed }]
        }),
      ),
    }
  }

  #bucket(now: number): number {
    return (Math.floor((now + this.timeoutMs) / this.tickMs) + 1) * this.tickMs
  }
}
