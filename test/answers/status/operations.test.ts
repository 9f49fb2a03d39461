import { describe, expect, it } from 'vitest'
import { statusText } from '../../../src/answers/status/text.ts'
import { detailedPodOf } from '../../../src/collect/pod-logs/pod-details.ts'
import { SizeSums } from '../../../src/collect/sources/size-sums.ts'
import { bytesToCopy } from '../../../src/engine/questions/partitions/reassignment-progress.ts'
import { podsOrigin } from '../../../src/model/facts/logs.ts'
import type { Topology } from '../../../src/model/facts/topology.ts'
import { configs, down, liveness, topology, up, type TopologySpec } from '../../../testbed/scenes/facts.ts'
import { logFile, logsOf } from '../../../testbed/scenes/logs.ts'
import { kraft } from '../../../testbed/scenes/scenes.ts'
import type { TestStore } from '../../../testbed/scenes/state.ts'
import { podObject } from '../../collect/pod-logs/pods.ts'
import { all, answering, rf3, running, statusIn } from '../../support/outages.ts'
import { logLine, parsedLog } from '../../support/parsed-log.ts'

const notesIn = (store: TestStore): string =>
  statusIn(store)
    .findings.flatMap(({ severity, text }) => (severity === 'note' ? text : []))
    .join('\n')

/** Three brokers whose logs are followed. */
class Upgrade {
  readonly store = running([rf3(1)])
  readonly #lines = new Map<number, string[]>(all.map((id) => [id, []]))
  isReadable = true

  logs(id: number, ...texts: readonly string[]): this {
    this.#lines.get(id)?.push(...texts.map((text) => logLine(this.store.now.wall, `INFO ${text}`)))
    return this.run(1)
  }

  starts(id: number, version: string): this {
    return this.logs(id, versionLine(version), `[KafkaServer id=${id}] started (kafka.server.KafkaServer)`)
  }

  run(seconds: number, probes = answering(all)): this {
    const pathOf = (id: number): string => `/logs/${id}.log`
    const newest = [...this.#lines].flatMap(([id, lines]) =>
      parsedLog(lines).newest.map((event) => ({ ...event, file: pathOf(id) })),
    )
    const logs = logsOf({ newest, files: all.map((id) => logFile(pathOf(id), { up: this.isReadable })) })
    for (let second = 0; second < seconds; second++) {
      this.store.pass(1_000).receives('liveness', probes).receives('logs', logs)
      this.store.receives('topology', topology({ topics: { t: [rf3(1)] } }))
    }
    return this
  }

  versionOf(id: number): string | undefined {
    return statusIn(this.store).brokerVersions?.find(({ brokers }) => brokers.includes(id))?.version
  }
}

const versionLine = (version: string): string =>
  `Kafka version: ${version} (org.apache.kafka.common.utils.AppInfoParser)`
const paused = liveness({ 1: up(), 2: up(), 3: down('hung') })

describe("a broker's version", () => {
  const started = () => new Upgrade().starts(3, '3.8.1').run(25)
  const restarted = () => started().run(10, answering([1, 2]))

  it.each<[string, () => Upgrade, string | undefined]>([
    ['is that of its last start', () => restarted().starts(3, '3.9.1'), '3.9.1'],
    ['is not that of a client inside it', () => started().logs(3, versionLine('2.8.0')), '3.8.1'],
    ['outlasts a pause', () => started().run(10, paused).run(1), '3.8.1'],
    ['is unknown while it is down', restarted, undefined],
    ['is unknown after a restart that its log does not show', () => restarted().run(1), undefined],
    [
      'is unknown after a start that logged none',
      () => restarted().logs(3, '[KafkaServer id=3] started (kafka.server.KafkaServer)'),
      undefined,
    ],
    [
      'is unknown after a gap in its responses, if its log cannot be read',
      () => Object.assign(started(), { isReadable: false }).run(10, paused).run(1),
      undefined,
    ],
    ['is not any text', () => new Upgrade().starts(3, '<b>'), undefined],
  ])('%s', (_, play, version) => {
    expect(play().versionOf(3)).toBe(version)
  })

  it('is on its line, and in a note if the brokers differ', () => {
    const { store } = new Upgrade().starts(1, '3.10.0').starts(3, '3.9.1')
    expect(statusText(statusIn(store))).toMatch(/Broker 3 .*; Kafka 3\.9\.1\n/)
    expect(notesIn(store)).toContain('versions: 3.9.1 on broker 3; 3.10.0 on broker 1; not known on broker 2.')
    expect(notesIn(new Upgrade().starts(1, '3.9.1').starts(3, '3.9.1').store)).not.toContain('versions')
  })

  it.each([
    ['docker.io/apache/kafka:4.1.1', true, '4.1.1'],
    ['bitnami/kafka:3.9.0-debian-12-r1', true, '3.9.0'],
    ['quay.io/strimzi/kafka:0.45.0-kafka-3.8.1', true, '3.8.1'],
    ['confluentinc/cp-kafka:7.6.0', true, undefined],
    ['registry.test/ours/kafka:1.2.3', true, undefined],
    ['apache/kafka:4.1.1', false, undefined],
  ])('from the image %s, with pods watched: %s', (image, isWatched, version) => {
    const { state } = detailedPodOf(podObject('kafka-3', { image }))?.containers[1] ?? expect.fail()
    const origins = [
      { name: podsOrigin, host: podsOrigin, isListed: false, up: isWatched },
      { name: 'shop/kafka-3', host: 'shop/kafka-3', isListed: false, up: true, pod: { ...state, servers: ['3'] } },
    ]
    const { brokerVersions } = statusIn(running([rf3(1)]).receives('logs', logsOf({ origins })))
    expect(brokerVersions).toEqual(version && [{ version, brokers: [3] }])
  })
})

describe('an unfinalized upgrade', () => {
  it.each([
    ['a newer level', { broker: 1, level: 27 }, 'metadata.version is 3.9-IV0, and broker 1 supports 4.1-IV1.'],
    ['no newer level', undefined, undefined],
    ['a newer level on a broker that is gone', { broker: 9, level: 27 }, undefined],
  ])('with KRaft and %s', (_, newerMetadataVersion, text) => {
    const store = kraft()
    const quorum = store.state.view.quorum?.value ?? expect.fail()
    const status = statusIn(store.receives('quorum', { ...quorum, metadataVersion: '3.9-IV0', newerMetadataVersion }))
    expect(status.unfinalized?.text).toBe(text && `The upgrade is not finalized: ${text}`)
    expect(status.level).toBe(statusIn(kraft()).level)
  })

  it.each([
    ['3.8-IV0', ['3.9.1', '3.9.1', '3.9.0'], '3.9'],
    ['3.9-IV0', ['3.9.1', '3.9.1', '3.9.1'], undefined],
    ['3.8', ['3.9.1', '3.9.1', '3.8.1'], undefined],
    ['3.8', ['3.9.1', '3.9.1'], undefined],
    ['3.6', ['7.6.0-ccs', '7.6.0-ccs', '7.6.0-ccs'], undefined],
  ])('with ZooKeeper, the protocol %s and the versions %j', (protocol, versions, supported) => {
    const upgrade = new Upgrade()
    for (const [i, version] of versions.entries()) upgrade.starts(i + 1, version)
    const values = { 'inter.broker.protocol.version': protocol }
    upgrade.store.receives('configs', configs({ t: 1 }, {}, { 1: values, 2: values, 3: values }))
    expect(statusIn(upgrade.store).unfinalized?.supported).toBe(supported)
  })
})

describe('a reassignment', () => {
  const mib = 1_024 ** 2
  const moving = topology({ topics: { t: [{ leader: 1, replicas: [1, 2, 3], isr: [1] }] } })
  const listed = { access: 'granted', partitions: [{ topic: 't', partition: 0, adding: [2, 3] }] } as const

  /** The MiB of the replicas on brokers 1, 2 and 3. A broker without a size has not responded. */
  function disksOf({ partitions }: Topology, sizes: readonly number[]) {
    const sums = new SizeSums(partitions)
    for (const [i, size] of sizes.entries()) {
      const replicas = { topics: [{ topic: 't', first: 0, end: 1 }], partitions: [0], bytes: [size * mib] }
      Array.from(sums.add(i + 1, [{ path: '/data', replicas }]))
    }
    return { brokers: new Map(sizes.map((_, i) => [i + 1, []])), sizes: sums.finish() }
  }

  /** One poll a minute. */
  function polled(...polls: readonly string[]): TestStore {
    const store = running([])
    for (const sizes of polls) {
      store.pass(60_000).receives('liveness', answering(all)).receives('topology', moving)
      store.receives('reassignments', listed).receives('disks', disksOf(moving, sizes.split(' ').map(Number)))
    }
    return store
  }

  it.each([
    ['the slowest broker decides', ['900 0 0', '900 100 200', '900 200 400'], 1_200, 420],
    ['new writes delay the end', ['900 0 0', '950 100 100', '1000 200 200'], 1_600, 960],
    ['one broker is done', ['900 900 0', '900 900 100', '900 900 200'], 700, 420],
    ['one rate proves nothing', ['900 0 0', '900 100 100'], 1_600, undefined],
    ['the rate has changed', ['900 0 0', '900 100 100', '900 400 400'], 1_000, undefined],
    ['one broker copies nothing', ['900 0 0', '900 100 0', '900 200 0'], 1_600, undefined],
    ['writes outrun the copying', ['900 0 0', '1100 100 100', '1300 200 200'], 2_200, undefined],
    ['one broker reports no sizes', ['900 0', '900 100', '900 200'], undefined, undefined],
  ])('%s', (_, polls, left, seconds) => {
    const store = polled(...polls)
    const { bytesLeft, endsAt } = statusIn(store).reassignment ?? expect.fail()
    expect(bytesLeft && bytesLeft / mib).toBe(left)
    expect(endsAt && Math.round((Date.parse(endsAt) - store.now.wall) / 1_000)).toBe(seconds)
  })

  it('is a note, has no end while a receiver is down, and is forgotten afterwards', () => {
    const store = polled('400 0 0', '400 100 100', '400 200 200')
    expect(notesIn(store)).toContain(
      'Kafka is reassigning 1 partition to brokers 2 and 3, with about 400 MiB left to copy. At the recent rate, it ends in about 2 min.',
    )
    expect(statusIn(store.receives('liveness', answering([1, 2]))).reassignment?.endsAt).toBeUndefined()
    store.receives('reassignments', { access: 'granted', partitions: [] })
    expect([statusIn(store).reassignment, store.state.history.copySamples]).toEqual([undefined, []])
  })

  it('counts a replica that is newer than the sizes as empty, and one in the ISR as done', () => {
    const before = topology({ topics: { t: [{ leader: 1, replicas: [1] }] } })
    const store = running([]).receives('topology', before)
    store.receives('disks', disksOf(before, [900, 0, 0])).receives('reassignments', listed)
    store.receives('topology', topology({ topics: { a: [rf3(1)], t: [rf3(1, [1, 3])] } }))
    expect(Object.fromEntries(bytesToCopy(store.state) ?? [])).toEqual({ 2: 900 * mib, 3: 0 })
  })
})

describe('a broker without partitions', () => {
  const onTwo = { leader: 1, replicas: [1, 2] }

  it.each<[string, TopologySpec, boolean]>([
    ['is mentioned', { topics: { t: [onTwo, onTwo, onTwo] } }, true],
    ['may have those of hidden topics', { topics: { t: [onTwo, onTwo, onTwo] }, deniedTopics: ['x'] }, false],
    ['is normal with fewer partitions than brokers', { topics: { t: [onTwo] } }, false],
    ['is no longer empty once it gets a replica', { topics: { t: [onTwo, onTwo, rf3(1, [1, 2])] } }, false],
  ])('%s', (_, spec, isMentioned) => {
    expect(notesIn(running([]).receives('topology', topology(spec))).includes('Broker 3 has no part')).toBe(isMentioned)
  })
})
