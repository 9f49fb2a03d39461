import { onTestFinished } from 'vitest'
import type { Address } from '../../src/model/helpers/address.ts'
import { sameView, type BrokerView } from '../../src/model/facts/liveness.ts'
import type { Failure } from '../../src/model/helpers/result.ts'
import type { ConnectionOptions } from '../../src/collect/kafka/connection.ts'
import { readBrokerView } from '../../src/collect/sources/liveness.ts'
import { Prober } from '../../src/collect/kafka/prober.ts'
import { waitUntil } from '../../testbed/helpers/wait.ts'
import { longTimeoutMs, plain } from './connections.ts'

/**
 * A prober that records its callbacks. Its clock advances only when the test sets `now`, but its deadlines use timers.
 */
export class TestProber {
  now = 0
  changes = 0
  triggers = 0
  alerts = 0
  /** A second step of each probe, like the wait for the identity request. */
  laterStep: () => Promise<unknown> = () => Promise.resolve()
  readonly failures: Failure[] = []
  readonly prober: Prober<BrokerView>

  constructor(address: Address, deadlineMs = longTimeoutMs, connection: ConnectionOptions = plain) {
    this.prober = new Prober(address, {
      clock: () => ({ mono: this.now, wall: this.now }),
      connection,
      probe: async (probed, withinMs) => {
        const view = await readBrokerView(probed, withinMs)
        if (view.ok) await this.laterStep()
        return view
      },
      same: sameView,
      deadlineMs,
      changed: () => this.changes++,
      trigger: () => this.triggers++,
      alert: () => this.alerts++,
      sent: () => undefined,
      failed: (failure) => this.failures.push(failure),
    })
    onTestFinished(() => this.prober.close())
  }

  /** `up` or the failure reason. Undefined before the first probe has finished. */
  get verdict(): string | undefined {
    const { state } = this.prober
    return state === undefined ? undefined : state.up ? 'up' : state.failure.reason
  }

  /** Runs one probe and returns the verdict. */
  async probed(): Promise<string | undefined> {
    await this.prober.probe()
    return this.verdict
  }

  /** Waits until the prober has requested an immediate probe, with or without the alert pace. */
  async triggered(times = 1): Promise<void> {
    await waitUntil(`triggered ${times} times`, () => this.triggers + this.alerts >= times, 10_000, 2)
  }
}
