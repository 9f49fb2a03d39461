/**
 * ListTransactions (KIP-664): finds the transactional id and the transaction state of producers.
 *
 *     Request v0   [state_filters] [producer_id_filters]
 *     Response v0  throttle_time_ms error_code [unknown_state_filters] [transactional_id producer_id transaction_state]
 */
import type { Result } from '../../model/helpers/result.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import type { Writer } from '../net/writer.ts'

export interface ListedTransactions {
  /** If not 0, the list may be incomplete. */
  readonly errorCode: number
  readonly transactions: readonly {
    readonly transactionalId: string
    readonly producerId: number
    /** In Kafka's spelling, such as `Ongoing` or `CompleteCommit`. */
    readonly state: string
  }[]
}

/**
 * Lists the producers' transactions that the broker coordinates and the ACLs let this client see. Returns undefined if
 * the broker does not support the API (before Kafka 3.0).
 */
export function listTransactionsCall(
  versions: ApiVersions,
  producerIds: readonly number[],
): Call<ListedTransactions> | undefined {
  const write = (body: Writer): void => {
    body.count(0, true).count(producerIds.length, true) // state_filters is empty, which matches every state
    for (const id of producerIds) body.int64(BigInt(id))
  }
  const supported = { oldest: 0, newest: 0, flexibleFrom: 0 }
  return newestCall(versions, 'ListTransactions', supported, write, (response) =>
    decodeListTransactions(response, producerIds.length),
  )
}

/** `maxTransactions` is the number of producers in the request, because each producer has at most one transaction. */
export function decodeListTransactions(response: Buffer, maxTransactions: number): Result<ListedTransactions> {
  return readResponse('ListTransactions', response, true, (reader): ListedTransactions => {
    reader.skip(4) // throttle_time_ms
    const errorCode = reader.int16()
    reader.skipStrings(true) // unknown_state_filters
    const transactions = reader.list(true, 11, maxTransactions, () => ({
      transactionalId: reader.string(true),
      producerId: reader.int64(),
      state: reader.string(true),
    }))
    return { errorCode, transactions }
  })
}
