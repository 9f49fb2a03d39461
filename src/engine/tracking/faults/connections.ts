/** The faults of brokers that run, but to which the exporter cannot open a connection. */
import { isOutOfValidity, isRejection, type Failure } from '../../../model/helpers/result.ts'
import { probeFailureIfRunning } from '../../subjects/brokers/brokers.ts'
import { connectionFailureOf, type Broker } from '../../subjects/brokers/details.ts'
import type { Situation } from '../../situation.ts'
import type { Measured, FaultReading } from './fault.ts'
import type { Severity } from '../../records/faults.ts'

/**
 * Whether the failure would meet any client. Credentials, name lookup and routes are the exporter's own, and Kafka closes
 * a new connection for a limit on its IP address. Otherwise an open connection, or a completed TCP handshake, shows that
 * the path to the broker works.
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
    // `certificate_expired` has the cause and the fix.
    if (failure !== undefined && isOutOfValidity(failure) && view.certificates !== undefined)
      return { broker, holds: false }
    // A controlled shutdown has left every ISR, and a load balancer drops the broker long before its port closes.
    const isInNoIsr = details.state === 'up' && judgement.replication?.perBroker.get(id)?.inSync === 0
    if (failure !== undefined && isInNoIsr) return { broker, holds: undefined, restartsTimer: true }
    if (failure !== undefined && isOfListener(details, failure) === ofListener)
      return { broker, holds: true, heldSince: details.loginsHangSince }
    // A broker that is down must not stay excused as the exporter's problem. It takes no connections either.
    const isOver = ofListener ? details.state === 'up' : details.state !== 'unknown' || failure !== undefined
    return isOver ? { broker, holds: false } : { broker, holds: undefined, restartsTimer: true }
  })
}

export const noNewConnections = (measured: Measured): readonly FaultReading[] => readings(measured, true)

export const cannotConnect = (measured: Measured): readonly FaultReading[] => readings(measured, false)

/** While its older connections last, the exporter still sees the broker. */
export function severityOfCannotConnect({ judgement }: Situation, ids: readonly number[]): Severity {
  return ids.every((id) => judgement.brokers.get(id)?.state === 'up') ? 'warning' : 'unknown'
}

/** A broken key store or login module looks like the exporter's wrong credentials, unless other brokers accept them. */
export function mayRejectClients({ judgement: { brokers } }: Situation, id: number): boolean {
  const failure = connectionFailureOf(brokers.get(id))
  if (failure === undefined || failure.isExporterSide === true || failure.sign === 'own_certificate') return false
  const accepts = (broker: Broker): boolean => broker.state === 'up' && broker.newConnectionFailure === undefined
  return failure.reason === 'tls' || (failure.reason === 'auth' && [...brokers.values()].some(accepts))
}

export function isUnreachableButRunning({ judgement }: Situation, id: number): boolean {
  return probeFailureIfRunning(judgement.brokers.get(id)) !== undefined
}
