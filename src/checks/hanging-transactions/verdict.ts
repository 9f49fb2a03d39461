/** Reports hanging transactions as a fault, and decides when they are ruled out. */
import type { BlockedPartition } from '../../model/facts/transactions.ts'
import { hangingTransactions } from './hanging.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Detection } from '../../engine/tracking/faults/fault.ts'
import { areAllPartitionsAvailable } from '../../engine/questions/partitions/available.ts'

export function transactionHanging(situation: Situation): readonly Detection<readonly BlockedPartition[]>[] {
  const blocked = hangingTransactions(situation)
  const holds = situation.judgement.reachable === true || undefined
  return blocked.length === 0 ? [] : [{ holds, isShown: true, detail: blocked }]
}

/**
 * How long the exporter must run before it can rule out a hanging transaction. To recognize one, a restarted exporter
 * must first watch the transaction stay open for `transaction.max.timeout.ms` (15 min).
 */
const hangingKnownAfterMs = 20 * 60_000

const defaultMaxTimeoutMs = 15 * 60_000

/**
 * Whether a hanging transaction is ruled out. It is not enough that none is recognized, because recognizing one needs
 * the configs and the coordinators. It is ruled out if no partition is blocked. After `hangingKnownAfterMs` of
 * watching, it is also ruled out if each blocked partition has been blocked for less than `defaultMaxTimeoutMs`.
 */
export function isNoTransactionHanging(situation: Situation): boolean {
  const { at, view, history } = situation
  if (view.transactions === undefined || !areAllPartitionsAvailable(situation)) return false
  const { blocked, hasUnread } = view.transactions.value
  if (hasUnread === true) return false
  const watchedMs = at.mono - (history.topologyAt?.first ?? at.mono)
  const areAllRecent = blocked.every(({ since }) => at.mono - since < defaultMaxTimeoutMs)
  return blocked.length === 0 || (watchedMs >= hangingKnownAfterMs && areAllRecent)
}
