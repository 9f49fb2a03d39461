/** The pods whose servers are in maintenance without a turn (a restart lock), in their public form. */
import { podText } from '../../model/facts/pods.ts'
import type { ServerName } from '../../model/records/turns.ts'
import type { Situation } from '../../engine/situation.ts'
import { maintainedIn } from '../../engine/tracking/turn-phases.ts'

export interface RestartingPod {
  /** `NAMESPACE/NAME` */
  readonly pod: string
  readonly servers: readonly ServerName[]
}

/** The restarting pods, or undefined if there is none. */
export function restartingPodsOf({ podRestarts = [] }: Situation): readonly RestartingPod[] | undefined {
  const pods = podRestarts
    .map((restart) => ({
      pod: podText(restart.pod),
      servers: maintainedIn(restart).map(({ kind, id }) => ({ kind, id })),
    }))
    .filter(({ servers }) => servers.length > 0)
  // List each name once. It can occur twice, because a pod's successor can be deleted before its server has caught up.
  return pods.length === 0 ? undefined : [...new Map(pods.map((each) => [each.pod, each])).values()]
}
