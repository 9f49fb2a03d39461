/**
 * Which clients of the web port may make changes: take, force or release turns (restart locks), run a failover test,
 * reload.
 */
export interface Roles {
  /** No client may make changes, whatever `admins` says. */
  readonly isReadOnly: boolean
  /** The clients that may make changes. If undefined, every local or authenticated client may. */
  readonly admins: readonly Identity[] | undefined
  /** Whether clients on other hosts need no credentials. Never true beside `isReadOnly` or `admins`. */
  readonly allowsRemoteChanges: boolean
}

/** A user of basic authentication, or a name in a client certificate. */
export type Identity = `${'user' | 'cert'}:${string}`
