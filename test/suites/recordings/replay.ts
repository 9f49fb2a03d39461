/** Feeds a recording to the exporter, and returns the timeline of its outputs. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inputsOf, RECORDINGS, type Input, type Poll } from '../../../testbed/recordings/recording.ts'
import { RecentViews } from './borrowed.ts'
import type { Exporter, StartExporter } from './exporter.ts'
import { Outputs, type Status } from './outputs.ts'
import { Timeline } from './timeline.ts'
import { valuesOf } from './values.ts'

/** At this interval the timeline has the exact figures, the pages and the state file. */
const checkpointMs = 30_000
/**
 * The outputs are read at every second timer. The times of reading depend only on the recording, so that a change in one
 * output moves no line of another.
 */
const readIntervalMs = 1_500
/** A drill scrapes ten times a second. Each scrape costs a judgement, and adds nothing to the one before. */
const minTickGapMs = 1_000

export const expectedFileOf = (name: string): string => join(RECORDINGS, `${name}.txt`)

export interface Replayed {
  readonly timeline: string
  /** How often the recording has the real exporter's verdict, and where the replay's is another. */
  readonly witnesses: number
  readonly disagreements: readonly string[]
}

/** `isLiteral`: plays every request, and compares the verdicts with the real exporter's. */
export async function replay(name: string, startExporter: StartExporter, isLiteral = false): Promise<Replayed> {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-ha-replay-'))
  try {
    const player = new Player(startExporter, join(directory, 'state.json'))
    let tickedAt = -Infinity
    for (const input of inputsOf(name, player.views.borrow)) {
      const isSpare = input.kind === 'witness' || (input.kind === 'tick' && input.at.wall - tickedAt < minTickGapMs)
      if (isSpare && !isLiteral) continue
      if (input.kind === 'tick') tickedAt = input.at.wall
      await player.play(input)
    }
    return await player.finish()
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Only feeds the recording to the exporter, which is much quicker than reading its outputs. */
export async function feed(name: string, startExporter: StartExporter): Promise<void> {
  const unread: StartExporter = (setup) => ({ ...startExporter(setup), read: () => undefined as never })
  await replay(name, unread)
}

class Player {
  readonly views = new RecentViews()
  readonly #startExporter: StartExporter
  readonly #stateFile: string
  readonly #timeline = new Timeline()
  readonly #outputs = new Outputs(this.#timeline)
  /** For each request that waits for its polls: lets it go on, and resolves when it is answered. */
  readonly #turnRequests = new Map<number, () => Promise<void>>()
  readonly #disagreements: string[] = []
  #witnesses = 0
  #exporter: Exporter | undefined
  #now: Input['at'] = { mono: 0, wall: 0 }
  #beganAt: number | undefined
  #checkpointAt = 0
  #readAt = 0
  /** This process's first report of the disks, until it has been repeated or followed by another. */
  #firstDisks: Poll | 'done' | undefined
  readonly #gists = new Map<string, string>()

  constructor(startExporter: StartExporter, stateFile: string) {
    this.#startExporter = startExporter
    this.#stateFile = stateFile
  }

  async play(input: Input): Promise<void> {
    if (input.kind === 'start') await this.#kill()
    this.#now = input.at
    this.#beganAt ??= input.at.wall
    this.#timeline.at(this.#time)
    if (input.kind === 'start') this.#start(input)
    // Polls may still end during the shutdown.
    else if (this.#exporter !== undefined) await this.#handle(input, this.#exporter)
    if (this.#exporter !== undefined) this.views.add(this.#exporter.view())
  }

  async finish(): Promise<Replayed> {
    await this.#kill()
    return { timeline: this.#timeline.text, witnesses: this.#witnesses, disagreements: this.#disagreements }
  }

  get #time(): string {
    const { wall } = this.#now
    return `@ ${((wall - (this.#beganAt ?? wall)) / 1_000).toFixed(3)} s, ${new Date(wall).toISOString().slice(11, 19)}`
  }

  #start({ argv, configFile }: Extract<Input, { kind: 'start' }>): void {
    const note = (line: string): void => this.#timeline.note(line)
    note(`start: ${argv.join(' ')}`)
    this.#checkpointAt = this.#now.mono + checkpointMs / 3
    this.#readAt = 0
    this.#firstDisks = undefined
    this.#exporter = this.#startExporter({
      argv,
      configFile,
      stateFile: this.#stateFile,
      clock: () => this.#now,
      log: (level, message, fields) => note(`log: ${level} ${message} ${JSON.stringify(fields)}`),
      webhook: (body) => {
        const { text, alerts } = body as { text: string; alerts: readonly object[] }
        note(`webhook: ${text}`)
        for (const alert of alerts)
          note(`webhook alert: ${JSON.stringify({ ...alert, generatorURL: undefined, fingerprint: undefined })}`)
      },
    })
  }

  /**
   * The source reads the disks again 3 s after its first report, and no stop is allowed until then. Older recordings lack
   * that poll, so the first report is repeated in its place.
   */
  #repeatFirstDisks(exporter: Exporter): void {
    const first = this.#firstDisks
    if (first === undefined || first === 'done' || first.source !== 'disks' || first.fact === undefined) return
    if (this.#now.mono - first.startedAt.mono < 3_000) return
    this.#firstDisks = 'done'
    exporter.take({ ...first, at: this.#now, startedAt: this.#now, tookMs: 0, fact: { ...first.fact } })
  }

  async #handle(input: Exclude<Input, { kind: 'start' }>, exporter: Exporter): Promise<void> {
    switch (input.kind) {
      case 'timer':
        this.#repeatFirstDisks(exporter)
        await exporter.timer()
        if (this.#now.mono >= this.#checkpointAt) return this.#checkpoint(exporter)
        if (this.#now.mono < this.#readAt) return
        this.#readAt = this.#now.mono + readIntervalMs
        this.#show(exporter, false)
        return
      case 'restore':
        if (input.stateFile === undefined) rmSync(this.#stateFile, { force: true })
        return exporter.loadStateFile()
      case 'stop':
        this.#timeline.note('stop: SIGTERM')
        this.#show(exporter, true)
        await exporter.stop()
        this.#exporter = undefined
        return this.#showStateFile(exporter)
      case 'take_turn':
        this.#beginTurnRequest(input, exporter)
        return
      case 'refreshed':
        return this.#turnRequests.get(input.request)?.()
      case 'release_turn':
        this.#noteAnswer('DELETE', input.query, await exporter.releaseTurn(input.query, input.caller))
        return
      case 'witness':
        this.#compare(input, exporter)
        return
      case 'reload':
        this.#timeline.note(`reload: ${input.configFile ?? ''}`)
        exporter.take(input)
        return
      case 'poll':
        if (input.source === 'disks' && input.fact !== undefined)
          this.#firstDisks = this.#firstDisks === undefined ? input : 'done'
        // Older recordings do not say which polls may-stop has asked for. The store drops the repeats among the others.
        exporter.take({ isRequested: this.#turnRequests.size > 0, ...withAskedAt(input) })
        if (this.#isNews(input)) exporter.read((routes) => this.#outputs.showVerdict(routes))
        return
      case 'add_source':
      case 'remove_source':
      case 'request_failed':
      case 'over_limit':
      case 'alert':
      case 'tick':
        exporter.take(input)
        return
    }
  }

  #beginTurnRequest({ request, query, caller }: Extract<Input, { kind: 'take_turn' }>, exporter: Exporter): void {
    let goOn = (): void => undefined
    const answer = exporter.takeTurn(query, caller, new Promise((resolve) => (goOn = resolve)))
    this.#turnRequests.set(request, async () => {
      this.#turnRequests.delete(request)
      goOn()
      this.#noteAnswer('POST', query, await answer)
    })
  }

  #noteAnswer(method: string, query: string, answer: object | undefined): void {
    this.#timeline.note(`${method} may-stop?${query}: ${JSON.stringify({ ...answer, premises: undefined })}`)
  }

  /** A wrong verdict may last less than a second, while two sources disagree. */
  #isNews(poll: Poll): boolean {
    const [before, gist] = [this.#gists.get(poll.source), gistOf(poll)]
    this.#gists.set(poll.source, gist)
    // After a port has closed, even unchanged metadata can change the verdict. So after any change in the probes, the
    // next topology counts as news.
    if (poll.source === 'liveness' && gist !== before) this.#gists.delete('topology')
    return gist !== before
  }

  #show(exporter: Exporter, isExact: boolean): void {
    exporter.read((routes) => this.#outputs.show(routes, isExact))
  }

  async #checkpoint(exporter: Exporter): Promise<void> {
    this.#checkpointAt = this.#now.mono + checkpointMs
    this.#show(exporter, true)
    await this.#showStateFile(exporter)
  }

  /** A process that is killed leaves its state as of this moment. The real one may have lost up to 2 s. */
  async #kill(): Promise<void> {
    if (this.#exporter === undefined) return
    this.#timeline.note('stop: SIGKILL')
    await this.#checkpoint(this.#exporter)
    this.#exporter = undefined
  }

  async #showStateFile(exporter: Exporter): Promise<void> {
    await exporter.saveStateFile()
    const content: unknown = existsSync(this.#stateFile) ? JSON.parse(readFileSync(this.#stateFile, 'utf8')) : {}
    this.#timeline.show('state-file', valuesOf(content), true)
  }

  #compare(real: Extract<Input, { kind: 'witness' }>, exporter: Exporter): void {
    this.#witnesses++
    const { level, summary } = statusOf(exporter)
    if (level !== real.level || summary !== real.summary)
      this.#disagreements.push(
        `${this.#time}\n  recorded ${real.level}: ${real.summary}\n  replayed ${level}: ${summary}`,
      )
  }
}

/** The older recordings lack this field. Without it, every move of a coordinator would be a stall. */
export function withAskedAt<Recorded extends Poll>(poll: Recorded): Recorded {
  if (poll.source !== 'groups' || poll.fact === undefined) return poll
  return { ...poll, fact: { askedAt: poll.startedAt.wall, ...poll.fact } }
}

/** What a poll says about brokers, leaders and ISRs. */
function gistOf({ source, fact }: Poll): string {
  if (source === 'liveness') return Array.from(fact?.targets.values() ?? [], ({ up }) => up).join()
  if (source !== 'topology') return ''
  return [fact?.brokers.length, fact?.partitions.leader, fact?.partitions.isr.values].join()
}

function statusOf(exporter: Exporter): Status {
  return exporter.read((routes) => routes.status() as Status)
}
