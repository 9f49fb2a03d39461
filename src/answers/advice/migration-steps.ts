/** The sentences and the step for each problem of a migration to KRaft. */
import { migrationFlag } from '../../model/facts/migration.ts'
import { brokers, capitalize, fullList, list, truncate } from '../../model/text/text.ts'
import { migrationOf } from '../../engine/questions/migration/phase.ts'
import {
  migrationProblemNames,
  problemsOfMigration,
  type MigrationProblem,
  type MigrationProblemName,
} from '../../engine/questions/migration/problems.ts'
import { compareSettings } from '../../engine/questions/migration/settings.ts'
import type { Situation } from '../../engine/situation.ts'
import { settingEffects, settingText } from './controller-settings.ts'
import { caution, code, withCommand, type Caution, type AdviceLine } from '../../wording/sentences.ts'
import type { Words } from '../../wording/step-words.ts'
import { saslHint, zookeeperShell } from './zookeeper-shell.ts'
import { quorumServers } from '../../engine/questions/servers/quorum-servers.ts'
import type { Action, Step } from '../../wording/step.ts'

interface Phrases {
  readonly situation: Situation
  /** The servers that the problem is about. */
  readonly names: string
  /** ", one at a time", or empty for a single server. */
  readonly inTurn: string
  readonly actual: string
  readonly expected: string
}

interface Row {
  readonly action: Action
  readonly kind: Step['kind']
  /** A fixed explanation for a dashboard, which knows only the name of the problem. */
  readonly why: string
  /** The problem, as a clause. */
  readonly clause: (phrases: Phrases) => string
  /** The instruction, then its details. */
  readonly lines: (phrases: Phrases) => readonly [AdviceLine, ...AdviceLine[]]
  readonly cautions?: readonly Caution[]
}

const noBrokerRestart = caution('stop', 'Do not restart brokers until this is fixed.', 'brokers_until_fixed')
const noRestart = caution('stop', 'Do not restart any broker or controller.', 'all_servers')

/**
 * Says how to start newly formatted controllers. The brokers must drop the migration flag first. A broker with the flag
 * follows the controllers' metadata log, and exits if a new log replaces the old one.
 */
function formatLines(situation: Situation, options = ''): readonly string[] {
  const flagged = migrationOf(situation)?.brokers.migration ?? []
  if (flagged.length === 0)
    return [`Start the controllers again only newly formatted${options}, and while no broker has ${migrationFlag}.`]
  return [
    `Restart ${brokers(flagged)} without ${migrationFlag}${flagged.length > 1 ? ', one at a time' : ''}.`,
    `Only then start the controllers, newly formatted${options}: a broker with the flag would exit.`,
  ]
}

const rows: Readonly<Record<MigrationProblemName, Row>> = {
  two_controllers: {
    action: 'check_settings',
    kind: 'controller',
    why: 'A broker is the controller in ZooKeeper, while other brokers are in KRaft mode.',
    clause: ({ actual }) =>
      `broker ${actual} is the controller in ZooKeeper, but the brokers in KRaft mode do not obey it`,
    lines: () => [
      'Check whether /controller was deleted before all brokers were back in ZooKeeper mode.',
      'Then follow the runbook.',
    ],
    cautions: [noRestart],
  },
  metadata_not_copied: {
    action: 'repair',
    kind: 'zookeeper',
    why: 'The KRaft controller has taken over without copying the metadata.',
    clause: () => 'the KRaft controller has taken over with a leftover /migration, and ZooKeeper has lost topics',
    lines: () => [
      "Copy ZooKeeper's dataDir and dataLogDir now, because its older snapshots still have the topics.",
      'Then follow the runbook.',
    ],
    cautions: [
      caution(
        'stop',
        'Do not restart any broker: only the running brokers still know the topics.',
        'brokers_without_metadata',
      ),
    ],
  },
  finalized_early: {
    action: 'restart',
    kind: 'broker',
    why: 'After the migration is finalized, brokers in ZooKeeper mode learn of no new leader.',
    clause: ({ names }) =>
      `the migration was finalized with ${names} still in ZooKeeper mode, where no leader change arrives any more`,
    lines: ({ names, inTurn }) => [
      `Restart ${names} in KRaft mode${inTurn}.`,
      'Partitions can be unavailable until all brokers are back in KRaft mode.',
    ],
    cautions: [caution('stop', 'Do not stop a broker that is in KRaft mode, and do not roll back.')],
  },
  broker_not_ready: {
    action: 'restart',
    kind: 'broker',
    why: 'A KRaft controller manages only brokers that have registered with it.',
    clause: ({ names }) => `a KRaft controller holds /controller, but the migration is not enabled on ${names}`,
    lines: ({ names, inTurn }) => [
      `Restart ${names} with ${migrationFlag}=true and the controller.* settings${inTurn}.`,
      'In a rollback, the flag stays until a broker is the controller again.',
    ],
  },
  controllers_lost: {
    action: 'start',
    kind: 'controller',
    why: 'Once the metadata is copied, only the KRaft controllers elect leaders.',
    clause: () => 'the KRaft controllers respond neither to brokers nor to the exporter, so nothing fails over',
    lines: ({ situation }) => ['Start the KRaft controllers, or fix the network to them.', ...rollbackLines(situation)],
    cautions: [noBrokerRestart],
  },
  stale_controller_epoch: {
    action: 'repair',
    kind: 'zookeeper',
    why: 'The controller aborts elections for partitions that a higher epoch has written.',
    clause: ({ expected }) =>
      `after the rollback, the controller's epoch has not reached the KRaft controllers' last one (${expected}), so it aborts leader elections`,
    lines: ({ situation, actual, expected }) => {
      const election = zookeeperShell(situation, 'delete /controller')
      if (Number(actual) >= Number(expected))
        return [withCommand('Force the election of a controller with', election, `${saslHint(situation)}.`)]
      return [
        withCommand(
          'Raise the epoch with',
          zookeeperShell(situation, `set /controller_epoch ${expected}`),
          `${saslHint(situation)}.`,
        ),
        withCommand('Then force the election of a controller with', election, `${saslHint(situation)}.`),
      ]
    },
    cautions: [noBrokerRestart],
  },
  leftover_znode: {
    action: 'repair',
    kind: 'zookeeper',
    why: 'With a leftover /migration, the controllers skip the copy and delete all topics from ZooKeeper.',
    clause: () =>
      '/migration is left from an earlier attempt, so new KRaft controllers would skip the copy and delete every topic from ZooKeeper',
    lines: ({ situation }) => [
      withCommand(
        'Stop all KRaft controllers, then delete the znode with',
        zookeeperShell(situation, 'delete /migration'),
        `${saslHint(situation)}.`,
      ),
      ...formatLines(situation),
    ],
    cautions: [caution('change', 'Do not enable the migration on another broker until /migration is deleted.')],
  },
  zookeeper_lost: {
    action: 'start',
    kind: 'zookeeper',
    why: 'Until the migration is finalized, controllers need ZooKeeper to start.',
    clause: () => 'ZooKeeper has no quorum, but the migration is not finalized, so a controller that restarts exits',
    lines: () => ['Start ZooKeeper, which is needed until the migration is finalized.'],
    cautions: [caution('stop', 'Do not restart a controller or roll back until ZooKeeper has caught up.')],
  },
  zookeeper_not_written: {
    action: 'check_settings',
    kind: 'controller',
    why: "The controller's changes do not reach ZooKeeper.",
    clause: () =>
      'the KRaft controller has stopped writing to ZooKeeper, so ZooKeeper and any brokers in ZooKeeper mode miss its changes',
    lines: () => [
      "Look for KRaftMigrationDriver in the active controller's log.",
      'It may be cut off from ZooKeeper, be denied by its ACLs, or have finalized the migration.',
    ],
    cautions: [caution('change', 'Do not roll back while ZooKeeper is behind.')],
  },
  wrong_cluster_id: {
    action: 'repair',
    kind: 'controller',
    why: 'Brokers cannot register with controllers that have another cluster id.',
    clause: ({ names, actual }) => `the migration cannot begin, because of the cluster id ${actual} on ${names}`,
    lines: ({ names, expected }) => [
      `Check that no other cluster uses ${names}.`,
      `If none does, stop only these, empty their metadata directories, and format them with the cluster id ${expected}. Otherwise correct the address.`,
    ],
    cautions: [caution('change', "Do not change a broker's meta.properties.")],
  },
  controller_not_ready: {
    action: 'check_settings',
    kind: 'controller',
    why: 'Every controller needs the migration enabled until all brokers are in KRaft mode.',
    clause: ({ names, situation }) =>
      `the migration is not enabled on ${names}, so ${migrationOf(situation)?.phase === 'initial' ? 'it cannot begin' : 'the next election can finalize it too early'}`,
    lines: ({ names, inTurn, situation }) => [
      `Restart ${names} with ${migrationFlag}=true and zookeeper.connect${inTurn}.`,
      ...(migrationOf(situation)?.phase === 'initial'
        ? [
            'A quorum that first started without the flag cannot migrate: if it serves no other cluster, stop all its controllers.',
            ...formatLines(situation),
          ]
        : []),
    ],
  },
  znode_unusable: {
    action: 'check_settings',
    kind: 'controller',
    why: 'The controllers keep their progress in /migration.',
    clause: ({ actual }) =>
      `the controllers cannot begin the migration, because /migration in ZooKeeper is ${actual === 'malformed' ? actual : 'missing'}`,
    lines: ({ actual, situation }) =>
      actual === 'malformed'
        ? [
            withCommand(
              'Stop all KRaft controllers, delete the znode with',
              zookeeperShell(situation, 'delete /migration'),
              `${saslHint(situation)}, and start them.`,
            ),
          ]
        : [
            "Check that the controllers' zookeeper.connect equals the brokers', with its chroot.",
            'Then restart all controllers, which creates the znode.',
          ],
  },
  protocol_mismatch: {
    action: 'check_settings',
    kind: 'broker',
    why: "A broker registers only if its inter.broker.protocol.version equals the controllers' metadata.version.",
    clause: ({ names, actual, expected }) =>
      `${names} cannot register with the controllers, because inter.broker.protocol.version is ${actual} and their metadata.version is ${expected}`,
    lines: ({ names, inTurn, expected, actual, situation }) => {
      const isLower = actual < expected
      return isLower
        ? [
            `If all brokers run that release, restart ${names} with inter.broker.protocol.version=${expected}${inTurn}.`,
            'That rules out a downgrade of Kafka.',
          ]
        : [
            `Compare inter.broker.protocol.version on all brokers.`,
            ...(migrationOf(situation)?.phase === 'initial'
              ? [
                  `If all have ${actual}, stop all KRaft controllers.`,
                  ...formatLines(situation, ` with --release-version ${actual}`),
                ]
              : []),
          ]
    },
  },
  not_starting: {
    action: 'check_settings',
    kind: 'controller',
    why: 'The migration begins once every broker has registered with the controllers.',
    clause: ({ names }) =>
      names === ''
        ? 'the migration is enabled on all brokers, but has not begun'
        : `the KRaft controllers get no fetches from ${names}, so the migration cannot begin`,
    lines: () => [
      'Look for "waiting for" in the active controller\'s log, and for failed registrations in the brokers\' logs.',
      "The likely causes are the cluster id, the controller listener's security, and ACLs.",
    ],
  },
  controller_settings: {
    action: 'check_settings',
    kind: 'controller',
    why: "A KRaft controller applies its own settings, and the migration does not copy the brokers'.",
    clause: ({ names, situation }) => {
      const effects = compareSettings(situation).harmful.map(({ key }) => settingEffects[key])
      return `the brokers' settings are missing on ${names}: while such a controller is active, it ${fullList(effects)}`
    },
    lines: ({ names, inTurn, situation }) => {
      const { harmful } = compareSettings(situation)
      const lacks = (wanted: string): boolean => harmful.some(({ key }) => key === wanted)
      const hasTakenOver = migrationOf(situation)?.phase !== 'initial'
      return [
        `Add ${fullList(harmful.map(settingText))} to the config of ${names}.`,
        ...(lacks('authorizer.class.name')
          ? ['With the authorizer, list all brokers and controllers in super.users.']
          : []),
        `Then run may-stop, and restart ${names}${inTurn}.`,
        ...(hasTakenOver && lacks('default.replication.factor')
          ? ['Check the replication factor of the topics that were created during the migration.']
          : []),
        `The command ${code('check --migration')} lists all settings that the controllers need.`,
      ]
    },
  },
}

/**
 * What to do if the controllers are down on purpose. The first step of a rollback stops them, which looks like a
 * failure.
 */
export function rollbackLines(situation: Situation): readonly AdviceLine[] {
  const { phase, brokers: modes, controllers = [] } = migrationOf(situation) ?? {}
  const areAllOnZookeeper = modes?.kraft.length === 0 && modes.unknown.length === 0
  if (phase !== 'hybrid' || !areAllOnZookeeper || controllers.some(({ wasReady }) => wasReady === false)) return []
  if (problemsOfMigration(situation).some(({ name }) => name === 'metadata_not_copied')) return []
  return [
    withCommand(
      'If you are rolling the migration back instead, keep all controllers stopped, and let a broker take over with',
      zookeeperShell(situation, 'delete /controller'),
      `${saslHint(situation)}.`,
    ),
  ]
}

export function deleteLeftover(situation: Situation): string {
  return `While no KRaft controller runs, delete the znode with ${code(zookeeperShell(situation, 'delete /migration'))}${saslHint(situation)}. ${formatLines(situation).join(' ')}`
}

export const controllersText = (names: readonly string[]): string =>
  `controller${names.length === 1 ? '' : 's'} ${list(names)}`

function phrasesOf(name: MigrationProblemName, situation: Situation): Phrases {
  const {
    brokers: ids = [],
    controllers = [],
    actual = '',
    expected = '',
  } = problemsOfMigration(situation).find((each) => each.name === name) ?? {}
  const names = ids.length > 0 ? brokers(ids) : controllers.length > 0 ? controllersText(controllers) : ''
  const inTurn = ids.length + controllers.length > 1 ? ', one at a time' : ''
  return { situation, names, inTurn, actual: truncate(actual, 40), expected: truncate(expected, 40) }
}

export const migrationClause = (name: MigrationProblemName, situation: Situation): string =>
  rows[name].clause(phrasesOf(name, situation))
export const migrationSentence = (name: MigrationProblemName, situation: Situation): string =>
  `${capitalize(migrationClause(name, situation))}.`
export const migrationLines = (name: MigrationProblemName, situation: Situation) =>
  rows[name].lines(phrasesOf(name, situation))

export function migrationStep(
  { name, brokers: ids = [], controllers = [] }: MigrationProblem,
  situation: Situation,
): Step {
  const { action, kind } = rows[name]
  const named = kind === 'broker' ? ids.map(String) : controllers
  const ofQuorum =
    kind === 'zookeeper'
      ? quorumServers(situation, kind).map(({ id }) => id)
      : (migrationOf(situation)?.controllers.map((each) => each.name) ?? [])
  const targets = (named.length > 0 ? named : ofQuorum).map((id) => ({
    id,
    name: kind === 'controller' ? `controller ${id}` : id,
  }))
  return { action, kind, targets, needed: targets.length, reason: name }
}

export const migrationReasons = Object.fromEntries(
  migrationProblemNames.map((name) => {
    const words: Words = (_, situation) => {
      // The repairs delete znodes and format disks, so they are worded only from facts that show the problem.
      const isShown = problemsOfMigration(situation).some((problem) => problem.name === name)
      const [instruction, ...details] = isShown
        ? migrationLines(name, situation)
        : (['Check the state of the migration.'] as const)
      return { instruction, details, cautions: rows[name].cautions ?? [] }
    }
    return [name, { why: rows[name].why, words }]
  }),
) as Readonly<Record<MigrationProblemName, { readonly why: string; readonly words: Words }>>
