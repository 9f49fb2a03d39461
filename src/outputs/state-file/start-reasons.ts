/**
 * Saves the exit causes that 1.1.0 does not know under the key `startReason`. After a rollback, that release would skip
 * a whole record because of an unknown `reason`, whereas it keeps an unknown key.
 */
import type { ExitCause } from '../../model/facts/exit-lines.ts'
import { podCauses } from '../../model/facts/pod-state.ts'
import { isObject } from './unknown-fields.ts'

const startReasons = new Set<unknown>([
  'id_in_use',
  'quorum_timeout',
  'start_interrupted',
  'start_failed',
  'fatal_error',
  ...podCauses,
] satisfies ExitCause[])

export function encodeReason(failure: { readonly reason?: ExitCause | undefined }): object {
  const { reason, ...others } = failure
  return startReasons.has(reason) ? { ...others, startReason: reason } : failure
}

export function decodeReason(saved: unknown): unknown {
  if (!isObject(saved) || !startReasons.has(saved['startReason'])) return saved
  const { startReason, ...others } = saved
  // If the record also has a `reason`, that one wins, because release 1.1.0 found it later.
  return { reason: startReason, ...others }
}
