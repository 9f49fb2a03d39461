import { describe, expect, it } from 'vitest'
import { LogsJournal } from '../../../src/answers/journal/logs.ts'
import type { Logs } from '../../../src/model/facts/logs.ts'
import { znodes } from '../../../testbed/scenes/coordinators.ts'
import { logEvent, logFile, logsOf } from '../../../testbed/scenes/logs.ts'
import { startedAt, TestStore } from '../../../testbed/scenes/state.ts'

/** The log lines that each poll produces, with polls `everyMs` apart. */
function linesOf(polls: readonly Logs[], everyMs = 1_000): readonly (readonly string[])[] {
  const store = new TestStore()
  const journal = new LogsJournal()
  return polls.map((poll) => {
    const before = store.state
    const after = store.pass(everyMs).receives('logs', poll).state
    return journal.entries(before, after).map(({ level, message, fields }) => {
      const pairs = Object.entries(fields).map(([name, value]) => ` ${name}=${value}`)
      return `${level}: ${message}${pairs.join('')}`
    })
  })
}

const files = (...of: Logs['files']): Logs => logsOf({ files: of })
const readable = files(logFile('/a.log'))
const gone = files(logFile('/a.log', { up: false, failure: 'no such file' }))
const denied = files(logFile('/a.log', { up: false, failure: 'permission denied' }))

describe('files', () => {
  it('are logged when they become unreadable, with the reason, and when they recover', () => {
    const [cannot, back] = [
      'warn: log file cannot be read file=/a.log reason=',
      'info: log file is readable again file=/a.log',
    ]
    expect(linesOf([readable, gone, gone, denied, readable, readable])).toEqual([
      [],
      [`${cannot}no such file`],
      [],
      [`${cannot}permission denied`],
      [back],
      [],
    ])
  })

  it('that the glob no longer matches are forgotten', () => {
    expect(linesOf([gone, files(), gone])[2]).toEqual(['warn: log file cannot be read file=/a.log reason=no such file'])
  })

  it('produce only a few lines if thousands fail together', () => {
    const many = Array.from({ length: 2_000 }, (_, i) => logFile(`/${i}.log`, { up: false }))
    const [lines = []] = linesOf([files(...many)])
    expect(lines).toHaveLength(6)
    expect(lines[0]).toBe('warn: log file cannot be read file=/0.log reason=it cannot be read')
    expect(lines[5]).toBe('warn: messages about further log files were suppressed files=1995')
  })

  it('are logged when they were truncated', () => {
    const cut = files(logFile('/a.log', { truncations: 2 }))
    expect(linesOf([readable, cut, cut])).toEqual([
      [],
      ['info: log file was truncated: its last lines may have been missed file=/a.log truncations=2'],
      [],
    ])
  })
})

describe('events', () => {
  const at = startedAt.wall + 1_000
  const lost = (line: number, more = {}) => logEvent('zkc_session_expired', { at, text: `line ${line}`, ...more })
  const taken = (count: number, ...newest: Logs['newest']): Logs => logsOf({ newest, totalEvents: count })
  const line = (number: number): string =>
    `info: a server logged an event event=zkc_session_expired severity=major component=kafka at=2026-11-22T12:00:01.000Z file=/logs/server.log text=line ${number}`

  it('that are major or critical are logged once', () => {
    expect(linesOf([taken(1, lost(1)), taken(1, lost(1)), taken(3, lost(1), lost(2), lost(3))])).toEqual([
      [line(1)],
      [],
      [line(2), line(3)],
    ])
  })

  it('that are minor, old or without a timestamp are not logged', () => {
    const others = [lost(1, { severity: 'minor' }), lost(2, { at: at - 70_000 }), lost(3, { at: undefined })]
    expect(linesOf([taken(3, ...others)])).toEqual([[]])
  })

  it("about another application's expired session are not logged", () => {
    const expired = (session: string) => logEvent('zk_session_expired', { at, fields: { session } })
    const held = new Map([[1, { session: '0xa', czxid: 1n }]])
    const store = new TestStore().receives('znodes', znodes({ brokers: held }))
    const before = store.state
    const after = store.pass(1_000).receives('logs', taken(2, expired('0xa'), expired('0xb'))).state
    expect(new LogsJournal().entries(before, after)).toHaveLength(1)
  })

  it('are rate-limited, and the number of suppressed events is logged a minute later', () => {
    const flood = Array.from({ length: 50 }, (_, i) => lost(i))
    const polls = [taken(50, ...flood), taken(50, ...flood), taken(50, ...flood)]
    const [first, second, third] = linesOf(polls, 40_000)
    expect(first).toHaveLength(10)
    expect(second).toEqual([])
    expect(third).toEqual(['info: messages about further log events were suppressed severity=major events=40'])
  })

  it('that are critical come first, are warnings, and have a separate rate limit', () => {
    const dead = logEvent('kafka_disks_all_failed', { at, severity: 'critical', text: 'all log dirs have failed' })
    const flood = Array.from({ length: 14 }, (_, i) => lost(i))
    const [first = [], second] = linesOf([taken(15, ...flood, dead), taken(16, ...flood, dead, dead)])
    expect(first).toHaveLength(11)
    expect(first[0]).toMatch(
      /^warn: a server logged an event event=kafka_disks_all_failed severity=critical .* have failed$/,
    )
    expect(second).toHaveLength(1)
  })

  it('that are critical are rate-limited too, but each event name is logged at least once', () => {
    const critical = (event: string) => logEvent(event, { at, severity: 'critical' })
    const flood = Array.from({ length: 50 }, () => critical('kafka_partition_leaderless'))
    const all = taken(52, ...flood, critical('kafka_fatal'), critical('kafka_fatal'))
    const [first = [], second] = linesOf([all, logsOf({ ...all, files: [] })], 60_000)
    expect(first).toHaveLength(11)
    expect(first[10]).toContain('event=kafka_fatal')
    expect(second).toEqual(['warn: messages about further log events were suppressed severity=critical events=41'])
  })

  it('are logged as far as they were kept, if the buffer overflowed', () => {
    expect(linesOf([taken(5_000, lost(1), lost(2))])).toEqual([[line(1), line(2)]])
  })

  it('are truncated if they are long', () => {
    const [[long = ''] = []] = linesOf([taken(1, lost(1, { text: 'x'.repeat(5_000) }))])
    expect(long.length).toBeLessThan(500)
  })
})
