/** Tracks when each broker last responded to the exporter, and the last period in which it was unresponsive. */
import type { KnownBrokers, Liveness } from '../../../model/facts/liveness.ts'
import { addressText } from '../../../model/helpers/address.ts'
import type { Observed } from '../../../model/view.ts'
import type { BrokerVerdicts } from './brokers.ts'

/** When a broker responded to the exporter. Times are `mono` ms, except for `answeredWall`. */
interface BrokerResponses {
  /** The time of the last response, or -Infinity if there was none. Read it with `lastResponseAt`. */
  readonly answeredAt: number
  /** The time of the last response in Unix ms, or NaN if there was none. */
  readonly answeredWall: number
  /** The last completed period without responses. */
  readonly lastUnresponsive: { readonly from: number; readonly to: number } | undefined
}

const never: BrokerResponses = { answeredAt: -Infinity, answeredWall: Number.NaN, lastUnresponsive: undefined }

/** When each broker responded, by broker id. */
export type ResponseHistory = ReadonlyMap<number, BrokerResponses>

export function nextResponseHistory(
  before: ResponseHistory,
  brokers: BrokerVerdicts,
  brokersBefore: BrokerVerdicts,
  knownBrokers: KnownBrokers,
  { value: { targets }, at }: Observed<Liveness>,
): ResponseHistory {
  const next = new Map<number, BrokerResponses>()
  for (const [id, { state }] of brokers) {
    const known = before.get(id) ?? never
    const isBack = state === 'up' && brokersBefore.get(id)?.state === 'down'
    // A broker without a probe result, as after a pause of the exporter, keeps its earlier verdict. So its `up` does not
    // count as a response.
    const address = knownBrokers.get(id)?.address
    const isUnprobed = address !== undefined && !targets.has(addressText(address))
    if (state !== 'up' || isUnprobed) next.set(id, known)
    else {
      const lastUnresponsive = isBack ? { from: known.answeredAt, to: at.mono } : known.lastUnresponsive
      next.set(id, { answeredAt: at.mono, answeredWall: at.wall, lastUnresponsive })
    }
  }
  return next
}

/**
 * The length of the broker's current period without responses, measured at the time `mono`. The previous such period is
 * returned instead if it was longer and ended within the last `withinMs`.
 */
export function unresponsiveMs(
  answering: BrokerResponses | undefined,
  isDown: boolean,
  mono: number,
  withinMs: number,
): number {
  const { answeredAt, lastUnresponsive } = answering ?? never
  const current = isDown ? mono - answeredAt : 0
  const last =
    lastUnresponsive !== undefined && mono - lastUnresponsive.to <= withinMs
      ? lastUnresponsive.to - lastUnresponsive.from
      : 0
  return Math.max(current, last)
}

/** `mono` ms of the broker's last response. undefined: it has never responded. */
export function lastResponseAt(responses: ResponseHistory, broker: number): number | undefined {
  const at = responses.get(broker)?.answeredAt
  return at === never.answeredAt ? undefined : at
}

/**
 * When the first of a broker's unanswered probes was sent, in `mono` ms, or undefined if its probes do not fail. Use it
 * to date a hang, because `lastResponseAt` keeps advancing until the probe times out.
 */
export function firstFailedProbeAt(
  id: number,
  knownBrokers: KnownBrokers,
  liveness: Liveness | undefined,
): number | undefined {
  const { address, joinedAt = -Infinity } = knownBrokers.get(id) ?? {}
  // The address at which the broker last responded comes first, because its advertised address may never have worked.
  const target = [liveness?.lastAddresses?.get(id), address && addressText(address)]
    .map((text) => (text === undefined ? undefined : liveness?.targets.get(text)))
    .find((probed) => probed !== undefined)
  return target?.up === false && target.since !== undefined ? Math.max(target.since, joinedAt) : undefined
}
