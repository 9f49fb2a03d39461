/**
 * Estimates how many of a server's recent responses waited for a lost packet. With a loss of 20 %, a third of them do,
 * although only one in twenty needs over a second.
 *
 * A lost packet delays a response by at least 200 ms, and leaves the others as fast as before. A busy server has delays
 * of every length, and more short ones than long ones. So the short delays are subtracted from the long ones.
 */

/** The number of responses that are kept. The probes need 30 to 60 s to replace them. */
const windowSize = 60
/** Linux waits at least this long before it retransmits a packet. Delays count from the fastest response. */
const longDelayMs = 200
const shortDelayMs = 50
/**
 * The number of long delays in a row from which they count as a change of the server's usual response time, and not as
 * packet loss. Packets are lost at random, so a lossy link has prompt responses between the delayed ones.
 */
const steadyRun = 12

export class DelayedResponses {
  #times: readonly number[] = []

  /** The share of the last 60 responses that waited for a lost packet. It is rounded down to 5 %, so that it seldom changes. */
  get percent(): number {
    const fastestMs = Math.min(...this.#times)
    const delays = this.#times.map((ms) => ms - fastestMs)
    const long = runsOfLong(delays).reduce((sum, run) => (run < steadyRun ? sum + run : sum), 0)
    const short = delays.filter((ms) => ms >= shortDelayMs && ms < longDelayMs).length
    return 5 * Math.floor((20 * Math.max(0, long - short)) / windowSize)
  }

  note(responseMs: number): void {
    this.#times = [...this.#times.slice(1 - windowSize), responseMs]
  }

  forget(): void {
    this.#times = []
  }
}

/** The length of each run of consecutive long delays. */
function runsOfLong(delays: readonly number[]): readonly number[] {
  const runs = [0]
  for (const ms of delays) runs.push(ms >= longDelayMs ? (runs.pop() ?? 0) + 1 : 0)
  return runs
}
