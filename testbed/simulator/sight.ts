/** How the faults of the wire limit what the exporter can see, and when they have ended. */
import { canaryDeadlines } from '../../src/collect/sources/canary/attempt.ts'
import { bounds } from './bounds.ts'
import { isServing, stepMs, type Broker, type Cluster } from './kafka/cluster.ts'
import type { WireFault } from './kafka/request-faults.ts'

const delaysWritesNotProbes = (fault: WireFault): boolean =>
  fault.do === 'slow-requests' &&
  fault.ms >= canaryDeadlines.writeMs &&
  ['Produce', 'all-but-probes'].includes(fault.requests)

export class Sight {
  /** The faults of the wire so far. */
  readonly faults: WireFault[] = []
  /** The end of the last second in which anything kept the exporter from reading a broker. */
  repairedAt = 0
  /** When the exporter's latest stall ends. */
  stalledUntil = 0
  /** Since when requests may have gone without a response. The values that they bring can then be missing for long. */
  blindSince = Infinity
  /** The last time at which a fault kept requests from getting a response. */
  blindUntil = -Infinity
  /** The first and the last time at which a broker lost, blocked or delayed requests. */
  readonly disturbed = { from: Infinity, until: -Infinity }
  /**
   * When writes first became slow at a broker that answers its probes promptly. Until the first such write is answered,
   * that broker cannot be distinguished from one with a hung disk.
   */
  slowWritesFrom: number | undefined
  /** Broker id -> the last second in which it had no free request handler, and so responded to nothing. */
  readonly handlersTakenAt = new Map<number, number>()

  get isImpaired(): boolean {
    return this.faults.length > 0
  }

  get hasClockStepped(): boolean {
    return this.faults.some((fault) => fault.do === 'step-clock')
  }

  /** How much longer than usual the outputs may lag behind the truth: for as long as a reading may be old. */
  get graceMs(): number {
    return this.isImpaired ? this.maxAgeMs() : 0
  }

  /** The longest that a request to this broker, or to any, has been delayed. */
  responseMs(broker?: number): number {
    const isSlow = (fault: WireFault) => fault.do === 'slow-requests' || fault.do === 'slow-authorizer'
    const slow = this.faults.filter(isSlow).filter(({ brokers }) => broker === undefined || brokers.includes(broker))
    return Math.max(0, ...slow.map(({ ms }) => ms))
  }

  maxAgeMs(broker?: number): number {
    return bounds.maxAgeMs + bounds.slowRoundTrips * this.responseMs(broker)
  }

  /** Call after each step of the cluster. */
  observe(cluster: Cluster): void {
    const isWell = (broker: Broker): boolean =>
      isServing(cluster, broker) &&
      broker.hasFreeHandler &&
      broker.hiddenSince === undefined &&
      broker.disk === 'ok' &&
      broker.faults.length === 0
    const { now, brokers, quorumLeader, partitions, watchedSince } = cluster
    if (brokers.some(({ faults }) => faults.some((fault) => fault.do !== 'slow-requests'))) {
      this.blindSince = Math.min(this.blindSince, now)
      this.blindUntil = now
    }
    if (brokers.some(({ faults }) => faults.length > 0)) {
      this.disturbed.from = Math.min(this.disturbed.from, now)
      this.disturbed.until = now
    }
    if (brokers.some(({ faults }) => faults.some(delaysWritesNotProbes))) this.slowWritesFrom ??= now
    for (const { id, hasFreeHandler } of brokers) if (!hasFreeHandler) this.handlersTakenAt.set(id, now)
    const isInSync = partitions.every(({ isr, replicas }) => isr.length === replicas.length)
    const isRepaired = brokers.every(isWell) && isInSync && quorumLeader !== undefined
    this.repairedAt = Math.max(isRepaired ? this.repairedAt : now + stepMs, this.stalledUntil, watchedSince)
  }
}
