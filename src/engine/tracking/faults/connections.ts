/** The faults of brokers that run, but to which the exporter cannot open a connection. */
import { isLocalLimit, isOutOfValidity, isRejection, type Failure } from '../../../model/helpers/result.ts'
import { probeFailureIfRunning } from '../../subjects/brokers/brokers.ts'
import { connectionFailureOf, type Broker } from '../../subjects/brokers/details.ts'
import { localLimitOf } from '../../questions/local-limit.ts'
import type { Situation } from '../../situation.ts'
import { presentWith, type Detection, type Measured, type FaultReading } from './fault.ts'
import type { Severity } from '../../records/faults.ts'

/**
 * Whether any client would get this failure, so that the broker's listener is at fault. Credentials, name lookup and
 * routes are the exporter's own, and Kafka closes a new connection if its IP address is over a limit. For other
 * failures, an open connection or a completed TCP handshake shows that the path to the broker works.
 */
function isOfListener({ state }: Broker, failure: Failure): boolean {
  if (isRejection(failure)) return false
  return state === 'up'
    ? failure.reason !== 'closed' && failure.reason !== 'no_route'
    : failure.reason === 'hung' || failure.reason === 'tls'
}

function readings({ view, judgement }: Measured, ofListener: boolean): readonly FaultReading[] {
  return [...judgement.brokers].map(([id, details]): FaultReading => {
    const broker = String(id)
    const failure = connectionFailureOf(details)
    // Leave an invalid certificate to `certificate_expired`, which gives the cause and the fix.
    if (failure !== undefined && isOutOfValidity(failure) && view.certificates !== undefined)
      return { broker, holds: false }
    // Unknown for a broker that is in no ISR, because it may be in a controlled shutdown. A load balancer drops such a
    // broker long before its port closes.
    const isInNoIsr = details.state === 'up' && judgement.replication?.perBroker.get(id)?.inSync === 0
    if (failure !== undefined && isInNoIsr) return { broker, holds: undefined, restartsTimer: true }
    if (failure !== undefined && isOfListener(details, failure) === ofListener)
      return { broker, holds: true, heldSince: details.loginsHangSince }
    // For a broker that is down, `cannot_connect` ends, so that the failure is not put down to the exporter.
    // `no_new_connections` stays unknown, because that broker takes no connections either.
    const isOver = ofListener ? details.state === 'up' : details.state !== 'unknown' || failure !== undefined
    return isOver ? { broker, holds: false } : { broker, holds: undefined, restartsTimer: true }
  })
}

export const noNewConnections = (measured: Measured): readonly FaultReading[] => readings(measured, true)

export const cannotConnect = (measured: Measured): readonly FaultReading[] => readings(measured, false)

/**
 * The severity of `cannot_connect`. It is only a warning while the brokers are up, because the exporter still sees them
 * through its older connections.
 */
export function severityOfCannotConnect({ judgement }: Situation, ids: readonly number[]): Severity {
  return ids.every((id) => judgement.brokers.get(id)?.state === 'up') ? 'warning' : 'unknown'
}

/**
 * Whether the broker may reject other clients too. A broken key store or login module looks like wrong credentials of
 * the exporter, unless other brokers accept those credentials.
 */
export function mayRejectClients({ judgement: { brokers } }: Situation, id: number): boolean {
  const failure = connectionFailureOf(brokers.get(id))
  if (failure === undefined || failure.isExporterSide === true || failure.sign === 'own_certificate') return false
  const accepts = (broker: Broker): boolean => broker.state === 'up' && broker.newConnectionFailure === undefined
  return failure.reason === 'tls' || (failure.reason === 'auth' && [...brokers.values()].some(accepts))
}

export function isLocallyLimited({ judgement }: Situation, id: number): boolean {
  return isLocalLimit(connectionFailureOf(judgement.brokers.get(id)))
}

/**
 * The exporter has run into a limit of its own host, which the detail names. Each broker that it cannot connect to gets
 * a detection, for that broker's alert. The severity is `unknown` if a broker has no older connection either.
 */
export function localLimit(situation: Situation): readonly Detection<string>[] {
  const limited = [...situation.judgement.brokers].filter(([id]) => isLocallyLimited(situation, id))
  if (limited.length === 0) return presentWith(localLimitOf(situation))
  const ids = limited.map(([id]) => id)
  const severity = severityOfCannotConnect(situation, ids)
  return limited.map(([id, broker]) => {
    return { subject: { broker: String(id) }, holds: true, severity, detail: connectionFailureOf(broker)?.detail ?? '' }
  })
}

export function isUnreachableButRunning({ judgement }: Situation, id: number): boolean {
  return probeFailureIfRunning(judgement.brokers.get(id)) !== undefined
}
