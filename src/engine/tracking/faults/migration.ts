/** The problems of a migration, for the table of faults. */
import type { Detection, FaultSubject } from './fault.ts'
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

export const withImpact =
  (impact: Row['impact']) =>
  (situation: Situation): readonly Detection<MigrationProblem>[] =>
    problemsOfMigration(situation)
      .filter(({ name }) => migrationProblems[name].impact === impact)
      .map((detail) => ({ holds: true, subject: { problem: detail.name }, brokers: detail.brokers ?? [], detail }))

/** It is harmless until controllers start again, and older manuals of Kafka leave it behind. */
export function idleLeftover(situation: Situation): readonly Detection[] {
  const isIdle = hasLeftover(situation) && !problemsOfMigration(situation).some(({ name }) => name === 'leftover_znode')
  return isIdle ? [{ holds: true, detail: undefined }] : []
}

/** A rolling restart of the brokers must not keep the alerts of these problems firing. */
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
