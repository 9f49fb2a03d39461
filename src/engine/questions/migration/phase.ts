/** Decides where a migration from ZooKeeper to KRaft stands. The phases are those of Kafka's manual. */
import { memoize } from '../../../model/helpers/memoize.ts'
import type { ControllerMigration } from '../../../model/facts/migration.ts'
import { descriptions, newestDescription } from '../../subjects/quorum/kraft.ts'
import { decidesFailover } from '../../subjects/quorum/metadata-mode.ts'
import type { QuorumKind } from '../../subjects/quorum/quorum.ts'
import { controllerIdAt } from '../servers/controllers.ts'
import type { Situation } from '../../situation.ts'
import {
  frozenAfterMs,
  isKraftActive,
  noMigration,
  probedControllers,
  type BrokerMode,
  type MigrationMemory,
} from '../../subjects/migration/memory.ts'
import { isZookeeperWorking } from '../quorum/proof.ts'

/** The phases of a migration, each with the value that the active controller's metric ZkMigrationState has in it. */
export const phases = {
  initial: 'PRE_MIGRATION',
  metadata_load: 'PRE_MIGRATION',
  hybrid: 'MIGRATION',
  dual_write: 'MIGRATION',
  finalized: 'POST_MIGRATION',
  rollback: undefined,
} as const

export type MigrationPhase = keyof typeof phases

export interface MigrationController extends ControllerMigration {
  /** Its node id, or else its address. */
  readonly name: string
  /** `isReady` when it last responded. */
  readonly wasReady: boolean | undefined
}

export interface Migration {
  /** undefined if all brokers are in KRaft mode, and nothing shows whether the migration is finalized. */
  readonly phase: MigrationPhase | undefined
  readonly brokers: Readonly<Record<BrokerMode | 'unknown', readonly number[]>>
  readonly controllers: readonly MigrationController[]
  /** The servers that have yet to restart in this phase. */
  readonly pendingBrokers: readonly number[]
  readonly pendingControllers: readonly string[]
  /**
   * How far ZooKeeper is behind the metadata log, in records. The two offsets are read seconds apart, so a lag of a few
   * records is normal.
   */
  readonly zookeeperLag: number | undefined
  /** Whether the controller's changes reach ZooKeeper. */
  readonly isWriting: boolean | undefined
  readonly neededQuorums: readonly QuorumKind[]
  readonly isRollbackPossible: boolean | undefined
  readonly readsZnodes: boolean
  readonly reachesControllers: boolean
}

type JudgedFacts = Pick<Situation, 'at' | 'view' | 'history' | 'judgement'>

/** How long the end of a migration stays on the page. */
const showFinalizedMs = 600_000
const showUnknownMs = 86_400_000

/** undefined unless a migration is in progress, or has just ended. */
export const migrationOf = (known: JudgedFacts): Migration | undefined =>
  known.history.migration === noMigration || known.judgement.service.isManaged ? undefined : judgeMigration(known)

const judgeMigration = memoize((known: JudgedFacts): Migration | undefined => {
  const { view, history, judgement } = known
  const memory = history.migration
  const inMode = (mode: BrokerMode | undefined) =>
    [...judgement.brokers.keys()].filter((id) => memory.brokers.get(id) === mode).sort((a, b) => a - b)
  const brokers = {
    zookeeper: inMode('zookeeper'),
    migration: inMode('migration'),
    kraft: inMode('kraft'),
    unknown: inMode(undefined),
  }
  const controllers = probedControllers(view).map((controller): MigrationController => {
    const { address, id = controllerIdAt(known, address) } = controller
    return { ...controller, id, name: String(id ?? address), wasReady: memory.controllers.get(address) }
  })
  const zookeeperLag = lagOfZookeeper(known)
  const isWriting = judgeWriting(known, zookeeperLag)
  const phase = phaseOf(known, { brokers, controllers, isWriting })
  if (phase === 'none') return undefined
  const flagged = controllers.filter(({ wasReady }) => wasReady !== false).map(({ name }) => name)
  const notOnKraft = [...brokers.zookeeper, ...brokers.migration, ...brokers.unknown]
  const pending = {
    initial: [...brokers.zookeeper, ...brokers.unknown],
    metadata_load: [],
    rollback: brokers.migration,
  }
  const isOnZookeeper = phase === 'initial' || phase === 'rollback'
  const pendingControllers = phase === 'dual_write' || phase === 'finalized' ? flagged : []
  const needsZookeeper = phase !== 'finalized' || notOnKraft.length + pendingControllers.length > 0
  // Without the znodes, ZooKeeper's copy is trusted only if every controller has the migration flag. A controller
  // without the flag may have been the leader, and so finalized the migration, while the exporter was not watching.
  const areAllFlagged = controllers.length > 0 && controllers.every(({ wasReady }) => wasReady === true)
  const isZookeeperProven = isZookeeperWorking(known)
  const isCopyCurrent = view.znodes === undefined ? areAllFlagged && isZookeeperProven : isWriting
  const isCopyIntact =
    memory.hadLeftover !== true && memory.hasLostTopics !== true && view.znodes?.value.controller?.kraft !== false
  return {
    phase,
    brokers,
    controllers,
    pendingBrokers: (isOnZookeeper || phase === 'metadata_load' ? pending[phase] : notOnKraft).toSorted(
      (a, b) => a - b,
    ),
    pendingControllers,
    zookeeperLag: phase === 'hybrid' || phase === 'dual_write' ? zookeeperLag : undefined,
    isWriting,
    neededQuorums: isOnZookeeper ? ['zookeeper'] : needsZookeeper ? ['zookeeper', 'kraft'] : ['kraft'],
    isRollbackPossible:
      phase === 'finalized'
        ? false
        : isOnZookeeper || (isCopyIntact && (phase === 'metadata_load' || isCopyCurrent === true)) || undefined,
    readsZnodes: view.znodes?.value.migration !== undefined,
    reachesControllers: controllers.some(({ isReady }) => isReady !== undefined),
  }
})

function phaseOf(
  { at, view, history: { migration: memory } }: JudgedFacts,
  { brokers, controllers, isWriting }: Pick<Migration, 'brokers' | 'controllers' | 'isWriting'>,
): MigrationPhase | 'none' | undefined {
  const znode = view.znodes?.value.migration
  const offset = znode?.state === 'present' ? znode.offset : undefined
  const isAnyReady = controllers.some(({ isReady }) => isReady)
  if (!isKraftActive(view, memory.brokers)) {
    const isAfterTakeover =
      (memory.stage === 'rolled_back' && !(isAnyReady && offset === -1)) ||
      ((offset ?? -1) >= 0 && !isAnyReady && memory.isEnabling !== true)
    if (brokers.migration.length > 0) return isAfterTakeover ? 'rollback' : 'initial'
    return isAnyReady && brokers.zookeeper.length > 0 ? 'initial' : 'none'
  }
  const hasZookeeperBrokers = brokers.zookeeper.length + brokers.migration.length > 0
  const quietMs = at.mono - (memory.seenAt ?? -Infinity)
  if (memory.stage === 'finalized') return hasZookeeperBrokers || quietMs < showFinalizedMs ? 'finalized' : 'none'
  if (hasZookeeperBrokers) return offset === -1 ? 'metadata_load' : 'hybrid'
  // No broker's mode is known yet, as at the exporter's start.
  if (brokers.kraft.length === 0) return 'none'
  if (
    isWriting === true ||
    isWriterLeading(view, memory) === true ||
    (controllers.some(({ wasReady }) => wasReady) &&
      (isWriting !== false || controllers.every(({ wasReady }) => wasReady)))
  )
    return 'dual_write'
  return quietMs < showUnknownMs ? undefined : 'none'
}

/** Whether the controller that last wrote `/migration` still leads. Only an election can finalize the migration. */
export function isWriterLeading({ quorum }: JudgedFacts['view'], { written }: MigrationMemory): boolean | undefined {
  const described = quorum && newestDescription(descriptions(quorum.value))
  if (described === undefined || written === undefined) return undefined
  return described.leaderEpoch === written.kraftEpoch
}

/**
 * How many records of the metadata log ZooKeeper lacks. While ZooKeeper is down, its last known offset is still valid.
 */
function lagOfZookeeper({ view, history }: JudgedFacts): number | undefined {
  const { offset = -1, unchangedMs = 0 } = history.migration.written ?? {}
  const described = view.quorum && newestDescription(descriptions(view.quorum.value))
  if (described === undefined || offset < 0 || (view.znodes === undefined && !history.quorums.lost.has('zookeeper')))
    return undefined
  // A new leader reports -1 until it has committed a record of its own epoch.
  if (described.highWatermark < 0) return undefined
  // An offset that stays beyond the end of the metadata log is from an earlier attempt.
  if (offset > described.highWatermark && unchangedMs > 0) return undefined
  return Math.max(0, described.highWatermark - 1 - offset)
}

function judgeWriting({ view, history }: JudgedFacts, lag: number | undefined): boolean | undefined {
  const { written } = history.migration
  if (written === undefined) return undefined
  // A lag of 0 counts as writing even if the offset does not move, because without metadata.max.idle.interval.ms an
  // idle controller appends nothing.
  if (lag === 0) return true
  if (written.unchangedMs >= frozenAfterMs) return false
  // Unknown if another controller leads and the znodes cannot be read: ZooKeeper may be switched off seconds after the
  // election that has finalized the migration.
  if (view.znodes === undefined && isWriterLeading(view, history.migration) === false) return undefined
  return written.advancedAfter !== undefined || undefined
}

/** Whether the quorum's servers have to keep running, for failover or for a migration. */
export function isQuorumNeeded(known: JudgedFacts, kind: QuorumKind): boolean {
  const migration = migrationOf(known)
  return decidesFailover(known, kind) || (migration?.phase !== undefined && migration.neededQuorums.includes(kind))
}

/** The brokers' zookeeper.connect, including its chroot. Brokers in KRaft mode no longer have the setting. */
export function zookeeperConnectOf({ view }: JudgedFacts): string | undefined {
  return [...(view.configs?.value.brokers.values() ?? [])]
    .map(({ values }) => values.get('zookeeper.connect'))
    .find(Boolean)
}
