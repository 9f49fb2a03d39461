/** Checks what an incident is called. It reads the title and not the typed cause, because people read the title. */
import { overlaps, widened } from '../periods.ts'
import { verdictOf, type Injection, type StoryTruth, type Told, type Verdict } from './truth.ts'

/** A server that is back may take this long to be seen as healthy. */
const RECOVERY_MS = 6_000

const LOST =
  /went down|(?:was|were) (?:found |already )?down|stopped responding|did not respond|missing from the quorum/
const STOPPED = /stopped cleanly|(?:was|were) (?:stopped|removed)|restart|maintenance|removal/
const SILENT = /hung|unreachable/
const NOT_COPYING = /replicat|fetch|serving followers|cut off|flapping/

/** The words that are true of each fault. A title may say less than what happened, but nothing else. */
const WORDS: Readonly<Record<Injection['type'], readonly RegExp[]>> = {
  kill: [LOST, /crashed/],
  stop: [LOST, STOPPED],
  'unclean stop': [LOST, STOPPED, /crashed/],
  'failed start': [LOST, /crashed|could not start/],
  pause: [LOST, SILENT],
  'failed disk': [/disk|log director/],
  'hung disk': [LOST, SILENT, NOT_COPYING, /writing/],
  network: [NOT_COPYING],
  slow: [LOST, SILENT, NOT_COPYING, /slow|writing/],
  hidden: [/respond|unreachable/],
  'min ISR': [/min isr|min\.insync/],
}

/**
 * The servers that a clause names. A voter's address or id ends with the number of its node: `127.0.0.12:2181`,
 * `zk2:2181`, `102`.
 */
function serversIn(clause: string): string[] {
  const lists = clause.matchAll(
    /(broker|controller|zookeeper|host)s? (?:servers? |on )?((?:[\w.-]*\d[\w.:-]*(?:, | and )?)+)/g,
  )
  return [...lists].flatMap(([, kind, names = '']) =>
    names.split(/, | and /).flatMap((name) => {
      const node = /(\d)\D*$/.exec(name.replace(/:.*/, ''))?.[1]
      const roles = kind === 'host' ? ['broker', 'voter'] : [kind === 'broker' ? 'broker' : 'voter']
      return node === undefined ? [] : roles.map((role) => `${role} ${node}`)
    }),
  )
}

function isNamedBy(clause: string, { type, servers }: Injection): boolean {
  const isOfServer = servers.length === 0 || serversIn(clause).some((server) => servers.includes(server))
  return isOfServer && WORDS[type].some((words) => words.test(clause))
}

const injectedIn = (told: Told, { injections }: StoryTruth): Injection[] =>
  injections.filter((each) => each.from <= told.until && overlaps(widened(each, RECOVERY_MS), told))

const mustShowIn = (told: Told, { shownBy, until }: Injection): boolean =>
  shownBy < Math.min(until, told.until) && shownBy >= told.from

const describe = (injections: readonly Injection[]): string =>
  injections.map(({ type, servers }) => `${type} ${servers.join('/')}`.trim()).join(', ')

/** A restart that cost nothing, and was over before anything failed, is no cause of that failure. */
function isHarmlessRestart(stop: Injection, all: readonly Injection[], { certain }: StoryTruth): boolean {
  const hadToShow = ({ shownBy, until }: Injection): boolean => shownBy < Math.min(until, stop.until)
  const failures = all.filter((each) => each.type === 'kill' || (each.type !== 'stop' && hadToShow(each)))
  const isAlone = failures.every(({ from, until }) => from >= stop.until || until <= stop.from)
  return stop.type === 'stop' && stop.until < Infinity && isAlone && !certain.some((failure) => overlaps(failure, stop))
}

/**
 * Checks the cause in an incident's title. Faults that began before the first one had to show cannot be put in order,
 * so any of them may be named.
 */
export function checkCause(told: Told, truth: StoryTruth): Verdict | undefined {
  const injected = injectedIn(told, truth)
  if (injected.length === 0) return undefined
  const evident = injected.filter((each) => mustShowIn(told, each) && !isHarmlessRestart(each, injected, truth))
  const shownBy = Math.min(...evident.map((each) => each.shownBy))
  const first = injected.filter(({ from }) => from <= shownBy)
  const [clause = '', ...later] = told.title.toLowerCase().split(';')
  const text = `"${told.title}" after ${describe(injected)}`
  const isInvented = (other: string): boolean =>
    other.includes('crashed') && !injected.some((each) => isNamedBy(other, each))
  if (later.some(isInvented)) return { outcome: 'violated', text }
  if (first.some((each) => isNamedBy(clause, each))) return { outcome: 'held', text }
  const blamesNobody = /not known|quorum/.test(clause) && serversIn(clause).length === 0
  const mayBeUnseen = first.some((each) => !mustShowIn(told, each))
  return { outcome: blamesNobody && mayBeUnseen ? 'undecided' : 'violated', text }
}

/** Stops with turns are maintenance, and a failure is not. A clean stop without a turn may be either. */
export function checkMaintenance(told: Told, truth: StoryTruth): Verdict | undefined {
  const injected = injectedIn(told, truth)
  const text = `${told.kind}, "${told.title}", after ${describe(injected)}`
  if (injected.length > 0 && injected.every(({ hasTurn }) => hasTurn))
    return verdictOf(told.kind === 'maintenance', `${text}, each with a turn`)
  const hasFailure = injected.some((each) => !each.hasTurn && !each.type.endsWith('stop') && mustShowIn(told, each))
  return hasFailure && told.kind === 'maintenance' ? { outcome: 'violated', text } : undefined
}
