import { describe, expect, it } from 'vitest'
import type { LogDir } from '../../../src/model/facts/disks.ts'
import { dead, ensemble, follows, notServing, leads } from '../../../testbed/scenes/coordinators.ts'
import type { PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { all, onlyAnswering, offlineDir, rf3, running, statusIn, stepsIn } from '../../support/outages.ts'
import { logsOf } from '../../../testbed/scenes/logs.ts'
import { startedAt, type TestStore } from '../../../testbed/scenes/state.ts'

function withOfflineDirs(ids: readonly number[], t: readonly PartitionSpec[], minIsr = 1): TestStore {
  return running(t, { minIsr }).receives('disks', { brokers: new Map(ids.map((id) => [id, [offlineDir]])) })
}

const adviceIn = (store: TestStore): string =>
  statusIn(store)
    .findings.map(({ advice }) => advice)
    .join(' ')

describe('offline log directories', () => {
  it('on two brokers lead to one restart at a time, and no sentence forbids all restarts', () => {
    const store = withOfflineDirs([2, 3], [rf3(1, [1], [2, 3]), rf3(1)], 2)
    expect(stepsIn(store)).toEqual([
      'check_broker 2 (disk_failed)',
      'restart 2 (disk_failed)',
      'check_broker 3 (disk_failed)',
    ])
    expect(adviceIn(store)).not.toMatch(/do not restart (any )?broker/i)
    expect(adviceIn(store)).toMatchInlineSnapshot(
      `"Find and fix the cause of the failed log directory of broker 2 (/second), then restart it, then find and fix the cause of the failed log directory of broker 3 (/second). Search the log for LogDirFailureChannel. Likely causes: deleted files, wrong permissions, a lost mount, a full disk (see df) or a broken one (see dmesg). Find and fix the cause of the failed log directory of broker 2 (/second), then restart it. Search the log for LogDirFailureChannel. Likely causes: deleted files, wrong permissions, a lost mount, a full disk (see df) or a broken one (see dmesg). Find and fix the cause of the failed log directory of broker 3 (/second). Search the log for LogDirFailureChannel. Likely causes: deleted files, wrong permissions, a lost mount, a full disk (see df) or a broken one (see dmesg). When broker 2 is back in sync, restart broker 3."`,
    )
  })

  it('while a broker catches up, the advice forbids only restarts of other brokers', () => {
    const store = withOfflineDirs([2], [rf3(1, [1], [2])], 2)
    expect(stepsIn(store)).toContain('restart 2 (disk_failed)')
    expect(adviceIn(store)).toContain('Do not restart other brokers until the ISR has recovered.')
  })

  it("still get a restart when each broker has the last copy of the other's partition", () => {
    const t = [2, 3].map((id): PartitionSpec => ({ leader: id, replicas: [2, 3], isr: [id], offline: [5 - id] }))
    expect(stepsIn(withOfflineDirs([2, 3], t, 2))).toContain('restart 2 (disk_failed)')
  })

  it('still get a restart when the broker has a partition with one replica', () => {
    const store = withOfflineDirs([2], [rf3(1, [1, 3], [2]), { leader: 2, replicas: [2] }])
    expect(stepsIn(store)).toContain('restart 2 (disk_failed)')
  })

  it('defer the restart while a replica is catching up', () => {
    const store = withOfflineDirs([2], [rf3(1, [1, 3], [2]), rf3(1, [1, 2])], 2)
    expect(stepsIn(store)).toEqual(['check_broker 2 (disk_failed)', 'wait 3 (out_of_sync)'])
  })

  it('defer the restart while the quorum is lost', () => {
    const store = withOfflineDirs([2], [rf3(1, [1, 3], [2])])
    store.receives('zookeeper', ensemble(leads(2), follows(), follows())).pass(500)
    store.receives('zookeeper', ensemble(dead(), dead(), notServing)).tick(100)
    expect(stepsIn(store)).toEqual(['start zk1:2181|zk2:2181 (quorum)', 'check_broker 2 (disk_failed)'])
  })

  it('are kept if they hold the last in-sync replica', () => {
    const store = withOfflineDirs([2], [rf3(-1, [2], [2])])
    expect(adviceIn(store)).toContain("Keep broker 2's disk")
    expect(stepsIn(store)).toEqual(['check_broker 2 (disk_failed)', 'restart 2 (disk_failed)'])
  })

  it('are inferred from the metadata after a minute if DescribeLogDirs is denied', () => {
    const t = [rf3(-1, [2], [2])]
    const store = onlyAnswering(running(t).pass(60_000), all, t)
    expect(stepsIn(store)).toEqual(['check_broker 2 (disk_failed)', 'restart 2 (disk_failed)'])
  })
})

describe('a broker that goes down', () => {
  const mib = 1024 ** 2
  const downWith = (usableBytes: number): TestStore => {
    const dir: LogDir = { path: '/data', isOnline: true, sizeBytes: 0, totalBytes: 128 * mib, usableBytes }
    const store = running([rf3(1)]).receives('disks', { brokers: new Map([[3, [dir]]]) })
    return onlyAnswering(store, [1, 2], [rf3(1, [1, 2])])
  }

  it('with a nearly full disk needs room before its start, though the exit cause is not known', () => {
    const store = downWith(4 * mib)
    expect(statusIn(store).advice).toMatchInlineSnapshot(
      `"Make room on broker 3, whose disk had 4 MiB left (/data), then start it."`,
    )
    expect(store.state.judgement.exitCauses.size).toBe(0)
  })

  it('needs room on its full disk even if the exit code of its container is known', () => {
    const termination = { cause: 'container_exit', at: startedAt.wall, detail: 'exit code 1' } as const
    const state = {
      restarts: 1,
      isRunning: false,
      isBackingOff: false,
      unreadySince: startedAt.wall,
      obstacle: undefined,
    }
    const pod = { ...state, namespace: 'shop', name: 'kafka-3', servers: ['3'], termination }
    const logs = logsOf({ origins: [{ name: 'shop/kafka-3', host: 'shop/kafka-3', isListed: false, up: true, pod }] })
    expect(statusIn(downWith(4 * mib).receives('logs', logs)).advice).toMatch(/^Make room on broker 3.*exit code 1/)
  })

  it('with room on its disk is only started', () => {
    expect(stepsIn(downWith(64 * mib))).toEqual(['start 3 (down)'])
  })
})
