/** Words where a migration to KRaft stands, and what comes next. Part of the public JSON. */
import { whySettingsAreUnread } from '../advice/controller-settings.ts'
import { controllersText } from '../advice/migration-steps.ts'
import { migrationFlag } from '../../model/facts/migration.ts'
import type { OptionName } from '../../model/text/option-names.ts'
import { brokers, records } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import { migrationOf, phases, type Migration, type MigrationPhase } from '../../engine/questions/migration/phase.ts'
import { problemsOfMigration, type MigrationProblemName } from '../../engine/questions/migration/problems.ts'
import { compareSettings } from '../../engine/questions/migration/settings.ts'

export interface MigrationStatus {
  readonly phase?: MigrationPhase | undefined
  readonly zkMigrationState?: (typeof phases)[MigrationPhase]
  readonly pendingBrokers: readonly number[]
  readonly pendingControllers: readonly string[]
  readonly zookeeperLag?: number | undefined
  readonly neededQuorums: readonly ('zookeeper' | 'kraft')[]
  readonly isRollbackPossible?: boolean | undefined
  readonly problems: readonly MigrationProblemName[]
  readonly text: string
  readonly next: string
  readonly notKnown: readonly string[]
}

const phaseTexts: Readonly<Record<MigrationPhase, string>> = {
  initial: 'Phase 1 of 5, initial: a broker is still the controller.',
  metadata_load:
    'Phase 2 of 5, metadata load: the KRaft controller is copying the metadata from ZooKeeper. Nothing fails over meanwhile.',
  hybrid: 'Phase 3 of 5, hybrid: a KRaft controller has taken over, and not all brokers are in KRaft mode.',
  dual_write: 'Phase 4 of 5, dual write: the brokers are in KRaft mode, and the migration is not finalized.',
  finalized: 'Phase 5 of 5, finalized: the controller no longer writes to ZooKeeper.',
  rollback: 'Rollback: a broker is the controller again.',
}

/** `isCalm` is false while the status has a fault, whose steps come first. */
export function migrationStatusOf(state: State, option: OptionName, isCalm: boolean): MigrationStatus | undefined {
  const migration = migrationOf(state)
  if (migration === undefined) return undefined
  const { phase, pendingBrokers, pendingControllers, zookeeperLag, neededQuorums, isRollbackPossible } = migration
  const needed = neededQuorums.map((kind) => (kind === 'kraft' ? 'the KRaft controllers' : 'ZooKeeper')).join(' and ')
  const sentences = [
    phase === undefined
      ? 'The brokers are in KRaft mode. It is not known whether the migration is finalized.'
      : phaseTexts[phase],
    zookeeperLag !== undefined &&
      `ZooKeeper is ${zookeeperLag === 0 ? 'up to date' : `about ${records(zookeeperLag)} behind`}.`,
    `Keep ${needed} running.`,
    phase !== 'rollback' &&
      (isRollbackPossible === undefined
        ? 'It is not known whether a rollback is safe.'
        : `A rollback is ${isRollbackPossible ? 'still' : 'no longer'} possible.`),
  ]
  return {
    phase,
    zkMigrationState: phase && phases[phase],
    pendingBrokers,
    pendingControllers,
    zookeeperLag,
    neededQuorums,
    isRollbackPossible,
    problems: problemsOfMigration(state).map(({ name }) => name),
    text: sentences.filter(Boolean).join(' '),
    next: isCalm ? nextText(migration) : 'Go on only when the status is OK again.',
    notKnown: notKnownTexts(migration, state, option),
  }
}

function nextText({
  phase,
  pendingBrokers,
  pendingControllers,
  isRollbackPossible,
  reachesControllers,
}: Migration): string {
  const restart = (servers: string, how: string): string =>
    `Restart ${servers} ${how}. Run may-stop before each restart.`
  if (phase === undefined) return "Read ZkMigrationState from the active controller's metrics."
  if (phase === 'rollback')
    return `Keep the KRaft controllers stopped. ${restart(brokers(pendingBrokers), `without ${migrationFlag} and the controller.* settings`)}`
  if (pendingBrokers.length > 0)
    return restart(
      brokers(pendingBrokers),
      phase === 'initial' ? `with ${migrationFlag}=true and the controller.* settings` : 'in KRaft mode',
    )
  if (phase === 'initial' && !reachesControllers)
    return 'The migration begins once the KRaft controllers run. To roll back, or before you format them anew, keep them stopped and restart the brokers without the migration settings.'
  if (phase === 'initial' || phase === 'metadata_load')
    return 'Wait until the KRaft controller has copied the metadata.'
  if (phase === 'finalized' && pendingControllers.length === 0)
    return 'Give the exporter the controllers instead of ZooKeeper. Then stop ZooKeeper, if nothing else uses it.'
  const finalize = restart(
    pendingControllers.length === 0 ? 'the controllers' : controllersText(pendingControllers),
    `without ${migrationFlag} and zookeeper.connect`,
  )
  return isRollbackPossible === false ? finalize : `Finalize only when you no longer need a rollback. ${finalize}`
}

function notKnownTexts(
  { phase, readsZnodes, reachesControllers, controllers }: Migration,
  state: State,
  option: OptionName,
): readonly string[] {
  if (phase === 'finalized') return []
  const why = state.sources.has('znodes')
    ? 'ZooKeeper cannot be read'
    : `Without ${option('zookeeper.server')}, ZooKeeper is not read`
  const wereReached = controllers.some(({ wasReady }) => wasReady !== undefined)
  const { unread, areBrokersRead } = compareSettings(state)
  const withholding = unread.filter(({ isReady }) => isReady !== undefined).map(({ name }) => name)
  const notChecked = "Not checked whether the brokers' settings, such as default.replication.factor, are also on"
  return [
    !readsZnodes && `${why}, so its controller epoch and leftovers of an earlier attempt are not known.`,
    !reachesControllers &&
      !wereReached &&
      phase !== 'rollback' &&
      `No KRaft controller responds to the exporter, so their settings are not known. If their listener has other TLS or SASL settings than the brokers', set ${option('controller-command-config')}.`,
    withholding.length > 0 && `${notChecked} ${controllersText(withholding)}. ${whySettingsAreUnread}`,
    withholding.length === 0 && !areBrokersRead && `${notChecked} the controllers: the broker configs cannot be read.`,
  ].filter((text) => text !== false)
}
