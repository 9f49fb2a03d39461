/**
 * How long the recent responses to one API took in one lane (a connection to a broker, with its queue). Times are in
 * ms.
 */
import { slowResponseMs } from '../../../model/facts/response-times.ts'

const keptResponses = 3

interface Response {
  readonly tookMs: number
  /** Whether the broker's probes were slow or failing meanwhile, so that the delay was not the lane's own. */
  readonly wasBrokerSlow: boolean
}

export class LaneTimes {
  /** When the last response arrived, in `mono` ms. */
  answeredAt = -Infinity
  #recent: readonly Response[] = []

  note(response: Response, now: number): void {
    this.#recent = [...this.#recent.slice(1 - keptResponses), response]
    this.answeredAt = now
  }

  /**
   * The longest of the last three response times. Responses from a time when the whole broker was paused or overloaded
   * count only while the probes are slow, because a rarely used lane would otherwise keep its long deadlines for many
   * minutes.
   */
  longestMs(probeMs: number): number {
    const counts = ({ wasBrokerSlow }: Response): boolean => !wasBrokerSlow || probeMs > slowResponseMs
    return Math.max(0, ...this.#recent.filter(counts).map(({ tookMs }) => tookMs))
  }

  forget(): void {
    this.#recent = []
  }
}
