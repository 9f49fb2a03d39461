/** Compares all messages of one build with what was done to the cluster, and when. */
import { groupBy } from '../../../src/model/group-by.ts'
import { nameOf } from '../alerts.ts'
import { brokersToStart, checkMessage, linksToGroup, stepsTimeOf, type Finding } from './message-checks.ts'
import { DIRECT, openingsOf, type Labels, type Message } from './message.ts'
import type { PlayedAct, StoryRecord } from './record.ts'
import { CLUSTER_NAME, type Story } from './stories.ts'

export type Facts = Pick<StoryRecord, 'acts' | 'recoveredAt'> & Pick<Story, 'owners'>

/** A change needs a poll, a scrape and an evaluation to reach an alert. */
const NOTICED_MS = 30_000
/** Prometheus sends an alert's new annotations only with its next resend. */
const RESENT_MS = 75_000
const DAY_MS = 86_400_000

/** Whether the broker was down at any time from `from` to `to`. */
function wasDown({ acts }: Facts, broker: string, from: number, to: number): boolean {
  const own = acts.filter(({ act }) => 'units' in act && act.units.some((unit) => unit === `kafka${broker}`))
  return own.some(
    ({ act, beganAt }, index) => act.do === 'kill' && beganAt <= to && from <= (own[index + 1]?.doneAt ?? Infinity),
  )
}

/** The second or the minute that the message gives for its steps. */
function statedPeriodOf(message: Message): { readonly from: number; readonly to: number } | undefined {
  const time = stepsTimeOf(message)
  if (time === undefined) return undefined
  const from = message.at - ((message.at - Date.parse(`1970-01-01T${time}Z`)) % DAY_MS)
  return { from, to: from + (time.length > 'hh:mm'.length ? 1_000 : 60_000) }
}

function* wrongSteps(messages: readonly Message[], facts: Facts): Iterable<Finding> {
  for (const message of messages) {
    const stated = statedPeriodOf(message)
    const maxAgeMs = NOTICED_MS + (message.receiver === DIRECT ? 0 : RESENT_MS)
    for (const broker of new Set(brokersToStart(message))) {
      if (!wasDown(facts, broker, message.at - maxAgeMs, message.at))
        yield { check: 'steps', text: `broker ${broker} has been running for over ${maxAgeMs / 1_000} s`, message }
      else if (stated !== undefined && !wasDown(facts, broker, stated.from - NOTICED_MS, stated.to))
        yield { check: 'steps', text: `broker ${broker} was running at the stated time`, message }
    }
  }
}

/** A person who reads only the messages of one path must have been told of each start that the story performs. */
function* missingSteps(messages: readonly Message[], { acts }: Facts): Iterable<Finding> {
  for (const { act, beganAt } of acts) {
    if (act.do !== 'start') continue
    for (const broker of act.units.flatMap((unit) => /^kafka(\d+)$/.exec(unit)?.[1] ?? [])) {
      const orders = messages.filter((message) => message.at < beganAt && brokersToStart(message).includes(broker))
      if (!orders.some(({ receiver }) => receiver === DIRECT))
        yield { check: 'steps', text: `no direct message said to start broker ${broker}` }
      if (!orders.some(({ receiver }) => receiver !== DIRECT))
        yield { check: 'steps', text: `no message from Alertmanager said to start broker ${broker}` }
    }
  }
}

/** An incident belongs to the last cause before it: the defect of its group if there is one, or else a kill. */
function causeOf({ at, firing }: Message, { acts }: Facts): PlayedAct | undefined {
  const before = acts.filter(({ beganAt }) => beganAt <= at)
  const isAbout = (group: string): boolean => firing.every(({ consumergroup }) => consumergroup === group)
  return (
    before.findLast(({ act }) => act.do === 'break' && isAbout(act.group)) ??
    before.findLast(({ act }) => act.do === 'kill' && act.pages === true)
  )
}

function* pagerFaults(messages: readonly Message[], facts: Facts): Iterable<Finding> {
  for (const openings of groupBy(openingsOf(messages), ({ receiver }) => receiver).values()) {
    const causes = openings.map((message) => causeOf(message, facts))
    for (const [index, message] of openings.entries()) {
      if (causes[index] === undefined) yield { check: 'pager', text: 'an incident without a cause', message }
      else if (causes.indexOf(causes[index]) < index)
        yield { check: 'pager', text: 'a further incident for one cause', message }
    }
  }
  const pages = messages.filter(({ receiver, firing }) => receiver === 'page' && firing.length > 0)
  for (const played of facts.acts) {
    const { act } = played
    if (act.do === 'kill' && act.pages === true && !pages.some((page) => causeOf(page, facts) === played))
      yield { check: 'pager', text: `no page for the kill of ${act.units.join(' and ')}` }
  }
}

/** Follows the alerts that one receiver knows as firing. */
function* lifeCycleFaults(receiver: string, messages: readonly Message[], facts: Facts): Iterable<Finding> {
  const open = new Map<string, Message>()
  for (const message of messages) {
    const { at, firing, resolved, dedupKey } = message
    for (const labels of resolved) {
      open.delete(nameOf({ labels }))
      if (isStillBroken(labels, at, facts))
        yield { check: 'resolves', text: `${nameOf({ labels })} resolves before its repair`, message }
    }
    // PagerDuty closes the whole incident, including alerts that have been inhibited since.
    if (dedupKey !== undefined && firing.length === 0)
      for (const [name, last] of open) if (last.dedupKey === dedupKey) open.delete(name)
    for (const name of firing.map((labels) => nameOf({ labels }))) {
      if (at > facts.recoveredAt && !open.has(name)) yield { check: 'recovery', text: `${name} fires anew`, message }
      open.set(name, message)
    }
  }
  for (const name of open.keys()) yield { check: 'resolves', text: `${name} never resolves for ${receiver}` }
}

function isStillBroken({ alertname, broker = '', consumergroup }: Labels, at: number, { acts }: Facts): boolean {
  const last = acts.findLast(({ act, beganAt }) => {
    if (beganAt > at) return false
    if ('group' in act) return alertname === 'KafkaConsumerGroupBehind' && act.group === consumergroup
    return 'units' in act && alertname === 'KafkaBrokerDown' && act.units.some((unit) => unit === `kafka${broker}`)
  })
  return last?.act.do === 'kill' || last?.act.do === 'break'
}

function* teamFaults(messages: readonly Message[], { owners, recoveredAt }: Facts): Iterable<Finding> {
  for (const { group, severity, team } of owners) {
    const isOwn = ({ consumergroup }: Labels): boolean => consumergroup === group
    const receivers = [team ?? (severity === 'critical' ? 'page' : 'chat'), DIRECT]
    for (const receiver of receivers) {
      const told = messages.filter(
        (message) => message.receiver === receiver && message.at < recoveredAt && message.firing.some(isOwn),
      )
      if (told.length === 0) yield { check: 'team', text: `${receiver} got no alert about ${group} during the outage` }
      else if (!told.some((message) => linksToGroup(message, group)))
        yield { check: 'team', text: `${receiver} got no link to the page of ${group}` }
    }
    if (team === undefined) continue
    for (const message of messages) {
      if (message.receiver === team && !message.firing.every(isOwn))
        yield { check: 'team', text: `not an alert for ${team}`, message }
      if (!receivers.includes(message.receiver) && message.firing.some(isOwn))
        yield { check: 'team', text: `the alert about ${group} belongs to ${team}`, message }
    }
  }
}

export function judge(messages: readonly Message[], facts: Facts): readonly Finding[] {
  const byReceiver = groupBy(messages, ({ receiver }) => receiver)
  return [
    ...messages.flatMap((message) => checkMessage(message, CLUSTER_NAME)),
    ...wrongSteps(messages, facts),
    ...missingSteps(messages, facts),
    ...pagerFaults(messages, facts),
    ...[...byReceiver].flatMap(([receiver, own]) => [...lifeCycleFaults(receiver, own, facts)]),
    ...teamFaults(messages, facts),
  ]
}
