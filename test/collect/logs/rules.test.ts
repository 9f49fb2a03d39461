import { describe, expect, it } from 'vitest'
import type { LogRule } from '../../../src/collect/logs/rules/rule.ts'
import { allRules, countedEvents } from '../../../src/collect/logs/rules/all.ts'
import type { CompiledLine } from '../../../src/collect/logs/rules/line-pattern.ts'
import { firstLineOfFailedStart, isFatalEvent } from '../../../src/model/facts/exit-lines.ts'
import { knownLines, linesOf, type KnownLine } from './known-lines.ts'
import { parseText } from './lines.ts'

const examples = allRules.flatMap((rule) => linesOf(rule).map((example) => ({ rule, example })))
const wordings = allRules.flatMap((rule) => rule.wordings.map((wording) => ({ rule, wording })))

function run({ component }: LogRule, { line, continuation }: KnownLine): ReturnType<typeof parseText> {
  return parseText(`${line}\n${continuation === undefined ? '' : `${continuation}\n\tat some.Frame(Frame.java:1)\n`}`, {
    component,
  })
}

/** Whether the wording matches anywhere in the line, since the head varies by layout. */
function fits({ begins, pattern }: CompiledLine, line: string): boolean {
  const words = line.replace(/ \([\w.$]+\)$/, '').split(' ')
  return line.includes(begins) && words.some((_, i) => pattern?.expression.test(words.slice(i).join(' ')) ?? true)
}

describe('every example of every rule', () => {
  it.each(examples.map(({ rule, example }) => [rule.event, example.version, rule, example] as const))(
    'is %s of %s and nothing else',
    (event, _, rule, example) => {
      const [first, ...more] = run(rule, example).events
      expect(more).toEqual([])
      const severities = [rule.severity, ...rule.wordings.map((wording) => wording.severity)]
      expect(first).toMatchObject({ event, component: rule.component, class: rule.class })
      expect(severities).toContain(first?.severity)
      expect(first?.fields).toEqual(example.fields)
    },
  )

  it('yields the same event without its trailing logger, as when truncated at 64 KiB', () => {
    const changed: string[] = []
    for (const { rule, example } of examples) {
      if (rule.wordings.some(({ loggers }) => loggers !== undefined)) continue
      const cut = { ...example, line: example.line.replace(/ \([\w.$]+\)$/, '') }
      if (run(rule, cut).events[0]?.event !== rule.event) changed.push(cut.line)
    }
    expect(changed).toEqual([])
  })

  it('yields no event with a logger of the other product', () => {
    const mistaken: string[] = []
    for (const { rule, example } of examples) {
      const other = rule.component === 'zookeeper' ? 'kafka.server.KafkaServer' : 'org.apache.zookeeper.server.Other'
      const line = example.line.replace(/ \([\w.$]+\)$/, ` (${other})`)
      if (line === example.line) continue
      if (parseText(`${line}\n`).events.some(({ event }) => event === rule.event)) mistaken.push(line)
    }
    expect(mistaken).toEqual([])
  })
})

describe('a start that fails before the server logs', () => {
  const before = '[2026-01-01 00:00:00,000] INFO Goodbye\n'
  const noJvm =
    'Error: Could not create the Java Virtual Machine.\nError: A fatal exception has occurred. Program will exit.\n'

  it.each([
    'Exception in thread "main" java.lang.NoClassDefFoundError: a/B\n\tat a.B(B.java:1)\n\tat a.B(B.java:2)\n',
    `Invalid initial heap size: -Xms1GB\n${noJvm}`,
    `Unrecognized VM option 'UseParNewGC'\n${noJvm}`,
    `Unrecognized option: -d64\n${noJvm}`,
  ])('is one event for each attempt: %s', (output) => {
    for (const component of ['kafka', 'zookeeper'] as const) {
      const { events } = parseText(before + output + output, { component, pasted: false })
      expect(events).toMatchObject([{ component }, { component }])
      expect(events.every((each) => isFatalEvent(each) && firstLineOfFailedStart.test(each.text))).toBe(true)
    }
  })

  it.each([
    ['org.apache.kafka.common.errors.TimeoutException: Timed out waiting for a node assignment.', 0],
    ['org.apache.kafka.common.config.ConfigException: No resolvable bootstrap urls given in bootstrap.servers', 0],
    ['org.apache.kafka.common.config.ConfigException: Invalid value x for configuration log.retention.hours', 1],
    ['java.lang.RuntimeException: Invalid cluster.id in: /data/meta.properties', 1],
  ])("is distinguished from a command's error in pasted text: %s", (exception, count) => {
    expect(parseText(`${before}Exception in thread "main" ${exception}\n`, { pasted: true }).events).toHaveLength(count)
  })
})

describe('the tables', () => {
  it('have an example for every rule and every wording', () => {
    const without = wordings.filter(({ rule, wording }) => !linesOf(rule).some(({ line }) => fits(wording, line)))
    // Exceptions of the JDK come in more packages than there are examples.
    expect(
      without.filter(({ wording }) => wording.isTimeless !== true).map(({ rule, wording }) => [rule.event, wording]),
    ).toEqual([])
    expect([...knownLines.keys()]).toEqual(allRules.map(({ event }) => event))
  })

  it('define each event once', () => {
    const events = allRules.map(({ event }) => event)
    expect(events.filter((event, i) => events.indexOf(event) !== i)).toEqual([])
  })

  it('count everything but noise', () => {
    expect(countedEvents.map(({ event }) => event)).toEqual(
      allRules.filter(({ severity }) => severity !== 'noise').map(({ event }) => event),
    )
    expect(countedEvents).toContainEqual({ component: 'zookeeper', event: 'zk_session_expired' })
  })

  it('begin with four characters or with a prefix', () => {
    const short = wordings.filter(
      ({ wording: { begins, prefix } }) => begins.length < 4 && !(begins === '' && (prefix ?? '').length > 3),
    )
    expect(short).toEqual([])
  })

  // These restrictions and the limit of 2,048 characters bound the cost of a pattern. hostile.long.test.ts measures it.
  it('have anchored patterns without unbounded or nested repetition', () => {
    const sources = wordings.flatMap(({ wording }) =>
      [wording.pattern, wording.trace].flatMap((pattern) => pattern?.expression ?? []),
    )
    for (const { source, flags } of sources) {
      expect(flags).toBe('')
      expect(source).toMatch(/^\^/)
      const bare = source.replace(/\[(?:\\.|[^\]])*\]/g, 'x').replace(/\\[^bBsSdDwW]/g, 'x')
      expect(bare).not.toMatch(/[*+]/)
      expect(bare).not.toMatch(/\{\d*,\}/)
      expect(bare).not.toMatch(/\)\{/)
    }
  })
})
