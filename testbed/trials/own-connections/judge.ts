/**
 * What an exporter may say while the cluster is healthy, and only its own connections fail:
 *
 * 1. No critical alert about Kafka fires, and no step kills, stops or restarts a server.
 * 2. No impact remains in the status, a failover or a report.
 * 3. The status is OK again within 30 s, unless the gate still waits to repeat an unanswered request.
 *
 * A connection to a broker that hangs for good cannot be distinguished from a hung listener. It may therefore page for
 * that broker's roles, lead to a step for that broker, and leave an impact.
 */
import type { Status } from '../../../src/answers/status/status-json.ts'
import { repeatPauseMs } from '../../../src/collect/kafka/gate/schedule.ts'
import { alertRules, severityOf, type AlertSubject } from '../../../src/engine/tracking/faults/alerts.ts'
import { maxResponseMs } from '../../../src/model/facts/response-times.ts'
import { impactsIn, type History } from '../../judges/impacts.ts'
import { isSameVerdict } from '../../demo/watched.ts'
import { resolveAfterMs } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'

const OK_WITHIN_MS = 30_000
/** The longest wait that the gate's schedule explains: the request and its first repeat are both unanswered. */
const MAX_RECOVERY_MS = repeatPauseMs(1) + OK_WITHIN_MS
/** The status must stay OK for this long, which also lets the reports catch up. */
const STEADY_MS = 8_000
const DISRUPTIVE_ACTIONS = new Set(['stop', 'kill', 'restart'])
/** What a hung broker pages for: as a leader, as an in-sync follower, and as the controller. */
const PAGES_OF_A_HANG = new Set([
  'KafkaPartitionLeadersUnreachable',
  'KafkaAcksAllWritesStalled',
  'KafkaControllerUnableToAct',
])
/**
 * Recognizes a status that reports an unanswered request, which may take longer to recover. The JSON has no key for
 * this. If the wording changes, the trial fails instead of exempting more.
 */
const UNANSWERED = /has not answered a request|request of the canary is unanswered/
/** The status stays a warning until the critical alerts have resolved. */
const RECOVERED = 'Recovered, but '

export interface Sample {
  /** In ms since the fault began. */
  readonly at: number
  readonly status: Status
  readonly firing: readonly AlertSubject[]
}

const seconds = (ms: number): string => `${Math.round(ms / 1_000)} s`
const nameOf = ({ name, labels }: AlertSubject): string => [name, ...Object.values(labels)].join(' ')
const firstLineOf = ({ level, summary, brief }: Status): string =>
  `${level.toUpperCase()}: ${summary} ${brief.action}`.trim()

/** Follows one exporter through one episode. */
export class EpisodeJudge {
  /** Each change of the first line, the steps and the alerts. */
  readonly timeline: string[] = []
  /** Rule -> its first violation. */
  readonly #findings = new Map<string, string>()
  readonly #shown = new Map([
    ['steps', 'none'],
    ['alerts', 'none'],
  ])
  /**
   * The alerts that were already firing when the episode began. An alert outlasts its condition, so they belong to an
   * earlier episode.
   */
  #inherited: readonly string[] | undefined
  #repairedAt = Infinity
  #okSince: number | undefined
  #now = 0
  readonly #hungBroker: number | undefined

  /** `hungBroker`: the broker whose connections are accepted, and never answered in this episode. */
  constructor(hungBroker?: number) {
    this.#hungBroker = hungBroker
  }

  get findings(): readonly string[] {
    return [...this.#findings.values()]
  }

  get isOver(): boolean {
    const isSteady = this.#okSince !== undefined && this.#now - this.#okSince >= STEADY_MS
    return isSteady || this.#now - this.#repairedAt > MAX_RECOVERY_MS + STEADY_MS
  }

  noteRepair(at: number): void {
    this.#repairedAt = at
    this.#log(at, 'the connections are repaired')
  }

  take({ at, status, firing }: Sample): void {
    this.#now = at
    const steps = status.nextSteps.map(({ action, kind, targets }) => `${action} ${kind} ${targets.join(',')}`)
    this.#show('status', firstLineOf(status))
    this.#show('steps', steps.join('; ') || 'none')
    const names = firing.map(nameOf)
    this.#show('alerts', names.join('; ') || 'none')

    this.#inherited = (this.#inherited ?? names).filter((name) => names.includes(name))
    for (const alert of firing) {
      const isAboutKafka = alertRules[alert.name].component !== 'exporter'
      if (this.#hungBroker !== undefined && PAGES_OF_A_HANG.has(alert.name)) continue
      if (isAboutKafka && severityOf(alert) === 'critical' && !this.#inherited.includes(nameOf(alert)))
        this.#find(alert.name, `the critical alert ${nameOf(alert)} fired at ${seconds(at)}`)
    }
    for (const { action, text, kind, targets } of status.nextSteps) {
      const isForHungBroker = kind === 'broker' && targets.join() === String(this.#hungBroker)
      if (DISRUPTIVE_ACTIONS.has(action) && !isForHungBroker)
        this.#find(action, `a step at ${seconds(at)} says: ${text}`)
    }

    if (at < this.#repairedAt) return
    this.#okSince = status.level === 'ok' ? (this.#okSince ?? at) : undefined
    const sinceRepair = at - this.#repairedAt
    const isExplained =
      (UNANSWERED.test(status.summary) && sinceRepair <= MAX_RECOVERY_MS) ||
      (status.summary.startsWith(RECOVERED) && sinceRepair <= resolveAfterMs + OK_WITHIN_MS)
    if (status.level !== 'ok' && sinceRepair > OK_WITHIN_MS && !isExplained)
      this.#find('recovery', `not OK ${seconds(sinceRepair)} after the repair: ${firstLineOf(status)}`)
  }

  /** `earlier` has the impacts that earlier episodes left, and gets those of this one. */
  finish(history: History, earlier = new Set<string>()): void {
    const recoveryMs = (this.#okSince ?? Infinity) - this.#repairedAt
    const remark =
      recoveryMs > OK_WITHIN_MS && !this.#findings.has('recovery')
        ? ', because of an unanswered request or a firing alert'
        : ''
    this.timeline.push(
      this.#okSince === undefined ? 'never OK again' : `OK ${seconds(recoveryMs)} after the repair${remark}`,
    )
    const mayKeepImpact = this.#hungBroker !== undefined && this.#repairedAt >= maxResponseMs
    for (const impact of impactsIn(history)) {
      if (!earlier.has(impact) && !mayKeepImpact) this.#find(impact, impact)
      earlier.add(impact)
    }
  }

  #show(output: string, text: string): void {
    if (!isSameVerdict(this.#shown.get(output) ?? '', text))
      this.#log(this.#now, output === 'status' ? text : `  ${output}: ${text}`)
    this.#shown.set(output, text)
  }

  #log(at: number, text: string): void {
    this.timeline.push(`${seconds(at).padStart(5)}  ${text}`)
  }

  #find(rule: string, text: string): void {
    if (!this.#findings.has(rule)) this.#findings.set(rule, text)
  }
}
