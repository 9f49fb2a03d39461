/** Finds the topic and broker configs that have changed between two reads. */
import {
  hiddenValue,
  throttledReplicasKeys,
  throttleRateKeys,
  type BrokerConfig,
  type Configs,
  type Settings,
} from '../../../model/facts/configs.ts'
import { truncate } from '../../../model/text/text.ts'
import type { Difference, Report } from './difference.ts'

export interface ConfigBaseline {
  readonly fact: Configs | undefined
  /** Each broker's last readable configs, however old, because a file is often edited while its broker is down. */
  readonly brokers: ReadonlyMap<number, BrokerConfig>
}

export const noConfigBaseline: ConfigBaseline = { fact: undefined, brokers: new Map() }

/** A value is cut to this length, because a list of throttled replicas can have any length. */
const maxValueLength = 200

/**
 * Each reassignment sets and removes these, and would so bury the other changes. The reassignment itself is recorded, and
 * a throttle that holds replicas back is reported as a fault.
 */
const throttleKeys: ReadonlySet<string> = new Set([
  ...Object.values(throttledReplicasKeys),
  ...Object.values(throttleRateKeys),
])

/**
 * Whether a config change cordons or uncordons a whole broker, which is recorded as its own kind of change. The cordon
 * of single directories is recorded as a config change.
 */
const isWholeCordon = (key: string, values: readonly (string | undefined)[]): boolean =>
  key === 'cordoned.log.dirs' && values.every((value = '') => value === '' || value === '*')

export function compareConfigs(
  before: ConfigBaseline,
  fact: Configs | undefined,
  isMember: (broker: number) => boolean,
  report: Report,
): ConfigBaseline {
  if (fact === undefined || fact === before.fact) return before
  for (const [name, config] of fact.topics) {
    const last = before.fact?.topics.get(name)
    if (last === undefined || last.settings === config.settings || last.topicId !== config.topicId) continue
    compareSettings(last.settings, config.settings, { subject: 'topic', name, from: last.observedAt }, report)
  }
  const brokers = new Map([...before.brokers].filter(([id]) => isMember(id)))
  for (const [id, config] of fact.brokers) {
    if (config.settings === undefined) continue
    const last = brokers.get(id)
    brokers.set(id, config)
    if (last === undefined || last.settings === config.settings) continue
    const about = { subject: 'broker', name: String(id), from: last.observedAt } as const
    compareSettings(last.settings, config.settings, about, report)
  }
  return { fact, brokers }
}

/**
 * Compares only the configs that are set on at least one side. So a new default of the brokers is one change, and not
 * one for each topic, and an upgrade's new configs and defaults are none.
 */
function compareSettings(
  last: Settings | undefined,
  now: Settings | undefined,
  { subject, name, from }: Pick<Difference, 'subject' | 'from'> & { readonly name: string },
  report: Report,
): void {
  if (last === undefined || now === undefined) return
  for (const key of new Set([...last.own.keys(), ...now.own.keys()])) {
    const [old, value] = [last, now].map(({ own, inherited }) => own.get(key) ?? inherited.get(key))
    if (throttleKeys.has(key) || isWholeCordon(key, [old, value])) continue
    // Of a hidden value, only whether it is set can be compared.
    const isHidden = old === hiddenValue || value === hiddenValue
    if (old === value || (isHidden && last.own.has(key) === now.own.has(key))) continue
    const item = { name, old: old && truncate(old, maxValueLength), new: value && truncate(value, maxValueLength) }
    report({ subject, kind: 'config', key: truncate(key, maxValueLength), from, item })
  }
}
