/** Reaches a port on a node even while the node is cut off, as an operator at its console would. */
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { Exporter } from '../../exporter/exporter.ts'
import type { Cluster } from '../../types.ts'

/** What comes before a command that runs on the node. */
export function onNode({ brokers }: Cluster, node: number): readonly string[] {
  return ['ip', 'netns', 'exec', brokers[node - 1]?.namespace ?? '']
}

/** Forwards `localPort` of 127.0.0.1 through a Unix socket, which no network namespace confines. Returns its `close`. */
export async function openConsole(
  cluster: Cluster,
  node: number,
  nodePort: number,
  localPort: number,
): Promise<() => Promise<unknown>> {
  const path = join(mkdtempSync(join(cluster.directory, 'console-')), 'socket')
  const relay = await Exporter.launch([join(import.meta.dirname, 'console-relay.ts'), path, String(nodePort)], {
    name: `the console of node ${node}`,
    command: [...onNode(cluster, node), process.execPath],
    hasListenFlag: false,
    ledger: cluster.directory,
  })
  const listener = createServer((client) => pipeline(client, connect(path), client, () => undefined))
  await once(listener.listen(localPort, '127.0.0.1'), 'listening')
  return () => {
    listener.close()
    return relay.stop()
  }
}
