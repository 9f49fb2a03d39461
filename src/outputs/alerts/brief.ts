/** An alert in about 50 words, for a pager or a chat: its own sentences, the affected clients, and the cluster's first steps. */
import { cautionsOfAlert, cautionsOfAlerts } from '../../answers/advice/alert-cautions.ts'
import { steadyAdviceOf } from '../../answers/advice/full-advice.ts'
import { downBrokerIds } from '../../answers/advice/recovery.ts'
import { textOf, withoutReason, type Caution } from '../../wording/sentences.ts'
import type { Alert } from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { truncateQuoting } from '../../model/text/quote.ts'
import { capitalize, list } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import { alertRules } from '../../engine/tracking/faults/alerts.ts'
import { findingsOf } from '../../answers/status/findings.ts'
import { noFailoverText } from '../../answers/status/problem-text.ts'
import { ownHostAloneText } from '../../answers/advice/host-steps.ts'
import { isOwnHostAlone, unreachableHostOf, unreachableHosts } from '../../engine/questions/servers/hosts.ts'
import { affectedText } from './affected.ts'
import { isFixedByNextSteps, titleOf, type AlertText } from './alert-text.ts'
import { chatSafe } from './chat-safe.ts'
import { withExtent } from './extent-text.ts'
import { stepQuotesOf, withoutOthersQuotes, withoutRepeatedQuotes } from './repeated-quotes.ts'

/** The short texts of an alert, by the name of their annotation. An empty text gives no annotation. */
export interface AlertBrief {
  /** The whole text, without the cluster's name and the time. The others are its parts, for users' own templates. */
  readonly description: string
  /** The alert's own sentences, with the advice that applies only to it. */
  readonly problem: string
  /** The cluster's first steps. They are the same for all alerts of one severity that these steps fix. */
  readonly first_steps: string
  /** Set if the fault is over. The alert fires a little longer so that it does not flap. */
  readonly ended: 'true' | ''
}

/**
 * The maximum length of the steps: about 35 words. The first step and the cautions are given even if they are longer.
 */
const maxStepsLength = 220

/**
 * The maximum length of the problem. PagerDuty shows 1,024 characters, and the cautions that follow the problem must
 * still fit.
 */
const maxProblemLength = 300
/**
 * The length above which the description leaves out the affected clients. The remaining room is needed for summaries
 * and the time.
 */
const maxDescriptionLength = 700

export const affectedOf = memoize((state: State): string => chatSafe(affectedText(state, findingsOf(state))))

/**
 * Whether a caution (a sentence on what not to do) is about consumers. Such a caution guards no step on a server, so it
 * appears only in the alert about the consumers.
 */
const isAboutConsumers = ({ scope }: Caution): boolean => scope === 'consumers'

const firstStepsOf = memoize((state: State): string => {
  const cautions = cautionsOfAlerts(state).filter((each) => !isAboutConsumers(each))
  const pointer = 'The status page has more steps.'
  return steadyAdviceOf(state, { maxLength: maxStepsLength, omitsReasons: true, cautions, pointer }).trim()
})

/**
 * Says which hosts are unreachable and how many brokers are down. An alert that pages needs this, because it is about
 * partitions or the quorum, and the alerts about the brokers go only to the chat.
 */
function whatIsDown(state: State): string {
  if (isOwnHostAlone(state)) return ownHostAloneText
  const { reachable, brokers } = state.judgement
  const hosts = unreachableHosts(state).map(({ host }) => host)
  const ofHosts = hosts.length === 1 ? `Host ${list(hosts)} is unreachable.` : `Hosts ${list(hosts)} are unreachable.`
  const down = downBrokerIds(state)
  const ofBrokers = `${down.length} of ${brokers.size} brokers ${down.length === 1 ? 'does' : 'do'} not answer.`
  const hasOtherBroker = down.some((id) => unreachableHostOf(state, { kind: 'broker', id: String(id) }) === undefined)
  return joined(hosts.length > 0 ? ofHosts : '', reachable === true && hasOtherBroker ? ofBrokers : '')
}

const joined = (...texts: readonly string[]): string => texts.filter((text) => text !== '').join(' ')

const toDo = (steps: string): string => steps && `To do: ${steps}`

/**
 * Rewords the problem so that it does not repeat the alert's summary, because receivers print the description right
 * after the summary.
 */
function afterSummary(alert: Alert, text: string, state: State): string {
  const { name, holds } = alert
  const summary = alertRules[name].summary.replace(/\..*/, '')
  const repeatsSummary = text.startsWith(`${summary} (`) || text === `${summary}.`
  const stopsFailover = name === 'KafkaQuorumLost' || (name === 'KafkaControllerUnableToAct' && repeatsSummary)
  if (stopsFailover && holds === true && state.judgement.reachable === true)
    return withExtent(`${noFailoverText(state)}.`, alert, state, false)
  return repeatsSummary ? `${capitalize(titleOf(alert))}${text.slice(summary.length)}` : text
}

/**
 * Whether the affected clients are already named, so that the alert omits them. The text of a stall names its groups.
 * The alert for a lost quorum pages first, and names the clients of the alerts that follow from it.
 */
function areClientsNamed({ name }: Alert, { judgement }: State): boolean {
  const mayFollowQuorum = name === 'KafkaControllerUnableToAct' || name === 'KafkaPartitionLeadersUnreachable'
  return name === 'KafkaConsumerGroupsStalled' || (mayFollowQuorum && judgement.lostQuorums.size > 0)
}

export function briefOf(alert: Alert, { text, advice }: AlertText, state: State): AlertBrief {
  const { name, holds } = alert
  const isOfCluster = holds === true && isFixedByNextSteps(name)
  const steps = isOfCluster ? firstStepsOf(state) : ''
  const clients = isOfCluster && !areClientsNamed(alert, state) ? affectedOf(state) : ''
  const affected = clients && `Affected: ${clients}`
  if (steps === '')
    return {
      description: chatSafe(joined(afterSummary(alert, text, state), affected, toDo(advice))),
      problem: chatSafe(joined(text, advice)),
      first_steps: '',
      ended: holds === false ? 'true' : '',
    }

  const problem = truncateQuoting(text, maxProblemLength)
  const cautions = textOf(cautionsOfAlert(state, name).filter(isAboutConsumers).map(withoutReason))
  const cause = alertRules[name].severity === 'critical' ? whatIsDown(state) : ''
  const ownSteps = withoutOthersQuotes(chatSafe(steps), alert, state)
  const unsaid = withoutRepeatedQuotes(ownSteps, chatSafe(problem), stepQuotesOf(state))
  const [what, how] = [joined(afterSummary(alert, problem, state), cause), toDo(joined(advice, unsaid, cautions))]
  const whole = joined(what, affected, how)
  return {
    description: chatSafe(whole.length <= maxDescriptionLength ? whole : joined(what, how)),
    problem: chatSafe(joined(problem, advice, cautions)),
    first_steps: chatSafe(joined(cause, toDo(steps))),
    ended: '',
  }
}
