/** The Kerberos principal and credentials with which the exporter authenticates to the brokers. */
export interface KerberosUser {
  readonly principal: string
  /** Undefined if the principal authenticates with the keytab. */
  readonly password: { readonly reveal: () => string } | undefined
  readonly keytab: string
  readonly service: string
  readonly configPath: string
}
