import type { EnsembleServer, ServerState } from '../../src/model/facts/zookeeper.ts'
import { server as anyServer } from '../../testbed/scenes/coordinators.ts'

/** A ZooKeeper server in the given state, with the first zxid of epoch 1. */
export function server(state: ServerState, more: Partial<EnsembleServer> = {}): EnsembleServer {
  return anyServer(state, { zxid: 1n << 32n, ...more })
}
