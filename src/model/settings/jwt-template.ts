/** A JWT that the exporter issues itself: an assertion for a token endpoint, or Kafka's unsecured token. */
export interface JwtTemplate {
  readonly header: Readonly<Record<string, unknown>>
  readonly claims: Readonly<Record<string, unknown>>
  readonly lifeSeconds: number
  /** How many seconds before the time of issue the JWT becomes valid. If absent, the JWT has no `nbf` claim. */
  readonly earlySeconds?: number
  /** Whether each JWT gets a random `jti`. */
  readonly hasId?: boolean
  /** A private key (PEM) for the header's `alg`. Without it, the JWT is not signed. */
  readonly key?: { reveal(): string }
}
