/** Compares all messages of one route with what was done to the cluster, and with what was true. */
import type { Unit } from '../../types.ts'
import { nameOf } from '../alerts.ts'
import { holds, isQuorumLost, isRepair, momentOf, momentsBetween, type Facts } from './facts.ts'
import {
  checkMessage,
  checkNews,
  isRecovering,
  linksToGroup,
  statedTimeIn,
  STEPS,
  type Finding,
} from './message-checks.ts'
import { DIRECT, isShown, linksOf, openingsOf, proseOf, type Labels, type Message } from './message.ts'
import type { Route } from './record.ts'
import { SERVERS, unitsIn } from './servers.ts'
import { statementsIn } from './statements.ts'
import { CLUSTER_NAME, type UrgentAlert } from './stories.ts'

/** How long a change may take to reach an alert: a poll, a scrape and an evaluation. */
const NOTICED_MS = 30_000
/** How long new annotations may take to arrive, because Prometheus sends them only with the alert's next resend. */
const RESENT_MS = 75_000
/** The exporter keeps an alert firing for this long after its fact has ended. */
const HELD_MS = 75_000
/** The `group_interval` of an urgent alert's incident, and 15 s for a busy machine. */
const DELIVERED_MS = 60_000
/** The longest that an urgent alert usually waits, including the expiry of a session. */
const WAIT_S = 30
/** The longest `group_interval` of any release's example. */
const GROUPED_MS = 135_000
/** Covers the gap between two samples, and a time that is cut to the second. */
const SAMPLED_MS = 5_000
const DAY_MS = 86_400_000

/** The words by which a first line states each urgent alert's fact. */
const URGENT: Readonly<Record<UrgentAlert, RegExp>> = {
  KafkaHaClusterUnreachable: /no broker answers|reach any broker|brokers are down/i,
  KafkaQuorumLost: /quorum/i,
  KafkaPartitionsLeaderless: /no leader|offline/i,
}

const seconds = (ms: number): string => `${Math.round(ms / 1_000)} s`
const fires = ({ firing }: Message, alert: string): boolean => firing.some(({ alertname }) => alertname === alert)

/** The time that a line states, in Unix ms: the last occurrence of that time of day before the message. */
function statedAt(line: string, { at }: Message): number | undefined {
  const time = statedTimeIn(line)
  return time === undefined ? undefined : at - ((at - Date.parse(`1970-01-01T${time}Z`)) % DAY_MS)
}

/** A statement in a line with a time must have been true at about that time, and any other at about the sending. */
function* untrueStatements(message: Message, ends: readonly Labels[], facts: Facts): Iterable<Finding> {
  const maxAgeMs = NOTICED_MS + (message.receiver === DIRECT ? 0 : RESENT_MS)
  const ageMs = message.at - (statedAt(message.text.replaceAll(/^\[resolved\].*/gm, ''), message) ?? message.at)
  if (ageMs > maxAgeMs) yield { check: 'untrue', text: `its "as of" is ${seconds(ageMs)} old`, message }
  for (const statement of statementsIn(message)) {
    const stated = statedAt(statement.line, message)
    const from = stated === undefined ? message.at - maxAgeMs : stated - NOTICED_MS
    const moments = momentsBetween(from, (stated ?? message.at) + SAMPLED_MS, facts)
    if (!moments.some((moment) => statement.isTrueAt(moment)))
      yield { check: 'untrue', text: `"${statement.text}" was not true`, message }
  }
  for (const labels of ends) {
    const moments = momentsBetween(message.at - SAMPLED_MS, message.at + SAMPLED_MS, facts)
    if (moments.every((moment) => holds(labels, moment) === true))
      yield { check: 'untrue', text: `${nameOf({ labels })} resolves while its fact holds`, message }
  }
}

function* missingPageLinks(messages: readonly Message[], page: string): Iterable<Finding> {
  const isPage = ({ origin, pathname }: URL): boolean => origin === page && ['/', '/groups'].includes(pathname)
  for (const message of messages)
    if (message.firing.length > 0 && !linksOf(message).some(isPage))
      yield { check: 'link', text: "no link leads to the exporter's page", message }
}

/** The servers that a message's steps name, apart from those in cautions ("Do not", "Keep"). */
function unitsInSteps(message: Message, { servers }: Facts): readonly Unit[] {
  const steps = STEPS.exec(proseOf(message))?.[0].replaceAll(/(?:Do not|Keep) .*?\.(?=\s|$)/g, '') ?? ''
  return [...steps.matchAll(new RegExp(SERVERS, 'gi'))].flatMap(({ groups = {} }) => unitsIn(groups, servers))
}

/**
 * Checks that the direct webhook's messages alone asked for each broker's repair. A repair that the exporter chose must
 * be in the newest steps that name a server.
 */
function* missingSteps(messages: readonly Message[], facts: Facts): Iterable<Finding> {
  for (const { act, beganAt, advice } of facts.acts.filter(isRepair)) {
    if (!('units' in act)) continue
    const told = messages
      .filter(({ at }) => at < beganAt)
      .map((message) => unitsInSteps(message, facts))
      .filter((units) => units.length > 0)
    const named = (advice === undefined ? told : told.slice(-1)).flat()
    for (const unit of act.units)
      if ((advice !== undefined || unit.startsWith('kafka')) && !named.includes(unit))
        yield { check: 'steps', text: `no step led to "${act.do} ${unit}"` }
  }
}

/**
 * Each urgent alert that an act causes must open an incident of its own soon after its wait. `wakeUps` are the messages
 * that get a person's attention, even if an earlier one was acknowledged.
 */
function* missedPages(wakeUps: readonly Message[], { acts }: Facts): Iterable<Finding> {
  for (const { act, beganAt, doneAt } of acts) {
    if (act.do !== 'kill' && act.do !== 'pause') continue
    const withinMs = 1_000 * (act.waitS ?? WAIT_S) + NOTICED_MS + DELIVERED_MS
    const inTime = wakeUps.filter(({ at }) => beganAt <= at && at <= doneAt + withinMs)
    for (const alert of act.pages ?? [])
      if (!inTime.some((message) => fires(message, alert)))
        yield {
          check: 'pager',
          text: `no page for ${alert} within ${seconds(withinMs)} of "${act.do} ${act.units.join(' ')}"`,
        }
  }
}

/**
 * Each act's alerts must arrive, and a warning must name its server. With a long `group_interval`, an alert can end
 * before its first notification, which then lists it as resolved.
 */
function* unannouncedFaults(messages: readonly Message[], { acts, servers }: Facts): Iterable<Finding> {
  for (const { act, beganAt } of acts) {
    if (act.do !== 'kill' && act.do !== 'pause') continue
    const later = messages.filter(({ at }) => at >= beganAt)
    const missing = (alert: string): Finding => ({
      check: 'unannounced',
      text: `no ${alert} for "${act.do} ${act.units.join(' ')}"`,
    })
    const listed = new Set(
      later.flatMap(({ firing, resolved }) => [...firing, ...resolved].map(({ alertname }) => alertname)),
    )
    yield* (act.pages ?? []).filter((alert) => !listed.has(alert)).map(missing)
    const { warns } = act
    if (warns === undefined) continue
    const names = servers
      .filter(({ unit }) => act.units.includes(unit))
      .map(({ kind, names: [id, address = ''] }) => (kind === 'broker' ? `broker ${id}` : address))
    if (
      !later.some((message) => fires(message, warns) && names.some((name) => message.text.toLowerCase().includes(name)))
    )
      yield missing(warns)
  }
}

/** Checks that an urgent alert's PagerDuty incident states that alert's fact, and closes when the fact has ended. */
function* incidentFaults(messages: readonly Message[], facts: Facts): Iterable<Finding> {
  for (const [alertname, wording] of Object.entries(URGENT)) {
    for (const message of messages)
      if (message.dedupKey !== undefined && fires(message, alertname) && !wording.test(message.firstLine))
        yield { check: 'pager', text: `it does not begin with the fact of ${alertname}`, message }
    for (const opening of openingsOf(messages)) {
      const own = messages.filter(({ at, dedupKey }) => dedupKey === opening.dedupKey && at >= opening.at)
      const end = own.find(({ firing }) => firing.length === 0)
      if (end === undefined) continue
      const hasAlert = own.some((message) => message.at < end.at && fires(message, alertname))
      if (!hasAlert) continue
      const moments = momentsBetween(opening.at - NOTICED_MS - HELD_MS, end.at, facts)
      const lastHeldAt = moments.findLast((moment) => holds({ alertname }, moment) !== false)?.at ?? opening.at
      const lateMs = end.at - lastHeldAt
      if (lateMs > NOTICED_MS + HELD_MS + DELIVERED_MS)
        yield { check: 'pager', text: `open for ${seconds(lateMs)} after the fact of ${alertname} ended`, message: end }
    }
  }
}

/**
 * No alert may fire without its fact, begin long after the recovery, or stay open. "No longer seen" may hide no fault.
 *
 * Follows the alerts that one receiver knows as firing. From Alertmanager, each message replaces the previous one of its
 * group, since an alert that has been inhibited is never listed as resolved.
 */
function* lifeCycleFaults(receiver: string, messages: readonly Message[], facts: Facts): Iterable<Finding> {
  const groupOf = ({ dedupKey, chatGroup }: Message): string | undefined => dedupKey ?? chatGroup
  const open = new Map<string, Message>()
  for (const message of messages) {
    const begun = message.firing.filter((labels) => !open.has(nameOf({ labels })))
    for (const labels of begun) {
      const name = nameOf({ labels })
      const moments = momentsBetween(message.at - GROUPED_MS - NOTICED_MS - HELD_MS, message.at, facts)
      if (message.at > facts.recoveredAt + NOTICED_MS && !isRecovering(message))
        yield { check: 'recovery', text: `${name} fires anew`, message }
      else if (message.at < (facts.acts[0]?.beganAt ?? 0) || moments.every((moment) => holds(labels, moment) === false))
        yield { check: 'untrue', text: `${name} fires without a cause`, message }
    }
    for (const labels of isRecovering(message) ? message.firing : []) {
      const moments = momentsBetween(message.at - NOTICED_MS - HELD_MS, message.at, facts)
      if (moments.every((moment) => holds(labels, moment) === true))
        yield { check: 'untrue', text: `it hides ${nameOf({ labels })}, whose fault holds`, message }
    }
    for (const labels of message.resolved) open.delete(nameOf({ labels }))
    for (const [name, last] of open) if (receiver !== DIRECT && groupOf(last) === groupOf(message)) open.delete(name)
    for (const labels of message.firing) open.set(nameOf({ labels }), message)
  }
  for (const name of open.keys()) yield { check: 'resolves', text: `${name} never resolves for ${receiver}` }
}

/**
 * An alert that a receiver has seen resolved must not fire again, unless something was broken since. The new fault may
 * begin shortly before the resolution arrives, because that message was already on its way.
 */
function* returnsAfterEnd(messages: readonly Message[], { acts }: Facts): Iterable<Finding> {
  const faults = acts.filter((played) => !isRepair(played))
  const endedAt = new Map<string, number>()
  for (const message of messages) {
    for (const name of message.firing.map((labels) => nameOf({ labels }))) {
      const end = endedAt.get(name)
      endedAt.delete(name)
      if (end !== undefined && !faults.some(({ beganAt }) => end - DELIVERED_MS < beganAt && beganAt < message.at))
        yield { check: 'resolves', text: `${name} fires again after its end`, message }
    }
    for (const name of newEndsIn(message, messages).map((labels) => nameOf({ labels })))
      endedAt.set(name, endedAt.get(name) ?? message.at)
  }
}

/**
 * The messages that order the repair of a server that was running when they arrived. Prometheus' delays make some of
 * them unavoidable, so they are counted, and are no findings.
 */
export function withOutdatedOrders(messages: readonly Message[], facts: Facts): readonly Message[] {
  return messages.filter((message) => {
    const now = momentOf({ at: message.at, partitions: [], lags: {} }, facts)
    const orders = statementsIn(message).filter(({ text }) => /^(?:start|resume|bring back) /i.test(text))
    return isShown(message) && orders.some((order) => !order.isTrueAt(now))
  })
}

/**
 * Each team must get its own alerts and no others, with a link to the group's page. A critical group must open an
 * incident at some time during the outage, except at the webhook, which has no incidents.
 */
function* teamFaults(messages: readonly Message[], { owners, recoveredAt }: Facts, route: Route): Iterable<Finding> {
  for (const { group, severity, team } of owners) {
    const isOwn = ({ consumergroup }: Labels): boolean => consumergroup === group
    const receiver = route === 'webhook' ? DIRECT : (team ?? (severity === 'critical' ? 'page' : 'chat'))
    const mustPage = severity === 'critical' && route !== 'webhook'
    const told = (mustPage ? openingsOf(messages) : messages).filter(
      (message) => message.receiver === receiver && message.at < recoveredAt && message.firing.some(isOwn),
    )
    if (told.length === 0)
      yield {
        check: 'team',
        text: `${receiver} got no ${mustPage ? 'page' : 'alert'} about ${group} during the outage`,
      }
    else if (!told.some((message) => linksToGroup(message, group)))
      yield { check: 'team', text: `${receiver} got no link to the page of ${group}` }
    if (receiver !== team) continue
    for (const message of messages) {
      if (message.receiver === team && !message.firing.every(isOwn))
        yield { check: 'team', text: `not an alert for ${team}`, message }
      if (message.receiver !== team && message.firing.some(isOwn))
        yield { check: 'team', text: `the alert about ${group} belongs to ${team}`, message }
    }
  }
}

/**
 * The resolved alerts of a message, without the ends that its receiver has had before. While Prometheus resends a resolved
 * alert, a later message of its group lists that end again, with its original time, which says nothing about the present.
 */
function newEndsIn(message: Message, messages: readonly Message[]): readonly Labels[] {
  const earlier = messages.slice(0, messages.indexOf(message)).filter(({ receiver }) => receiver === message.receiver)
  const repeated = [...message.text.matchAll(/^Resolved: (.+) at \d\d:\d\d:\d\d/gm)]
    .filter(([line]) => earlier.some(({ text }) => text.includes(line)))
    .map(([, subject]) => subject)
  return message.resolved.filter(({ alertname, broker }) => !repeated.includes([alertname, broker].join(' ').trim()))
}

/** Judges all messages of one route. `page` is the URL of the exporter's page. */
export function judge(messages: readonly Message[], facts: Facts, route: Route, page: string): readonly Finding[] {
  const byReceiver = Map.groupBy(messages, ({ receiver }) => receiver)
  const isDirect = route === 'webhook'
  const ofAlerts = [
    ...messages.flatMap((message) => [...untrueStatements(message, newEndsIn(message, messages), facts)]),
    ...unannouncedFaults(messages, facts),
    ...[...byReceiver].flatMap(([receiver, own]) => [
      ...lifeCycleFaults(receiver, own, facts),
      ...returnsAfterEnd(own, facts),
    ]),
  ]
  // On this route a third party has chosen the layout, the links and the routing, so only truth, arrival and resolution
  // are judged.
  if (route === 'stranger') return ofAlerts
  return [
    ...messages.flatMap((message) => checkMessage(message, CLUSTER_NAME)),
    ...ofAlerts,
    ...(route === 'recommended' ? missingPageLinks(messages, page) : []),
    ...(isDirect ? [...checkNews(messages), ...missingSteps(messages, facts)] : []),
    ...missedPages(isDirect ? messages : openingsOf(byReceiver.get('page') ?? []), facts),
    ...incidentFaults(messages, facts),
    ...teamFaults(messages, facts, route),
  ]
}

/** The exporter's first step must name a server that is down, and a voter while the quorum is lost. */
export function* judgeAdvice(facts: Facts): Iterable<Finding> {
  const voters = facts.servers.filter(({ kind }) => kind !== 'broker').map(({ unit }) => unit)
  for (const { act, beganAt, advice } of facts.acts) {
    if (advice === undefined || !('units' in act)) continue
    const isLost = momentsBetween(beganAt - SAMPLED_MS, beganAt, facts).some(isQuorumLost)
    if (!advice.isFollowed) yield { check: 'steps', text: `"${advice.text}" names no server that is down` }
    else if (isLost && !act.units.some((unit) => voters.includes(unit)))
      yield { check: 'steps', text: `"${advice.text}" does not put the quorum first` }
  }
}
