import { describe, expect, it } from 'vitest'
import { briefAdviceOf } from '../../../src/answers/advice/full-advice.ts'
import { statusText, verdictLine } from '../../../src/answers/status/text.ts'
import type { TargetState } from '../../../src/model/facts/liveness.ts'
import type { FailureReason } from '../../../src/model/helpers/result.ts'
import { wordCount } from '../../../src/model/text/text.ts'
import { dead, follows, leads, notServing } from '../../../testbed/scenes/coordinators.ts'
import { configs, down, liveness, offsets, topology, up } from '../../../testbed/scenes/facts.ts'
import { groupsOf } from '../../../testbed/scenes/consumer-groups.ts'
import { pageScenes } from '../../../testbed/scenes/page-scenes.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import { ClusterScene } from '../../../testbed/scenes/cluster-scene.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { all, answering, onBrokerHosts, running, statusIn, stepsIn } from '../../support/outages.ts'
import { wordingOf } from '../../support/wording.ts'

it.each(Object.entries(scenes))('the first line has at most 45 words in the scene %s', (_, scene) => {
  expect(wordCount(verdictLine(statusIn(scene())))).toBeLessThanOrEqual(45)
})

it.each(Object.entries(pageScenes))('the first line has at most 45 words in the page scene %s', (_, play) => {
  const cluster = new ClusterScene({ brokers: 3 }).run(4)
  play(cluster)
  expect(wordCount(verdictLine(statusIn(cluster.store)))).toBeLessThanOrEqual(45)
})

/** The metadata once Kafka lists only these brokers. */
function metadata(brokers: readonly number[]) {
  const on = (...replicas: number[]) => {
    const isr = replicas.filter((id) => brokers.includes(id))
    return { replicas, leader: isr[0] ?? -1, isr: isr.length > 0 ? isr : replicas.slice(-1) }
  }
  const offsets = Array.from({ length: 50 }, (_, i) => on((i % 3) + 1))
  const topics = { __consumer_offsets: offsets, 'test-topic': [on(2, 3), on(3, 1), on(1, 2)] }
  return topology({ brokers, controllerId: 3, topics })
}

const healthy = () =>
  new TestStore()
    .receives('liveness', answering(all))
    .receives('topology', metadata(all))
    .receives('configs', configs({ __consumer_offsets: 1, 'test-topic': 1 }))
    .receives('reassignments', { access: 'granted', partitions: [] })
    .receives('zookeeper', onBrokerHosts(follows(), follows(), leads(2)))

const survivor = up({ controllerId: 3, brokerIds: [2, 3] })

const oneLost = (reason: FailureReason) =>
  healthy()
    .pass(1_000)
    .receives('liveness', liveness({ 1: down(reason), 2: survivor, 3: survivor }))
    .receives('zookeeper', onBrokerHosts(dead(reason), follows(), leads(1)))
    .pass(500)
    .receives('topology', metadata([2, 3]))

const twoLost = (reason: FailureReason, third: TargetState = survivor) =>
  oneLost(reason)
    .pass(1_000)
    .receives('liveness', liveness({ 1: down(reason), 2: down(reason), 3: third }))
    .receives('zookeeper', onBrokerHosts(dead(reason), dead(reason), notServing))
    .pass(500)
    .receives('topology', metadata([2, 3]))

const textIn = (store: TestStore): string => statusText(statusIn(store))

describe('three hosts, each with a broker and a ZooKeeper server', () => {
  it('can be read at a glance', async () => {
    const texts = [
      ['one node killed', textIn(oneLost('refused'))],
      ['two nodes killed', textIn(twoLost('refused'))],
      ['one host cut off', textIn(oneLost('timeout'))],
      ['two hosts cut off', textIn(twoLost('timeout'))],
      ['the last broker hangs', textIn(twoLost('timeout', down('hung')))],
    ] as const
    for (const [, text] of texts) expect(wordCount(text)).toBeLessThan(280)
    await expect(wordingOf(texts)).toMatchFileSnapshot('__snapshots__/lost-nodes.txt')
  })

  it('still mentions the stalled groups in the headline when a second broker fails', () => {
    const store = oneLost('refused')
    const known = Array.from({ length: 9 }, (_, i) => `group-${i}`)
    store.receives('groups', groupsOf([], store.now.mono, { knownIds: known }))
    expect(statusIn(store).summary).toContain('which stalls consumer groups')
    store
      .pass(1_000)
      .receives('liveness', answering([3]))
      .receives('topology', metadata([3]))
    expect(statusIn(store).summary).toMatch(/^Partition test-topic-2 has no leader; consumer groups are stalled too/)
  })

  it('calls writes uncertain only where they are not known to fail', () => {
    const store = twoLost('timeout')
    // The offsets are read once, and then grow old.
    store.receives('offsets', offsets(metadata([2, 3]), store.now.mono))
    for (let i = 0; i < 60; i++) {
      store.pass(1_000).receives('liveness', liveness({ 1: down('timeout'), 2: down('timeout'), 3: survivor }))
      store.receives('topology', metadata([2, 3])).receives('zookeeper', onBrokerHosts(dead(), dead(), notServing))
    }
    expect(textIn(store)).toContain('Not known whether writes to the other partitions succeed')
  })

  it("keeps the same wording when a probe's error code changes", () => {
    const [timedOut, unrouted] = [statusIn(twoLost('timeout')), statusIn(twoLost('no_route'))]
    expect(unrouted).toMatchObject({ summary: timedOut.summary, advice: timedOut.advice, brief: timedOut.brief })
  })

  it('does not mention a missing start in the log of a host that is cut off', () => {
    const store = oneLost('no_route')
    for (let i = 0; i < 35; i++) {
      store.pass(2_000).receives('liveness', liveness({ 1: down('no_route'), 2: survivor, 3: survivor }))
      store.receives('zookeeper', onBrokerHosts(dead('no_route'), follows(), leads(1)))
    }
    expect(textIn(store)).not.toContain('shows no start')
  })

  /** Hosts 1 and 2 are cut off, and each partition is offline until its only in-sync replica is back. */
  function awaiting(lastReplicas: readonly number[], unclean = false): TestStore {
    const led = lastReplicas.map((id) => ({ replicas: [1, 2], isr: [id], leader: id }))
    const store = running(led, { unclean })
    const third = up({ controllerId: 3, brokerIds: [3] })
    const offline = led.map((partition) => ({ ...partition, leader: -1 }))
    store.receives('zookeeper', onBrokerHosts(follows(), follows(), leads(2)))
    for (let i = 0; i < 12; i++) {
      store.pass(1_000).receives('liveness', liveness({ 1: down('timeout'), 2: down('timeout'), 3: third }))
      store.receives('zookeeper', onBrokerHosts(dead('timeout'), dead('timeout'), notServing))
      store.receives('topology', topology({ topics: { t: offline }, brokers: [3], controllerId: 3 }))
    }
    return store
  }

  it('names the one host that an offline partition needs, also in an alert', () => {
    const store = awaiting([2])
    expect(textIn(store)).toContain('2. Bring back host kafka2.')
    expect(briefAdviceOf(store.state)).toContain('then bring back host kafka2 if it is still down.')
  })

  it('advises bringing back both hosts, not either one, if offline partitions need both', () => {
    const store = awaiting([1, 2])
    expect(textIn(store)).toMatch(/2\. Bring back host kafka1\..*\n.*3\. Bring back host kafka2\./)
    expect(briefAdviceOf(store.state)).toContain(
      'host kafka1 if it is still down, then host kafka2 if it is still down.',
    )
  })

  it('does not advise bringing back a whole host while its broker would win an unclean election', () => {
    const text = textIn(awaiting([2], true))
    expect(text).toContain('Do not start broker 1 until broker 2 answers')
    expect(text).not.toMatch(/bring back host|power and network/i)
  })

  it('does not advise bringing back a whole host while one broker has the newest records', () => {
    const store = running([{ replicas: [1, 2, 3], isr: [2], leader: 2 }])
    store.receives('zookeeper', onBrokerHosts(follows(), follows(), leads(2)))
    for (let i = 0; i < 12; i++) {
      store.pass(1_000).receives('liveness', liveness({ 1: down('timeout'), 2: down('timeout'), 3: down('refused') }))
      store.receives('zookeeper', onBrokerHosts(dead('timeout'), dead('timeout'), notServing))
    }
    expect(textIn(store)).toContain(
      '2. Bring back broker 2. Starting another broker first can lose the newest records.',
    )
    expect(textIn(store)).not.toMatch(/bring back host|power and network/i)
  })

  const electing = onBrokerHosts(notServing, notServing, notServing)
  const probes = liveness({ 1: up(), 2: up(), 3: down('hung') })
  const healed = () =>
    twoLost('timeout', down('hung')).pass(500).receives('liveness', probes).receives('zookeeper', electing)

  it('advises only waiting in the seconds after the repair', () => {
    const elected = healed()
      .pass(500)
      .receives('zookeeper', onBrokerHosts(follows(6), follows(6), leads(2, 6)))
    for (const store of [healed(), elected]) {
      expect(stepsIn(store).filter((step) => !step.startsWith('wait'))).toEqual([])
      expect(textIn(store)).not.toMatch(/restart it|Check the network/)
    }
    expect(textIn(elected)).not.toContain('without the quorum')
  })

  it.each([
    [false, 'kill it (kill -9)'],
    [true, 'kill none until the quorum is known to work'],
  ])('for a hung broker while an unlisted quorum is suspect: %s', (isSuspect, advice) => {
    const store = running([{ replicas: [1, 2, 3], isr: [1, 2, 3], leader: 1 }])
    const read = configs({ t: 1 }, isSuspect ? { unansweredSince: store.now.mono + 1 } : {})
    const topics = { t: [{ replicas: [1, 2, 3], isr: [1, 2], leader: 1 }] }
    const alive = up({ brokerIds: [1, 2] })
    for (let i = 0; i < 40; i++) {
      store.pass(1_000).receives('liveness', liveness({ 1: alive, 2: alive, 3: down('hung') }))
      store.receives('topology', topology({ topics, brokers: [1, 2] }))
      store.receives('configs', isSuspect ? { ...read, topics: new Map() } : read)
    }
    expect(textIn(store)).toContain(advice)
    expect(textIn(store).includes('kill -9')).toBe(!isSuspect)
  })

  it('suspects the network if the election does not end', () => {
    const store = healed()
    for (let i = 0; i < 16; i++) store.pass(1_000).receives('liveness', probes).receives('zookeeper', electing)
    expect(stepsIn(store)[0]).toMatch(/^check_network .*no_majority/)
  })
})
