/**
 * Avoids decoding an unchanged Metadata response, because comparing bytes takes a hundredth of the time. Until
 * something changes, a broker sends the same bytes again, and brokers that agree send the same bytes as each other
 * (observed on Kafka 2.6.0 and 3.9.1; in KRaft mode the controller id varies).
 */
import type { Result } from '../../model/helpers/result.ts'
import type { ClusterMetadata } from '../../model/facts/topology.ts'

/** While brokers disagree there are two versions of the metadata, rarely more. */
const maxCachedResponses = 2

/** A response begins with throttle_time_ms, which is ignored in the comparison. */
const throttleBytes = 4

export class MetadataCache {
  #entries: readonly { version: number; reply: Buffer; decoded: Result<ClusterMetadata> }[] = []

  /** Returns the same object for the same bytes. */
  decode(reply: Buffer, version: number, decode: (reply: Buffer) => Result<ClusterMetadata>): Result<ClusterMetadata> {
    const body = reply.subarray(throttleBytes)
    const known = this.#entries.find(
      (entry) => entry.version === version && entry.reply.subarray(throttleBytes).equals(body),
    )
    const newest = known ?? { version, reply, decoded: decode(reply) }
    const others = this.#entries.filter((entry) => entry !== known).slice(0, maxCachedResponses - 1)
    if (newest.decoded.ok) this.#entries = [newest, ...others]
    return newest.decoded
  }
}
