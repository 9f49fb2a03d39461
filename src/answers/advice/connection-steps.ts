/** The steps for a broker that runs, but to which the exporter cannot open a connection. */
import { isRejection, type Failure } from '../../model/helpers/result.ts'
import { accessCauseOf, type AccessCause } from '../../engine/tracking/faults/no-access.ts'
import type { Situation } from '../../engine/situation.ts'
import { connectionFailureOf } from '../../engine/subjects/brokers/details.ts'
import { caution } from '../../wording/sentences.ts'
import { plainAction, targetsText, type Words } from '../../wording/step-words.ts'
import { brokerStep, idsOf, type Step } from '../../wording/step.ts'

function failureOf({ judgement }: Situation, [id = -1]: readonly number[]): Failure | undefined {
  return connectionFailureOf(judgement.brokers.get(id))
}

/**
 * Groups the brokers by their state and by the cause of their connection failure, so that one sentence and one step fit
 * each group.
 */
export function bySameFailure(situation: Situation, ids: readonly number[]): readonly (readonly number[])[] {
  const keyOf = (id: number): string => {
    const failure = failureOf(situation, [id])
    const cause = failure?.sign === 'login_unanswered' ? failure.sign : failure && accessCauseOf(failure)
    return `${situation.judgement.brokers.get(id)?.state} ${cause}`
  }
  return [...Map.groupBy(ids, keyOf).values()]
}

export function accessStep(situation: Situation, ids: readonly number[]): Step {
  const failure = failureOf(situation, ids)
  return failure !== undefined && isRejection(failure)
    ? brokerStep('check_settings', ids, 'refused')
    : brokerStep('check_network', ids, 'cannot_connect')
}

const credentials: Readonly<Partial<Record<AccessCause, string>>> = {
  own_certificate: 'client certificate',
  client_certificate: 'client certificate',
  unknown_ca: 'CA certificates',
  sasl_not_offered: 'SASL settings',
  wrong_mechanism: 'SASL mechanism',
  login_unanswered: 'identity provider',
  no_credentials: 'source of tokens or tickets',
  kerberos: 'keytab and clock',
  aws_iam: 'AWS credentials',
}

export const rejectionWords: Words = (step, situation) => {
  const failure = failureOf(situation, idsOf(step))
  if (failure === undefined) return plainAction(step)
  const ofBroker = failure.reason === 'tls' ? 'key store and trust store' : 'authentication settings'
  return {
    instruction: `Check the exporter's ${credentials[accessCauseOf(failure)] ?? 'password or token'}.`,
    details: failure.isExporterSide === true ? [] : [`If other clients fail too, check the brokers' ${ofBroker}.`],
    cautions: [],
  }
}

export const linkWords: Words = (step, situation) => {
  const { reason, sign } = failureOf(situation, idsOf(step)) ?? {}
  const targets = targetsText(step)
  const what = sign === 'unresolved' ? 'the name lookup' : reason === 'tls' ? 'the TLS settings' : 'the network'
  const cure = situation.judgement.service.isManaged
    ? 'open a support case'
    : `check the log, advertised.listeners and the firewall of ${targets}`
  return {
    instruction: `Check ${what} between the exporter and ${targets}.`,
    details: [
      ...(reason === 'closed'
        ? ['Likely causes: a proxy, or max.connections.per.ip, for which the broker logs "Rejected connection".']
        : []),
      `If a new client on another host fails too, ${cure}.`,
    ],
    cautions: [],
  }
}

export const listenerWords: Words = (step, situation) => {
  const targets = targetsText(step)
  const cautions = [caution('stop', `Do not restart clients: they could not connect to ${targets} again.`, 'clients')]
  const { reason, sign } = failureOf(situation, idsOf(step)) ?? {}
  if (sign === 'login_unanswered')
    return {
      instruction: `Check the identity provider of ${targets}, such as its LDAP or OAuth server.`,
      details: ['If that responds, take a thread dump: it shows what the network threads wait for.'],
      cautions,
    }
  if (reason === 'tls' || reason === 'protocol')
    return { instruction: `Check the listener and the key store of ${targets} for a recent change.`, cautions }
  const hasOlderConnection = idsOf(step).every((id) => situation.judgement.brokers.get(id)?.state === 'up')
  return {
    instruction: `Count the connections of each client on ${targets} with ss or netstat.`,
    details: [
      'If they add up to max.connections, stop the client that leaks them, or raise the limit.',
      'If the log has "Too many open files", stop the client with the most connections if it leaks them, and otherwise raise the limit on file descriptors.',
      reason !== 'hung'
        ? 'Otherwise check firewalls and the conntrack table, and try a client on another host.'
        : `Otherwise take a thread dump: ${hasOlderConnection ? 'network threads may be blocked' : 'the process may be paused or hung'}.`,
    ],
    cautions,
  }
}
