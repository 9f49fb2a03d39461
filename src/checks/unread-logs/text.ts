/** Words the remote logs that cannot be read. */
import type { UnreadOrigin } from './verdict.ts'
import { podsOrigin } from '../../model/facts/logs.ts'
import { capitalize, count } from '../../model/text/text.ts'
import { type Wording, serversNote } from '../../wording/sentences.ts'

/** One text for all origins, because they usually fail for the same reason. */
export function unreadLogsTexts([first, ...others]: readonly UnreadOrigin[]): readonly Wording[] {
  if (first === undefined) return []
  const isPod = first.pod !== undefined || first.name === podsOrigin
  // Replace the backticks in the reason, because they mark the exporter's own commands.
  const reason = first.failure?.text.replaceAll('`', "'") ?? ''
  const otherServers = serversNote(others.flatMap(({ servers }) => servers))
  const more =
    others.length === 0
      ? ''
      : ` Those of ${count(others.length, isPod ? 'other pod' : 'other host')}${otherServers} are missing too.`
  const clause = `${first.up === true ? 'some' : 'the'} logs of ${first.name}${serversNote(first.servers)} are missing: ${reason}.${more}`
  const advice = `${isPod ? '' : 'Check that sidecar and its paths. '}Without the logs, the cause of a crash may stay unknown.`
  return [{ text: capitalize(clause), whileServing: `Serving, but ${clause}`, advice }]
}
