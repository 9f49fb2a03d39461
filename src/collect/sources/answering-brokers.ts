/**
 * Selects the brokers to which a source may send requests: those that currently respond to their probes.
 */
import { parseAddressText, type Address } from '../../model/helpers/address.ts'
import { respondingAddresses } from '../../model/facts/liveness.ts'
import type { View } from '../../model/view.ts'

/** A broker that responds to probes, at its advertised address or at another address where it has identified itself. */
export interface AnsweringBroker {
  readonly id: number
  readonly address: Address
  /** The address as `host:port`. */
  readonly text: string
  /** When the broker last came back up, in `mono` ms. Undefined if it was never seen down. */
  readonly returnedAt: number | undefined
}

export function answeringBrokers({ liveness, knownBrokers }: View): readonly AnsweringBroker[] {
  return [...respondingAddresses(knownBrokers, liveness?.value)].map(([id, text]) => {
    const state = liveness?.value.targets.get(text)
    const up = state?.up === true ? state : undefined
    return { id, address: parseAddressText(text), text, returnedAt: up?.returnedAt }
  })
}
