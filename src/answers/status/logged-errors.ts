/** Words the errors that are quoted from the followed logs. A rule that knows an error only adds its name and a step. */
import { isBackground, shownErrors, type QuotedError } from '../../engine/questions/servers/logged-errors.ts'
import { exitingVoters } from '../../engine/questions/quorum/exiting-voters.ts'
import type { Situation } from '../../engine/situation.ts'
import { hasMessage } from '../../engine/subjects/brokers/exit-quotes.ts'
import { quoteText, type LoggedError } from '../../model/facts/log-errors.ts'
import { capitalize, count, timeOfDay, truncate } from '../../model/text/text.ts'
import type { TypedFinding } from './finding.ts'
import type { LoggedErrorStatus } from './status-json.ts'
import { repeatedErrorQuote } from '../../engine/subjects/repeated-errors.ts'
import { idsOf, type Step } from '../../wording/step.ts'

/**
 * The findings for the logged errors that no other finding quotes. `others` are the findings that come before these. If
 * none of them is a problem, an error may become the headline.
 */
export function errorFindingsOf(situation: Situation, others: readonly TypedFinding[]): readonly TypedFinding[] {
  const { shown, more } = shownErrors(situation)
  const isServing = others.every(({ severity }) => severity === 'note')
  const given = others.flatMap((finding) => finding.steps ?? [])
  const advised = [...(situation.repeatedErrors?.values() ?? [])]
    .flatMap(({ line }) => line ?? [])
    .filter((line) => others.some(({ advice }) => advice.includes(repeatedErrorQuote(line))))
  const exiting = exitingVoters(situation).map(({ error }) => error)
  const unsaid = shown
    .filter(({ error }) => !exiting.some(({ kind }) => kind === error.kind))
    .filter(({ error }) => !advised.some(({ kind }) => kind === error.kind))
    .filter((quoted) => !given.some((step) => isQuotedBy(step, quoted)))
  const findings = unsaid.map((quoted, i): TypedFinding => {
    const text = errorText(quoted, situation.at.wall)
    return {
      kind: 'logged_error',
      severity: quoted.isSevere ? 'warning' : 'note',
      text: isServing && quoted.isSevere && i === 0 ? `Serving, but ${text}` : capitalize(text),
      advice: adviceOf(quoted, situation),
    }
  })
  if (more === 0) return findings
  const text = `The followed logs have ${count(more, 'more kind')} of error.`
  return [...findings, { kind: 'logged_error', severity: 'note', text, advice: '' }]
}

/** Whether a step for the same server already quotes this error: its innermost exception, or else its whole message. */
function isQuotedBy(step: Step, { error, server }: QuotedError): boolean {
  const { message, exception = message, rootCause = exception } = error
  const isOwn = server?.kind === 'broker' ? idsOf(step).includes(server.id) : (server?.kind ?? step.kind) === step.kind
  return isOwn && step.error !== undefined && hasMessage(step.error, rootCause)
}

/**
 * For a headline that has no problem to report: `broker 1 keeps logging an error (SnappyError)`. It has no free text from
 * the log, because any client can cause a repeated error. undefined if no error is quoted.
 */
export function errorClause(situation: Situation): string | undefined {
  const first = shownErrors(situation).shown.find(({ error }) => !isBackground(error))
  if (first === undefined) return undefined
  const { rootCause, exception = '' } = first.error
  const name = /^(?:[\w$]+\.)*([A-Z][\w$]{0,80})(?::|$)/.exec(rootCause ?? exception)?.[1]
  return `${writerText(first)} ${verbOf(first)}${name === undefined ? '' : ` (${name})`}`
}

export function errorStatusOf({ error, server, reason, otherFiles }: QuotedError): LoggedErrorStatus {
  const { level, file, message, exception, middleCauses, rootCause } = error
  const [firstAt, lastAt] = [new Date(error.firstAt).toISOString(), new Date(error.lastAt).toISOString()]
  const event = error.rule?.event
  const quote = { message, exception, middleCauses, rootCause }
  return { reason, level, server, file, event, ...quote, count: error.count, firstAt, lastAt, otherFiles }
}

const serverNames = { broker: 'broker', controller: 'controller', zookeeper: 'ZooKeeper server', node: 'Kafka node' }

function writerText({ server, error }: QuotedError): string {
  if (server !== undefined) return `${serverNames[server.kind]} ${server.id}`
  return error.component === 'zookeeper' ? 'a ZooKeeper server' : 'a Kafka server'
}

function verbOf({ reason, error, isSevere, isOfFailedStart }: QuotedError): string {
  if (isOfFailedStart === true) return 'logged a failed start'
  if (reason === 'repeating') return 'keeps logging an error'
  return error.level === 'fatal' && isSevere ? 'logged a fatal error' : 'logged an error'
}

function errorText(quoted: QuotedError, now: number): string {
  const { count: times, firstAt, lastAt } = quoted.error
  const when =
    times === 1
      ? ` at ${timeText(lastAt, now)} UTC`
      : `, ${times} times from ${timeText(firstAt, now)} to ${timeText(lastAt, now)} UTC, most recently`
  // Replace the backticks in the quote, because they mark the exporter's own commands.
  return `${writerText(quoted)} ${verbOf(quoted)}${when}: "${quoteText(quoted.error).replaceAll('`', "'")}".`
}

/** The time of day, preceded by the date unless that is today. */
function timeText(at: number, now: number): string {
  const time = new Date(at).toISOString()
  const day = time.slice(0, 10)
  return new Date(now).toISOString().startsWith(day) ? timeOfDay(time) : `${day} ${timeOfDay(time)}`
}

const restartStep = 'It may have lost threads: fix the cause, then run may-stop and restart it.'
const fileLimitStep =
  'Look for a client that leaks connections (ss -tn), and compare its open files with its limit (ulimit -n).'

/** The step for each known error of a server that still runs. The next steps cover a server that is down. */
const steps: Readonly<Record<string, string>> = {
  kafka_oom: restartStep,
  zk_oom: restartStep,
  kafka_fd_exhausted: fileLimitStep,
  zk_fd_exhausted: fileLimitStep,
}

/** The description of the error's rule, without the part that says how its events are counted. */
const nameOf = ({ rule }: LoggedError): string | undefined => rule?.meaning.replace(/ Counted .*/, '')

function adviceOf({ error, reason, otherFiles, isOfFailedStart }: QuotedError, { judgement }: Situation): string {
  const isRunning = reason !== 'before_exit'
  const sentences = [
    ...(isOfFailedStart === true
      ? ['The server responds, so a second process may have been started.']
      : [nameOf(error), isRunning && steps[error.rule?.event ?? '']]),
    `See ${error.file === '-' ? 'its log' : truncate(error.file)}.`,
    otherFiles !== undefined && `The same error is in ${count(otherFiles, 'more log')}.`,
    isRunning &&
      (judgement.canary?.verified.length ?? 0) > 0 &&
      "The canary's writes succeed, but they are small, uncompressed and to its own topic.",
  ]
  return sentences.filter((sentence) => typeof sentence === 'string').join(' ')
}
