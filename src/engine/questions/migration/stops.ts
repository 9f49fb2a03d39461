/**
 * Checks a premise of may-stop (a requirement for the answer yes): the stop must do no harm to a migration. An
 * objection is a reason why the premise fails. The config with which a broker will restart is unknown, so each phase
 * assumes the next step in Kafka's manual.
 */
import { quorumProofs } from '../quorum/proof.ts'
import type { PremiseResult, Objection, StopQuestion, MigrationObstacle } from '../what-if/objections.ts'
import { frozenAfterMs } from '../../subjects/migration/memory.ts'
import { notifiesBrokers } from './notifications.ts'
import { migrationOf, type Migration } from './phase.ts'
import { hasLeftover, migrationProblems, problemsOfMigration, type MigrationProblem, type Row } from './problems.ts'
import { canHarm, compareSettings } from './settings.ts'

const refused = (migration: MigrationObstacle): Objection => ({ cause: 'migration', migration })
const unchecked = (migration: MigrationObstacle): Objection => ({ cause: 'migration_unchecked', migration })

/** Checks that the stop does no harm to a migration. undefined without a migration. */
export function keepsMigrationSafe(question: StopQuestion): PremiseResult | undefined {
  const migration = migrationOf(question.situation)
  const problems = problemsOfMigration(question.situation)
  const isAnyRepair = problems.some((problem) => isRepair(problem, question))
  // If this stop repairs one problem, other `stuck` problems do not block it, so that one repair never waits for
  // another.
  const blocking = problems.filter(
    (problem) => forbids(problem, question) && !(isAnyRepair && migrationProblems[problem.name].impact === 'stuck'),
  )
  const objections =
    blocking.length > 0
      ? blocking.map(({ name }) => (migrationProblems[name].impact === 'unsafe' ? refused(name) : unchecked(name)))
      : byPhase(migration, problems, question)
  if (migration === undefined) return objections.length === 0 ? undefined : { objections }
  return beginsUncompared(migration, question)
    ? { objections, assumption: 'controller_settings_unread' }
    : { objections }
}

/** Whether this restart begins the migration, while a controller may lack a setting that protects data. */
function beginsUncompared(
  { phase, brokers: { zookeeper } }: Migration,
  { situation, running, held }: StopQuestion,
): boolean {
  if (phase !== 'initial' || !zookeeper.some((id) => running.has(id))) return false
  if (!zookeeper.every((id) => running.has(id) || held.brokers.has(id))) return false
  const { isComplete, needed } = compareSettings(situation)
  return !isComplete && needed.some(({ key }) => canHarm(key))
}

function isRepair(
  { brokers = [], controllers = [] }: MigrationProblem,
  { running, stop, situation }: StopQuestion,
): boolean {
  if (stop.controllers.size === 0) return running.size === 1 && brokers.some((id) => running.has(id))
  const named = migrationOf(situation)?.controllers.filter(({ name }) => controllers.includes(name)) ?? []
  return (
    running.size === 0 &&
    [...stop.controllers].every((stopping) =>
      named.some(({ name, address }) => stopping === name || stopping === address),
    )
  )
}

function forbids(problem: MigrationProblem, question: StopQuestion): boolean {
  const row: Row = migrationProblems[problem.name]
  const stopping = { brokers: question.running, controllers: question.stop.controllers }
  return row.forbids.some((kind) => stopping[kind].size > 0) && !isRepair(problem, question)
}

function byPhase(
  migration: Migration | undefined,
  problems: readonly MigrationProblem[],
  question: StopQuestion,
): readonly Objection[] {
  const { running, stop } = question
  if (migration?.phase === 'metadata_load') return [refused('loading')]
  return [
    migration && running.size > 0 ? ofBrokers(migration, question) : undefined,
    migration && stop.controllers.size > 0 ? ofControllers(migration, problems, question) : undefined,
    stop.zookeepers.size > 0 && migration?.phase === undefined ? ofZookeeper(question) : undefined,
  ].filter((objection) => objection !== undefined)
}

function ofBrokers(migration: Migration, { situation, running, held, takenAt }: StopQuestion): Objection | undefined {
  const { phase, brokers, readsZnodes, reachesControllers, isWriting, controllers } = migration
  const { view, history } = situation
  // Restarting a ZooKeeper-mode broker after finalization has its own cause, which may-stop lists as the cost of the
  // restart that the next steps recommend.
  if (phase === 'finalized' && [...brokers.migration, ...brokers.zookeeper].some((id) => running.has(id)))
    return { cause: 'migration_repair' }
  if (phase === 'hybrid') {
    // The controller notifies brokers in ZooKeeper mode only after it has written to ZooKeeper.
    if (isWriting === false) return unchecked('zookeeper_not_written')
    return brokers.migration.length === 0 || notifiesBrokers(migration, situation, takenAt)
      ? undefined
      : unchecked('flags')
  }
  if (phase !== 'initial' && phase !== 'rollback') return undefined
  const goesForward = brokers.zookeeper.some((id) => running.has(id))
  if (goesForward && hasLeftover(situation)) return refused('leftover_znode')
  const znode = view.znodes?.value.migration
  // Apply the rollback's check also if no controller is reachable: without its history, the exporter cannot distinguish
  // a rollback from controllers that it does not reach.
  if (phase === 'rollback' || (!goesForward && !reachesControllers && znode?.state !== 'present')) {
    const isKnown = view.znodes?.value.controllerEpoch !== undefined && (history.migration.kraftEpoch ?? -1) >= 0
    return isKnown ? undefined : unchecked('epoch')
  }
  // The remaining checks apply only to the restart of the last ZooKeeper-mode broker, because the migration begins by
  // itself once that broker has registered.
  if (!brokers.zookeeper.every((id) => running.has(id) || held.brokers.has(id))) return undefined
  if (goesForward && compareSettings(situation).harmful.length > 0) return unchecked('controller_settings')
  if (!readsZnodes) return unchecked('znode')
  return goesForward && znode?.state === 'absent' && controllers.some(({ isReady }) => isReady)
    ? unchecked('znode_unusable')
    : undefined
}

function ofControllers(
  migration: Migration,
  problems: readonly MigrationProblem[],
  question: StopQuestion,
): Objection | undefined {
  const { phase, controllers } = migration
  const { situation, stop } = question
  const isAvailable = situation.judgement.quorums.get('zookeeper')?.available
  if (phase === undefined && isAvailable !== true && migration.isWriting !== false) return unchecked('zookeeper')
  if (phase !== 'hybrid' && phase !== 'dual_write') return undefined
  // An election can make the controller without the flag the leader, which finalizes the migration.
  const unready = problems.find(({ name }) => name === 'controller_not_ready')
  if (unready !== undefined) return isRepair(unready, question) ? undefined : refused(unready.name)
  const hasNoFlag = (stopping: string): boolean =>
    controllers.some(({ name, address, isReady }) => isReady === false && [name, address].includes(stopping))
  if ([...stop.controllers].every(hasNoFlag)) return undefined
  const isProven = quorumProofs(situation).some(({ kind, state }) => kind === 'zookeeper' && state === 'proven')
  if (isAvailable === false) return refused('zookeeper_lost')
  return isAvailable === true || isProven ? undefined : unchecked('zookeeper')
}

/**
 * Objects to stopping a ZooKeeper server while it is unknown whether the migration is finalized. Right after its start,
 * the exporter has not yet seen whether the controller still writes to ZooKeeper.
 */
function ofZookeeper({ situation: { view, history } }: StopQuestion): Objection | undefined {
  const { stage, written } = history.migration
  const isOpen =
    stage === 'taken_over' && view.znodes !== undefined && (written?.unchangedMs ?? Infinity) < frozenAfterMs
  return isOpen ? unchecked('finalization') : undefined
}
