/** Keeps the last exception in a container's output, for an exit that no known line explains. */
import type { PodReport } from '../../model/facts/pod-state.ts'
import { distinctMessages } from '../../model/text/exception-text.ts'
import { owned, quotable, quotableChain } from '../logs/parse/owned.ts'

const exceptionLine =
  /^(?:(Caused by: )|Exception in thread "[^"]{0,200}" |Error: Exception thrown by the agent ?: )?((?:[a-z]\w{0,50}\.){1,20}[\w$]{0,100}(?:Exception|Error)(?:: .{0,2000}|$))/
/**
 * An exception explains an exit only if it was logged at most this long before. A running server logs exceptions too.
 */
const maxAgeMs = 10_000
const maxChain = 10

export class LastException {
  #chain: string[] = []
  #at = -Infinity

  take(text: string, at: number): void {
    const [, causedBy, exception] = exceptionLine.exec(text) ?? []
    if (exception === undefined) return
    const isCause = causedBy !== undefined && at - this.#at < maxAgeMs
    this.#chain = [...(isCause ? this.#chain.slice(0, maxChain - 1) : []), owned(exception)]
    this.#at = at
  }

  /**
   * Quotes the last exception if it was logged just before this exit. It may be up to a second later than `at`, because
   * Kubernetes rounds the time of an exit down to a second.
   */
  quoteFor({ cause, isKilled, at, startedAt = 0 }: PodReport): string | undefined {
    if (cause !== 'container_exit' || isKilled === true) return undefined
    if (this.#at < Math.max(startedAt, at - maxAgeMs) || this.#at >= at + 1_000) return undefined
    const messages = distinctMessages(quotableChain('', this.#chain))
    // Replace backticks, because in the exporter's texts they mark commands to run.
    return quotable(messages.join(': ')).replaceAll('`', "'")
  }
}
