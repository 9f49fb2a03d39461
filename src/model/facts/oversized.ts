/** Responses that were so large that the exporter has stopped asking for them, to protect the broker's heap. */

export interface OversizedResponse {
  /** The broker's `host:port`. */
  readonly address: string
  /** What the response lists: the producers of one partition, or the groups of one coordinator. */
  readonly lists: 'producers' | 'groups'
  readonly bytes: number
  /** When the response arrived, in `mono` ms. */
  readonly since: number
}
