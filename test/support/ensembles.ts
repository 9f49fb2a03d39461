import { onTestFinished } from 'vitest'
import { addressText, type Address } from '../../src/model/helpers/address.ts'
import { emptyView, type View } from '../../src/model/view.ts'
import type { Ensemble, EnsembleServer } from '../../src/model/facts/zookeeper.ts'
import { ZooKeeperSource } from '../../src/collect/sources/zookeeper/zookeeper.ts'
import { waitUntil } from '../../testbed/helpers/wait.ts'
import { longTimeoutMs } from './connections.ts'
import { paceOf, TestCounters } from './counters.ts'
import { FakeZooKeeper, sends, type Behaviour } from './fake-zookeeper.ts'

export type Behaviours = Readonly<Record<string, Behaviour>>

/** The responses of a ZooKeeper server that allows every four-letter command. */
export function healthyResponses(state: string, more: Behaviours = {}): Behaviours {
  const mntr = `zk_version\t3.8.4-x, built on\nzk_server_state\t${state}\nzk_avg_latency\t1.5\n`
  return {
    mntr: sends(state === 'leader' ? `${mntr}zk_synced_followers\t2\n` : mntr),
    srvr: sends(`Zookeeper version: 3.8.4-x, built on\nConnections: 7\nZxid: 0x100000009\nMode: ${state}\n`),
    conf: sends('serverId=4\nserver.4=a:1:2:participant;2181\nversion=1f'),
    ruok: sends('imok'),
    ...more,
  }
}

/** A ZooKeeper source over fake servers. Its clock advances only when a test sets it, but deadlines use real time. */
export class WatchedEnsemble {
  now = 0
  alerts = 0
  triggers = 0
  readonly counters = new TestCounters()
  /** Long by default, so that a busy test machine is not mistaken for a silent server. */
  readonly timeouts = { pollMs: longTimeoutMs, connectMs: longTimeoutMs, hungMs: longTimeoutMs, detailsMs: 300_000 }
  readonly source: ZooKeeperSource

  private constructor(servers: readonly Address[], adminServers: readonly string[], perNamespace: boolean) {
    this.source = new ZooKeeperSource({
      servers,
      adminServers,
      tls: undefined,
      perNamespace,
      clock: () => ({ mono: this.now, wall: this.now }),
      alert: () => this.alerts++,
      trigger: () => this.triggers++,
      counters: this.counters,
      pace: paceOf({}),
      timeouts: this.timeouts,
    })
    onTestFinished(() => this.source.close())
  }

  static of(
    servers: readonly FakeZooKeeper[],
    adminServers: readonly string[] = [],
    perNamespace = false,
  ): WatchedEnsemble {
    const addresses = servers.map(({ address }) => address)
    return new WatchedEnsemble(addresses, adminServers, perNamespace)
  }

  static at(...addresses: readonly Address[]): WatchedEnsemble {
    return new WatchedEnsemble(addresses, [], false)
  }

  async observed(view: View = emptyView): Promise<Ensemble | undefined> {
    return this.source.observe({ view })
  }

  /** Polls once, and returns the result for one server. */
  async polled(server: FakeZooKeeper): Promise<EnsembleServer | undefined> {
    return (await this.observed())?.servers.get(addressText(server.address))
  }

  async triggered(times: number): Promise<void> {
    await waitUntil(`triggered ${times} times`, () => this.alerts >= times, longTimeoutMs, 2)
  }
}

export async function startServer(behaviours: Behaviours): Promise<FakeZooKeeper> {
  const server = await FakeZooKeeper.start(behaviours)
  onTestFinished(() => server.kill())
  return server
}
