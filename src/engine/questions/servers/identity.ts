/** Decides which cluster this is, and which version it runs. */
import { naturalOrder } from '../../../model/text/natural-order.ts'
import type { Configs } from '../../../model/facts/configs.ts'
import { modeOf } from '../../../model/facts/liveness.ts'
import type { QuorumKind } from '../../subjects/quorum/quorum.ts'
import type { Situation } from '../../situation.ts'

export interface ClusterIdentity {
  readonly id: string
  readonly mode: QuorumKind | 'unknown'
  /** `inter.broker.protocol.version` or `metadata.version`. Empty if it cannot be read. */
  readonly version: string
}

/** undefined unless brokers respond and the metadata is current. */
export function clusterIdentity({ view }: Situation): ClusterIdentity | undefined {
  const id = view.topology?.value.clusterId
  const mode = modeOf(view.liveness?.value)
  if (id === undefined || mode === undefined) return undefined
  if (!view.service.hasQuorum) return { id, mode: 'unknown', version: '' }
  const version = mode === 'zookeeper' ? versionOf(view.configs?.value) : view.quorum?.value.metadataVersion
  return { id, mode, version: version ?? '' }
}

/**
 * The oldest `inter.broker.protocol.version` among the brokers, which differ during an upgrade. Empty if it cannot be
 * read.
 */
function versionOf(configs: Configs | undefined): string {
  const versions = [...(configs?.brokers.values() ?? [])].flatMap(
    ({ values }) => values.get('inter.broker.protocol.version') ?? [],
  )
  const [oldest = ''] = versions.sort(naturalOrder)
  return oldest
}
