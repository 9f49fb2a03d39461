/** The problems of a migration, for the table of faults. */
import type { Detection } from './fault.ts'
import type { Situation } from '../../situation.ts'
import { noMigration } from '../../subjects/migration/memory.ts'
import { migrationOf } from '../../questions/migration/phase.ts'
import {
  hasLeftover,
  migrationProblems,
  problemsOfMigration,
  type MigrationProblem,
  type Row,
} from '../../questions/migration/problems.ts'
import { compareSettings } from '../../questions/migration/settings.ts'
import type { FaultSubject } from '../../records/faults.ts'

export const withImpact =
  (impact: Row['impact']) =>
  (situation: Situation): readonly Detection<MigrationProblem>[] =>
    problemsOfMigration(situation)
      .filter(({ name }) => migrationProblems[name].impact === impact)
      .map((detail) => ({ holds: true, subject: { problem: detail.name }, brokers: detail.brokers ?? [], detail }))

/**
 * A leftover `/migration` znode while no migration is being enabled. It is harmless until controllers start again, and
 * the procedure in older Kafka manuals leaves it behind.
 */
export function idleLeftover(situation: Situation): readonly Detection[] {
  const isIdle = hasLeftover(situation) && !problemsOfMigration(situation).some(({ name }) => name === 'leftover_znode')
  return isIdle ? [{ holds: true, detail: undefined }] : []
}

/**
 * The problems that can be checked while a broker is down, so that a rolling restart does not keep their alerts firing.
 */
const independentOfBrokers = [
  'stale_controller_epoch',
  'leftover_znode',
  'wrong_cluster_id',
  'controller_not_ready',
  'zookeeper_lost',
]

/** Whether the facts that would show a problem are fresh. */
export function isMigrationChecked(situation: Situation, { problem }: FaultSubject): boolean {
  const { view, history, judgement, sources } = situation
  const needsBrokers = history.migration !== noMigration && !independentOfBrokers.includes(problem ?? '')
  if (!judgement.hasMetadata || (needsBrokers && [...judgement.brokers.values()].some(({ state }) => state !== 'up')))
    return false
  const migration = migrationOf(situation)
  const needsZnodes = migration?.neededQuorums.includes('zookeeper') ?? judgement.mode === 'zookeeper'
  if (needsZnodes && sources?.has('znodes') === true && view.znodes === undefined) return false
  if (problem === 'controllers_lost')
    return view.reassignments !== undefined && sources?.get('reassignments')?.up === true
  if (problem === 'controller_settings' && migration !== undefined && migration.phase !== 'rollback')
    return compareSettings(situation).isComplete
  const isOfControllers = ['wrong_cluster_id', 'controller_not_ready', 'protocol_mismatch'].includes(problem ?? '')
  return !isOfControllers || migration === undefined || migration.phase === 'rollback' || migration.reachesControllers
}
