/** All kinds of causes: failed servers, degraded brokers, and the faults in origins.ts. Their names are in the JSON. */
import type { Cause as AnyCause } from '../../model/records/incident.ts'
import type { DegradedReason } from '../../engine/subjects/brokers/degraded.ts'
import type { ServerFailureCause } from '../../engine/records/failovers.ts'
import { workedAgain, type CauseTraits } from '../../wording/cause-traits.ts'
import { originKinds, type OriginKind } from './origins.ts'

export type CauseKind = ServerFailureCause | 'down' | 'unconfirmed' | DegradedReason | OriginKind

export interface IncidentCause extends AnyCause<CauseKind> {
  /** The same server failed more than once. */
  readonly isRepeated?: true
  /** The servers' hosts. Set only if each of the servers failed together with its whole host. */
  readonly hosts?: readonly string[]
  /** The earliest time at which the fault may have begun. A fault that is polled rarely can be older than `at`. */
  readonly earliest?: number
}

const serverFailure = { evidence: 'observed', about: 'lost_server', ended: workedAgain } as const
const degraded = { evidence: 'degraded', ended: workedAgain } as const

export const causeKinds: Readonly<Record<CauseKind, CauseTraits>> = {
  crash: serverFailure,
  clean_stop: serverFailure,
  hung: { ...serverFailure, isSilent: true, typicalOf: 'a paused process or a hung disk' },
  unreachable: {
    ...serverFailure,
    isSilent: true,
    typicalOf: 'a failed host or network, or a paused process',
  },
  /** It is not known how the server failed. */
  down: serverFailure,
  /** The exporter could not reach the server, and nothing else confirmed a failure. */
  unconfirmed: { evidence: 'observed', ended: workedAgain },

  not_replicating: { ...degraded, about: 'replication' },
  not_fetched_from: { ...degraded, about: 'replication' },
  isolated: { ...degraded, about: 'replication', isSilent: true },
  not_writing: { ...degraded, isSilent: true, typicalOf: 'a hung disk' },
  slow: degraded,
  isr_flapping: degraded,

  ...originKinds,

  /** The impact began for an unknown reason, before the causes that follow. */
  unknown: { evidence: 'unspecific', ended: workedAgain },
}

export function isOfCertificate({ kind }: { readonly kind: CauseKind }): boolean {
  return causeKinds[kind].about === 'certificate'
}
