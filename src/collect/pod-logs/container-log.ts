/**
 * Parses a container's lines into updates. It uses the kubelet's timestamps, so the JVM's time zone does not matter.
 */
import type { PodReport } from '../../model/facts/pod-state.ts'
import { createParser } from '../logs/parse/line-parser.ts'
import type { LogParser, ParserSink } from '../logs/parse/parser.ts'
import { RecentErrors } from '../logs/parse/recent-errors.ts'
import { Tallies } from '../logs/parse/tallies.ts'
import type { LogsUpdate } from '../logs/remote/origin.ts'
import { LastException } from './last-exception.ts'
import type { Home } from './owners.ts'
import { StampedLines } from './stamped-lines.ts'

/**
 * The number of recent lines whose timestamps are kept. The parser reports an error only after its stack trace, which
 * the JVM limits to 1,024 frames, and the time of the error's line is needed then.
 */
const keptTimes = 2_048
/**
 * A log is reported as unreadable only after this many lines, because an image's start script prints its configuration
 * before the server logs anything.
 */
const maxBannerLines = 1_000

const beforeTraceLine = / (?=Exception in thread "main" |Caused by: |at [\w.$/<>]{1,300}\(|\.{3} \d+ more)/
const maxTraceLines = 200

/**
 * Splits a stack trace that was printed on one line. The start script of the image apache/kafka prints all output of
 * the storage tool that way.
 */
function unfolded(text: string): readonly string[] {
  if (!text.includes('Exception in thread "main" ')) return [text]
  return text.split(beforeTraceLine, maxTraceLines).map((line) => line.replace(/^(?=at |\.{3} )/, '\t'))
}

export class ContainerLog {
  readonly lines = new StampedLines((text, at) => this.#parse(text, at))
  readonly #path: string
  readonly #createParser: () => LogParser
  #parser: LogParser
  #exception = new LastException()
  #previousException = new LastException()
  readonly #errors = new RecentErrors()
  /** The timestamps of the recent lines, indexed by line number modulo `keptTimes`. */
  readonly #times = new Float64Array(keptTimes)
  readonly #sink: ParserSink
  #tallies = new Tallies([])
  #count = 0
  #bytes = 0
  #updates = 0

  constructor({ container, program }: Home) {
    this.#path = container
    this.#createParser = () => createParser({ file: container, component: program, timeZone: 'UTC' })
    this.#parser = this.#createParser()
    const timeOf = (line: number): number => this.#times[line % keptTimes] ?? 0
    this.#sink = {
      line: ({ component, level }) => level && this.#tallies.line(component, level),
      event: (event) => this.#tallies.event({ ...event, at: timeOf(event.line) }, timeOf(event.line)),
      error: (error) => this.#errors.add(container, error, timeOf(error.line)),
    }
  }

  /**
   * Call before the first line of each container instance. It resets the parser, so that the new instance's fatal line
   * is not dropped as a repeat, and its banner is not taken for an unreadable log.
   */
  restart(): void {
    this.flush()
    this.#parser = this.#createParser()
    this.#count = 0
    this.#previousException = this.#exception
    this.#exception = new LastException()
  }

  exceptionBefore(exit: PodReport): string | undefined {
    return this.#exception.quoteFor(exit) ?? this.#previousException.quoteFor(exit)
  }

  flush(): void {
    this.#parser.flush(this.#sink)
  }

  /**
   * Returns the events and counts since the last call, and all recent errors. Each update has a new `run` and counts
   * from 0, so no event has to be kept both here and by the receiver.
   */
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
    this.#bytes += Buffer.byteLength(text) + 1
    for (const line of unfolded(text)) {
      this.#times[++this.#count % keptTimes] = at
      this.#exception.take(line, at)
      this.#parser.take(`${line}\n`, this.#sink)
    }
  }
}
