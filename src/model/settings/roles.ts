/** Which clients of the web port may make changes: take, force or release turns, run a failover test, reload. */
export interface Roles {
  /** No client may, whatever `admins` says. */
  readonly isReadOnly: boolean
  /** undefined: every client that may read. */
  readonly admins: readonly Identity[] | undefined
}

/** A user of basic authentication, or a name in a client certificate. */
export type Identity = `${'user' | 'cert'}:${string}`
