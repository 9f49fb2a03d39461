/** Words the remote logs that cannot be read. */
import { podsOrigin, type LogOrigin } from '../../model/facts/logs.ts'
import { capitalize, count } from '../../model/text/text.ts'
import type { Wording } from './finding.ts'

/** One text for all origins, because they usually fail for the same reason. */
export function unreadLogsTexts([first, ...others]: readonly LogOrigin[]): readonly Wording[] {
  if (first === undefined) return []
  const isPod = first.pod !== undefined || first.name === podsOrigin
  // Backticks mark the exporter's own commands.
  const reason = first.failure?.text.replaceAll('`', "'") ?? ''
  const more =
    others.length === 0 ? '' : ` Those of ${count(others.length, isPod ? 'other pod' : 'other host')} are missing too.`
  const clause = `${first.up === true ? 'some' : 'the'} logs of ${first.name} are missing: ${reason}.${more}`
  const advice = `${isPod ? '' : 'Check that sidecar and its paths. '}Without the logs, the cause of a crash may stay unknown.`
  return [{ text: capitalize(clause), whileServing: `Serving, but ${clause}`, advice }]
}
