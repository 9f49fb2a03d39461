/** The sentences of may-stop during a migration to KRaft. */
import type { MigrationObstacle } from '../../engine/questions/what-if/objections.ts'
import { migrationClause, migrationLines } from '../advice/migration-steps.ts'
import { textOf } from '../../wording/sentences.ts'
import { migrationFlag } from '../../model/facts/migration.ts'
import type { Stop } from '../../model/records/turns.ts'
import { migrationOf } from '../../engine/questions/migration/phase.ts'
import { hasLeftover, migrationProblems, type MigrationProblemName } from '../../engine/questions/migration/problems.ts'
import type { Situation } from '../../engine/situation.ts'

const isProblem = (obstacle: MigrationObstacle): obstacle is MigrationProblemName => obstacle in migrationProblems

export function obstacleText(
  obstacle: MigrationObstacle,
  situation: Situation,
): { readonly text: string; readonly todo?: string } {
  if (isProblem(obstacle))
    return { text: migrationClause(obstacle, situation), todo: textOf(migrationLines(obstacle, situation)) }
  const orCheck = situation.sources?.has('znodes') === true ? 'Check' : 'Set --zookeeper.server, or check'
  switch (obstacle) {
    case 'loading':
      return { text: 'the KRaft controller is copying the metadata, and nothing fails over meanwhile' }
    case 'znode':
      return {
        text: 'this restart can begin the migration, and a leftover /migration in ZooKeeper would then delete every topic',
        todo: `${orCheck} that kraft_metadata_offset in /migration is -1.`,
      }
    case 'epoch':
      return {
        text: "after a rollback, the controller aborts leader elections if its epoch is below the KRaft controllers' last one",
        todo: `${orCheck} that /controller_epoch is at least the controller_epoch in the partitions' state znodes.`,
      }
    case 'flags':
      return {
        text: 'nothing shows that the KRaft controller still notifies the brokers in ZooKeeper mode',
        todo: `${orCheck} that every controller has ${migrationFlag}=true.`,
      }
    case 'zookeeper':
      return {
        text: 'a controller in migration mode needs ZooKeeper to start, and nothing shows that ZooKeeper works',
        todo: `${orCheck} that ZooKeeper has its quorum.`,
      }
    case 'finalization':
      return { text: 'the exporter has not seen yet whether the KRaft controller still writes to ZooKeeper' }
  }
}

/**
 * Cautions to add to a yes during a migration: the stop is safe, but the config with which the server starts again may
 * not be.
 */
export function restartCautions(situation: Situation, { brokers, controllers }: Stop): readonly string[] {
  if (brokers.size > 0 && hasLeftover(situation))
    return ['Do not enable the migration to KRaft before the leftover /migration is deleted from ZooKeeper.']
  const migration = migrationOf(situation)
  if (migration === undefined || controllers.size === 0) return []
  const { phase = 'dual_write', pendingBrokers } = migration
  if (phase !== 'hybrid' && phase !== 'dual_write') return []
  if (pendingBrokers.length > 0)
    return [
      `Keep ${migrationFlag}=true: a controller that leads without it finalizes the migration, which ends the possibility of a rollback and cuts off the brokers in ZooKeeper mode.`,
    ]
  return [
    `This restart can end the possibility of a rollback: the migration is finalized as soon as a controller without ${migrationFlag} leads.`,
  ]
}
