/** An alert in about 60 words, for a pager or a chat: its own sentences, the affected clients, and the cluster's first steps. */
import { cautionsOfAlert, cautionsOfAlerts } from '../../answers/advice/alert-cautions.ts'
import { steadyAdviceOf } from '../../answers/advice/full-advice.ts'
import { downBrokerIds } from '../../answers/advice/recovery.ts'
import { textOf, withoutReason, type Caution } from '../../answers/advice/sentences.ts'
import type { Alert } from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { capitalize, truncate } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import { alertRules } from '../../engine/tracking/faults/alerts.ts'
import { findingsOf } from '../../answers/status/findings.ts'
import { affectedText } from './affected.ts'
import { isFixedByNextSteps, titleOf, type AlertText } from './alert-text.ts'
import { chatSafe } from './chat-safe.ts'
import { stepQuotesOf, withoutRepeatedQuotes } from './repeated-quotes.ts'

/** By annotation. An empty one is absent. */
export interface Brief {
  /** The whole text, without the cluster's name and the time. The others are its parts, for users' own templates. */
  readonly description: string
  /** The alert's own sentences, with the advice that applies only to it. */
  readonly problem: string
  /** The same for all alerts of a severity that the cluster's steps fix. */
  readonly first_steps: string
  /** Set if the fault is over. The alert fires a little longer so that it does not flap. */
  readonly ended: 'true' | ''
}

/** About 35 words. The first step and the cautions are given even if they are longer. */
const maxStepsLength = 220

/** PagerDuty shows 1,024 characters, and must not cut the cautions that follow the problem. */
const maxProblemLength = 300
/** Beyond this, the description leaves out the affected clients. The rest of the room is for summaries and the time. */
const maxDescriptionLength = 700

export const affectedOf = memoize((state: State): string => chatSafe(affectedText(state, findingsOf(state))))

/** Such a caution does not guard a step on a server, so it stays with the alert about the consumers. */
const isAboutConsumers = ({ scope }: Caution): boolean => scope === 'consumers'

const firstStepsOf = memoize((state: State): string => {
  const pointer = 'The status page has more steps.'
  const cautions = cautionsOfAlerts(state).filter((each) => !isAboutConsumers(each))
  return steadyAdviceOf(state, { maxLength: maxStepsLength, omitsReasons: true, cautions, pointer })
})

/** A page is about partitions or the quorum. The alerts about the brokers behind it go to the chat. */
function downBrokersText(state: State): string {
  const { reachable, brokers } = state.judgement
  const down = downBrokerIds(state).length
  if (reachable !== true || down === 0) return ''
  return `${down} of ${brokers.size} brokers ${down === 1 ? 'does' : 'do'} not answer.`
}

const joined = (...texts: readonly string[]): string => texts.filter((text) => text !== '').join(' ')

const toDo = (steps: string): string => steps && `To do: ${steps}`

/** Receivers print the description after the summary, so it must not begin with the same sentence. */
function afterSummary(alert: Alert, text: string): string {
  const summary = alertRules[alert.name].summary.replace(/\..*/, '')
  return text.startsWith(`${summary} (`) ? `${capitalize(titleOf(alert))}${text.slice(summary.length)}` : text
}

export function briefOf(alert: Alert, { text, advice }: AlertText, state: State): Brief {
  const { name, holds } = alert
  const isOfCluster = holds === true && isFixedByNextSteps(name)
  const steps = isOfCluster ? firstStepsOf(state) : ''
  const clients = isOfCluster ? affectedOf(state) : ''
  const affected = clients && `Affected: ${clients}`
  if (steps === '')
    return {
      description: chatSafe(joined(afterSummary(alert, text), affected, toDo(advice))),
      problem: chatSafe(joined(text, advice)),
      first_steps: '',
      ended: holds === false ? 'true' : '',
    }

  const problem = truncate(text, maxProblemLength)
  const cautions = textOf(cautionsOfAlert(state, name).filter(isAboutConsumers).map(withoutReason))
  const cause = alertRules[name].severity === 'critical' ? downBrokersText(state) : ''
  const unsaid = withoutRepeatedQuotes(chatSafe(steps), chatSafe(problem), stepQuotesOf(state))
  const [what, how] = [joined(afterSummary(alert, problem), cause), toDo(joined(advice, unsaid, cautions))]
  const whole = joined(what, affected, how)
  return {
    description: chatSafe(whole.length <= maxDescriptionLength ? whole : joined(what, how)),
    problem: chatSafe(joined(problem, advice, cautions)),
    first_steps: chatSafe(joined(cause, toDo(steps))),
    ended: '',
  }
}
