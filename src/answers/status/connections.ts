/** The wording for brokers that run, but to which the exporter cannot open a connection. */
import { isRejection, type Failure, type FailureReason } from '../../model/helpers/result.ts'
import { brokers, capitalize } from '../../model/text/text.ts'
import { receivesRecords } from '../../engine/subjects/brokers/brokers.ts'
import { connectionFailureOf } from '../../engine/subjects/brokers/details.ts'
import type { Situation } from '../../engine/situation.ts'
import { failureText } from './servers.ts'

/**
 * The wording of these failure reasons for a broker that is running. `failureText` words them for a server that may be
 * down.
 */
const symptoms: Readonly<Partial<Record<FailureReason, string>>> = {
  refused: 'connection refused',
  closed: 'connection closed',
  timeout: 'connection timed out',
  hung: 'no response after the TCP handshake',
}

function symptomOf(failure: Failure | undefined): string {
  if (failure?.sign === 'login_unanswered') return ': no response to the authentication'
  return failure === undefined ? '' : `: ${symptoms[failure.reason] ?? failureText(failure)}`
}

export function noNewConnectionsText({ judgement }: Situation, ids: readonly number[]): string {
  const broker = judgement.brokers.get(ids[0] ?? -1)
  const others = broker?.state === 'up' ? 'Open connections still work.' : 'Not known whether open connections work.'
  const takes = ids.length === 1 ? 'takes' : 'take'
  return `${capitalize(brokers(ids))} ${takes} no new connections${symptomOf(connectionFailureOf(broker))}. ${others}`
}

export function cannotConnectText({ judgement }: Situation, ids: readonly number[]): string {
  const broker = judgement.brokers.get(ids[0] ?? -1)
  const failure = connectionFailureOf(broker)
  const [takes, is] = ids.length === 1 ? ['takes', 'is'] : ['take', 'are']
  const subject = capitalize(brokers(ids))
  if (broker?.state === 'up')
    return `${subject} ${takes} no new connections from the exporter${symptomOf(failure)}. Not known whether other clients can connect.`
  const shown = failure !== undefined && isRejection(failure) ? 'running' : 'running and in sync'
  const clients = ids.every((id) => receivesRecords(judgement.brokers.get(id)))
    ? 'Records still arrive there. Not known whether all clients are served.'
    : 'Not known whether clients are served there.'
  return `${subject} ${is} ${shown}, but the exporter cannot connect${symptomOf(failure)}. ${clients}`
}
