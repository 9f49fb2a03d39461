/** The words for the state of a server that is down. The status, the alerts and may-stop share them. */
import { withoutStartMs, lifecycleOf } from '../../engine/questions/servers/exits.ts'
import { unreachableHostOf } from '../../engine/questions/servers/hosts.ts'
import type { Situation } from '../../engine/situation.ts'
import { serverText, type ServerName } from '../../model/records/turns.ts'
import { brokers, capitalize, durationText } from '../../model/text/text.ts'
import { exitCauseText } from '../incidents/exit-cause-text.ts'
import { detailOf } from '../../engine/subjects/brokers/exit-causes.ts'

export function failureCause(situation: Situation, { kind, id }: ServerName): string | undefined {
  const { state, outage } = lifecycleOf(situation, kind, id) ?? {}
  if (outage?.cause !== undefined) return exitCauseText[outage.cause.cause](detailOf(outage.cause))
  if (outage?.phase === 'interrupted') return exitCauseText.start_interrupted()
  return state === 'cannot_start' ? exitCauseText.start_failed() : undefined
}

/** `cannot start: port already in use`, or `exited: out of memory`. undefined if neither is known. */
export function failureClause(situation: Situation, server: ServerName): string | undefined {
  const [state, why] = [lifecycleOf(situation, server.kind, server.id)?.state, failureCause(situation, server)]
  if (why === undefined) return undefined
  if (state === 'cannot_start') return `cannot start: ${why}`
  return state === 'down' ? `exited: ${why}` : undefined
}

/** Says which of these brokers cannot start, and which are known to have exited. The steps quote the errors. */
export function exitSentences(situation: Situation, ids: readonly number[]): readonly string[] {
  const clauseOf = (id: number): string | undefined => {
    const { state, outage } = lifecycleOf(situation, 'broker', id) ?? {}
    if (state === 'cannot_start') return 'cannot start'
    return state === 'down' && outage?.cause ? `exited: ${exitCauseText[outage.cause.cause]()}` : undefined
  }
  return [...Map.groupBy(ids, clauseOf)].flatMap(([clause, same]) =>
    clause === undefined ? [] : `${capitalize(brokers(same))} ${clause}.`,
  )
}

export function unloggedStartAdvice(server: ServerName): string {
  return `If ${serverText(server)} was started and its log shows no start, read the service's output (journalctl, kubectl logs).`
}

/**
 * The text and advice for the first of these servers that has been down for at least a minute with no attempt to start
 * it. Do not use it for alerts, because the text changes over time.
 */
export function missingStartText(situation: Situation, servers: readonly ServerName[]) {
  for (const server of servers) {
    const minutes = Math.floor((withoutStartMs(situation, server) ?? 0) / 60_000)
    if (minutes === 0 || unreachableHostOf(situation, server) !== undefined) continue
    const text = `${capitalize(serverText(server))} has been down for over ${durationText(60 * minutes)}.`
    return { text, advice: unloggedStartAdvice(server) }
  }
  return undefined
}
