/**
 * Remembers the progress of a migration from ZooKeeper to KRaft, because the servers and znodes that show it go away.
 */
import { probeResponsesOf, respondingAddresses, type BrokerView } from '../../../model/facts/liveness.ts'
import type { ControllerMigration } from '../../../model/facts/migration.ts'
import type { FactName, View } from '../../../model/view.ts'
import { descriptions, newestDescription } from '../quorum/kraft.ts'

/** `migration` is ZooKeeper mode with the migration enabled. */
export type BrokerMode = 'zookeeper' | 'migration' | 'kraft'

export const stages = ['taken_over', 'finalized', 'rolled_back'] as const

/** Times are in `mono` ms. */
export interface MigrationMemory {
  /** The mode in which each broker last responded. */
  readonly brokers: ReadonlyMap<number, BrokerMode>
  /** Address -> whether the controller had the migration enabled when it last responded. */
  readonly controllers: ReadonlyMap<string, boolean>
  /** When a server's mode or the kind of controller last changed, or a server came or went. */
  readonly changedAt: number
  readonly signature: string
  /** When there was last evidence of a migration in progress. */
  readonly seenAt?: number | undefined
  /** The highest epoch in which a KRaft controller was active. -1 if it is not known, and absent if none was. */
  readonly kraftEpoch?: number | undefined
  /**
   * - `taken_over`: a KRaft controller is active.
   * - `finalized`: a controller without the migration flag has been the leader. The stage stays even if a controller
   *   with the flag leads again.
   * - `rolled_back`: a broker is the controller again, and some brokers still have the flag.
   */
  readonly stage?: (typeof stages)[number] | undefined
  /**
   * ZooKeeper had topics, and the `/migration` znode of an earlier attempt, when a broker was last seen as the
   * controller.
   */
  readonly hadLeftover?: boolean | undefined
  /**
   * The number of topics that ZooKeeper had beside such a leftover `/migration`. It is kept until the KRaft
   * controller's first write, which may delete them.
   */
  readonly topicsAtRisk?: number | undefined
  /**
   * The KRaft controller's first write has deleted topics from ZooKeeper. This is cleared only when a broker is the
   * controller again, and not by a rising topic count, because clients may create other topics.
   */
  readonly hasLostTopics?: boolean | undefined
  /** The last change of a broker's mode has enabled the migration, so this is no rollback. */
  readonly isEnabling?: boolean | undefined
  /** The last offset in `/migration`, and for how long it was seen unchanged. */
  readonly written?:
    | {
        readonly offset: number
        readonly kraftEpoch: number
        readonly readAt: number
        readonly unchangedMs: number
        /** The time of the last read that had a lower offset. The controller has written since. */
        readonly advancedAfter?: number
      }
    | undefined
}

export const noMigration: MigrationMemory = {
  brokers: new Map(),
  controllers: new Map(),
  changedAt: -Infinity,
  signature: '',
}

/**
 * How long the offset in `/migration` may stay unchanged before it counts as frozen. Even an idle controller appends a
 * record twice a second, and then updates `/migration`.
 */
export const frozenAfterMs = 30_000
/** The most that one read adds to `unchangedMs`, so that time in which ZooKeeper was not read does not count. */
const maxReadGapMs = 6_000

/**
 * Whether a KRaft controller has taken over from the ZooKeeper-mode controller. The `/controller` znode decides.
 * Without that znode, the responses of the brokers in ZooKeeper mode decide. If neither is available, the previous
 * value stays.
 */
export function hasKraftController({ hasKraftTakenOver: before, znodes, liveness }: View): boolean {
  const registered = znodes?.value.controller
  if (registered?.id !== undefined) return registered.kraft === true
  const brokers = [...probeResponsesOf(liveness?.value).values()]
  if (brokers.some(({ migration }) => migration?.hasKraftController)) return true
  if (brokers.some(({ kraft }) => kraft)) return before || brokers.some(({ migration }) => migration?.isReady)
  return before && !brokers.some(({ migration }) => migration?.hasKraftController === false)
}

export const probedControllers = ({ quorum }: View): readonly ControllerMigration[] => quorum?.value.migration ?? []

const modeIn = ({ kraft, migration }: BrokerView): BrokerMode =>
  kraft ? 'kraft' : migration?.isReady === true ? 'migration' : 'zookeeper'

export function nextMigration(before: MigrationMemory, view: View, arrived: FactName, nowMs: number): MigrationMemory {
  if (!['liveness', 'topology', 'quorum', 'znodes'].includes(arrived)) return before
  const isAnyReady = isAnyServerReady(view)
  const isZnodeAbsent = (view.znodes?.value.migration?.state ?? 'absent') === 'absent'
  if (before === noMigration && !isAnyReady && !view.hasKraftTakenOver && isZnodeAbsent) return before

  const responding = respondingAddresses(view.knownBrokers, view.liveness?.value)
  const brokers = nextBrokerModes(before.brokers, view, responding)
  const signature = signatureOf(view, brokers, responding)
  const written = arrived === 'znodes' ? nextWritten(before.written, view, nowMs) : before.written
  const hasAdvanced = written?.advancedAfter !== undefined && written.offset !== before.written?.offset
  return {
    brokers,
    controllers: nextControllerFlags(before.controllers, probedControllers(view)),
    signature,
    changedAt: signature === before.signature ? before.changedAt : nowMs,
    seenAt: isAnyReady || hasAdvanced ? nowMs : before.seenAt,
    written,
    hadLeftover: view.hasKraftTakenOver ? before.hadLeftover : hasTopicsAndWrittenZnode(view, written),
    isEnabling: !view.hasKraftTakenOver && nextEnabling(before, brokers),
    ...nextTopicLoss(before, view, hasAdvanced),
    ...(isKraftActive(view, brokers) ? outcomeUnderKraft(before, view) : outcomeUnderZookeeper(before, view, brokers)),
  }
}

/** Whether a controller or a broker has the migration enabled. */
function isAnyServerReady(view: View): boolean {
  if (probedControllers(view).some(({ isReady }) => isReady)) return true
  return [...probeResponsesOf(view.liveness?.value).values()].some(({ migration }) => migration?.isReady)
}

/** Updates each broker's mode. A broker that does not respond keeps its last mode for as long as it is expected. */
function nextBrokerModes(
  before: MigrationMemory['brokers'],
  { knownBrokers, liveness }: View,
  responding: ReadonlyMap<number, string>,
): MigrationMemory['brokers'] {
  const responses = probeResponsesOf(liveness?.value)
  const brokers = new Map([...before].filter(([id]) => knownBrokers.size === 0 || knownBrokers.has(id)))
  for (const [id, address] of responding) {
    const response = responses.get(address)
    if (response !== undefined) brokers.set(id, modeIn(response))
  }
  return brokers
}

/**
 * Updates each controller's migration flag. A controller that does not respond keeps its last flag for as long as it is
 * probed.
 */
function nextControllerFlags(
  before: MigrationMemory['controllers'],
  probed: readonly ControllerMigration[],
): MigrationMemory['controllers'] {
  const controllers = new Map(
    [...before].filter(([known]) => probed.length === 0 || probed.some(({ address }) => address === known)),
  )
  for (const { address, isReady } of probed) if (isReady !== undefined) controllers.set(address, isReady)
  return controllers
}

/** A key for detecting a change: it differs whenever `changedAt` has to be updated. */
function signatureOf(view: View, brokers: MigrationMemory['brokers'], responding: ReadonlyMap<number, string>): string {
  return JSON.stringify([
    view.hasKraftTakenOver,
    view.znodes?.value.migration?.state,
    [...brokers],
    [...responding.keys()],
    probedControllers(view).map(({ isReady }) => isReady),
  ])
}

/** Whether ZooKeeper has topics, and a `/migration` to which a KRaft controller has written. */
function hasTopicsAndWrittenZnode({ znodes }: View, written: MigrationMemory['written']): boolean {
  return (written?.offset ?? -1) >= 0 && (znodes?.value.topics?.size ?? 0) > 0
}

function nextEnabling(before: MigrationMemory, brokers: MigrationMemory['brokers']): boolean {
  const hasAnyChanged = [...brokers].some(([id, mode]) => (before.brokers.get(id) ?? mode) !== mode)
  return hasAnyChanged ? hasAnyBrokerEnabled(before, brokers) : before.isEnabling === true
}

/** Whether a broker in plain ZooKeeper mode has come back with the migration enabled. */
function hasAnyBrokerEnabled(before: MigrationMemory, brokers: MigrationMemory['brokers']): boolean {
  return [...brokers].some(([id, mode]) => mode === 'migration' && before.brokers.get(id) === 'zookeeper')
}

function nextTopicLoss(
  { topicsAtRisk, hasLostTopics }: MigrationMemory,
  { znodes }: View,
  hasAdvanced: boolean,
): Pick<MigrationMemory, 'topicsAtRisk' | 'hasLostTopics'> {
  const { controller, migration, topics } = znodes?.value ?? {}
  if (controller?.id === undefined || topics === undefined) return { topicsAtRisk, hasLostTopics }
  if (controller.kraft !== true)
    return migration?.state === 'present' && migration.offset >= 0 ? { topicsAtRisk: topics.size } : {}
  if (hasLostTopics === true || topics.size < (topicsAtRisk ?? 0)) return { hasLostTopics: true }
  return hasAdvanced ? {} : { topicsAtRisk }
}

export function isKraftActive({ hasKraftTakenOver }: View, brokers: MigrationMemory['brokers']): boolean {
  return hasKraftTakenOver || [...brokers.values()].includes('kraft')
}

type Outcome = Pick<MigrationMemory, 'kraftEpoch' | 'stage'>

/** The KRaft epoch in `/migration`, if a controller has written there. */
function epochInZnode({ znodes }: View): number | undefined {
  const znode = znodes?.value.migration
  return znode?.state === 'present' && znode.offset >= 0 ? znode.kraftEpoch : undefined
}

/** The migration's stage while a KRaft controller is active: it is under way, or has been finalized. */
function outcomeUnderKraft(before: MigrationMemory, view: View): Outcome {
  const controllers = probedControllers(view).filter(({ clusterId }) => !isOfOtherCluster(view, clusterId))
  const described = view.quorum && newestDescription(descriptions(view.quorum.value))
  // Only epochs that reached ZooKeeper matter, so the quorum's own epoch is used only if ZooKeeper is not read.
  const kraftEpoch = Math.max(before.kraftEpoch ?? -1, epochInZnode(view) ?? described?.leaderEpoch ?? -1)
  const leadsWithoutFlag = controllers.some(({ isLeader, isReady }) => isLeader === true && isReady === false)
  // The migration is also finalized if no voter has the flag, which is visible even where ACLs hide the leader. All
  // voters must have been probed, and --kafka.controller may name only some.
  const hasNoFlag =
    controllers.length >= Math.max(1, described?.voters.length ?? 0) &&
    controllers.every(({ isReady }) => isReady === false)
  const isFinalized = before.stage === 'finalized' || leadsWithoutFlag || hasNoFlag
  return { kraftEpoch, stage: isFinalized ? 'finalized' : 'taken_over' }
}

/** The migration's stage while no KRaft controller is active: it has not begun, or is being rolled back. */
function outcomeUnderZookeeper(before: MigrationMemory, view: View, brokers: MigrationMemory['brokers']): Outcome {
  const { kraftEpoch: remembered, stage } = before
  if (!hasBrokerAsController(view) || brokers.size === 0) return { kraftEpoch: remembered, stage }

  const { migration: znode, controllerEpoch } = view.znodes?.value ?? {}
  const inZnode = epochInZnode(view)
  const kraftEpoch = inZnode === undefined ? remembered : Math.max(inZnode, remembered ?? -1)
  const areAllReverted = [...view.knownBrokers.keys()].every((id) => brokers.get(id) === 'zookeeper')
  const isEpochSafe = controllerEpoch?.isUnclaimed === false && controllerEpoch.epoch >= (kraftEpoch ?? -1)
  const isStartingOver = before.hadLeftover === true && znode?.state === 'absent'
  const isRollingBack =
    (stage !== undefined || isStartingOver) && !areAllReverted && !hasAnyBrokerEnabled(before, brokers)
  return {
    kraftEpoch: areAllReverted && isEpochSafe ? undefined : kraftEpoch,
    stage: isRollingBack ? 'rolled_back' : undefined,
  }
}

function hasBrokerAsController({ znodes, liveness }: View): boolean {
  if (znodes?.value.controller?.id !== undefined) return true
  return [...probeResponsesOf(liveness?.value).values()].some(
    ({ migration }) => migration?.hasKraftController === false,
  )
}

export function isOfOtherCluster({ lastTopology }: View, clusterId: string | undefined): boolean {
  return clusterId !== undefined && lastTopology?.clusterId !== undefined && clusterId !== lastTopology.clusterId
}

function nextWritten(before: MigrationMemory['written'], { znodes }: View, nowMs: number): MigrationMemory['written'] {
  const znode = znodes?.value.migration
  if (znode?.state !== 'present') return undefined
  const { offset, kraftEpoch } = znode
  const changed = { offset, kraftEpoch, readAt: nowMs, unchangedMs: 0 }
  if (before === undefined || offset < before.offset) return changed
  if (offset > before.offset) return { ...changed, advancedAfter: before.readAt }
  return {
    ...before,
    kraftEpoch,
    readAt: nowMs,
    unchangedMs: before.unchangedMs + Math.min(maxReadGapMs, nowMs - before.readAt),
  }
}
