/** Rules for the lines that a broker's ZooKeeper client logs about its session. */
import { rulesOf, type RuleTable } from './rule.ts'

const { session } = rulesOf('kafka')

export const zookeeperClientRules: RuleTable = {
  zkc_session_timed_out: session.major(
    'ZooKeeper did not respond for two thirds of the session timeout. The broker tries another server.',
    ['Client session timed out, have not heard from server in <durationMs>ms for session<: |>id <session>'],
    { by: ['session'], withinMs: 1_000 },
  ),
  zkc_reconnect: session.minor('A ZooKeeper connection failed. The broker tries another server.', [
    'Session <session> for <:server|sever> <address>, <:Closing|unexpected error, closing> socket connection\n…',
  ]),
  zkc_connecting: session.info('The broker is connecting to a ZooKeeper server.', [
    'Opening socket connection to server <address>',
  ]),
  zkc_socket_error: session.minor('A ZooKeeper server is unreachable (client 3.5 and older).', [
    'Socket error occurred: <address>: <reason>',
  ]),
  zkc_eof: session.minor('A ZooKeeper server closed the connection (client 3.5 and older).', [
    'Unable to read additional data from server sessionid <session>, likely server has closed socket',
  ]),
  zkc_connected: session.info('The broker connected to a ZooKeeper server.', [
    'Socket connection established to <address>, initiating session',
    'Socket connection established, initiating session, client: …, server: <address>',
  ]),
  zkc_session_established: session.info('The broker established or resumed its session.', [
    'Session establishment complete on server <address>, session<: |>id = <session>, negotiated timeout = <durationMs> (<state:READ-ONLY> mode)',
    'Session establishment complete on server <address>, session<: |>id = <session>, negotiated timeout = <durationMs>',
  ]),
  zkc_session_expired: session.critical(
    'The broker learned that its session expired, and its registration with it.',
    ['Unable to reconnect to ZooKeeper service, session <session> has expired', '[ZooKeeperClient …] Session expired.'],
    { by: [], withinMs: 5_000 },
  ),
  zkc_new_session: session.info('The broker requests a new session, at startup or after an expiry.', [
    '[ZooKeeperClient …] Initializing a new session to <address:[^ ]{0,300}[^ .]>',
  ]),
  zkc_session_closed: session.info('The broker closed its session, as in a clean shutdown.', [
    'Session: <session> closed',
  ]),
  zkc_auth_failed: session.major('Authentication to ZooKeeper failed.', ['[ZooKeeperClient …] Auth failed']),
  zkc_recreate_failed: session.major('The broker failed to create a new ZooKeeper client.', [
    '[ZooKeeperClient …] Error when recreating ZooKeeper\n…',
  ]),
  kafka_broker_registered: session.info('The broker registered in ZooKeeper.', [
    'Registered broker <self> at path … with addresses: <address:[^ ]{0,300}[^ ,]>, czxid (broker epoch): <epoch>',
    'Registered broker <self> at path … with addresses: <address:[^ ]{0,300}[^ ,]>',
  ]),
  kafka_registration_conflict: session.major(
    "Registration failed: the broker's old session has not expired, or its id is in use.",
    ['Error while creating ephemeral at <name>, node already exists and owner'],
  ),
}
