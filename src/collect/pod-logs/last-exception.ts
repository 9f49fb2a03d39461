/** Keeps the last exception in a container's output, for an exit that no known line explains. */
import type { PodReport } from '../../model/facts/pod-state.ts'
import { distinctMessages } from '../../model/text/exception-text.ts'
import { owned, quotable, quotableChain } from '../logs/parse/owned.ts'

const exceptionLine =
  /^(?:(Caused by: )|Exception in thread "[^"]{0,200}" |Error: Exception thrown by the agent ?: )?((?:[a-z]\w{0,50}\.){1,20}[\w$]{0,100}(?:Exception|Error)(?:: .{0,2000}|$))/
/** A running server logs exceptions too, so an older one says nothing about the exit. */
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

  /** Kubernetes rounds the time of an exit down to a second. */
  quoteFor({ cause, isKilled, at, startedAt = 0 }: PodReport): string | undefined {
    if (cause !== 'container_exit' || isKilled === true) return undefined
    if (this.#at < Math.max(startedAt, at - maxAgeMs) || this.#at >= at + 1_000) return undefined
    const messages = distinctMessages(quotableChain('', this.#chain))
    // Backticks mark the exporter's own commands.
    return quotable(messages.join(': ')).replaceAll('`', "'")
  }
}
