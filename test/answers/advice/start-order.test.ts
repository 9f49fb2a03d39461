import { describe, expect, it } from 'vitest'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import { isRecovery } from '../../../src/answers/advice/recovery.ts'
import { down, liveness, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import {
  all,
  allDown,
  onlyAnswering,
  rf3,
  running,
  statusIn,
  stepsIn,
  storedInZookeeper,
} from '../../support/outages.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { idsOf } from '../../../src/wording/step.ts'

const pair = (leader: number, replicas: readonly number[], isr = [leader]): PartitionSpec => ({ leader, replicas, isr })

describe('in a total outage', () => {
  const lastSeen = (): TestStore => allDown(running([pair(1, [1, 2])], { unclean: true }))

  it('the advice says how old its ISRs are, and names the topics that allow unclean elections', () => {
    expect(statusIn(lastSeen()).advice).toMatchInlineSnapshot(
      `"Wait 24 s for the ZooKeeper session of broker 1 to expire, then start broker 1 first. Keep broker 1's disk: an empty one can lose acknowledged records. Do not start broker 2 until broker 1 answers: an unclean election would lose records of t. This advice is based on the ISRs as of 12:00:00 UTC; if they have changed since, t, which allows unclean elections, can lose records. Set --zookeeper.server to let the exporter read the current ISRs. ZooKeeper must be running before brokers can start."`,
    )
    expect(stepsIn(lastSeen())).toEqual(['start 1 (newest_records)', 'wait 2 (unclean_election)'])
  })

  it("ZooKeeper's ISRs take precedence over the last metadata", () => {
    const store = lastSeen().receives('znodes', storedInZookeeper([{ replicas: [1, 2], isr: [2] }]))
    expect(stepsIn(store)).toEqual(['start 2 (newest_records)', 'wait 1 (unclean_election)'])
    expect(statusIn(store).advice).toMatchInlineSnapshot(
      `"Start broker 2 first. Keep broker 2's disk: an empty one can lose acknowledged records. Do not start broker 1 until broker 2 answers: an unclean election would lose records of t. ZooKeeper must be running before brokers can start."`,
    )
    expect(statusIn(store).advice).not.toContain('as of')
  })

  it("ZooKeeper's ISRs are ignored after a migration to KRaft", () => {
    const stored = storedInZookeeper([{ replicas: [1, 2], isr: [2] }])
    const store = lastSeen().receives('znodes', { ...stored, controller: { id: 3_000, kraft: true } })
    expect(stepsIn(store)[0]).toBe('start 1 (newest_records)')
  })

  it('an exporter without a state file knows the order from ZooKeeper alone', () => {
    const store = new TestStore()
      .receives('liveness', liveness({ 'kafka1:9092': down() }))
      .receives('znodes', storedInZookeeper([{ replicas: [1, 2], isr: [2] }], true))
    expect(stepsIn(store)).toEqual(['start 2 (newest_records)', 'wait 1 (unclean_election)'])
    expect(statusIn(store).advice).toMatch(/^Start broker 2 first\./)
  })

  it('the advice warns if every start order loses records', () => {
    const store = allDown(running([pair(1, [1, 2]), pair(2, [1, 2])], { unclean: true }))
    expect(stepsIn(store)[0]).toBe('check_settings t (unclean_election)')
  })
})

describe('with unclean elections, while a broker still answers', () => {
  /** Most partitions wait for broker 3, but broker 3 is out of sync for the partition that waits for broker 2. */
  const t = [pair(-1, [3], [3]), pair(-1, [3], [3]), pair(-1, [2, 3], [2]), pair(1, [1])]

  it('the broker that most partitions wait for does not start before the one that has the records', () => {
    expect(stepsIn(onlyAnswering(running(t), [1], t))).toEqual(['start 3 (awaited)', 'start 2 (awaited)'])
    expect(stepsIn(onlyAnswering(running(t, { unclean: true }), [1], t))).toEqual([
      'start 2 (awaited)',
      'wait 3 (unclean_election)',
    ])
  })

  it('that broker is also held back while the broker with the records is starting', () => {
    const store = onlyAnswering(running(t, { unclean: true }), [1], t)
    store.pass(1_000).receives('liveness', liveness({ 1: up(), 2: down('hung'), 3: down() }))
    expect(stepsIn(store)).toEqual(['wait 2 (starting)', 'wait 3 (unclean_election)'])
  })
})

it('for any two partitions that allow unclean elections, following the steps loses nothing or warns first', () => {
  const layouts = [[1, 2], [2, 3], all].flatMap((replicas) =>
    [...replicas.map((id) => [id]), replicas.slice(0, 2), replicas].map((isr) => ({ replicas, isr })),
  )
  for (const partitions of layouts.flatMap((a) => layouts.map((b) => [a, b]))) {
    const store = allDown(
      running(
        partitions.map(({ replicas, isr }) => pair(isr[0] ?? -1, replicas, isr)),
        { unclean: true },
      ),
    )
    const steps = nextSteps(store.state)
    const isSafe = (id: number): boolean =>
      partitions.every(({ replicas, isr }) => !replicas.includes(id) || isr.includes(id))
    const isWarned = steps[0]?.action === 'check_settings'
    const started = steps.filter(isRecovery).flatMap(idsOf)
    const isAnySafe = partitions.flatMap(({ replicas }) => replicas).some(isSafe)
    expect([partitions, started.length > 0, isWarned || started.every(isSafe)]).toEqual([partitions, true, true])
    if (!isAnySafe) expect([partitions, isWarned]).toEqual([partitions, true])
  }
})

describe('the disks to keep in a total outage', () => {
  /** Broker 1 has left every ISR. Broker 2 has the only complete copy of a partition that broker 3 does not hold. */
  const outage = (): TestStore => allDown(running([pair(2, [1, 2]), pair(3, [2, 3]), pair(3, [3, 1])]))

  it('are those with a last copy, even if no step starts their broker yet', () => {
    const store = outage()
    expect(stepsIn(store)).toEqual(['start 3 (newest_records)'])
    const { advice, brief } = statusIn(store)
    expect(advice).toContain('Keep the disks of brokers 2 and 3:')
    expect(brief.steps[0]?.why).toContain('Keep the disks of brokers 2 and 3:')
  })

  it('are still named while the first broker is starting', () => {
    const store = outage()
    store.pass(1_000).receives('liveness', liveness({ 1: down(), 2: down(), 3: down('hung') }))
    expect(stepsIn(store)).toEqual(['wait 3 (starting)'])
    expect(statusIn(store).advice).toContain("Keep broker 2's disk:")
  })
})

describe('the last in-sync replica', () => {
  it('is started with its disk', () => {
    const store = onlyAnswering(running([rf3(2)]), [1], [rf3(-1, [2])])
    expect(statusIn(store).advice).toMatchInlineSnapshot(
      `"Start broker 2 first. Keep broker 2's disk: an empty one can lose acknowledged records."`,
    )
  })

  it('needs no warning about its disk if other brokers have its partitions', () => {
    expect(statusIn(onlyAnswering(running([rf3(2)]), [1, 3], [rf3(1, [1, 3])])).advice).toBe('Start broker 2.')
  })
})
