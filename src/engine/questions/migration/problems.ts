/** The table of what can go wrong in a migration: how each problem shows, and which stops it forbids. */
import { memoize } from '../../../model/helpers/memoize.ts'
import { controllerResponse, hasTimedOut } from '../quorum/controller-response.ts'
import { descriptions, newestDescription } from '../../subjects/quorum/kraft.ts'
import type { Situation } from '../../situation.ts'
import { isKraftActive, isOfOtherCluster, noMigration } from '../../subjects/migration/memory.ts'
import { migrationOf, type Migration, type MigrationController } from './phase.ts'
import { compareSettings } from './settings.ts'
import { probeResponsesOf, respondingAddresses } from '../../../model/facts/liveness.ts'

/** The servers that a problem is about, and the values that its text needs. */
export interface Found {
  readonly brokers?: readonly number[]
  readonly controllers?: readonly string[]
  readonly actual?: string
  readonly expected?: string
}

export interface Row {
  /** `unsafe`: a failover fails, or metadata is in danger. `stuck`: Kafka works, but the migration cannot or should not go on. */
  readonly impact: 'unsafe' | 'stuck'
  /**
   * The kinds of server that must not be stopped during this problem. Stopping a single server that the problem is
   * about is allowed, because that is the repair.
   */
  readonly forbids: readonly ('brokers' | 'controllers')[]
  readonly find: (migration: Migration | undefined, situation: Situation) => Found | undefined
}

type Find = (migration: Migration, situation: Situation) => Found | undefined | false

const during =
  (wanted: readonly Migration['phase'][], find: Find): Row['find'] =>
  (migration, situation) => {
    const found = migration !== undefined && wanted.includes(migration.phase) && find(migration, situation)
    return found === false ? undefined : found
  }

const ofBrokers = (brokers: readonly number[]): Found | false => brokers.length > 0 && { brokers }
const ofControllers = (found: readonly MigrationController[]): Found | false =>
  found.length > 0 && { controllers: found.map(({ name }) => name) }
const running = ({ judgement }: Situation, ids: readonly number[]) =>
  ids.filter((id) => judgement.brokers.get(id)?.state === 'up')
const isUnchangedFor = ({ at, history }: Situation, ms: number): boolean => at.mono - history.migration.changedAt >= ms

/**
 * How long the migration's state must be unchanged before some problems are reported. It is longer than a server that
 * responds takes to finish its start.
 */
const settleMs = 30_000

/** The problems by name. Causes come before their effects. */
export const migrationProblems = {
  two_controllers: {
    impact: 'unsafe',
    forbids: ['brokers', 'controllers'],
    find: during(['hybrid', 'finalized'], ({ brokers }, situation) => {
      const { id, kraft } = situation.view.znodes?.value.controller ?? {}
      return (
        id !== undefined && kraft !== true && running(situation, brokers.kraft).length > 0 && { actual: String(id) }
      )
    }),
  },
  metadata_not_copied: {
    impact: 'unsafe',
    forbids: ['brokers', 'controllers'],
    find: during(['hybrid'], (_, { history }) => history.migration.hasLostTopics === true && {}),
  },
  finalized_early: {
    impact: 'unsafe',
    forbids: ['brokers'],
    find: during(['finalized'], ({ brokers }, situation) =>
      ofBrokers(running(situation, [...brokers.migration, ...brokers.zookeeper])),
    ),
  },
  broker_not_ready: {
    impact: 'unsafe',
    forbids: ['brokers'],
    find: during(['hybrid'], ({ brokers }, situation) =>
      ofBrokers(running(situation, brokers.zookeeper).filter((id) => isNotReady(situation, id))),
    ),
  },
  /**
   * The controllers seem to be unavailable. If their quorum is known to be lost, `quorum_lost` reports that instead.
   */
  controllers_lost: {
    impact: 'unsafe',
    forbids: ['brokers'],
    find: during(['hybrid'], ({ reachesControllers }, situation) => {
      const source = situation.sources?.get('reassignments')
      const isUnresponsive = source !== undefined && source.failures > 1 && hasTimedOut(source)
      return (
        isUnresponsive && !reachesControllers && situation.judgement.quorums.get('kraft')?.available === undefined && {}
      )
    }),
  },
  /** This problem outlasts the rollback, until the controller epoch is raised. */
  stale_controller_epoch: { impact: 'unsafe', forbids: ['brokers'], find: (_, situation) => staleEpoch(situation) },
  leftover_znode: {
    impact: 'unsafe',
    forbids: ['brokers'],
    find: during(
      ['initial', 'rollback'],
      ({ controllers }, situation) =>
        hasLeftover(situation) &&
        (situation.history.migration.isEnabling === true || controllers.some(({ isReady }) => isReady)) &&
        {},
    ),
  },
  /**
   * ZooKeeper has no quorum during the dual write. In phases in which failover depends on ZooKeeper too, `quorum_lost`
   * reports that instead.
   */
  zookeeper_lost: {
    impact: 'stuck',
    forbids: [],
    find: during(['dual_write'], (_, { judgement }) => judgement.quorums.get('zookeeper')?.available === false && {}),
  },
  zookeeper_not_written: {
    impact: 'stuck',
    forbids: [],
    find: during(['hybrid', 'dual_write'], ({ isWriting }, situation) => {
      const works =
        situation.view.znodes !== undefined &&
        situation.judgement.failsOver &&
        controllerResponse(situation) === 'responds'
      return isWriting === false && works && isUnchangedFor(situation, settleMs) && {}
    }),
  },
  wrong_cluster_id: {
    impact: 'stuck',
    forbids: ['brokers'],
    find: during(['initial'], ({ controllers }, { view, judgement }) => {
      const foreign = controllers.filter(({ clusterId }) => isOfOtherCluster(view, clusterId))
      return (
        foreign.length > 0 && {
          ...ofControllers(foreign),
          actual: foreign[0]?.clusterId ?? '',
          expected: judgement.clusterId ?? '',
        }
      )
    }),
  },
  controller_not_ready: {
    impact: 'stuck',
    forbids: [],
    find: during(['initial', 'metadata_load', 'hybrid'], ({ controllers }, { view }) =>
      ofControllers(
        controllers.filter(({ isReady, clusterId }) => isReady === false && !isOfOtherCluster(view, clusterId)),
      ),
    ),
  },
  /**
   * `/migration` is malformed or missing. The controller reads this znode only when it becomes active, so deleting a
   * leftover znode while the controller is active is not enough.
   */
  znode_unusable: {
    impact: 'stuck',
    forbids: ['brokers'],
    find: during(['initial'], ({ controllers }, situation) => {
      const state = situation.view.znodes?.value.migration?.state
      const isMissing = state === 'absent' && controllers.some(({ isReady, isLeader }) => isReady === true && isLeader)
      return (state === 'malformed' || (isMissing && isUnchangedFor(situation, settleMs))) && { actual: state }
    }),
  },
  protocol_mismatch: { impact: 'stuck', forbids: ['brokers'], find: during(['initial', 'hybrid'], protocolMismatch) },
  not_starting: { impact: 'stuck', forbids: [], find: during(['initial'], notStarting) },
  controller_settings: {
    impact: 'stuck',
    forbids: [],
    find: during(['initial', 'metadata_load', 'hybrid', 'dual_write', 'finalized'], (_, situation) => {
      const controllers = new Set(compareSettings(situation).harmful.flatMap((setting) => setting.controllers))
      return controllers.size > 0 && { controllers: [...controllers] }
    }),
  },
} as const satisfies Record<string, Row>

export type MigrationProblemName = keyof typeof migrationProblems
export const migrationProblemNames = Object.keys(migrationProblems) as MigrationProblemName[]

export interface MigrationProblem extends Found {
  readonly name: MigrationProblemName
}

export const problemsOfMigration = (situation: Situation): readonly MigrationProblem[] =>
  situation.history.migration === noMigration || situation.judgement.service.isManaged ? [] : findProblems(situation)

const findProblems = memoize((situation: Situation): readonly MigrationProblem[] => {
  const problems = migrationProblemNames.flatMap((name) => {
    const found = migrationProblems[name].find(migrationOf(situation), situation)
    return found === undefined ? [] : [{ name, ...found }]
  })
  // Report `not_starting` only if no problem further up in the table explains why the migration does not start.
  return problems.filter(({ name }, index) => name !== 'not_starting' || index === 0)
})

/**
 * Whether `/migration` is left over from an earlier attempt: it says that the metadata has been copied, although a
 * broker is the controller.
 */
export function hasLeftover({ view, history }: Situation): boolean {
  const { migration, controller } = view.znodes?.value ?? {}
  const isOnZookeeper = controller?.id !== undefined && !isKraftActive(view, history.migration.brokers)
  return isOnZookeeper && migration?.state === 'present' && migration.offset >= 0
}

function isNotReady({ view }: Situation, id: number): boolean {
  const address = respondingAddresses(view.knownBrokers, view.liveness?.value).get(id) ?? ''
  return probeResponsesOf(view.liveness?.value).get(address)?.migration?.isReady === false
}

/**
 * Finds a controller epoch in ZooKeeper that is too low after a rollback. A KRaft controller stamps partition states
 * with its own epoch, and a ZooKeeper-mode controller aborts the election of a partition whose epoch is higher than its
 * own.
 */
function staleEpoch({ view, history }: Situation): Found | undefined {
  const { controller, controllerEpoch, migration } = view.znodes?.value ?? {}
  const { kraftEpoch, brokers, seenAt } = history.migration
  // Report nothing for a `/migration` znode that is left over from an old rollback, because every ISR change since then
  // has rewritten the partition's epoch.
  if (seenAt === undefined && migration?.state === 'present') return undefined
  if (kraftEpoch === undefined || controllerEpoch === undefined || controller?.id === undefined) return undefined
  const { epoch, isUnclaimed } = controllerEpoch
  if (isKraftActive(view, brokers) || (epoch >= kraftEpoch && !isUnclaimed)) return undefined
  return { actual: String(epoch), expected: String(kraftEpoch) }
}

function protocolMismatch({ brokers, controllers }: Migration, situation: Situation): Found | false {
  const { view } = situation
  const expected = controllers.find(
    ({ metadataVersion, isReady }) => isReady === true && metadataVersion !== undefined,
  )?.metadataVersion
  if (expected === undefined) return false
  const versionOf = (id: number): string | undefined =>
    view.configs?.value.brokers.get(id)?.values.get('inter.broker.protocol.version')
  // Kafka reads 3.9 and 3.9.1 as the newest version of that release.
  const differs = (version = expected): boolean =>
    version.includes('-IV') ? version !== expected : releaseIn(version) !== releaseIn(expected)
  const found = running(situation, brokers.migration).filter((id) => differs(versionOf(id)))
  return found.length > 0 && { brokers: found, actual: versionOf(found[0] ?? -1) ?? '', expected }
}

export const releaseIn = (version: string): string => /^\d+\.\d+/.exec(version.trim())?.[0] ?? version

/**
 * How long a migration may take to begin once all brokers are ready. The controller checks once a second whether all
 * brokers have registered, but it reads every topic first.
 */
const startsWithinMs = 120_000

function notStarting(
  { brokers, pendingBrokers, reachesControllers, readsZnodes }: Migration,
  situation: Situation,
): Found | false {
  const { view } = situation
  const described = view.quorum && newestDescription(descriptions(view.quorum.value))
  const apart = running(situation, brokers.migration).filter((id) =>
    described?.observers.every((observer) => observer.id !== id),
  )
  if (apart.length > 0 && isUnchangedFor(situation, settleMs)) return { brokers: apart }
  // Report this only if the exporter reads the znodes. Without them, a long copy of the metadata looks like a migration
  // that does not start.
  const isProvisioned = readsZnodes && (reachesControllers || view.znodes?.value.migration?.state === 'present')
  return pendingBrokers.length === 0 && isProvisioned && isUnchangedFor(situation, startsWithinMs) && {}
}
