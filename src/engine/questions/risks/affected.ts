/** What a risk applies to. */

export interface Affected {
  /** The topics or the broker ids. Empty for the cluster. */
  readonly names: readonly string[]
}
