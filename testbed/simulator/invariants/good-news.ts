/** Invariant 10: each "back", "recovered" and "stopped cleanly" in the journal and the reports happened in the story. */
import { bounds } from '../bounds.ts'
import type { JournalEntry } from '../exporter.ts'
import type { GoodFact } from '../good-times.ts'
import { stepMs } from '../kafka/cluster.ts'
import { voterNumberOf } from '../operator.ts'
import { storyTimeOf } from '../wire/addresses.ts'
import type { Truth } from '../truth.ts'
import type { Moment, Objection } from './invariant.ts'
import { nameOf, serversIn, type Server } from './report.ts'

const runs = (server: Server): GoodFact => `${nameOf(server)} runs`
const hasRecovered = (server: Server): GoodFact =>
  server.kind === 'broker' ? `broker ${Number(server.id)} is in sync` : runs(server)

/**
 * Checks that the facts were true at `wall`, the time that the news states. News may be late by the bound for a
 * recovery.
 */
function* checkFacts(
  truth: Truth,
  where: string,
  facts: readonly GoodFact[],
  wall: number,
  text: string,
): Iterable<Objection> {
  const at = storyTimeOf(wall)
  for (const fact of facts)
    if (truth.goodTimes.count(fact, at - bounds.recoveryMs, at + bounds.roundingMs) === 0)
      yield [`${where} wrongly says: ${fact.replace(/ \d+/, '')}`, `"${text}" at ${at / stepMs} s`]
}

/**
 * Counts the kills of a cluster's only broker during a turn. Such a broker hands nothing over, so a kill looks like the
 * clean stop that the turn announced (docs/reference/verdicts.md, "Turns").
 */
function killsThatLookClean({ cluster, chronicle }: Truth, from: number, until: number): number {
  if (cluster.brokers.length > 1) return 0
  return chronicle.injections.filter(
    (fault) =>
      fault.type === 'unclean stop' && fault.servers.includes('broker 1') && from <= fault.from && fault.from <= until,
  ).length
}

/** Checks a claim that a server stopped cleanly. A dedicated controller never stops cleanly in a story. */
function* checkCleanStops(
  truth: Truth,
  where: string,
  server: Server,
  claim: { times: number; from: number; until: number; text: string },
): Iterable<Objection> {
  const from = truth.lastWatchedBefore(storyTimeOf(claim.from) - bounds.recoveryMs)
  const isBroker = server.kind === 'broker' || truth.cluster.setup.combined === true
  const fact: GoodFact = `broker ${voterNumberOf(server.id)} is shutting down`
  const stops = isBroker ? truth.goodTimes.count(fact, from, storyTimeOf(claim.until)) : 0
  const kills = server.kind === 'broker' ? killsThatLookClean(truth, from, storyTimeOf(claim.until)) : 0
  if (stops + kills < claim.times)
    yield [
      `${where} wrongly says: stopped cleanly`,
      `"${claim.text}", ${server.kind} ${server.id} had ${stops} clean stops`,
    ]
}

const serverOf = ({ kind, member }: JournalEntry['fields']): Server => ({ kind: String(kind), id: String(member) })
const brokerRuns = ({ broker, address }: JournalEntry['fields']) => [
  runs({ kind: 'broker', id: String(broker ?? address) }),
]
const voterRuns = ({ address }: JournalEntry['fields']) => [runs({ kind: 'voter', id: String(address) })]

const journalFacts: Readonly<
  Partial<Record<JournalEntry['kind'], (fields: JournalEntry['fields']) => readonly GoodFact[]>>
> = {
  broker_answers: brokerRuns,
  broker_not_degraded: brokerRuns,
  canary_works: brokerRuns,
  zookeeper_answers: voterRuns,
  controller_answers: voterRuns,
  server_back: (fields) => [hasRecovered(serverOf(fields))],
  quorum_back: () => ['the quorum has a leader'],
  quorum_settled: () => ['the quorum has a leader'],
  quorum_with_margin: () => ['the quorum has a margin'],
  elections_again: () => ['failover works'],
  partitions_available: () => ['every partition has a leader'],
  partitions_writable: () => ['no write fails visibly'],
  writes_resumed: ({ unwritable }) => (unwritable === undefined ? ['no write fails visibly'] : []),
  nothing_to_do: () => ['no write fails visibly'],
}

export function* journalTellsTheTruth({ truth, outputs }: Moment): Iterable<Objection> {
  for (const { kind, message, fields, at } of outputs.exporter.takeJournal()) {
    const [where, text] = [`the journal (${kind})`, `${message} ${JSON.stringify(fields)}`]
    yield* checkFacts(truth, where, journalFacts[kind]?.(fields) ?? [], at, text)
    if (fields['cause'] === 'clean_stop')
      yield* checkCleanStops(truth, where, serverOf(fields), {
        times: 1,
        from: Date.parse(String(fields['lost_at'])),
        until: at,
        text,
      })
    if (kind === 'maintenance_began')
      for (const server of serversIn(String(fields['servers'])).filter((each) => each.kind === 'broker'))
        yield* checkCleanStops(truth, where, server, { times: 1, from: -Infinity, until: at, text })
  }
}

/** The facts that a sentence claims. This reads the text and not the typed fields, because people read the text. */
function factsIn(text: string): readonly GoodFact[] {
  if (/quorum (?:is back|elected|has a new leader)|^recovered; /.test(text)) return ['the quorum has a leader']
  if (text.endsWith(' is in sync')) return serversIn(text).map(hasRecovered)
  return text.endsWith(' is back') ? serversIn(text).map(runs) : []
}

function* checkTitle(truth: Truth, where: string, text: string, from: number, until: number): Iterable<Objection> {
  for (const [, subject = '', times = 1] of text.matchAll(/([^;]*) stopped cleanly(?: (\d+) times)?/g))
    for (const server of serversIn(subject))
      yield* checkCleanStops(truth, where, server, { times: Number(times), from, until, text })
}

/**
 * Whether a long unobserved period begins at about this time. A stall's end may be estimated as halfway between two
 * polls, but only if the second poll took place.
 */
const isBeforeLongGap = ({ unwatched }: Truth, at: number): boolean =>
  unwatched.some(({ from, until }) => until - from > bounds.togetherMs && from <= at + bounds.togetherMs && at <= until)

export function* incidentsTellTheTruth({ truth, outputs }: Moment): Iterable<Objection> {
  const where = 'an incident'
  for (const { title, from, until, events, servers, ending } of outputs.exporter.incidents()) {
    yield* checkTitle(truth, where, title, from, until ?? Infinity)
    for (const { at, text } of [...events, ...servers.flatMap(({ phases }) => phases)])
      yield* checkFacts(truth, where, factsIn(text), at, text)
    for (const server of servers.filter(({ cause }) => cause === 'clean_stop'))
      yield* checkCleanStops(truth, where, server, {
        times: 1,
        from: server.from,
        until: server.until ?? Infinity,
        text: server.causeText,
      })
    if (ending.at === undefined) continue
    // A change just after the end of the impact cannot be distinguished from one that was seen late.
    const endedAt = ending.at + bounds.togetherMs
    yield* checkFacts(
      truth,
      'the end of an incident',
      ['no write fails visibly'],
      isBeforeLongGap(truth, storyTimeOf(ending.at)) ? ending.at : endedAt,
      ending.text,
    )
    if (ending.kind === 'quorum_back')
      yield* checkFacts(truth, 'the end of an incident', ['the quorum has a leader'], endedAt, ending.text)
  }
}

export function* failoversTellTheTruth({ truth, outputs }: Moment): Iterable<Objection> {
  for (const { text, from, until, steps } of outputs.exporter.failovers()) {
    yield* checkTitle(truth, 'a failover', text, Date.parse(from), until === undefined ? Infinity : Date.parse(until))
    for (const step of steps) yield* checkFacts(truth, 'a failover', factsIn(step.text), Date.parse(step.at), step.text)
  }
}
