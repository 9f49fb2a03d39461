/** `check --migration`: reports whether a ZooKeeper cluster is ready to begin its migration to KRaft. */
import { deleteLeftover } from '../../answers/advice/migration-steps.ts'
import { brokers, truncate } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import { exitCodes } from '../../answers/status/exit-codes.ts'
import { migrationOf } from '../../engine/questions/migration/phase.ts'
import {
  readinessConditions,
  settingsCondition,
  type ReadinessConditionName,
  type ReadinessCondition,
} from '../../engine/questions/migration/readiness.ts'
import type { CheckedCondition, CheckResult } from './check-json.ts'
import { settingsAdvice, settingsToPaste } from './controller-settings.ts'

interface Row {
  readonly condition: string
  readonly otherwise: (brokers: string, state: State) => string
  readonly ifUnknown?: string
  readonly properties?: (state: State) => readonly string[]
}

const needsConfigs = 'The broker configs cannot be read.'
const needsDirs = 'The log directories cannot be read.'
const needsZnodes = 'ZooKeeper cannot be read: set --zookeeper.server to zookeeper.connect, with its chroot.'

const rows: Readonly<Record<ReadinessConditionName, Row>> = {
  brokers: {
    condition: 'every broker that has replicas is running',
    otherwise: (names) =>
      `Start ${names}, or reassign the replicas: the controllers wait for every broker in an assignment.`,
  },
  version: {
    condition: 'all brokers run the same release, 3.6 or newer',
    otherwise: (names) => `Upgrade ${names}, preferably to 3.9.`,
  },
  latest_version: {
    condition: 'the release is 3.9',
    otherwise: () => 'Kafka 3.9 is the last release that can migrate, and has the most fixes for it.',
  },
  known_bugs: {
    condition: 'the release has the fixes for ACLs and default quotas',
    otherwise: (names) =>
      `Check the patch release of ${names}, which Kafka does not report. Before 3.6.2, removing an ACL during the migration can disable others (CVE-2024-27309). Before 3.6.2 and in 3.7.0, default client quotas are migrated wrongly (KAFKA-16411). The manual of 3.6 calls the migration early access, and advises against it in production.`,
  },
  protocol_version: {
    condition: "inter.broker.protocol.version is the brokers' release",
    otherwise: (names) =>
      `Once the upgrade is complete, raise it on ${names} in a rolling restart of its own. That rules out a downgrade.`,
    ifUnknown: needsConfigs,
  },
  log_dirs: {
    condition: 'every log directory is online',
    otherwise: (names) => `Repair the offline directory of ${names}.`,
    ifUnknown: needsDirs,
  },
  jbod: {
    condition: 'each broker has one log directory',
    otherwise: (names) =>
      `Several (${names}) need Kafka 3.7, where they are early access, or newer. During the migration, the failure of one stops its broker.`,
    ifUnknown: needsDirs,
  },
  broker_ids: {
    condition: 'no broker id looks generated',
    otherwise: (names) =>
      `Check that broker.id is set to the current id on ${names}, with broker.id.generation.enable=false.`,
  },
  authorizer: {
    condition: 'no authorizer has to be replaced',
    otherwise: () =>
      'The controllers, and later the brokers in KRaft mode, need an authorizer for KRaft such as StandardAuthorizer, with all servers as super.users.',
    ifUnknown: needsConfigs,
  },
  leftovers: {
    condition: 'no earlier attempt has left /migration in ZooKeeper',
    otherwise: (_, state) => deleteLeftover(state),
    ifUnknown: needsZnodes,
  },
  deletions: {
    condition: 'no topic deletion is pending',
    otherwise: () => 'Let the deletions finish first.',
    ifUnknown: needsZnodes,
  },
  controller_settings: {
    condition: "the controllers have the brokers' settings",
    otherwise: (_, state) => settingsAdvice(state),
    ifUnknown: needsConfigs,
    properties: settingsToPaste,
  },
}

const labels = { met: 'Met:', advice: 'Advised:', unknown: 'Not known whether', blocked: 'Not met:' } as const

function worded({ name, state: is, brokers: ids }: ReadinessCondition, state: State): CheckedCondition {
  const { condition, otherwise, ifUnknown = '' } = rows[name]
  const advice = is === 'met' ? '' : is === 'unknown' ? ifUnknown : otherwise(brokers(ids), state)
  const properties = is === 'met' ? [] : (rows[name].properties?.(state) ?? [])
  return { name, state: is, text: `${labels[is]} ${condition}.`, advice, ...(properties.length > 0 && { properties }) }
}

/**
 * The headline for a cluster that is ready. It names as provisos the conditions that could not be checked and that can
 * cause damage.
 */
function readyText(conditions: readonly CheckedCondition[]): string {
  const provisos = [
    conditions.some(({ name, state }) => name === 'known_bugs' && state !== 'met') &&
      'the release has the fixes named below',
    conditions.some(({ properties }) => properties !== undefined) &&
      "the controllers have the brokers' settings listed below",
  ].filter(Boolean)
  return `Ready to begin the migration to KRaft${provisos.length === 0 ? '' : `, provided that ${provisos.join(', and that ')}`}.`
}

/**
 * Replaces the result's headline with the readiness for the migration, unless the cluster has a fault. --fail-on does
 * not apply, because a script runs this check before a step that is hard to undo.
 */
export function withReadiness(result: CheckResult, state: State): CheckResult {
  const headed = (level: CheckResult['level'], summary: string, advice = ''): CheckResult => ({
    ...result,
    level,
    summary,
    advice,
    brief: undefined,
    exitCode: exitCodes[level],
  })
  const fault = result.findings.find(({ severity }) => severity !== 'note')
  const withFault = fault && { ...result, exitCode: exitCodes[result.level] }
  const { mode, service } = state.judgement
  const migration = migrationOf(state)
  if (migration !== undefined && migration.phase !== 'initial')
    return {
      ...(withFault ?? headed('warning', 'Not ready to begin: a migration or its rollback is in progress.')),
      ...(migration.phase !== 'rollback' && { migrationConditions: [worded(settingsCondition(state), state)] }),
    }
  if (mode === 'kraft')
    return withFault ?? headed('warning', 'Nothing to begin: the brokers are already in KRaft mode.')
  if (mode === undefined || service.isManaged)
    return withFault ?? headed('unknown', 'Not known: this service manages its own metadata.')
  const conditions = readinessConditions(state).map((condition) => worded(condition, state))
  const blocked = conditions.find(({ state: is }) => is === 'blocked')
  const unknown = conditions.find(({ state: is }) => is === 'unknown')
  const verdict =
    withFault ??
    (blocked && headed('warning', `Not ready to migrate to KRaft. ${blocked.text}`)) ??
    (unknown && headed('unknown', 'Not known whether the cluster is ready to migrate to KRaft.', unknown.advice)) ??
    headed(
      'ok',
      readyText(conditions),
      `Format the controllers with the cluster id ${truncate(state.judgement.clusterId ?? 'of the brokers')}.`,
    )
  return { ...verdict, migrationConditions: conditions }
}
