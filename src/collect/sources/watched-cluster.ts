/**
 * Decides which cluster is watched when the bootstrap servers do not all belong to the same cluster.
 */
import type { Liveness } from '../../model/facts/liveness.ts'

type Targets = Liveness['targets']

export class ClusterIdentityGuard {
  /** Undefined until a bootstrap server has responded. */
  id: string | undefined
  readonly #bootstrapServers: readonly string[]
  /** Bootstrap servers that have responded as members of the watched cluster. */
  readonly #serversOfCluster = new Set<string>()

  constructor(bootstrapServers: readonly string[]) {
    this.#bootstrapServers = bootstrapServers
  }

  update(targets: Targets): void {
    const before = this.id
    // Ignore a bootstrap server that has only ever reported another cluster, because it was configured by mistake.
    const voters = this.#bootstrapServers.filter((server) => {
      const cluster = clusterAt(server, targets)
      return cluster === undefined || cluster === before || this.#serversOfCluster.has(server)
    })
    this.id =
      before === undefined ? firstCluster(this.#bootstrapServers, targets) : watchedCluster(before, voters, targets)
    if (this.id === undefined) return
    if (this.id !== before) this.#serversOfCluster.clear()
    for (const server of this.#bootstrapServers)
      if (clusterAt(server, targets) === this.id) this.#serversOfCluster.add(server)
  }
}

/**
 * Chooses the cluster to watch after a start. The first responding bootstrap server in the configured order decides, so
 * that every start makes the same choice.
 */
export function firstCluster(bootstrapServers: readonly string[], targets: Targets): string | undefined {
  return bootstrapServers.map((server) => clusterAt(server, targets)).find((cluster) => cluster !== undefined)
}

/**
 * Whether the result of `firstCluster` can no longer change. That is so once a bootstrap server has responded, and all
 * servers before it in the configured order have failed.
 */
export function isFirstClusterCertain(bootstrapServers: readonly string[], targets: Targets): boolean {
  const deciding = bootstrapServers.find((server) => !targets.has(server) || clusterAt(server, targets) !== undefined)
  return deciding !== undefined && targets.has(deciding)
}

/**
 * Returns the id of the cluster to watch. If more than half of the bootstrap servers in `voters` report a new cluster
 * id, the cluster was rebuilt, so the new id is returned. If fewer report it, the known id is kept. Their addresses may
 * have been reassigned to brokers of another cluster.
 */
export function watchedCluster(known: string, voters: readonly string[], targets: Targets): string {
  const reported = voters.flatMap((server) => clusterAt(server, targets) ?? [])
  return reported.find((id) => reported.filter((other) => other === id).length > voters.length / 2) ?? known
}

function clusterAt(address: string, targets: Targets): string | undefined {
  const state = targets.get(address)
  return state?.up === true ? state.view.clusterId : undefined
}
