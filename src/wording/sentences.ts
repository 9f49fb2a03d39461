/** The typed parts of advice. Outputs select among them, so that no output has to parse a text. */
import { serverListText, type ServerName } from '../model/records/turns.ts'

export interface Sentence {
  readonly text: string
  /** Set if `text` has a command: the same sentence for an output without room for it. */
  readonly withoutCommand?: string
  /** Set if `text` ends with a reason that a page may leave out: the same sentence without it. */
  readonly withoutReason?: string
}

/**
 * The scope of a caution: which restarts it forbids. A text has at most one caution for each scope, and
 * shared-cautions.ts ranks the scopes.
 */
export type CautionScope =
  | 'all_servers'
  | 'broker_starts'
  | 'brokers_without_metadata'
  | 'running_brokers'
  | 'brokers_until_fixed'
  | 'brokers_until_in_sync'
  | 'brokers_without_step'
  /** The two `unasked` scopes forbid a stop without asking may-stop first. */
  | 'any_stop_unasked'
  | 'other_stop_unasked'
  | 'voters'
  | 'clients'
  | 'consumers'

/**
 * What the operator must not do. Unless it is `withStep`, it is shown even where its step is left out, so it has to
 * be clear on its own.
 */
export interface Caution extends Sentence {
  /** `stop` includes restarts. `change` is about settings and data. */
  readonly against: 'start' | 'stop' | 'change'
  /** The broker that the caution is about. Set only for a kind of caution that can repeat for every broker. */
  readonly broker?: number
  /** Absent if no other caution can replace this one. */
  readonly scope?: CautionScope | undefined
  /** It only says how to carry out its step safely, so a text without that step leaves it out. */
  readonly withStep?: true
  /** The brokers whose disks this caution says to keep. */
  readonly disksOf?: readonly number[]
}

export type AdviceLine = string | Sentence

export const sentence = (line: AdviceLine): Sentence => (typeof line === 'string' ? { text: line } : line)

export const caution = (against: Caution['against'], text: string, scope?: CautionScope): Caution => ({
  against,
  text,
  scope,
})

/** A condition for carrying out a step. It is shown wherever that step is, and nowhere else. */
export const cautionWithStep = (text: string): Caution => ({ against: 'change', text, withStep: true })

/**
 * A caution whose reason a page may leave out. `order` has to be safe to follow without `reason`, so it includes any
 * condition.
 */
export function cautionWithReason(
  against: Caution['against'],
  order: string,
  reason: string,
  scope?: CautionScope,
): Caution {
  return { ...caution(against, `${order}: ${reason}.`, scope), withoutReason: `${order}.` }
}

export const isCaution = (each: Sentence): each is Caution => 'against' in each

/** Marks where a command begins and ends, because more sentences may follow it on the same line. */
export function code(command: string): string {
  return `\`${command}\``
}

export function withCommand(before: string, command: string, after = '.'): Sentence {
  return {
    text: `${before} ${code(command)}${after}`,
    withoutCommand: `${before} the command on the status page${after}`,
  }
}

export function textOf(lines: readonly AdviceLine[]): string {
  return lines.map((line) => sentence(line).text).join(' ')
}

export function textWithoutCommands(sentences: readonly Sentence[]): string {
  return sentences.map(({ text, withoutCommand }) => withoutCommand ?? text).join(' ')
}

export function withoutReason(each: Sentence): Sentence {
  return each.withoutReason === undefined ? each : { text: each.withoutReason }
}

/** The sentences that are not among `said`, each once. */
export function unsaid<Each extends Sentence>(
  sentences: readonly Each[],
  said: readonly Sentence[] = [],
): readonly Each[] {
  const byText = new Map(sentences.map((each) => [each.text, each]))
  for (const { text } of said) byText.delete(text)
  return [...byText.values()]
}

export const supportCase = 'If no maintenance or overload explains the fault, open a support case.'

/** The advice for a finding without steps whose usual advice only the provider could follow. */
export const providerAdvice = `Check the cluster in the provider's console. ${supportCase}`

/** The sentences for faults of one kind. The table of faults has their severity and runbook. */
export interface Wording {
  readonly text: string
  readonly advice?: string
  /** Replaces `text` if no finding is critical or unknown. */
  readonly whileServing?: string
}

/** ` (broker 2)`, because an address often does not show which server runs there. */
export const serversNote = (servers: readonly ServerName[]): string =>
  servers.length === 0 ? '' : ` (${serverListText(servers)})`

export const quorumHas = { zookeeper: 'ZooKeeper has', kraft: "Kafka's controllers have" } as const

export const onStatusPage = "The exporter's status page shows the cause and the fix."

export interface RiskText {
  readonly title: string
  /** What would happen. */
  readonly effect: string
  readonly fix: string
  /** Completes "one broker failure would", if that is certain. */
  readonly oneFailureWould?: string | undefined
}

/** The fix for too few servers or racks on a managed service. */
export const zonesAdvice = "Choose a cluster that spans three zones in the provider's console, or ask the provider."
