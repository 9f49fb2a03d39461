/** Finds the statements in a message that can be compared with the facts. Other wordings are not judged. */
import { GROUP_NAMES, type Group } from '../../demo/groups.ts'
import type { Partition } from '../../drills/kafka.ts'
import {
  brokersOf,
  downBrokers,
  isBrokerDown,
  isKafkaHoldingGroups,
  isQuorumLost,
  isUnreachable,
  leaderless,
  underMinIsr,
  unwritable,
  withDeadLeader,
  type Moment,
} from './facts.ts'
import { DIRECT, proseOf, type Message } from './message.ts'
import { SERVERS, unitsIn } from './servers.ts'

/** The named groups of a pattern, and the consumer group that the text is about at that place. */
type Found = Readonly<Record<string, string | undefined>> & { readonly group: Group | undefined }

interface Kind {
  readonly pattern: string
  readonly isTrue: (found: Found, moment: Moment) => boolean
}

const PARTITIONS = String.raw`(?:(?<count>\d+) partitions?(?: of (?:\d+ topics?|\S+))?|partition (?<name>\S+-\d+))(?: and (?<internal>\d+) internal partitions?)?`
const BROKERS = String.raw`brokers? \d+(?:(?:, | and )\d+)*`
const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, min: 60_000, h: 3_600_000 }

/** Whether one of the sets has the stated size, or the stated partition. Without a broker that answers, nothing refutes it. */
function isOneOf(
  { count, name, internal = '0' }: Found,
  moment: Moment,
  ...sets: readonly (readonly Partition[])[]
): boolean {
  const fits = (set: readonly Partition[]): boolean =>
    name === undefined
      ? set.length === Number(count) + Number(internal)
      : set.some(({ topic, partition }) => `${topic}-${partition}` === name)
  return moment.partitions.length === 0 || sets.some(fits)
}

/**
 * Whether a stated count of partitions under min ISR is right. It may include the partitions that have no working
 * leader, or leave them to their own sentence.
 */
function isUnderMinIsr(found: Found, moment: Moment): boolean {
  const all = underMinIsr(moment)
  const withLeader = all.filter(({ leader }) => leader >= 0 && !isBrokerDown(moment, leader))
  return isOneOf(found, moment, all, withLeader)
}

/**
 * Whether a stated lag is right, allowing for rounding and for the exporter's estimate from offsets. The applications
 * count from their position, so the figures of a healthy group that cannot commit are not comparable.
 */
function isLag({ group }: Found, moment: Moment, figure: 'ms' | 'records', stated: number, slack: number): boolean {
  if (group === undefined || (!moment.broken.has(group) && isKafkaHoldingGroups(moment))) return true
  const actual = moment.lags[group]?.[figure] ?? 0
  return Math.abs(stated - actual) <= slack + 0.1 * actual
}

const KINDS: readonly Kind[] = [
  {
    pattern: String.raw`${SERVERS} (?:(?:is|are) (?:still |also )?down|do(?:es)? not (?:answer|respond))`,
    isTrue: (found, moment) => unitsIn(found, moment.servers).every((unit) => moment.down.has(unit)),
  },
  {
    pattern: String.raw`${SERVERS} (?:(?:is|are) (?:back|up)\b|answers? again)`,
    isTrue: (found, moment) => unitsIn(found, moment.servers).every((unit) => !moment.down.has(unit)),
  },
  {
    pattern: String.raw`(?<count>\d+) of (?<all>\d+) brokers (?:(?:is|are) down|do(?:es)? not answer)`,
    isTrue: ({ count, all }, moment) =>
      downBrokers(moment) === Number(count) && brokersOf(moment).length === Number(all),
  },
  {
    pattern: String.raw`no broker answers|all (?:\d+ )?brokers are down`,
    isTrue: (_, moment) => isUnreachable(moment),
  },
  {
    pattern: String.raw`${PARTITIONS} (?:still )?(?:ha(?:s|ve) no leader|(?:is|are) offline(?! or))`,
    isTrue: (found, moment) =>
      isOneOf(found, moment, leaderless(moment), [...leaderless(moment), ...withDeadLeader(moment)]),
  },
  {
    pattern: String.raw`${PARTITIONS} (?:ha(?:s|ve) an unreachable leader|(?:is|are) led by ${BROKERS}, which do(?:es)? not answer)`,
    isTrue: (found, moment) => isOneOf(found, moment, withDeadLeader(moment)),
  },
  { pattern: String.raw`${PARTITIONS} (?:is|are) (?:still )?under min ISR`, isTrue: isUnderMinIsr },
  { pattern: String.raw`are rejected by ${PARTITIONS}`, isTrue: isUnderMinIsr },
  {
    pattern: 'no partition is unavailable|every partition accepts writes',
    isTrue: (_, moment) => !isUnreachable(moment) && unwritable(moment).length === 0,
  },
  {
    pattern: '(?:no|without a) quorum|quorum is (?:still )?lost|lost (?:its|their|the) quorum',
    isTrue: (_, moment) => isQuorumLost(moment),
  },
  { pattern: 'quorum is (?:back|restored)|a quorum again', isTrue: (_, moment) => !isQuorumLost(moment) },
  {
    // A killed server needs a start, and a paused one a resume. "Start or resume" leaves that open.
    pattern: String.raw`(?<!not )\b(?<verbs>(?:start|resume)(?: or (?:start|resume))?) (?:the )?${SERVERS}`,
    isTrue: (found, moment) =>
      unitsIn(found, moment.servers).every((unit) => {
        const repair = moment.down.get(unit)
        return repair !== undefined && found['verbs']?.toLowerCase().includes(repair) === true
      }),
  },
  {
    pattern: String.raw`(?<!not )\bbring back ${SERVERS}`,
    isTrue: (found, moment) => unitsIn(found, moment.servers).every((unit) => moment.down.has(unit)),
  },
  {
    pattern: '(?:waiting|waits) for Kafka|(?:stalled|blocked|held up) by Kafka|Kafka (?:is the cause|holds)',
    isTrue: (_, moment) => isKafkaHoldingGroups(moment),
  },
  {
    pattern: String.raw`check its consumers|(?:: |is (?:also )?)stuck\b|consumers gone|(?:cause is|held up by) (?:in )?(?:the|its) application|application is the cause`,
    isTrue: ({ group }, moment) => group === undefined || moment.broken.has(group),
  },
  {
    pattern: String.raw`(?<count>\d+) (?<unit>s|min|h) behind`,
    isTrue: (found, moment) => {
      const unitMs = UNIT_MS[found['unit'] ?? ''] ?? 0
      return isLag(found, moment, 'ms', Number(found['count']) * unitMs, 10_000 + unitMs / 2)
    },
  },
  {
    pattern: String.raw`(?<count>\d[\d,]*) records behind`,
    isTrue: (found, moment) => isLag(found, moment, 'records', Number(found['count']?.replaceAll(',', '')), 20),
  },
]

export interface Statement {
  readonly text: string
  /** The line in which it stands. */
  readonly line: string
  isTrueAt(moment: Moment): boolean
}

/** A condition, a caution and a list of what has resolved say nothing about the present. */
const NO_STATEMENT = /(?:\b(?:If|Once|Unless|Do not)\b|\b[Rr]esolved\b|\bNo longer\b).*?(?:\.(?= |$)|$)/g

/**
 * Marks the text of an alert whose fault has ended. Such an alert keeps its fixed summary, which says nothing about the
 * present.
 */
const ENDED = /^\[resolved\]|No longer seen/

/** The group that the text has named last, or else the first that an alert is about. */
function groupAt(before: string, { firing }: Message): Group | undefined {
  const labelled = firing.map(({ consumergroup }) => consumergroup)
  const words = [...labelled.toReversed(), ...before.split(/\W+/)]
  return words.findLast((word): word is Group => GROUP_NAMES.some((group) => group === word))
}

export function statementsIn(message: Message): readonly Statement[] {
  return proseOf(message)
    .split(/\n|(?<=UTC\.\)) /)
    .filter((line) => message.receiver === DIRECT || !ENDED.test(line))
    .flatMap((line) => {
      const stated = line.replaceAll(NO_STATEMENT, '')
      return KINDS.flatMap(({ pattern, isTrue }) =>
        [...stated.matchAll(new RegExp(pattern, 'gi'))].map((match): Statement => {
          const found = { ...match.groups, group: groupAt(stated.slice(0, match.index), message) }
          return { text: match[0], line, isTrueAt: (moment) => isTrue(found, moment) }
        }),
      )
    })
}
