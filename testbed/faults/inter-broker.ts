/** A separate listener for traffic between brokers, whose advertised address can be wrong while clients notice nothing. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Settings } from '../servers/config-files.ts'
import { unitDirectoryOf } from '../servers/layout.ts'
import { freePorts } from '../helpers/ports.ts'
import type { Server } from '../types.ts'

const LISTENER = 'REPLICATION'
const PROTOCOLS = 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL'
const ADVERTISED_PORT = new RegExp(`^(advertised\\.listeners=.*${LISTENER}://[^:,]+:)\\d+`, 'm')

export class InterBrokerListeners {
  readonly #ports: readonly number[]
  /** Nothing listens here. */
  readonly #wrongPort: number

  private constructor([wrongPort = 0, ...ports]: readonly number[]) {
    this.#wrongPort = wrongPort
    this.#ports = ports
  }

  static async create(brokers: number): Promise<InterBrokerListeners> {
    return new InterBrokerListeners(await freePorts(brokers + 1))
  }

  portOf(broker: number): number {
    return this.#ports[broker - 1] ?? 0
  }

  /** Adds the listener to a broker's other settings. */
  addTo(settings: Settings, { id, host, port }: Pick<Server, 'id' | 'host' | 'port'>): Settings {
    const listener = `${LISTENER}://${host}:${this.portOf(id)}`
    const further = settings['listeners'] === undefined ? [] : [settings['listeners']]
    const advertised = settings['advertised.listeners'] ?? [`PLAINTEXT://${host}:${port}`, ...further].join(',')
    return {
      ...settings,
      listeners: [...further, listener].join(','),
      'advertised.listeners': `${advertised},${listener}`,
      'listener.security.protocol.map': `${settings['listener.security.protocol.map'] ?? PROTOCOLS},${LISTENER}:PLAINTEXT`,
      'inter.broker.listener.name': LISTENER,
    }
  }

  /** Rewrites the broker's server.properties. */
  advertise(clusterDirectory: string, broker: number, address: 'right' | 'wrong'): void {
    const file = join(unitDirectoryOf(clusterDirectory, `kafka${broker}`), 'server.properties')
    const port = address === 'right' ? this.portOf(broker) : this.#wrongPort
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace(ADVERTISED_PORT, (_, start: string) => `${start}${port}`),
    )
  }
}
