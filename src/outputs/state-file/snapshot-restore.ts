/**
 * Turns the outage snapshot in the state file (written by snapshot.ts) back into the history from which the cluster is
 * evaluated, unless the snapshot is too old to be trusted.
 */
import * as z from 'zod'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import { parseAddressText } from '../../model/helpers/address.ts'
import type { LogDir } from '../../model/facts/disks.ts'
import type { Instant } from '../../model/time/instant.ts'
import type { KnownBroker } from '../../model/facts/liveness.ts'
import { failureReasons } from '../../model/helpers/result.ts'
import { times, type ClockStep } from '../../model/time/time-shift.ts'
import { noLeader, type Topology } from '../../model/facts/topology.ts'
import { plainKafka } from '../../model/facts/service.ts'
import { products } from '../../model/facts/configs.ts'
import { savedExitCause } from './schemas.ts'
import type { TopicRows } from './snapshot-topics.ts'
import type { Snapshot, State } from '../../engine/store.ts'
import { isPortClosed, type BrokerVerdict } from '../../engine/subjects/brokers/brokers.ts'
import { withRestoredLogDirs } from '../../engine/subjects/brokers/disks.ts'
import { nextKraft } from '../../engine/subjects/quorum/kraft.ts'
import { nextPartitionVerdicts } from '../../engine/subjects/partitions/partitions.ts'
import { health as states } from '../../engine/subjects/partitions/health.ts'
import { uncleanTopicsOf } from '../../engine/subjects/data-loss/unclean-topics.ts'
import { nextZookeeper } from '../../engine/subjects/quorum/zookeeper.ts'
import { restoredRecognition } from '../../engine/subjects/service/recognition.ts'
import type { ConditionName, ConditionState } from '../../engine/records/faults.ts'
import { savedTime } from '../../model/helpers/schemas.ts'

/**
 * The snapshot is discarded if the exporter was down for longer than this. Running brokers may have changed the ISRs
 * meanwhile, and it is better to give no advice than wrong advice.
 */
const maxDowntimeMs = 600_000
/** Replaces `maxDowntimeMs` if every broker was down. It is longer, because ISRs cannot change while no broker runs. */
const maxDowntimeInTotalOutageMs = 3_600_000
/**
 * The longest downtime of the exporter in which no server can have started and exited again. After a longer one, a
 * broker that was down may have a new ZooKeeper session, or a restarted ZooKeeper may have renewed the old one.
 */
const maxDowntimeWithoutStartMs = 10_000

const int = z.int()
const texts = arrayOf(z.string())
const word = <Word extends string>() => z.custom<Word>((value) => typeof value === 'string')

const logDir = z
  .object({
    path: z.string(),
    isOnline: z.boolean(),
    totalBytes: z.number().optional(),
    usableBytes: z.number().optional(),
  })
  .transform(({ path, isOnline, totalBytes, usableBytes }): LogDir => {
    return { path, isOnline, totalBytes, usableBytes, sizeBytes: undefined }
  })

const logPosition = z.object({ leaderEpoch: int, highWatermark: int })
const lostLog = z.object({ committed: logPosition, lost: logPosition })

const evidenceFlag = z.boolean().optional()
const service = z.object({
  product: z.enum(products).optional(),
  hidesMode: evidenceFlag,
  lacksReassignments: evidenceFlag,
  listsNoReplicas: evidenceFlag,
  movesLeaders: evidenceFlag,
  disklessTopics: texts,
})

/** The schema of the part `outage`. `toMono` converts the Unix ms in the file to this process's monotonic clock. */
function outageSchema(toMono: (unix: number) => number) {
  const time = savedTime.transform(toMono)
  const condition = z.object({
    trouble: word<ConditionName>(),
    broker: z.string(),
    kind: z.string(),
    heldSince: time,
    since: time,
  })
  const voter = z.object({
    id: int,
    logEndOffset: int,
    // The transform changes only the type: it makes the key required, to match the model's type.
    lastFetchMs: z
      .number()
      .optional()
      .transform((ms) => ms),
  })
  const description = z.object({ leaderId: int, leaderEpoch: int, highWatermark: int, voters: arrayOf(voter) })
  const leadership = z.object({ leader: z.string(), epoch: int, at: time })
  const broker = z.object({
    id: int,
    address: z.string().optional(),
    home: z.string().optional(),
    isListed: z.boolean(),
    unlistedAt: time.optional(),
    answeredAt: time.optional(),
    isDown: z.boolean(),
    // A value that only a later release knows is read as unknown.
    reason: z.enum(failureReasons).optional().catch(undefined),
    startingSince: time.optional(),
    ending: z
      .object({
        cause: savedExitCause,
        at: savedTime,
        detail: z.string(),
        error: z.string().optional(),
        failedStartAt: savedTime.optional(),
      })
      .optional()
      .catch(undefined),
    isStrict: z.boolean().optional(),
    logDirs: arrayOf(logDir).optional(),
  })
  return z.object({
    clusterId: z.string().optional(),
    mode: z.enum(['zookeeper', 'kraft']).optional().catch(undefined),
    service: service.optional().catch(undefined),
    troubles: arrayOf(condition),
    zookeeper: z.object({ answered: texts, nonVoters: texts, quorumSize: int.optional() }).optional(),
    kraft: z
      .object({
        answered: texts,
        unreached: int,
        last: description.optional(),
        newest: leadership.optional(),
        log: lostLog.optional(),
      })
      .optional(),
    brokers: arrayOf(broker),
  })
}

type SavedOutage = z.output<ReturnType<typeof outageSchema>>
type SavedBroker = SavedOutage['brokers'][number]
type History = State['history']

/** Returns undefined if the snapshot is too old to be trusted. Throws if it is invalid. */
export function restoreSnapshot(
  outage: unknown,
  topics: TopicRows,
  writtenAt: number,
  now: Instant,
): Snapshot | undefined {
  // Convert each saved time through its age: its age when the file was written, plus the exporter's downtime. Do not
  // compare it directly with the system clock, which may have been changed since.
  const downtimeMs = Math.max(0, now.wall - writtenAt)
  const saved = outageSchema((unix) => now.mono - downtimeMs - Math.max(0, writtenAt - unix)).parse(outage)
  const { brokers, clusterId, mode } = saved
  const isTotalOutage = brokers.every(({ isDown }) => isDown)
  if (downtimeMs > (isTotalOutage ? maxDowntimeInTotalOutageMs : maxDowntimeMs)) return undefined

  const addresses = byId(brokers, ({ address }) => (address === undefined ? undefined : parseAddressText(address)))
  const registered = brokers.flatMap(({ id, isListed }) => {
    const address = addresses.get(id)
    return isListed && address ? [{ id, ...address, rack: undefined }] : []
  })
  const strict = new Set(brokers.flatMap(({ id, isStrict }) => (isStrict === true ? [id] : [])))
  const writtenInstant = { mono: now.mono - downtimeMs, wall: now.wall - downtimeMs }
  const step = { byMs: Math.min(0, now.wall - writtenAt) }
  const kraft = saved.kraft && restoreKraft(saved.kraft, now)
  const zookeeper = saved.zookeeper && restoreZookeeper(saved.zookeeper, now)
  const restoredSuspects = saved.troubles.flatMap(({ trouble, broker }) =>
    trouble === 'broker_degraded' || trouble === 'under_replicated' ? Number(broker) : [],
  )
  return {
    knownBrokers: byId(brokers, (broker): KnownBroker => {
      return { address: addresses.get(broker.id), lastListedAt: now.mono, lastAddress: broker.home }
    }),
    conditions: saved.troubles.map((condition) => restoreCondition(condition)),
    quorums: { kraft, zookeeper },
    applyTo: (history) => ({
      ...withBrokers(history, brokers, now, downtimeMs),
      ...partitionsOf({ clusterId, brokers: registered }, topics, strict, now, step),
      degradation: { ...history.degradation, restoredSuspects },
      uncleanTopics: uncleanTopicsOf(topics.uncleanTopics),
      disks: withRestoredLogDirs(
        history.disks,
        byId(brokers, ({ logDirs }) => logDirs),
        writtenInstant,
      ),
      ...(saved.service && { recognition: restoredRecognition(saved.service) }),
      mode,
      quorums: { ...history.quorums, kraft: history.quorums.kraft ?? kraft },
    }),
  }
}

/** Broker id -> value, for the brokers for which `valueOf` returns one. */
function byId<T>(brokers: readonly SavedBroker[], valueOf: (broker: SavedBroker) => T | undefined): Map<number, T> {
  const values = new Map<number, T>()
  for (const broker of brokers) {
    const value = valueOf(broker)
    if (value !== undefined) values.set(broker.id, value)
  }
  return values
}

/** Restores a condition with `holds` unset, because only new polls can show whether the fault still exists. */
function restoreCondition(saved: SavedOutage['troubles'][number]): ConditionState {
  const { broker, kind, heldSince, since } = saved
  return { condition: saved.trouble, broker, kind, heldSince, since, holds: undefined, isOverdue: undefined }
}

function restoreKraft(saved: NonNullable<SavedOutage['kraft']>, now: Instant): ReturnType<typeof nextKraft> {
  return {
    ...nextKraft(undefined, { controllers: new Map() }, true, now.mono),
    undescribedSince: undefined,
    answered: new Set(saved.answered),
    unreached: saved.unreached,
    voters: saved.last?.voters.map(({ id }) => id),
    last: saved.last && { ...saved.last, observers: [] },
    newest: saved.newest,
    log: saved.log ?? (saved.last && { committed: logPosition.parse(saved.last) }),
  }
}

function restoreZookeeper(
  saved: NonNullable<SavedOutage['zookeeper']>,
  now: Instant,
): ReturnType<typeof nextZookeeper> {
  const empty = nextZookeeper(
    undefined,
    { addresses: [], servers: new Map(), memberships: new Map() },
    undefined,
    now.mono,
  )
  return {
    ...empty,
    voters: {
      ...empty.voters,
      answered: new Set(saved.answered),
      nonVoters: new Set(saved.nonVoters),
      quorumSize: saved.quorumSize,
    },
  }
}

/** Adds each broker's last verdict, last response, registration and exit cause to the history. */
function withBrokers(history: History, brokers: readonly SavedBroker[], now: Instant, downtimeMs: number): History {
  const verdicts = byId(brokers, ({ isDown, reason, startingSince }): BrokerVerdict => {
    if (!isDown) return { state: 'unknown' }
    return { state: 'down', reason, ...(startingSince !== undefined && { startingSince }) }
  })
  const everListed = brokers.filter(({ isListed, unlistedAt }) => isListed || unlistedAt !== undefined)
  const exited = brokers.filter(
    ({ isDown, reason, answeredAt }) => isDown && isPortClosed(reason) && answeredAt !== undefined,
  )
  return {
    ...history,
    brokers: verdicts,
    brokerStates: verdicts,
    sessions: {
      ...history.sessions,
      exitedBeforeStart: new Set(downtimeMs <= maxDowntimeWithoutStartMs ? exited.map(({ id }) => id) : []),
      responses: byId(brokers, ({ answeredAt }) => {
        if (answeredAt === undefined) return undefined
        return { answeredAt, answeredWall: now.wall - now.mono + answeredAt, lastUnresponsive: undefined }
      }),
    },
    deregistrations: {
      ...history.deregistrations,
      unlistedAt: new Map(everListed.map(({ id, unlistedAt }) => [id, unlistedAt])),
    },
    exitCauses: byId(brokers, ({ ending }) => ending),
  }
}

/** Restores the last topology, and how long each partition has been in its state. */
function partitionsOf(
  cluster: Pick<Topology, 'clusterId' | 'brokers'>,
  saved: TopicRows,
  strict: ReadonlySet<number>,
  now: Instant,
  step: ClockStep,
): Pick<History, 'topology' | 'partitions' | 'leaderEnds'> {
  const layout = saved.layout()
  const partitions = {
    layout,
    leader: new Int32Array(saved.column('leader')),
    leaderEpoch: new Int32Array(saved.column('epoch')),
    replicas: saved.replicas(),
    isr: saved.isr(),
    offline: { starts: new Int32Array(layout.partition.length + 1), values: new Int32Array() },
  }
  const none = {
    controllerId: noLeader,
    deniedTopics: [],
    respondedFrom: [],
    leaderDisagreements: 0,
    topicDisagreements: 0,
  }
  const topology = { ...cluster, ...none, partitions }
  const unknown = { rowsBefore: undefined, configs: undefined, reassignments: undefined, elr: undefined }
  const inputs = {
    partitions,
    // The restored topology is stale by definition: no verdict may treat it as a fresh fact.
    topologyAt: -Infinity,
    brokers: new Map(),
    // Assume plain Kafka for now. When the first fact arrives, these partitions are judged again for the service that
    // the saved evidence shows.
    service: plainKafka,
    restoredMinIsr: saved.minIsr,
  }
  const judged = nextPartitionVerdicts(undefined, { ...inputs, ...unknown }, now)
  const end = saved.column('end')
  const health = {
    ...judged.health.value,
    // The file has these values only for unhealthy topics, so the other topics get defaults.
    known: new Uint8Array(saved.column('state', states.fine)),
    since: times(saved.column('since', now.wall - step.byMs), step),
    unusableSince: times(saved.column('unusableSince', now.wall - step.byMs), step),
    unwritableSince: times(saved.column('unwritableSince'), step),
  }
  const raised = new Map([...saved.minIsrRaised].map(([name, change]) => [name, { ...change, since: now.mono }]))
  return {
    topology,
    // Partition health is cached, and `from` is the cache key. Leave the key empty, so that the health is recomputed
    // after the first response from a broker.
    partitions: { ...judged, minIsr: { ...judged.minIsr, strict, raised }, health: { from: [], value: health } },
    leaderEnds: { end, committed: end.map(() => Number.NaN), epoch: new Int32Array(end.length).fill(-1) },
  }
}
