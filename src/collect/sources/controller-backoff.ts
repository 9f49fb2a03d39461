/**
 * Spaces out the probes of one controller that rejects the exporter's connections, because Kafka logs each rejection,
 * some with a stack trace. Between two probes, an empty connection shows whether the controller still runs. If it does
 * not, the backoff ends, so that the probe reports the failure, and a restart with another listener is noticed.
 */
import type { QuorumAnswer } from '../../model/facts/kraft.ts'
import { isThrottled } from '../../model/facts/throttling.ts'
import { isOutOfValidity, type Failure } from '../../model/helpers/result.ts'
import { asFlag, type OptionName } from '../../model/text/option-names.ts'
import type { Clock } from '../../model/time/instant.ts'

/**
 * The first pause. It grows only if the exporter's TLS or SASL settings may be wrong and the controller has never
 * responded, because other rejections can end by themselves, as when an identity provider returns.
 */
const firstPauseMs = 30_000
const pauseFactor = 4
const maxPauseMs = 300_000

/**
 * How many probes in a row a controller that has responded before may reject without causing a pause. A controller that
 * is shutting down rejects probes too.
 */
const toleratedRejections = 2

interface BackoffSetup {
  readonly clock: Clock
  /** Probes the controller, and resolves with the failure if there is one. */
  readonly probe: () => Promise<Failure | undefined>
  /** See `isListening`. Resolves with undefined if the controller's state is not reported, and so need not be watched. */
  readonly isListening: (closedAfterMs?: number) => Promise<boolean | undefined>
  readonly hasAnswered: () => boolean
  /** Spells the option that the message names. Default: as a flag. */
  readonly option?: OptionName | undefined
}

export class ControllerBackoff {
  readonly #setup: BackoffSetup
  /** The number of rejected probes in a row. */
  #rejections = 0
  /** The end of the pause, in `mono` ms. */
  #retryAt = -Infinity
  /** Whether the controller was listening just after it had rejected a probe. */
  #wasListening: boolean | undefined
  #running: Promise<void> | undefined

  constructor(setup: BackoffSetup) {
    this.#setup = setup
  }

  /** Probes the controller unless a pause forbids it. Joins a call that is still running. */
  probeIfDue(): Promise<void> {
    return (this.#running ??= this.#probeIfDue().finally(() => (this.#running = undefined)))
  }

  reset(): void {
    this.#rejections = 0
    this.#retryAt = -Infinity
    this.#wasListening = undefined
  }

  /** What to report for a failed probe. Undefined if the failure is not known to be a rejection by a running controller. */
  answerOf(failure: Failure): QuorumAnswer | undefined {
    const { reason, detail } = failure
    if (!isRejected(failure)) return undefined
    // A closed connection counts as a rejection only if the controller was found listening, because a proxy in front of
    // a dead controller closes connections too.
    if (reason === 'closed' && this.#setup.hasAnswered() && this.#wasListening !== true) return undefined
    const isMisfit = mayBeMisfit(failure) && (reason !== 'closed' || this.#wasListening !== false)
    return {
      kind: 'refused',
      detail: isMisfit ? misfitText(failure, this.#setup.option ?? asFlag) : detail,
      ...(reason !== 'auth' && !isOutOfValidity(failure) && { rejectsHandshakes: true }),
    }
  }

  async #probeIfDue(): Promise<void> {
    const { clock, probe, isListening, hasAnswered } = this.#setup
    if (clock().mono < this.#retryAt && (this.#wasListening === false || (await isListening()) !== false)) return
    const probedAt = clock().mono
    const failure = await probe()
    if (failure === undefined || !isRejected(failure)) {
      this.reset()
      return
    }
    const pauses = this.#rejections++ - (hasAnswered() ? toleratedRejections : 0)
    if (pauses < 0) return
    const rejectedAt = clock().mono
    const grows = mayBeMisfit(failure) && !hasAnswered()
    this.#retryAt = rejectedAt + (grows ? Math.min(maxPauseMs, firstPauseMs * pauseFactor ** pauses) : firstPauseMs)
    this.#wasListening = await isListening(failure.reason === 'closed' ? rejectedAt - probedAt : 0)
    // Keep the pause short if the controller was not found listening, because only a probe can then show its exit.
    if (this.#wasListening === false) this.#retryAt = Math.min(this.#retryAt, rejectedAt + firstPauseMs)
    // If the peer closed the connection and is not listening, it is probably a proxy whose controller is down. Do not
    // pause in that case, so that the controller's return shows at once.
    if (failure.reason === 'closed' && this.#wasListening === false) {
      this.#rejections--
      this.#retryAt = -Infinity
    }
  }
}

/**
 * Whether the server rejected the connection. A throttled login does not count, because the probe has its own backoff
 * for it.
 */
function isRejected(failure: Failure): boolean {
  return ['tls', 'auth', 'protocol', 'closed'].includes(failure.reason) && !isThrottled(failure)
}

/**
 * Whether other TLS or SASL settings could end the failure. False for an expired certificate or a dead KDC, which no
 * setting fixes.
 */
function mayBeMisfit(failure: Failure): boolean {
  return failure.reason !== 'protocol' && failure.isExporterSide !== true && !isOutOfValidity(failure)
}

function misfitText({ detail }: Failure, option: OptionName): string {
  const cause = /:SSL routines:[^:]*:([^:]+)/.exec(detail)?.[1] ?? detail
  return `the exporter's TLS and SASL settings do not fit this listener (${cause}). Give the controllers' settings in ${option('controller-command-config')}`
}
