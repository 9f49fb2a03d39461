/** A failover as one line of text. The `status` command loads this file, so it imports no engine code. */
import { durationText } from '../../model/text/text.ts'
import type { FailoverStatus } from './failovers.ts'

/** A failover in one line: `Broker 1 crashed. Writes were affected for 18 s (1 partition). Recovered after 35 s.` */
export function failoverLine(failover: FailoverStatus): string {
  const { from, until, text, costText: cost, members, dataLoss, isUnconfirmed, hasGap } = failover
  const back = dataLoss === undefined ? 'Recovered' : 'Serving again'
  const ending = members.some(({ isRemoved }) => isRemoved) ? 'Ended with a removal from the cluster' : back
  // An unconfirmed failover gets no time of recovery, because the exporter's own connection may fail for longer than
  // the record lasts.
  const over =
    isUnconfirmed !== true &&
    until &&
    (hasGap === true
      ? ending
      : `${ending} after ${durationText(Math.round((Date.parse(until) - Date.parse(from)) / 1_000))}`)
  return [text, cost, over].flatMap((part) => (part ? [`${part}.`] : [])).join(' ')
}
