/** Decides which events are kept if there are too many, so that a flood does not push out the cause of an exit. */
import { exitClasses, type LogEvent } from '../../../model/facts/log-event.ts'

/**
 * Keeps the last `newest` events and up to `older` earlier ones, in their original order. The earlier ones are chosen
 * for each file and logging node: the last event of each type that can explain an exit, and the last event of any other
 * type, which preserves the node's id.
 */
export function retained(events: readonly LogEvent[], newest: number, older: number): readonly LogEvent[] {
  if (events.length <= newest) return events
  const keys = new Set<string>()
  const kept: LogEvent[] = []
  for (const event of events.slice(0, -newest).reverse()) {
    if (kept.length === older) break
    const key = `${event.file} ${event.fields.self} ${exitClasses.has(event.class) ? event.event : ''}`
    if (!keys.has(key)) kept.push(event)
    keys.add(key)
  }
  return [...kept.reverse(), ...events.slice(-newest)]
}
