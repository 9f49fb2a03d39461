/** The base class of the sources that send requests to brokers. A source polls one kind of data. */
import type { ConnectionOptions } from '../kafka/connection.ts'
import { Pool, type PoolSetup } from '../kafka/pool.ts'
import { maxQuotaWaitMs } from '../kafka/request-quota.ts'
import type { Clock } from '../../model/time/instant.ts'
import type { Counters, Pace } from './source.ts'

/** The dependencies of a source that sends requests to brokers. */
export interface BrokerSetup extends PoolSetup {
  readonly counters: Counters
  readonly pace: Pace
}

export interface TimedBrokerSetup extends BrokerSetup {
  readonly clock: Clock
  /** Whether the source belongs to `check`. Its probes then give a first TLS handshake no extra time. */
  readonly isOneShot?: boolean | undefined
}

/** Each source has its own pool, so that a large response does not delay other sources. */
export abstract class BrokerSource<Setup extends BrokerSetup = BrokerSetup> {
  pace: Pace
  protected readonly setup: Setup
  protected readonly pool: Pool

  /** `maxFrameBytes` limits the size of a response: see `ConnectionOptions`. */
  constructor(setup: Setup, maxFrameBytes?: number) {
    this.setup = setup
    this.pace = setup.pace
    const connection: ConnectionOptions =
      maxFrameBytes === undefined ? setup.connection : { ...setup.connection, maxFrameBytes }
    this.pool = new Pool({ ...setup, connection })
  }

  /** See `RunnerDeps.quotaWaitMs`. */
  get quotaWaitMs(): number {
    return this.pool.gates.throttled.length > 0 ? maxQuotaWaitMs : 0
  }

  close(): void {
    this.pool.close()
  }
}
