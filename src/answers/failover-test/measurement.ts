/**
 * Follows one failover test through the states of the cluster: whether the fault has arrived, what it has cost, and
 * whether everything is back. result.ts judges what this file measures. All times are in `mono` ms.
 */
import { newEvents, type Truncation } from '../../model/records/data-loss.ts'
import type { TestPhase } from '../../model/records/failover-test.ts'
import { listOf } from '../../model/helpers/int-lists.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { isPartOfBroker, isSameServer, type ServerName, type TurnServer } from '../../model/records/turns.ts'
import type { State } from '../../engine/store.ts'
import { hasStopped } from '../../engine/tracking/turn-phases.ts'
import { isOutageOutOfSight, isRecovering } from '../../engine/tracking/failovers/recovery-proofs.ts'
import type { Situation } from '../../engine/situation.ts'
import { WriteMeter } from '../../engine/questions/canary/stalls.ts'
import { health as states, type PartitionHealth } from '../../engine/subjects/partitions/health.ts'
import { neededAfterFailover } from '../../engine/subjects/partitions/min-isr.ts'
import { isCanary, type PartitionTable } from '../../engine/subjects/partitions/table.ts'
import { clientOutagesOf, type ClientOutages } from './client-outages.ts'

/**
 * How long the cluster must stay healthy to count as recovered. A broker that returns after a network partition reports
 * outdated ISRs for a moment.
 */
const settleMs = 3_000
/** The state is updated every second, so a gap longer than this means that the exporter itself was paused. */
const maxUpdateGapMs = 3_000
/** The shortest wait for an acknowledgement that counts as a stall. A shorter one is ordinary latency. */
const minStallMs = 2_000
/** Writes can resume this long before a poll shows the failover that ended their stall. */
const maxNoticeDelayMs = 2_000

export interface TestedServer extends ServerName {
  /** When the fault first showed. Reset if the server responds again without having left the cluster. */
  faultAt?: number | undefined
  /** The cluster has confirmed the fault, or the process has restarted. */
  hasLeft: boolean
  /** The server did not respond for a while, but the cluster never removed it. */
  wasInterrupted: boolean
  isDown: boolean
  wasDown: boolean
  backAt?: number | undefined
}

/** What one snapshot of the cluster shows about one tested server. */
interface Sighting {
  readonly isDown: boolean
  readonly hasLeft: boolean
  readonly isInSync: boolean
}

const outagesSince = memoize((now: State, start: State) => clientOutagesOf(start, now))

export class Measurement {
  readonly servers: readonly TestedServer[]
  /** undefined: the canary is off. */
  readonly writes: WriteMeter | undefined
  /** The canary's topic has partitions with too few replicas to survive the test. Their stalls do not count. */
  readonly isCanaryWeak: boolean
  /** The canary has a partition whose stalls count. */
  readonly isTimed: boolean
  /** The brokers outside the test that went down during it. */
  readonly otherBrokers = new Set<number>()
  readonly truncations: Truncation[] = []
  readonly uncleanTopics = new Set<string>()
  /**
   * For how long the number of client partitions that were offline or under min ISR exceeded the number at the start of
   * the test. Counted from the fault.
   */
  offlineMs = 0
  wasPaused = false
  readonly #start: State
  #last: State
  #healthySince: number | undefined

  constructor(servers: readonly ServerName[], start: State) {
    this.#start = this.#last = start
    this.servers = servers
      .filter((server) => !isPartOfBroker(server, servers))
      .map(({ kind, id }) => ({ kind, id, hasLeft: false, wasInterrupted: false, isDown: false, wasDown: false }))
    const weak = weakCanaryPartitions(servers, start)
    this.isCanaryWeak = weak.length > 0
    this.writes = WriteMeter.startAt(start, weak)
    this.isTimed =
      this.writes !== undefined && !(this.isCanaryWeak && weak.length === start.judgement.partitions?.canary.count)
  }

  get #clients(): ClientOutages {
    return outagesSince(this.#last, this.#start)
  }

  /** The users' topics that take no writes now. */
  get unwritableTopics(): readonly string[] {
    return this.#clients.open
  }

  /**
   * The longest time without writes, and the topics that took no writes for longer than the canary. If the canary has
   * enough replicas and stalled about as long as a topic, the canary's time is reported, because polls measure a stall
   * less exactly.
   */
  get unavailability(): { readonly ms: number; readonly topics: readonly string[] } {
    const stallMs = this.writes?.longest.ms ?? 0
    const slackMs = this.writes === undefined || this.isCanaryWeak || this.offlineMs > stallMs ? 0 : maxNoticeDelayMs
    const longer = [...this.#clients.lengthsMs].filter(([, ms]) => ms > stallMs + slackMs).sort(([, a], [, b]) => b - a)
    const ms = longer[0]?.[1] ?? stallMs
    return { ms, topics: longer.flatMap(([topic, own]) => (ms - own <= maxNoticeDelayMs ? [topic] : [])) }
  }

  get phase(): TestPhase {
    if (this.servers.every(({ hasLeft }) => hasLeft)) return this.#isRecovered() ? 'recovered' : 'recovering'
    const isFailing = this.servers.some(({ isDown, hasLeft, backAt }) => isDown || (hasLeft && backAt === undefined))
    if (this.writes?.isCheckedSince(this.#start.at.mono) === false) return 'preparing'
    return isFailing || this.isStalled ? 'failing_over' : 'waiting_for_fault'
  }

  get isStalled(): boolean {
    return (this.writes?.current.ms ?? 0) >= minStallMs
  }

  /** Whether the canary has looked for its records since the last server came back. */
  get isLossChecked(): boolean {
    const backAt = this.#backAt()
    return backAt !== undefined && this.writes?.isCheckedSince(backAt) === true
  }

  /** The time from the fault until the last server was back in sync. undefined until every server is back. */
  get recoveryMs(): number | undefined {
    const backAt = this.#backAt()
    if (backAt === undefined) return undefined
    const noticedAt = Math.min(...this.servers.map(({ faultAt }) => faultAt ?? backAt))
    // Probes take seconds to notice a network partition, so count from the start of the stall that it caused, if that
    // is earlier.
    const stall = this.writes?.longest
    const isCausedByFault =
      stall !== undefined && stall.ms >= minStallMs && stall.from + stall.ms + maxNoticeDelayMs >= noticedAt
    return backAt - Math.min(noticedAt, isCausedByFault ? stall.from : noticedAt)
  }

  /** What keeps the cluster from being as healthy as at the start, apart from the tested servers. */
  get remainingDamage(): 'unknown' | 'partitions' | 'brokers' | 'quorum' | undefined {
    const { judgement } = this.#last
    if (judgement.replication === undefined || isOutageOutOfSight(this.#last)) return 'unknown'
    if (this.#hasOfflinePartitions(this.#last) || this.#clients.open.length > 0) return 'partitions'
    if ([...this.otherBrokers].some((id) => !isBrokerInSync(id, this.#last))) return 'brokers'
    for (const [kind, { failureMargin: before }] of this.#start.judgement.quorums) {
      const margin = judgement.quorums.get(kind)?.failureMargin
      if (before !== undefined && (margin === undefined || margin < before)) return 'quorum'
    }
    return undefined
  }

  observe(now: State): void {
    const before = this.#last
    this.#last = now
    const elapsedMs = now.at.mono - before.at.mono
    if (elapsedMs > maxUpdateGapMs) this.wasPaused = true
    if (this.#hasOfflinePartitions(before)) this.offlineMs += elapsedMs
    else if (this.offlineMs === 0 && this.#hasOfflinePartitions(now)) this.offlineMs = this.#downForMs(now)
    const elections = newEvents(before.judgement.dataLoss.uncleanElections, now.judgement.dataLoss.uncleanElections)
    for (const { topic } of elections) this.uncleanTopics.add(topic)
    const truncations = newEvents(before.judgement.dataLoss.truncations, now.judgement.dataLoss.truncations)
    const weakTopic = this.isCanaryWeak ? this.#start.judgement.canary?.topic : undefined
    this.truncations.push(...truncations.filter(({ topic }) => topic !== weakTopic))
    this.writes?.observe(now)
    for (const server of this.servers) follow(server, this.#sight(server, now), now.at.mono)
    for (const [id, { state }] of now.judgement.brokers) {
      const isTested = this.servers.some((server) => isSameServer(server, { kind: 'broker', id: String(id) }))
      const wasUp = this.#start.judgement.brokers.get(id)?.state === 'up'
      if (state === 'down' && wasUp && !isTested) this.otherBrokers.add(id)
    }
    const isHealthy = this.#backAt() !== undefined && this.remainingDamage === undefined
    this.#healthySince = isHealthy ? (this.#healthySince ?? now.at.mono) : undefined
  }

  /**
   * For how long a tested broker has been down. Offline time counts from the fault, because Kafka reports a crashed
   * broker's partitions as offline only once its session has expired.
   */
  #downForMs({ at }: Situation): number {
    const times = this.servers.flatMap(({ kind, isDown, faultAt }) =>
      kind === 'broker' && isDown ? (faultAt ?? []) : [],
    )
    return at.mono - Math.min(at.mono, ...times)
  }

  #isRecovered(): boolean {
    const since = this.#healthySince
    if (since === undefined || this.#last.at.mono - since < settleMs) return false
    return this.writes === undefined || (this.writes.isCheckedSince(since) && !this.isStalled)
  }

  #backAt(): number | undefined {
    const times = this.servers.flatMap(({ backAt }) => backAt ?? [])
    return times.length === this.servers.length ? Math.max(...times) : undefined
  }

  #hasOfflinePartitions(situation: Situation): boolean {
    return offlinePartitions(situation) > offlinePartitions(this.#start)
  }

  #sight(server: TestedServer, now: State): Sighting {
    const inTurn = now.turns.flatMap(({ servers }) => servers).findLast((other) => isSameServer(other, server))
    return server.kind === 'broker' ? this.#sightBroker(Number(server.id), inTurn, now) : sightVoter(server, inTurn)
  }

  /**
   * What this snapshot shows about a broker. A broker can leave the cluster while it still responds to the exporter, as
   * in a network partition between the brokers.
   */
  #sightBroker(id: number, inTurn: TurnServer | undefined, now: State): Sighting {
    const inSync = (situation: Situation) => situation.judgement.replication?.perBroker.get(id)?.inSync
    const hasLeftEveryIsr = inSync(now) === 0 && (inSync(this.#start) ?? 0) > 0
    const isUnlisted = now.judgement.hasMetadata && !isListed(id, now)
    const hasRestarted = inTurn?.phase === 'catching_up' || inTurn?.phase === 'back'
    return {
      isDown: now.judgement.brokers.get(id)?.state === 'down',
      hasLeft: isUnlisted || hasLeftEveryIsr || hasRestarted,
      isInSync: isBrokerInSync(id, now),
    }
  }
}

/**
 * The state of a voter according to its turn (restart lock). A completed turn is dropped, so a voter without a turn
 * keeps its last state.
 */
function sightVoter({ isDown, backAt }: TestedServer, inTurn: TurnServer | undefined): Sighting {
  if (inTurn === undefined) return { isDown, hasLeft: false, isInSync: backAt !== undefined }
  const { phase, seen } = inTurn
  return { isDown: phase === 'down', hasLeft: phase === 'back' || hasStopped(seen), isInSync: phase === 'back' }
}

function follow(server: TestedServer, { isDown, hasLeft, isInSync }: Sighting, now: number): void {
  server.isDown = isDown
  server.wasDown ||= isDown
  server.hasLeft ||= hasLeft
  if (isDown || server.hasLeft) {
    server.faultAt ??= now
  } else if (server.faultAt !== undefined) {
    server.faultAt = undefined
    server.wasInterrupted = true
  }
  server.backAt = server.hasLeft && isInSync ? (server.backAt ?? now) : undefined
}

function offlinePartitions({ judgement: { health, partitions } }: Situation): number {
  return health && partitions ? countOffline(health, partitions) : 0
}

const countOffline = memoize(({ state }: PartitionHealth, table: PartitionTable): number => {
  const isOffline = (is: number): boolean => is === states.leaderless || is === states.underMinIsr
  return state.reduce((sum, is, row) => sum + Number(isOffline(is) && !isCanary(table, row)), 0)
})

function weakCanaryPartitions(servers: readonly ServerName[], { judgement }: Situation): readonly number[] {
  const table = judgement.partitions
  if (table === undefined) return []
  const remains = (id: number): boolean =>
    !servers.some((each) => isSameServer(each, { kind: 'broker', id: String(id) }))
  const isWeak = (row: number): boolean =>
    listOf(table.isr, row).filter(remains).length < Math.max(1, neededAfterFailover(table.minIsr, table, row, remains))
  const rows = Array.from({ length: table.canary.count }, (_, i) => table.canary.first + i)
  return rows.filter(isWeak).flatMap((row) => table.layout.partition[row] ?? [])
}

function isListed(id: number, { judgement }: Situation): boolean {
  return judgement.brokers.get(id)?.isListed === true
}

/**
 * Whether current facts show that the broker responds, is registered, and is in the ISR of all its partitions. After a
 * failure its failover record must show the recovery too, so that a test never ends before its failover.
 */
export function isBrokerInSync(id: number, situation: State): boolean {
  if (isRecovering(id, situation.failovers)) return false
  const { brokers, replication } = situation.judgement
  if (brokers.get(id)?.state !== 'up' || replication === undefined || !isListed(id, situation)) return false
  const share = replication.perBroker.get(id)
  return share === undefined || (share.inSync !== undefined && share.inSync >= share.replicas)
}
