/** What a recording holds: everything that reached the store of an exporter, in order. */
import type { FactName, Facts, Failure, Instant, OverLimit, PollFailure } from './model.ts'

/** The result of one poll. A source that has nothing new may return the same object as before. */
export type Poll = {
  readonly [Name in FactName]: {
    readonly kind: 'poll'
    readonly source: Name
    readonly startedAt: Instant
    readonly tookMs: number
    /** Whether may-stop has asked for the poll. */
    readonly isRequested?: boolean
    /** Undefined if no target gave a usable response. */
    readonly fact: Facts[Name] | undefined
    readonly failure: PollFailure | undefined
  }
}[FactName]

export type Event =
  | Poll
  /** An exporter process begins. `mono` starts anew. */
  | { readonly kind: 'start'; readonly argv: readonly string[]; readonly configFile: string | undefined }
  /** The state file is loaded. `stateFile` is what the real process found; a replay loads the file that it wrote. */
  | { readonly kind: 'restore'; readonly stateFile: string | undefined }
  | { readonly kind: 'reload'; readonly configFile: string | undefined }
  /** A graceful shutdown. A process that was killed has none. */
  | { readonly kind: 'stop' }
  | { readonly kind: 'add_source'; readonly source: FactName; readonly maxAgeMs: number }
  | { readonly kind: 'remove_source'; readonly source: FactName }
  | { readonly kind: 'request_failed'; readonly source: FactName; readonly target: string; readonly failure: Failure }
  | { readonly kind: 'over_limit'; readonly source: FactName; readonly excess: OverLimit }
  /** A source asked for the alert pace, for example because a socket closed. */
  | { readonly kind: 'alert' }
  /** The timer that fires once a second. */
  | { readonly kind: 'timer' }
  /** An HTTP request made the store judge. */
  | { readonly kind: 'tick' }
  /** `POST /api/v1/may-stop` arrived. It is answered at the `refreshed` with the same `request`. */
  | { readonly kind: 'take_turn'; readonly request: number; readonly query: string; readonly caller: string }
  | { readonly kind: 'refreshed'; readonly request: number }
  | { readonly kind: 'release_turn'; readonly query: string; readonly caller: string }
  /** No input: what the real process reported at this time, by which a replay of the same commit can be checked. */
  | { readonly kind: 'witness'; readonly level: string; readonly summary: string }

export type Input = Event & { readonly at: Instant }
