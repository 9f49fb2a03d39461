/** Why the exporter does not save its state. */
export interface StateFileProblem {
  /**
   * `left_alone`: the exporter does not touch the file until it restarts. `not_writable`: the exporter keeps retrying.
   */
  readonly kind: 'left_alone' | 'not_writable'
  readonly file: string
  readonly cause: string
  /** What the user can do about the problem. The text is a sentence fragment, for use at the end of a message. */
  readonly fix: string
}
