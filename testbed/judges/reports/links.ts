/** Checks that each message to the webhook links to the incident that it is about. */
import type { EventOf } from '../../nights/oracle/record.ts'
import { verdictOf, type Told, type Verdict } from './truth.ts'

type Message = EventOf<'message'>
type Incident = Pick<Told, 'id' | 'from' | 'until'>

/** How long after its start an incident may still be unlisted, because its start is backdated to its first symptom. */
const BACKDATED_MS = 10_000

/**
 * The incident that an id leads to. An id is a start time in UTC. The later steps of a rolling restart have ids that
 * lead to the joined incident.
 */
function incidentOf(id: string, incidents: readonly Incident[]): Incident | undefined {
  const at = Date.parse(id.replace(/^(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)(\d\d).*/, '$1-$2-$3T$4:$5:$6Z'))
  return incidents.find((each) => each.id === id) ?? incidents.find(({ from, until }) => from <= at && at <= until)
}

/**
 * Checks that a message links to the incident that it is about. A message is about the alerts that have begun to fire
 * or, if none has, about any of its alerts. Both lists are oldest first.
 */
export function checkLink(
  message: Message,
  earlier: readonly Message[],
  incidents: readonly Incident[],
): Verdict | undefined {
  const known = new Set(earlier.flatMap(({ alerts }) => alerts.map(({ name, startsAt }) => `${name} ${startsAt}`)))
  // A message can be held back until after the incident in which its alert began.
  const isOver = (at: number): boolean =>
    incidents.some(({ from, until }) => from <= at && at <= until && until < message.at)
  const fired = message.alerts.filter(
    ({ name, status, startsAt }) => status === 'firing' && !isOver(startsAt) && !known.has(`${name} ${startsAt}`),
  )
  const subjects = fired.length > 0 ? fired : message.alerts
  const since = Math.min(...subjects.map(({ startsAt }) => startsAt))
  const atStart = incidents.findLast(({ from }) => from <= since)
  const own = incidents.filter((each) => each === atStart || (each.from > since && each.from <= message.at))
  const ids = Array.from(message.text.matchAll(/\/incidents\/([\w-]+)/g), ([, id = '']) => id)
  const names = [...new Set(subjects.map(({ name }) => name))].join(', ')
  const text = `the message about ${names} in ${own.map(({ id }) => id).join(', ') || 'no incident'} links to ${ids.join(', ') || 'none'}`
  const [id] = ids
  if (id !== undefined)
    return verdictOf(ids.length === 1 && own.some((each) => each === incidentOf(id, incidents)), text)
  // The exporter's own access opens no incident, so this alert may begin between two steps of a rolling restart.
  // A group's alert links to the group's page.
  const unlinked = ['KafkaHaCannotConnect', 'KafkaConsumerGroupBehind', 'KafkaRecordsLost']
  const isAboutKafka = fired.some(({ name }) => !unlinked.includes(name))
  const isDue = isAboutKafka && own.some(({ from, until }) => from + BACKDATED_MS <= since && message.at < until)
  return isDue ? { outcome: 'violated', text } : undefined
}
