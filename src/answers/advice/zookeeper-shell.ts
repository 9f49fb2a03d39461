/** Prints a command of zookeeper-shell.sh that connects as the brokers do. */
import { shellWord } from '../../model/text/shell.ts'
import { zookeeperConnectOf } from '../../engine/questions/migration/phase.ts'
import { brokerValues } from '../../engine/questions/migration/settings.ts'
import type { Situation } from '../../engine/situation.ts'
import { isPrintable } from '../../wording/commands.ts'

const jaasVariable = 'KAFKA_OPTS=-Djava.security.auth.login.config=BROKER_JAAS_FILE'

const hasTls = (situation: Situation): boolean =>
  brokerValues(situation, 'zookeeper.ssl.client.enable').includes('true')

/**
 * A hint about SASL that follows the command if the brokers use TLS. No config shows whether they use SASL on top of
 * TLS, and without SASL they have no JAAS file.
 */
export function saslHint(situation: Situation): string {
  return hasTls(situation) ? ` (if the brokers also use SASL for ZooKeeper, put ${jaasVariable} before it)` : ''
}

export function zookeeperShell(situation: Situation, command: string): string {
  const connect = zookeeperConnectOf(situation)
  const usesTls = hasTls(situation)
  // Only the brokers' identity may change protected znodes. With TLS, their certificate can be that identity.
  const needsSasl = !usesTls && brokerValues(situation, 'zookeeper.set.acl').includes('true')
  return [
    needsSasl && jaasVariable,
    'zookeeper-shell.sh',
    connect !== undefined && isPrintable(connect, 2_000) ? shellWord(connect) : 'ZOOKEEPER_CONNECT',
    // The shell reads only the TLS settings from the file, so the option is also right where the config is unknown.
    (usesTls || connect === undefined) && '-zk-tls-config-file BROKER_PROPERTIES_FILE',
    command,
  ]
    .filter(Boolean)
    .join(' ')
}
