/** The servers whose episodes add up to a recurring fault (subjects/episodes/). */
import { parseAddressText } from '../../../model/helpers/address.ts'
import { episodesOf } from '../../questions/servers/unstable.ts'
import type { Situation } from '../../situation.ts'
import { quietMs } from '../../subjects/episodes/recurrence.ts'
import type { Instability } from '../../subjects/episodes/server-episodes.ts'
import type { ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'
import type { Detection, FaultSubject } from './fault.ts'
import { crashLoopOf } from './redundancy.ts'

export interface UnstableServer extends Pick<ServerLifecycle, 'kind' | 'id'>, Instability {}

type Unstable = Detection<UnstableServer | undefined>

/**
 * Lists a stable server with `holds: false`, which is the evidence that ends its alert. That needs a server that
 * responds, and a process that has watched for longer than the gaps between episodes are.
 */
function detectionOf(situation: Situation, lifecycle: ServerLifecycle, subject: FaultSubject): Unstable {
  const { kind, id, state } = lifecycle
  const { instability } = episodesOf(situation, lifecycle)
  if (instability !== undefined) return { subject, holds: true, detail: { kind, id, ...instability } }
  const isWatched = state !== 'unknown' && situation.at.mono - situation.judgement.startedAt >= quietMs
  return { subject, holds: isWatched ? false : undefined, allowsStops: true, detail: undefined }
}

/** A broker that exits in a crash loop is left to that finding, which lasts longer. */
export function brokerUnstable(situation: Situation): readonly Unstable[] {
  return [...situation.history.lives.values()]
    .filter(({ kind }) => kind === 'broker')
    .map((broker) => {
      const found = { ...detectionOf(situation, broker, { broker: broker.id }), brokers: [Number(broker.id)] }
      const isCrashLoop =
        found.detail?.pattern === 'restarts' && crashLoopOf(situation, Number(broker.id)) !== undefined
      return isCrashLoop ? { ...found, holds: false } : found
    })
}

/** A voter on the host of an unstable broker raises no alert of its own, because one fault of the host explains both. */
export function voterUnstable(situation: Situation): readonly Unstable[] {
  const { history, judgement } = situation
  const sharesFault = (address: string): boolean =>
    [...judgement.brokers].some(
      ([id, broker]) =>
        episodesOf(situation, { kind: 'broker', id: String(id) }).instability !== undefined &&
        broker.address?.host === parseAddressText(address).host,
    )
  return [...history.lives.values()]
    .filter(({ kind }) => kind !== 'broker')
    .map((voter) => {
      const found = detectionOf(situation, voter, { address: voter.id })
      return found.holds === true && voter.id.includes(':') && sharesFault(voter.id)
        ? { ...found, waitMs: Infinity }
        : found
    })
}

export function unstableServers(situation: Situation): readonly UnstableServer[] {
  if (situation.history.episodes.size === 0) return []
  return [...brokerUnstable(situation), ...voterUnstable(situation)].flatMap(({ holds, detail }) =>
    holds === true && detail !== undefined ? [detail] : [],
  )
}

export function isRemovedVoter({ history, judgement }: Situation, { address }: FaultSubject): boolean {
  return judgement.hasMetadata && ![...history.lives.values()].some(({ id }) => id === address)
}
