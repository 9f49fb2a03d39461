/** Parses a container's lines into updates. They are dated by the kubelet, so the JVM's time zone does not matter. */
import { createParser } from '../logs/parse/line-parser.ts'
import type { LogParser, ParserSink } from '../logs/parse/parser.ts'
import { RecentErrors } from '../logs/parse/recent-errors.ts'
import { Tallies } from '../logs/parse/tallies.ts'
import type { LogsUpdate } from '../logs/remote/origin.ts'
import type { Home } from './owners.ts'
import { StampedLines } from './stamped-lines.ts'

/** The parser reports an error after its stack trace, which the JVM limits to 1,024 frames. */
const keptTimes = 2_048
/** An image's start script prints its configuration before the server logs anything. */
const maxBannerLines = 1_000

export class ContainerLog {
  readonly lines = new StampedLines((text, at) => this.#parse(text, at))
  readonly #path: string
  readonly #parser: LogParser
  readonly #errors = new RecentErrors()
  /** By line number. */
  readonly #times = new Float64Array(keptTimes)
  readonly #sink: ParserSink
  #tallies = new Tallies([])
  #count = 0
  #bytes = 0
  #updates = 0

  constructor({ container, program }: Home) {
    this.#path = container
    this.#parser = createParser({ file: container, component: program, timeZone: 'UTC' })
    const timeOf = (line: number): number => this.#times[line % keptTimes] ?? 0
    this.#sink = {
      line: ({ component, level }) => level && this.#tallies.line(component, level),
      event: (event) => this.#tallies.event({ ...event, at: timeOf(event.line) }, timeOf(event.line)),
      error: (error) => this.#errors.add(container, error, timeOf(error.line)),
    }
  }

  flush(): void {
    this.#parser.flush(this.#sink)
  }

  /** What has been parsed since the last call. Each update is a run of its own, so no event is kept twice. */
  takeUpdate(problem: string | undefined): Omit<LogsUpdate, 'isPast'> {
    const unreadable = this.#count > maxBannerLines ? this.#parser.unreadableReason(false) : undefined
    const failure = problem ?? (unreadable && `nothing can be read in its log: ${unreadable}`)
    const counters = { bytes: this.#bytes, cutLines: this.lines.cutLines, lagBytes: 0, rotations: 0, truncations: 0 }
    const { counts, newest } = this.#tallies
    this.#tallies = new Tallies([])
    this.#bytes = this.lines.cutLines = 0
    const file = { path: this.#path, up: failure === undefined, failure, ...counters }
    return { ...counts, newest, errors: this.#errors.all, files: [file], run: String(this.#updates++) }
  }

  #parse(text: string, at: number): void {
    this.#times[++this.#count % keptTimes] = at
    this.#bytes += Buffer.byteLength(text) + 1
    this.#parser.take(`${text}\n`, this.#sink)
  }
}
