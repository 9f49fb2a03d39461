/** Quotes a broker's line about a consumer group, and says what the line may mean. */
import { timeOfDay } from '../model/text/text.ts'
import { loggedLineOf, type GroupLine } from '../engine/questions/groups/logged-lines.ts'
import { quoteOf } from '../engine/subjects/brokers/exit-quotes.ts'
import type { GroupVerdict } from '../engine/subjects/groups/verdict.ts'
import { repeatedErrorQuote } from '../engine/subjects/repeated-errors.ts'
import type { Situation } from '../engine/situation.ts'

/** Long enough for a line about a fenced member, which has two member ids. */
const maxQuoteLength = 220

const meanings = {
  denied: 'If the consumer uses that principal, it lacks that ACL.',
  fenced: 'If that repeats, several consumers share one group.instance.id: give each its own.',
} as const

function lineText(line: GroupLine, likely: string): string {
  if (line.kind === 'coordinator_error')
    return `The group's coordinator has logged: ${repeatedErrorQuote(line.error)}. Check whether that error keeps the group from committing or rebalancing. ${likely}`.trimEnd()
  // Leave out the coordinator's prefix, and the authorizer's details after the request's name.
  const message = line.text.replace(/^\[[^\]]*\]:? /, '').replace(/ with resourceRefCount = .*/, '')
  const time = timeOfDay(new Date(line.at).toISOString())
  return `A broker logged at ${time}: "${quoteOf([message], maxQuoteLength)}". ${meanings[line.kind]}`
}

/**
 * Quotes a broker's line about the group, or returns undefined. A refusal replaces the `likely` causes. A coordinator's
 * error does not, because it may be about another group.
 */
export function loggedLineText(
  verdict: GroupVerdict,
  situation: Situation | undefined,
  likely = '',
): string | undefined {
  const line = situation && loggedLineOf(verdict, situation)
  return line && lineText(line, likely)
}
