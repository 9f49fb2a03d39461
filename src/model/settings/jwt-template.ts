/** A JWT that the exporter issues itself: an assertion for a token endpoint, or Kafka's unsecured token. */
export interface JwtTemplate {
  readonly header: Readonly<Record<string, unknown>>
  readonly claims: Readonly<Record<string, unknown>>
  readonly lifeSeconds: number
  /** How long before its issue the JWT is valid. Without it, there is no `nbf`. */
  readonly earlySeconds?: number
  /** Whether each JWT gets a random `jti`. */
  readonly hasId?: boolean
  /** A private key (PEM) for the header's `alg`. Without it, the JWT is not signed. */
  readonly key?: { reveal(): string }
}
