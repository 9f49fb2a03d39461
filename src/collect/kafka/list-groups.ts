/**
 * ListGroups: the groups that one broker coordinates. v4 added the state (KIP-518), and v5 the type (KIP-848).
 *
 *     Request v0-v5   (v4+) [states_filter] (v5+) [types_filter]
 *     Response v0-v5  (v1+) throttle_time_ms error_code [group_id protocol_type (v4+) group_state (v5+) group_type]
 */
import type { Result } from '../../model/helpers/result.ts'
import { newestCall, readResponse, type ApiVersions, type Call } from './api.ts'
import type { Writer } from '../net/writer.ts'

/** A sanity limit. A group takes a few bytes in the response, but far more memory once it is decoded. */
const maxGroups = 500_000

export interface ListedGroup {
  readonly id: string
  /**
   * For example `consumer`, `share`, `streams` or `connect`. Empty for a group that only commits offsets and never had
   * members.
   */
  readonly protocolType: string
  /** In Kafka's spelling, such as `Stable` or `Empty`. Undefined before v4 (Kafka 2.6). */
  readonly state?: string | undefined
  /** In Kafka's spelling: `classic`, `consumer`, `share` or `streams`. Undefined before v5 (Kafka 3.8). */
  readonly type?: string | undefined
}

export interface ListedGroups {
  /** If not 0, the list may be incomplete, for example while the coordinator is loading. */
  readonly errorCode: number
  readonly groups: readonly ListedGroup[]
}

/**
 * Lists the groups that the broker coordinates and the ACLs let this client see. `states` filters from v4 on, and an
 * empty list matches every state. Returns undefined if the broker supports no version from v0 to v5.
 */
export function listGroupsCall(versions: ApiVersions, states: readonly string[] = []): Call<ListedGroups> | undefined {
  const write = (body: Writer, version: number): void => {
    if (version >= 4) {
      body.count(states.length, true)
      for (const state of states) body.string(state, true)
    }
    if (version >= 5) body.count(0, true) // types_filter: all types
  }
  return newestCall(versions, 'ListGroups', { oldest: 0, newest: 5, flexibleFrom: 3 }, write, decodeListGroups)
}

export function decodeListGroups(response: Buffer, version: number): Result<ListedGroups> {
  const flexible = version >= 3
  return readResponse(`ListGroups v${version}`, response, flexible, (reader): ListedGroups => {
    if (version >= 1) reader.skip(4) // throttle_time_ms
    const errorCode = reader.int16()
    const groups = reader.list(flexible, flexible ? 3 : 4, maxGroups, () => ({
      id: reader.string(flexible),
      protocolType: reader.string(flexible),
      state: version >= 4 ? reader.string(flexible) : undefined,
      type: version >= 5 ? reader.string(flexible) : undefined,
    }))
    return { errorCode, groups }
  })
}
