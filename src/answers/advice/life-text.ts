/** The words for the state of a server that is down. The status, the alerts and may-stop share them. */
import { hasStartBegun, lifeOf, outageOf } from '../../engine/questions/servers/exits.ts'
import type { Situation } from '../../engine/situation.ts'
import { serverText, type ServerName } from '../../model/records/turns.ts'
import { capitalize, durationText } from '../../model/text/text.ts'
import { exitCauseText } from '../incidents/exit-cause-text.ts'
import { detailOf } from '../../engine/subjects/brokers/exit-causes.ts'

export function failureCause(situation: Situation, { kind, id }: ServerName): string | undefined {
  const { state, outage } = lifeOf(situation, kind, id) ?? {}
  if (outage?.cause !== undefined) return exitCauseText[outage.cause.cause](detailOf(outage.cause))
  return state === 'cannot_start' ? exitCauseText.start_failed() : undefined
}

/** `cannot start: port already in use`, or `exited: out of memory`. undefined if neither is known. */
export function failureClause(situation: Situation, server: ServerName): string | undefined {
  const [state, why] = [lifeOf(situation, server.kind, server.id)?.state, failureCause(situation, server)]
  if (why === undefined) return undefined
  if (state === 'cannot_start') return `cannot start: ${why}`
  return state === 'down' ? `exited: ${why}` : undefined
}

/** A restart usually shows its new process within this time. */
const usualPauseMs = 60_000

/** For the first of these servers that stopped cleanly a while ago, and has shown no start since. */
export function missingStartText(situation: Situation, servers: readonly ServerName[]): string | undefined {
  for (const server of servers) {
    const { kind, id } = server
    const outage = outageOf(situation, kind, id)
    if (outage?.stop !== 'clean' || outage.cause !== undefined || lifeOf(situation, kind, id)?.state !== 'down')
      continue
    const downMs = situation.at.mono - outage.since
    if (downMs < usualPauseMs || hasStartBegun(situation, kind, id)) continue
    const duration = `over ${durationText(60 * Math.floor(downMs / 60_000))}`
    return `${capitalize(serverText(server))} has been down for ${duration}. If it was started and its log shows no start, read the service's output (journalctl, kubectl logs).`
  }
  return undefined
}
