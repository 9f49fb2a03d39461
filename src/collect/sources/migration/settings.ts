/** Reads the settings that KRaft controllers take over from the brokers. Controllers describe theirs from Kafka 3.7 on (KIP-919). */
import type { Connection } from '../../kafka/connection.ts'
import { describeConfigsCall, type DescribedResource } from '../../kafka/describe-configs.ts'
import { repeatPauseMs } from '../../kafka/gate/schedule.ts'
import { currentConfigsMs } from '../../../model/facts/configs.ts'
import {
  controllerDefaults,
  hiddenValue,
  settingKeys,
  type ControllerSettings,
  type SettingKey,
} from '../../../model/facts/controller-settings.ts'
import type { Clock } from '../../../model/time/instant.ts'
import type { QuorumAnswer } from '../../../model/facts/kraft.ts'
import type { ControllerView } from '../controller-probe.ts'
import type { ListedControllers } from './controllers.ts'

const secrets: readonly SettingKey[] = [
  'delegation.token.secret.key',
  'delegation.token.master.key',
  'password.encoder.secret',
]
/**
 * The values that may be shown: numbers, booleans, class names and ciphers. Any other value is hidden, because users
 * paste these values into a config file.
 */
const plainValue = /^[\w.$/-]{0,200}$/
const maxVoters = 15

export function settingsIn(resource: DescribedResource): ControllerSettings {
  const settings = new Map<SettingKey, string>()
  for (const key of settingKeys) {
    const value = resource.clusterDefaultKeys.has(key) ? undefined : valueIn(resource, key)
    if (value !== undefined) settings.set(key, value)
  }
  return settings
}

function valueIn({ values, sensitiveKeys, staticBrokerKeys }: DescribedResource, key: SettingKey): string | undefined {
  // Kafka lists a password as sensitive even if it is not set.
  if (sensitiveKeys.has(key) || secrets.includes(key)) return staticBrokerKeys.has(key) ? hiddenValue : ''
  const value = values.get(key)
  if (value === undefined) return controllerDefaults[key] === '' ? '' : undefined
  return plainValue.test(value) ? value : hiddenValue
}

interface Reading {
  readonly settings: ControllerSettings | 'unreadable'
  readonly at: number
}

/**
 * Reads each controller's settings on the connection of its probe. They are cached for that connection, so no value
 * outlives a restart of the controller.
 */
export class SettingsOfControllers {
  readonly #clock: Clock
  readonly #readings = new WeakMap<Connection, Reading>()
  /**
   * Address -> the number of unanswered DescribeConfigs requests, and when to send the next. Each of them may hold a
   * request handler, so repeats follow the same schedule as for a broker (kafka/gate/schedule.ts).
   */
  readonly #unanswered = new Map<string, { readonly count: number; readonly nextAt: number }>()
  /** Whether any controller has been seen in migration mode. Until then, no controller is asked for its settings. */
  #hasSeenFlag = false
  #listed: ListedControllers = new Map()
  #voters: readonly number[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  learnIds(listed: ListedControllers, answers: readonly QuorumAnswer[]): void {
    this.#listed = listed
    const described = answers.find((answer) => answer.kind === 'described')
    if (described !== undefined) this.#voters = described.quorum.voters.slice(0, maxVoters).map(({ id }) => id)
  }

  /**
   * The node ids to request from a controller: its own id if that is known, else those of all voters. A controller
   * describes only its own id, and rejects the others in the same request.
   */
  idsToAsk(address: string, { answer, features }: ControllerView): readonly number[] {
    if (!this.#hasSeenFlag || features === undefined) return []
    const id = answer.kind === 'described' ? answer.quorum.leaderId : this.#listed.get(address)
    return id === undefined ? this.#voters : [id]
  }

  async addTo(
    view: ControllerView,
    address: string,
    connection: Connection,
    deadlineMs: number,
  ): Promise<ControllerView> {
    const hasFlag = view.features?.zkMigrationReady === true
    this.#hasSeenFlag ||= hasFlag
    const at = this.#clock().mono
    const last = this.#readings.get(connection)
    // In migration mode, read the settings again after `currentConfigsMs`. Some values are dynamic, and the exporter's
    // ACLs reach a controller only when the metadata is copied to it.
    if (last !== undefined && (!hasFlag || at - last.at < currentConfigsMs)) return { ...view, settings: last.settings }
    const ids = this.idsToAsk(address, view)
    if (ids.length === 0) return view
    const { count = 0, nextAt = at } = this.#unanswered.get(address) ?? {}
    if (at < nextAt) return { ...view, settings: 'unreadable' }
    const call = describeConfigsCall(connection.versions, 'broker', ids.map(String), settingKeys)
    const response = call && (await connection.request(call, deadlineMs))
    if (response?.ok === true) this.#unanswered.delete(address)
    else if (response?.failure.reason === 'hung')
      this.#unanswered.set(address, { count: count + 1, nextAt: at + repeatPauseMs(count) })
    const own =
      response?.ok === true
        ? response.value.find(({ errorCode, values }) => errorCode === 0 && values.size > 0)
        : undefined
    const settings = own === undefined ? 'unreadable' : settingsIn(own)
    this.#readings.set(connection, { settings, at })
    return { ...view, settings }
  }
}
