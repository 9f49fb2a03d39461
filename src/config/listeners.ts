/** Lists a cluster's sets of TLS and SASL settings, for the code that treats them all alike. */
import type { KafkaConfig, ListenerSecurity } from './config.ts'

/** The brokers' settings, then the controllers' if they have their own. */
export function listenersOf(kafka: KafkaConfig): readonly ListenerSecurity[] {
  return kafka.controllerSecurity === undefined ? [kafka] : [kafka, kafka.controllerSecurity]
}
