import { describe, expect, it } from 'vitest'
import { recorded, parseText } from '../lines.ts'

const logger = 'kafka.controller.KafkaController'
const message = '[Controller id=3] Broker failure callback for 1'
const time = '2026-11-22 17:31:33,166'
const line = `[${time}] INFO ${message} (${logger})`
const record = JSON.stringify({ time, level: 'INFO', logger, message })
const base64 = (plain: string): string => Buffer.from(plain).toString('base64')
const text = (...lines: readonly string[]): string => `${lines.join('\n')}\n`

describe.each([true, false])('records that are not understood (pasted: %s)', (pasted) => {
  it.each<[string, string, number, number]>([
    ['broken JSON', text(record, '{"time": 17, "level" "INFO"}', record), 1, 2],
    ['JSON without a message', text(record, record, '{"time":"2026-11-22T17:31:33Z","code":7}'), 1, 3],
    ['JSON without a time', text(record, JSON.stringify({ level: 'INFO', logger, message })), 1, 2],
    ['list entries without a message', text(`[${record},{"ts":1795368693},{"ts":1795368694}]`), 2, 1],
    ['a record that was cut', text(record, record.slice(0, -12)), 1, 2],
    ['a row without a message', text('time,message', `"${time}",${message}`, '2026-11-22T17:31:34Z'), 1, 3],
    ['a row without a time', text('time,message', `"${time}",${message}`, `yesterday,${message}`), 1, 3],
    ['a line without a date', text(line, `[17:31:34,000] INFO ${message} (${logger})`), 1, 2],
    ['a line with an impossible date', text(line, line.replace('-11-', '-13-')), 1, 2],
    ['a line of another format', text(line, 'I1122 17:31:34.000000 1 server.go:12] started'), 1, 2],
    ['a known message without a head', text(line, message), 1, 2],
    ['a message behind fields of an unknown layout', text(`${time} INFO ${logger} tenant a ${message}`), 1, 1],
    ['a message before the level', text(`${time} ${message} INFO ${logger}`), 1, 1],
    ['a message before the time', text(`${message} ${time} INFO ${logger}`), 1, 1],
    ['an indented line with a level and no time', text(line, `\tINFO ${message} (${logger})`), 1, 2],
    ['a line in base64', text(line, base64(line)), 1, 2],
    ['a long run of other text', text(line, ...Array<string>(60).fill('QUJDREVGRw'), line), 60, 2],
    ['a file without a log line', text('one', 'two'), 2, 1],
  ])('are counted: %s', (_, log, unreadable, firstUnreadableLine) => {
    expect(parseText(log, { pasted }).coverage).toMatchObject({ unreadable, firstUnreadableLine })
  })

  it.each([
    ['a stack trace', text(line, 'java.io.IOException: at 17:31:33', '\tat a.B(C.java:1)', 'Caused by: x')],
    ['a start banner', text('===> User', 'SLF4J: Class path contains multiple SLF4J bindings.', '', line)],
    ["Bitnami's start script", text('kafka 17:29:50.12 Welcome', 'kafka 17:29:50.13 INFO  ==> Starting', line)],
    ["Strimzi's start script", text('##########', 'listener.name.a.ssl.keystore.type=PKCS12').repeat(60) + text(line)],
    [
      'a configuration dump with spaces for tabs',
      text(line, ...Array<string>(60).fill('    broker.rack = null'), line),
    ],
    [
      'a thread dump',
      text(line) + text('"main" #1 prio=5 tid=0x1 runnable', '   java.lang.Thread.State: RUNNABLE').repeat(60),
    ],
    ['a JVM warning', text(`k1  | ${line}`, 'k1  | WARNING: An illegal reflective access operation has occurred')],
    ['an empty message', text(record, JSON.stringify({ time, message: '' }))],
    ['a repeated header and an empty row', text('time,message', `"${time}",${message}`, ',', 'time,message')],
    ...['2.6.0/G/kafka2', '2.6.0/G/zk1', '4.1.1/A/kafka1'].map((name) => [name, recorded(name)]),
  ])('do not include %s', (_, log) => {
    expect(parseText(log, { pasted }).coverage).toMatchObject({ unreadable: 0, firstUnreadableLine: undefined })
  })
})

describe('a known message that `analyze` cannot read', () => {
  it.each([
    `<p>${message}</p>`,
    `**${message}**`,
    message.replace('Broker', '<mark>Broker</mark>'),
    message.replace('Broker', '@kibana-highlighted-field@Broker@/kibana-highlighted-field@'),
    message.replaceAll(' ', '&nbsp;'),
    message.replace('[', '&#91;'),
  ])('is counted if it has markup, also among rows that were read: %s', (cell) => {
    const log = text('time,level,message', `"${time}",INFO,${message}`, `"${time}",INFO,${cell}`)
    expect(parseText(log, { pasted: true }).coverage).toMatchObject({ unreadable: 1, firstUnreadableLine: 3 })
  })

  it.each(['[tenant=a]', '[]', '{}', '[Thread 3]', 'controller-event-thread'])(
    "is counted behind a field that was added to Kafka's layout: %s",
    (field) => {
      const unprefixed = `[${time}] INFO Session: 0x1a closed (org.apache.zookeeper.ZooKeeper)`
      const log = text(unprefixed, line).replaceAll('INFO ', `INFO ${field} `)
      expect(parseText(log, { pasted: true }).coverage.unreadable).toBeGreaterThan(0)
    },
  )

  it.each([
    ['a line that was cut', line.slice(0, 66)],
    ['a line that was cut and marked', `${line.slice(0, 60)}...`],
    ['a line that was cut before its value', line.slice(0, line.indexOf(' 1 ('))],
    ['a message in base64', line.replace(message, base64(message))],
    ['a record with a message in base64', record.replace(message, base64(message))],
    ['a line beside the message of a record', JSON.stringify({ time, level: 'INFO', message: 'ok', payload: line })],
    ['a list of lines beside it', JSON.stringify({ time, message: 'shipped', batch: { lines: [line, line] } })],
  ])('is counted among lines that were read: %s', (_, unread) => {
    const { coverage } = parseText(text(line, unread, line), { pasted: true })
    expect(coverage).toMatchObject({ unreadable: 1, firstUnreadableLine: 2 })
  })

  it.each([
    ['the original line of a record', JSON.stringify({ time, level: 'INFO', message, event: { original: line } })],
    ['a message that is an id', line.replace(message, 'MkU3OEVBNTcwNTJENDM2Qk0fff')],
    ['a short message without a logger', `[${time}] INFO Shutting down`],
  ])('is not suspected in %s', (_, healthy) => {
    expect(parseText(text(line, healthy), { pasted: true }).coverage.unreadable).toBe(0)
  })

  it('is a quotation in a log whose messages are found', () => {
    const log = text(line.replace('INFO ', 'INFO The client said '), line)
    expect(parseText(log, { pasted: true }).coverage.unreadable).toBe(0)
  })
})

it.each([true, false])('an indented line that begins with its level is no stack frame (pasted: %s)', (pasted) => {
  const log = text(`[${time}] INFO Nothing changed (${logger})`, `\tINFO [${time}] ${message} (${logger})`)
  expect(parseText(log, { pasted }).events.map(({ event }) => event)).toEqual(['kafka_broker_failed'])
})

describe('a followed file', () => {
  it.each(['[tenant=a]', '[tenant=a] [zone=b]', 'tenant-a', '[]', '{}'])(
    "is reported for a field that was added to Kafka's layout: %s",
    (field) => {
      const one = line.replace('INFO ', `INFO ${field} `)
      expect(parseText(text(one)).unreadableReason).toBeUndefined()
      expect(parseText(text(one, one)).unreadableReason).toContain('the start of the message cannot be found')
    },
  )

  it.each([
    ['other lines have no field', `[${time}] INFO Nothing changed (${logger})`, `[tenant=a] ${message}`],
    ['other lines are read', line, `[tenant=a] ${message}`],
    ['it is further behind', '', `[GroupCoordinator 1]: Member ${message}`],
  ])('is not reported for a quoted message if %s', (_, other, quoting) => {
    const one = line.replace(message, quoting)
    expect(parseText(text(one, one, other, one, one)).unreadableReason).toBeUndefined()
  })

  it.each([
    ['no line is recognized', `${time} INFO shop.Cart - item added`],
    ['no line is recognized', '[2026-11-22T17:31:33.166+0000][info][gc] GC(7) Pause Young 51M->9M(1024M) 3.1ms'],
    ['no line has a readable timestamp and level', '10.0.0.1 - - [22/Nov/2026:17:31:33 +0000] "GET / HTTP/1.1" 200'],
    ['no line has a readable timestamp', 'what: ever'],
    ['the start of the message cannot be found', `${time} INFO ${logger} tenant a ${message}`],
  ])('is reported: %s', (cause, one) => {
    expect(parseText(text(one, one)).unreadableReason).toBeUndefined()
    expect(parseText(text(one).repeat(50)).unreadableReason).toContain(cause)
  })

  it.each([
    `[${time}] INFO Reporting 12 metrics (com.example.Reporter)`,
    `${time} INFO kafka.server.KafkaConfig nothing changed`,
    `${time} INFO  [kafka-scheduler-3] LocalLog:66 - [LocalLog partition=a-0] Rolled new log segment at offset 7`,
    `${time} INFO Processing ruok command from /127.0.0.1:40112`,
    `${time} [myid:1] - INFO  [main:Anything@66] - nothing changed`,
    `[${time}] Nothing changed (kafka.log.LogManager)`,
  ])('is not reported for being quiet: %s', (one) => {
    const { events, unreadableReason } = parseText(text(one).repeat(400))
    expect({ events, unreadableReason }).toEqual({ events: [], unreadableReason: undefined })
  })
})

it.each([
  ['UTC', 'CST'],
  ['Asia/Shanghai', undefined],
  ['America/Chicago', undefined],
])('CST behind a time is ambiguous unless the configured zone is one of its meanings: %s', (timeZone, expected) => {
  expect(parseText(text(line.replace(']', ' CST]')), { timeZone }).coverage.ambiguousZone).toBe(expected)
})
