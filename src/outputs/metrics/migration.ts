/** The families of a migration from ZooKeeper to KRaft. They have no series at other times. */
import { migrationOf, phases, type Migration } from '../../engine/questions/migration/phase.ts'
import { aggregation, gauge, scalarGauge, series, type Family, type Row } from './family.ts'

const during =
  (rowsOf: (migration: Migration) => readonly Row[]): Family['rows'] =>
  (state) => {
    const migration = migrationOf(state)
    return migration === undefined ? [] : rowsOf(migration)
  }

export const migrationFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_migration_phase',
    `1 for the phase of the migration to KRaft: ${Object.keys(phases).join(', ')}. ${aggregation.max}`,
    ['phase'],
    during(({ phase }) => (phase === undefined ? [] : [series({ phase }, 1)])),
  ),
  gauge(
    'kafka_ha_migration_pending_servers',
    `Brokers or controllers that have yet to restart in this phase of the migration. ${aggregation.max}`,
    ['kind'],
    during(({ pendingBrokers, pendingControllers, reachesControllers }) => [
      series({ kind: 'broker' }, pendingBrokers.length),
      ...(reachesControllers ? [series({ kind: 'controller' }, pendingControllers.length)] : []),
    ]),
  ),
  scalarGauge(
    'kafka_ha_migration_zookeeper_lag_records',
    `Records of the metadata log that have not reached ZooKeeper. About 10 are normal, because the two are read seconds apart. ${aggregation.min}`,
    (state) => migrationOf(state)?.zookeeperLag,
  ),
  scalarGauge(
    'kafka_ha_migration_rollback_possible',
    `1 while the cluster can return to ZooKeeper. ${aggregation.min}`,
    (state) => {
      const isPossible = migrationOf(state)?.isRollbackPossible
      return isPossible === undefined ? undefined : Number(isPossible)
    },
  ),
]
