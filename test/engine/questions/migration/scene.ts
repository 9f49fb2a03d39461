/** Three brokers, three controllers and three ZooKeeper servers in a migration. A test changes their settings between polls. */
import { controllerDefaults, settingKeys, type SettingKey } from '../../../../src/model/facts/controller-settings.ts'
import type { BrokerMode } from '../../../../src/engine/subjects/migration/memory.ts'
import { migrationSection } from '../../../../src/outputs/state-file/migration-section.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  notLeader,
  notServing,
  replica,
  silent,
  znodes,
} from '../../../../testbed/scenes/coordinators.ts'
import { configs, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { cluster, everywhere } from '../../../../testbed/scenes/stops.ts'

const topics = { orders: [everywhere(1), everywhere(2)] }
const metadata = topology({ topics })
export const all = <Value>(value: Value): Value[] => [value, value, value]

export type Overrides = Partial<Record<SettingKey, string>>
const settingsWith = (overrides: Overrides) =>
  new Map(settingKeys.map((key) => [key, overrides[key] ?? controllerDefaults[key]]))
const noOverrides: Overrides = {}

const initially = {
  brokers: all<BrokerMode>('zookeeper'),
  /** Each controller's migration flag. The first controller is the leader. */
  flags: [] as (boolean | undefined)[],
  /** The controllers that the exporter probes. With fewer than all, brokers in KRaft mode describe the quorum. */
  probed: [101, 102, 103],
  leaderEpoch: 15,
  hasTakenOver: false,
  /** The metadata offset in the znode `/migration`. */
  offset: undefined as number | undefined,
  isWriting: false,
  controllerEpoch: { epoch: 4, isUnclaimed: false },
  zookeeper: 'up' as 'up' | 'down' | 'unread',
  topics: ['orders'],
  release: '3.9' as string | undefined,
  protocol: '3.9-IV0',
  clusterId: metadata.clusterId,
  observers: [1, 2, 3],
  onBrokers: noOverrides,
  /** The settings that each controller overrides, or undefined for a controller that does not describe its settings. */
  onControllers: all<Overrides | undefined>({}),
}

export class Scene {
  store = cluster()
  #settings = initially
  #logEnd = 1_000

  set(changes: Partial<typeof initially>, seconds = 15): this {
    this.#settings = { ...this.#settings, ...changes }
    for (let passed = 0; passed < seconds; passed += 3) this.#poll()
    return this
  }

  restart(withStateFile: boolean, seconds?: number): this {
    const parts = JSON.parse(JSON.stringify(migrationSection(this.store.store).write()?.parts)) as Record<
      string,
      unknown
    >
    this.store = cluster(topics, { states: this.#liveness() })
    if (withStateFile) migrationSection(this.store.store).read(parts, 0)
    return this.set({}, seconds)
  }

  #liveness() {
    const { brokers, hasTakenOver, release } = this.#settings
    const probeOf = (mode: BrokerMode) => {
      if (mode === 'kraft') return up({ kraft: true })
      const isReady = mode === 'migration'
      return up({
        controllerId: hasTakenOver ? -1 : 1,
        migration: { isReady, release, hasKraftController: isReady && hasTakenOver },
      })
    }
    return liveness(Object.fromEntries(brokers.map((mode, i) => [i + 1, probeOf(mode)])))
  }

  #poll(): void {
    const { flags, protocol, clusterId, observers, isWriting, probed, leaderEpoch, brokers } = this.#settings
    this.#logEnd += 6
    if (isWriting) this.#settings.offset = this.#logEnd - 5
    const values = {
      'inter.broker.protocol.version': protocol,
      'zookeeper.connect': 'zk1:2181,zk2:2181,zk3:2181/kafka',
      'authorizer.class.name': '',
    }
    const { onBrokers, onControllers } = this.#settings
    const config = {
      values: new Map(Object.entries(values)),
      forControllers: settingsWith(onBrokers),
      observedAt: Infinity,
    }
    this.store
      .pass(3_000)
      .receives('liveness', this.#liveness())
      .receives('topology', metadata)
      .receives('reassignments', { access: 'granted', partitions: [] })
      .receives('configs', configs({ orders: 2 }, { brokers: new Map([1, 2, 3].map((id) => [id, config])) }))
    const fetching = (ids: number[]) => ids.map((id) => replica(id, this.#logEnd, 0))
    const leader = described(fetching([101, 102, 103]), leaderEpoch, fetching(observers))
    const isProbed = (_: unknown, i: number) => probed.includes(101 + i)
    this.store.receives('quorum', {
      ...kraftQuorum(
        flags
          .map((flag, i) => (flag === undefined ? silent(0, 'refused') : i === 0 ? leader : notLeader))
          .filter(isProbed),
      ),
      ...(probed.length < 3 && brokers.includes('kraft') && { broker: leader }),
      migration: flags
        .map((isReady, i) => ({
          address: `c${i + 1}:9093`,
          id: 101 + i,
          ...(isReady !== undefined && { isReady, isLeader: i === 0, clusterId, metadataVersion: '3.9-IV0' }),
          ...(isReady !== undefined && onControllers[i] !== undefined && { settings: settingsWith(onControllers[i]) }),
        }))
        .filter(isProbed),
    })
    this.#pollZookeeper()
  }

  #pollZookeeper(): void {
    const { zookeeper, hasTakenOver, offset, controllerEpoch, topics: names } = this.#settings
    if (zookeeper === 'down') this.store.receives('zookeeper', ensemble(notServing, dead(), dead())).fails('znodes')
    if (zookeeper !== 'up') return
    this.store.receives('zookeeper', ensemble(leads(2), follows(), follows())).receives(
      'znodes',
      znodes({
        controller: { id: hasTakenOver ? 101 : 1, kraft: hasTakenOver },
        migration: offset === undefined ? { state: 'absent' } : { state: 'present', offset, kraftEpoch: 15 },
        controllerEpoch,
        topics: new Set(names),
        deletions: new Set(),
      }),
    )
  }
}
