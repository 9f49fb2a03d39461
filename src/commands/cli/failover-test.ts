/**
 * The `failover-test` command: starts a test at a running exporter, runs the user's command, and prints the progress
 * and the result. The exporter measures the failover and evaluates it (src/answers/failover-test/). This file decides
 * when the test ends. A test needs a turn, which is the restart lock that may-stop grants.
 */
import type { StartAnswer } from '../../answers/failover-test/requests.ts'
import {
  testAbandonedAfterMs,
  defaultTestDeadline,
  maxTestMs,
  type FailoverTestStatus,
} from '../../model/records/failover-test.ts'
import { withoutControlCharacters } from '../../model/text/text.ts'
import {
  connectionFlags,
  connectionHelp,
  connectionOf,
  defaultUrl,
  messageOf,
  parseCommandFlags,
  PermanentFailure,
} from './client.ts'
import { Exporters } from './exporters.ts'
import { startCommand, type CommandState, type StartCommand } from './fault-command.ts'
import {
  assumptionsOf,
  defaultHolder,
  durationOf,
  holderOf,
  isRereading,
  maxRereadMs,
  queryParameterOf,
  realTimer,
  releaseCommand,
  type Timer,
} from './may-stop.ts'
import { ExporterClient } from './target.ts'
import { startedAs } from '../../model/helpers/program.ts'

const defaultFaultTimeout = '1m'

const program = startedAs().name

const help = `usage: ${program} failover-test [<flags>] SERVER... [-- COMMAND [ARGUMENT...]]

Measures a failover of your own cluster. Takes a turn from a running exporter as may-stop does, runs COMMAND on this
machine without a shell, and waits until the servers have failed and are in sync again. Without COMMAND, you cause the
fault by hand. Nothing here undoes the fault: that is up to COMMAND, a service manager, or you.

  SERVER               A broker id (2), rack=a, host=kafka2, zookeeper=zk1 or controller=3000.
  --max-unavailable=TIME
                       Fail if a topic takes no writes for longer (30s). Needs an exporter with --canary.topic.
  --deadline=${defaultTestDeadline}       Fail if the cluster has not recovered this long after the start. At most 1h.
  --fault-timeout=${defaultFaultTimeout}   Give up if there is no sign of a fault this long after COMMAND has exited.
  --wait=TIME          If the test is refused, retry for at most this long.
  --accept=REASON      Accept a risk that may-stop lists. May be repeated.
  --reason=TEXT        Shown with the turn on the status page and in the log.
  --holder=NAME        Holder of the turn (default USER@HOST).
  --json               Print the result as JSON.
  --url=URL            The exporter (default ${defaultUrl}). If repeated, all grant the turn and the first measures.
${connectionHelp}
Exit code: 0 passed, 1 failed or may-stop said no, 3 no result (for example, the fault never arrived).

  ${program} failover-test 2 --max-unavailable=30s -- ssh kafka2 'sudo systemctl kill -s KILL kafka'
`

const exitCodes = { passed: 0, failed: 1, unknown: 3 } as const
const headlines = { passed: 'PASSED.', failed: 'FAILED.', unknown: 'NO RESULT.' } as const

const pollMs = 500
/**
 * The interval at which a refused start is retried. It is long, because a request for a turn makes the exporter re-read
 * all topic configs.
 */
const retryMs = 5_000
/** Unchanged progress is printed again at this interval. */
const repeatMs = 30_000
/**
 * The longest wait for the canary's writes before the fault. A working canary writes through every broker within a
 * second or two.
 */
const maxPreparationMs = 15_000

interface Io {
  /** The result (stdout). */
  readonly write: (text: string) => void
  /** The progress (stderr). */
  readonly warn: (text: string) => void
  readonly env: Readonly<Record<string, string | undefined>>
  readonly interrupted?: AbortSignal
  /** For tests, and for the demo. */
  readonly timer?: Timer
  readonly start?: StartCommand
}

interface Outcome extends Partial<Omit<FailoverTestStatus, 'result' | 'text'>> {
  readonly result: FailoverTestStatus['result']
  readonly text: string
  /** The test did not start, and the command was not run. */
  readonly isRefused?: true
  readonly report?: string | undefined
}

const whyTimesDiffer =
  "The report's times can differ: they come from polls of leaders and ISRs. The stall is measured between the canary's writes, and includes finding the new leader."

/** Resolves with the exit code. */
export async function runFailoverTest(argv: readonly string[], io: Io): Promise<number> {
  const dashes = argv.includes('--') ? argv.indexOf('--') : argv.length
  const own = argv.slice(0, dashes)
  let outcome: Outcome
  try {
    const plan = planOf(own, dashes < argv.length ? argv.slice(dashes + 1) : undefined, io.env)
    if (plan === 'help') {
      io.write(help)
      return 0
    }
    outcome = await new Run(plan, io).outcome()
  } catch (error) {
    outcome = { result: 'unknown', text: messageOf(error) }
  }
  const text = withoutControlCharacters(outcome.text)
  const { stalledSeconds, unavailableSeconds = stalledSeconds } = outcome
  const isCanaryTime = stalledSeconds !== undefined && stalledSeconds === unavailableSeconds
  const lines = own.includes('--json')
    ? [JSON.stringify({ ...outcome, text }, undefined, 2)]
    : [
        `${outcome.isRefused === true ? 'REFUSED.' : headlines[outcome.result]} ${text}`,
        ...(outcome.report === undefined ? [] : [`Report: ${outcome.report}`]),
        ...(outcome.report === undefined || !isCanaryTime ? [] : [whyTimesDiffer]),
      ]
  io.write(`${lines.join('\n')}\n`)
  return exitCodes[outcome.result]
}

const text = { type: 'string' } as const
const options = {
  url: { ...text, multiple: true },
  accept: { ...text, multiple: true },
  'max-unavailable': text,
  deadline: { ...text, default: defaultTestDeadline },
  'fault-timeout': { ...text, default: defaultFaultTimeout },
  wait: text,
  reason: text,
  holder: text,
  json: { type: 'boolean' },
} as const

interface Plan {
  /** undefined: the user causes the fault by hand. */
  readonly command: readonly string[] | undefined
  /** The exporters. All must grant the turn, and the first one measures the test. */
  readonly targets: readonly [ExporterClient, ...ExporterClient[]]
  readonly releaseCommand: string
  readonly holder: string
  /** The servers and options of the turn. */
  readonly query: URLSearchParams
  readonly maxUnavailableMs: number | undefined
  readonly deadlineMs: number
  readonly faultTimeoutMs: number
  readonly waitMs: number
}

/** Throws an error that is fit to show to the user. */
function planOf(argv: readonly string[], command: readonly string[] | undefined, env: Io['env']): Plan | 'help' {
  const { values, positionals: servers } = parseCommandFlags(argv, options)
  if (values.help === true) return 'help'
  if (servers.length === 0) throw new Error('specify a broker, as in: kafka-ha-exporter failover-test 2; see --help')
  if (servers.some((word) => word.includes('://'))) throw new Error("pass the exporter's address as --url=URL")
  if (servers.some((word) => !/^(?:\d+|(?:broker|rack|host|zookeeper|controller)=.+)$/.test(word)))
    throw new Error('specify servers as in 2 or host=kafka2, and put -- before the command; see --help')
  if (command?.length === 0) throw new Error('no command follows --')
  const deadlineMs = durationOf('deadline', values.deadline) ?? 0
  if (deadlineMs === 0 || deadlineMs > maxTestMs) throw new Error('--deadline must be above 0 and at most 1h')
  const from = defaultHolder()
  const holder = holderOf(values.holder, from)
  const query = new URLSearchParams([...servers.map(queryParameterOf), ['holder', holder]])
  for (const reason of values.accept ?? []) query.append('accept', reason)
  query.set('reason', values.reason ?? 'failover test')
  const connection = connectionOf(values, env)
  const targetAt = (address: string) =>
    new ExporterClient(address, { ...connection, headers: { ...connection.headers, From: from } })
  const [first = defaultUrl, ...others] = values.url ?? []
  return {
    command,
    targets: [targetAt(first), ...others.map(targetAt)],
    releaseCommand: releaseCommand(servers, holder, [first, ...others], connectionFlags(values)),
    holder,
    query,
    maxUnavailableMs: durationOf('max-unavailable', values['max-unavailable']),
    deadlineMs,
    faultTimeoutMs: durationOf('fault-timeout', values['fault-timeout']) ?? 0,
    waitMs: durationOf('wait', values.wait) ?? 0,
  }
}

/** Whether a refusal is final, so that waiting would not help. */
function isFinal({ canWait, isProvisional }: StartAnswer): boolean {
  return canWait === false && isProvisional !== true
}

/** One run of the command, from the request for the turn to the result. */
class Run {
  readonly #plan: Plan
  readonly #io: Io
  readonly #timer: Timer
  readonly #target: ExporterClient
  #startedAt: number
  #printed = { line: '', at: -Infinity }
  #command: (() => CommandState) | undefined

  constructor(plan: Plan, io: Io) {
    this.#plan = plan
    this.#io = io
    this.#timer = io.timer ?? realTimer
    this.#target = plan.targets[0]
    this.#startedAt = this.#timer.now()
  }

  async outcome(): Promise<Outcome> {
    const answer = await this.#startWhenAllowed()
    if (answer.test === undefined) {
      const mayWait = this.#plan.waitMs === 0 && !isFinal(answer)
      const text = mayWait
        ? `${answer.text.replace(/\.?$/, '.')} To retry until the test may start, add --wait=5m.`
        : answer.text
      return { result: answer.answer === 'no' ? 'failed' : 'unknown', isRefused: true, text }
    }
    this.#startedAt = this.#timer.now()
    for (const line of [...assumptionsOf(answer), answer.text]) this.#print(line)
    const { id } = answer.test
    let outcome: Outcome
    try {
      const last = await this.#follow(answer.test)
      // If the exporter is gone by now, the last progress still holds the result.
      const test = await this.#ask('DELETE', id).catch(() => last)
      const report = test.incident && (await this.#target.url(`/incidents/${encodeURIComponent(test.incident)}`)).href
      outcome = { ...test, report }
    } catch (error) {
      outcome = { result: 'unknown', text: `${messageOf(error).replace(/\.$/, '')}. Check the servers yourself.` }
    }
    await this.#settleTurn(outcome, answer.isRenewed === true)
    return { ...outcome, text: [outcome.text, ...this.#remarks(outcome)].join(' ') }
  }

  get #isInterrupted(): boolean {
    return this.#io.interrupted?.aborted === true
  }

  get #elapsedMs(): number {
    return this.#timer.now() - this.#startedAt
  }

  async #startWhenAllowed(): Promise<StartAnswer> {
    const { waitMs } = this.#plan
    for (;;) {
      const answer = await this.#start().catch((error: unknown): StartAnswer => {
        return { answer: 'unknown', text: messageOf(error), reasons: [], canWait: !(error instanceof PermanentFailure) }
      })
      const hasTime = this.#elapsedMs + retryMs <= (isRereading(answer) ? Math.max(waitMs, maxRereadMs) : waitMs)
      if (answer.test !== undefined || isFinal(answer) || !hasTime) return answer
      this.#print(answer.text)
      await this.#timer.sleep(retryMs)
      if (this.#isInterrupted) return answer
    }
  }

  async #start(): Promise<StartAnswer> {
    const { query, deadlineMs, maxUnavailableMs, targets } = this.#plan
    const forbidden = await this.#turnsAt(targets.slice(1)).forbidden()
    if (forbidden !== undefined) return forbidden
    const terms = new URLSearchParams([...query, ['deadline', `${deadlineMs}ms`]])
    if (maxUnavailableMs !== undefined) terms.set('max-unavailable', `${maxUnavailableMs}ms`)
    const reply = await this.#request('POST', terms)
    if (!Array.isArray(reply['reasons'])) throw this.#unexpected()
    const answer = reply as unknown as StartAnswer
    if (answer.test === undefined || targets.length === 1) return answer
    const others = await this.#turnsAt(targets.slice(1)).take(this.#timer.now())
    if (others.answer === 'yes') return answer
    await this.#ask('DELETE', answer.test.id).catch(() => undefined)
    if (answer.isRenewed !== true) await this.#turnsAt([this.#target]).release()
    return others
  }

  /** Causes the fault once the exporter is ready, and returns the last progress when nothing is left to wait for. */
  async #follow(first: FailoverTestStatus): Promise<FailoverTestStatus> {
    let test = first
    while (test.phase === 'preparing' && this.#elapsedMs < maxPreparationMs && !this.#isOver(test))
      test = await this.#next(test)
    if (test.phase !== 'waiting_for_fault' || this.#isOver(test)) return test
    const { command, faultTimeoutMs } = this.#plan
    this.#print(command === undefined ? 'Cause the fault now.' : `Running ${command[0] ?? ''}.`)
    this.#command = command && (this.#io.start ?? startCommand)(command)
    let activeAt = this.#timer.now()
    for (;;) {
      test = await this.#next(test)
      const state = this.#command?.().kind
      const isWaitingForCommand = test.phase === 'recovered' && state === 'running'
      this.#print(isWaitingForCommand ? `${test.progress} Waiting for the command to exit.` : test.progress)
      if (this.#isOver(test) || state === 'not_started') return test
      if (test.phase === 'recovered' && !isWaitingForCommand) return test
      // Wait for the fault even after the command has failed, because it may still have caused the fault: `ssh HOST
      // reboot` exits with 255.
      if (state === undefined || state === 'running' || test.phase !== 'waiting_for_fault') activeAt = this.#timer.now()
      else if (this.#timer.now() - activeAt >= faultTimeoutMs) return test
    }
  }

  #isOver({ isOver }: FailoverTestStatus): boolean {
    return isOver || this.#isInterrupted || this.#elapsedMs > this.#plan.deadlineMs + testAbandonedAfterMs
  }

  /**
   * Polls the test's progress. Failed requests are retried, because the fault may also cut this machine off from the
   * exporter for a while.
   */
  async #next({ id }: FailoverTestStatus): Promise<FailoverTestStatus> {
    const since = this.#timer.now()
    for (;;) {
      await this.#timer.sleep(pollMs)
      try {
        return await this.#ask('GET', id)
      } catch (error) {
        const hasTime = this.#timer.now() - since < testAbandonedAfterMs
        if (error instanceof PermanentFailure || !hasTime || this.#isInterrupted) throw error
        this.#print(messageOf(error))
      }
    }
  }

  /**
   * Releases the turn if the cluster has recovered, or if this run took the turn and the fault has not happened and is
   * no longer expected. A turn ends by itself once its servers are back.
   */
  async #settleTurn({ phase }: Outcome, wasHeldBefore: boolean): Promise<void> {
    const state = this.#command?.().kind
    const isUntouched = phase === 'preparing' || phase === 'waiting_for_fault'
    // A command that failed after Ctrl-C may still cause the fault: the signal ends a local ssh, while the remote
    // command may go on.
    const isFaultPending = state === 'running' || state === 'succeeded' || (state === 'failed' && this.#isInterrupted)
    if (phase === 'recovered' || (isUntouched && !isFaultPending && !wasHeldBefore)) {
      await this.#turnsAt(this.#plan.targets).release()
    } else {
      this.#print(`The turn is held until the deadline at most. To release it: ${this.#plan.releaseCommand}`)
    }
  }

  #remarks({ phase }: Outcome): readonly string[] {
    const state = this.#command?.()
    const remarks = this.#isInterrupted ? ['The test was interrupted.'] : []
    if (phase === 'preparing' && !this.#isInterrupted) remarks.push('The canary did not get its writes through.')
    if (state === undefined)
      return this.#plan.command === undefined ? remarks : [...remarks, 'The command was not run.']
    if (state.kind === 'succeeded') return remarks
    const pid = state.kind === 'running' && state.pid !== undefined ? ` (pid ${state.pid})` : ''
    return [...remarks, `The command ${state.kind === 'running' ? `is still running${pid}` : state.text}.`]
  }

  #turnsAt(targets: readonly ExporterClient[]): Exporters {
    const { query, deadlineMs, holder } = this.#plan
    return new Exporters(targets, new URLSearchParams([...query, ['turn', `${deadlineMs}ms`]]), holder)
  }

  async #ask(method: 'GET' | 'DELETE', id: string): Promise<FailoverTestStatus> {
    const reply = await this.#request(method, new URLSearchParams({ id }))
    if (reply['answer'] !== undefined) throw new PermanentFailure(String(reply['text']))
    if (reply['id'] !== id || !Object.hasOwn(exitCodes, String(reply['result']))) throw this.#unexpected()
    return reply as unknown as FailoverTestStatus
  }

  async #request(
    method: 'GET' | 'POST' | 'DELETE',
    query: URLSearchParams,
  ): Promise<Readonly<Record<string, unknown>>> {
    const statuses = method === 'POST' ? [200, 400, 409, 503] : [200, 410]
    const reply = await this.#target.request(method, '/api/v1/failover-test', query, statuses)
    if (typeof reply['text'] !== 'string') throw this.#unexpected()
    return reply
  }

  #unexpected(): Error {
    return new Error(`${this.#target.origin} sent an unexpected response: is this the exporter?`)
  }

  #print(line: string): void {
    const now = this.#timer.now()
    if (line === this.#printed.line && now - this.#printed.at < repeatMs) return
    this.#printed = { line, at: now }
    this.#io.warn(`${(this.#elapsedMs / 1_000).toFixed(0).padStart(4)} s  ${withoutControlCharacters(line)}\n`)
  }
}
