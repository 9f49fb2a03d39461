/**
 * The opposite faults of two kinds of change, checked on each state of a story. A shorter text must keep every caution,
 * or point to it. A wait must end. Texts are read as an operator reads them, without the types of their sentences.
 */
import { statusOf } from '../../../src/answers/status/status.ts'
import type { Status } from '../../../src/answers/status/status-json.ts'
import { verdictLine } from '../../../src/answers/status/text.ts'
import type { State } from '../../../src/engine/store.ts'
import { nextAlerts } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { alertNames } from '../../../src/engine/tracking/faults/alerts.ts'
import { alertTextOf } from '../../../src/outputs/alerts/alert-text.ts'
import { briefOf } from '../../../src/outputs/alerts/brief.ts'
import type { StartExporter } from '../recordings/exporter.ts'

const cautions = [
  /[Dd]o not (?:restart|stop) /,
  /Do not start /,
  /Keep (?:the data|[^.:]*disks?\b)/,
  /have changed since, .* can lose records/,
  /copy the log directories/,
  /not change min\.insync\.replicas/,
  /data may have diverged/,
]
const pointer = /Read the cautions below first|See the next steps/

export function lostCautions(full: string, short: string): readonly string[] {
  if (pointer.test(short)) return []
  return cautions.filter((caution) => caution.test(full) && !caution.test(short)).map(({ source }) => source)
}

const statusIn = (state: State): Status => statusOf(state, { version: '', changes: [] })
const noWaits = new Map(alertNames.map((name) => [name, 0]))

/** Every server repeats an error, so each step that can have a quote has one. */
function withQuotes(state: State): State {
  const times = { count: 9, firstAt: 0, lastAt: 60_000, line: 1, isRoutine: false, isRepeating: true }
  const line = {
    kind: 'noise',
    message: 'Noise',
    file: 'server.log',
    component: 'kafka',
    level: 'error',
    ...times,
  } as const
  const complaint = { since: 0, lastFaultyAt: 0, line, quotedKind: line.kind }
  return { ...state, repeatedErrors: new Map([...state.history.lives.keys()].map((key) => [key, complaint])) }
}

function* cautionFaults(state: State, status: Status): Iterable<string> {
  const firstLine = verdictLine(status)
  for (const caution of lostCautions(status.advice, firstLine)) yield `the first line lacks /${caution}/: ${firstLine}`
  for (const alert of nextAlerts([], state, state.at, noWaits)) {
    const { description, first_steps: steps } = briefOf(alert, alertTextOf(alert, state), state)
    if (steps === '' || status.nextSteps.length === 0) continue
    for (const caution of lostCautions(status.advice, description))
      yield `${alert.name} lacks /${caution}/: ${description}`
  }
  const [plain, quoted] = [{ ...state, repeatedErrors: undefined }, withQuotes(state)].map((each) =>
    statusIn(each).nextSteps.map(({ text, why }) =>
      `${text} ${why}`.replace(/ The log of [^"]+: "Noise"\./, '').trim(),
    ),
  )
  for (const [index, step] of (plain ?? []).entries())
    if (quoted?.[index] !== step) yield `a quote turns "${step}" into "${quoted?.[index]}"`
}

/**
 * The longest allowed wait for each reason, in seconds, including a margin of 10 s. A catch-up and maintenance have no
 * fixed bound: a catch-up ends when the lag stops shrinking, and maintenance ends with its turn.
 */
const bounds: Readonly<Record<string, number>> = { starting: 310, catching_up: Infinity, maintenance: Infinity }
const otherWaitsS = 130

export class OppositeFaults {
  readonly found = new Set<string>()
  /** How many different texts were checked. */
  checked = 0
  #advice = ''
  #wait: { readonly steps: string; readonly since: number } | undefined

  observe(state: State): void {
    const status = statusIn(state)
    const advice = `${status.summary} ${status.advice}`.replace(/\d[\d,.]* (?:s|records?)\b/g, '')
    if (advice !== this.#advice && status.advice !== '') {
      this.checked++
      for (const fault of cautionFaults(state, status)) this.found.add(fault)
    }
    this.#advice = advice
    this.#observeWait(status, state.at.wall / 1_000)
  }

  /** For a replay: observes the exporter once a second. */
  observing(startExporter: StartExporter): StartExporter {
    return (setup) => {
      const exporter = startExporter(setup)
      const timer = async (): Promise<void> => {
        await exporter.timer()
        this.observe(exporter.state() as State)
      }
      return { ...exporter, timer }
    }
  }

  #observeWait({ level, nextSteps }: Status, now: number): void {
    const [first] = nextSteps
    const areAllWaits = nextSteps.every(({ action, notBeforeSeconds = 0 }) => action === 'wait' || notBeforeSeconds > 0)
    if (level !== 'critical' || first === undefined || !areAllWaits) {
      this.#wait = undefined
      return
    }
    const steps = nextSteps.map(({ reason, targets }) => `${reason} ${targets.join()}`).join('; ')
    if (this.#wait?.steps !== steps) this.#wait = { steps, since: now }
    const bound = Math.min(...nextSteps.map(({ reason }) => bounds[reason] ?? otherWaitsS))
    if (now - this.#wait.since > bound) this.found.add(`nothing but "${steps}" for over ${bound} s`)
  }
}
