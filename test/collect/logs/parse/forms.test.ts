import { describe, expect, it } from 'vitest'
import { parseText } from '../lines.ts'

const logger = 'kafka.controller.KafkaController'
/** Two lines of a recorded log: 2.6.0/G/kafka3. */
const recorded = [
  { time: '2026-11-22 17:31:33,166', message: '[Controller id=3] Broker failure callback for 1' },
  { time: '2026-11-22 17:31:48,821', message: '[Controller id=3] New broker startup callback for 1' },
].map(({ time, message }) => ({
  time,
  message,
  iso: `${time.replace(' ', 'T').replace(',', '.')}Z`,
  clock: time.slice(11),
  at: Date.parse(`${time.replace(',', '.')}Z`),
  line: `[${time}] INFO ${message} (${logger})`,
}))
type Recorded = (typeof recorded)[number]

const each = (write: (entry: Recorded, index: number) => string): string =>
  recorded.map((entry, index) => `${write(entry, index)}\n`).join('')
const all = (write: (entry: Recorded) => unknown): unknown[] => recorded.map(write)
const pretty = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`

/** The same two lines in the formats in which people and tools save them. */
const forms: Readonly<Record<string, string>> = {
  'as written': each(({ line }) => line),
  'kubectl logs --timestamps': each(({ iso, line }) => `${iso.slice(0, -1)}123456Z ${line}`),
  'kubectl logs --prefix': each(({ line }) => `[pod/kafka-3/kafka] ${line}`),
  stern: each(({ line }) => `kafka-3 kafka ${line}`),
  'docker compose logs': each(({ line }) => `kafka3  | ${line}`),
  'docker compose logs, coloured': each(({ line }) => `\u001b[36mkafka3  |\u001b[0m ${line}`),
  'docker compose logs of JSON': each(
    ({ iso, message }) => `kafka3  | ${JSON.stringify({ '@timestamp': iso, 'log.level': 'INFO', message })}`,
  ),
  'journalctl -o short': each(({ clock, line }) => `Nov 22 ${clock.slice(0, 8)} node3 kafka.sh[812]: ${line}`),
  'journalctl -o short-iso': each(({ iso, line }) => `${iso.slice(0, 19)}+0000 node3 kafka.sh[812]: ${line}`),
  'syslog with colours as rsyslog writes them': each(
    ({ clock, line }) => `Nov 22 ${clock.slice(0, 8)} node3 kafka[812]: #033[32m${line}#033[0m`,
  ),
  'syslog, RFC 5424': each(({ iso, line }) => `<30>1 ${iso} node3 kafka 812 - - ${line}`),
  'syslog, RFC 5424 with structured data': each(
    ({ iso, line }) =>
      `<30>1 ${iso} node3 kafka 812 ID47 [timeQuality tzKnown="1" isSynced="1" syncAccuracy="250"][meta sequenceId="7"] ${line}`,
  ),
  'syslog, RFC 5424 with a frame length, a byte order mark, and a time and a level in its structured data': each(
    ({ iso, line }) =>
      `412 <30>1 ${iso} node3 kafka - - [mdc@18060 a="\\"[2020-01-01 00:00:00,000\\] ERROR"] \ufeff${line}`,
  ),
  'syslog, whose time is the only one': each(
    ({ iso, message }) => `<30>1 ${iso} node3 kafka 812 - - INFO ${message} (${logger})`,
  ),
  'grep -n': each(({ line }, index) => `kafka3/server.log:${97 + index * 5}:${line}`),
  'grep --color=always': each(({ line }) => line.replace('INFO', '\u001b[01;31m\u001b[KINFO\u001b[m\u001b[K')),
  'grep --color=always, a word of the message': each(({ line }) =>
    line.replace('callback', '\u001b[01;31m\u001b[Kcallback\u001b[m\u001b[K'),
  ),
  ...Object.fromEntries(
    ['-', ':', '|', '>>'].map((mark) => [
      `with ${mark} between level and message`,
      each(({ line }) => line.replace('INFO ', `INFO ${mark} `)),
    ]),
  ),
  'indented with a tab': each(({ line }) => `\t${line}`),
  'quoted in a mail': each(({ line }) => `> > ${line}`),
  'copied from a ticket, as markup': each(({ line }) => line.replace(/[[\]]/g, '\\$&')),
  'with no-break spaces': each(({ line }) => line.replaceAll(' ', '\u00a0')),
  'with tabs and returns at the end': each(({ line }) => `${line}\t\r\r`),
  'Loki, logcli': each(({ iso, line }) => `${iso} {job="kafka", level="INFO"} ${line}`),
  'Grafana, text': `Common labels: {"job":"kafka"}\n\n\n${each(({ at, iso, line }) => `${at}\t${iso}\t${line}`)}`,
  'docker json-file': each(({ iso, line }) => JSON.stringify({ log: `${line}\n`, stream: 'stdout', time: iso })),
  'fluent-bit': each(({ iso, line }) => JSON.stringify({ time: iso, stream: 'stdout', _p: 'F', log: line })),
  'journalctl -o json': each(({ at, line }) =>
    JSON.stringify({ __MONOTONIC_TIMESTAMP: '99', __REALTIME_TIMESTAMP: `${at}000`, PRIORITY: '6', MESSAGE: line }),
  ),
  'Elasticsearch, one hit a line': each(({ iso, line }) =>
    JSON.stringify({ _index: 'logs', _source: { '@timestamp': iso, message: line } }),
  ),
  'Elasticsearch, the answer to a search': pretty({
    took: 3,
    hits: { total: { value: 2 }, hits: all(({ iso, line }) => ({ _source: { '@timestamp': iso, message: line } })) },
  }),
  'Loki, the answer to a query': pretty({
    data: { result: [{ stream: { pod: 'kafka-3' }, values: all(({ at, line }) => [`${at}000000`, line]) }] },
  }),
  'CloudWatch, events': pretty({ events: all(({ at, line }) => ({ timestamp: at, message: line, ingestionTime: 0 })) }),
  'CloudWatch, the answer to a query': pretty({
    results: all(({ iso, line }) => [
      { field: '@timestamp', value: iso },
      { field: '@message', value: line },
    ]),
  }),
  'Grafana, JSON': JSON.stringify(all(({ at, line }) => ({ line, timestamp: `${at}000000`, fields: {} }))) + '\n',
  'Google Cloud': pretty(all(({ iso, line }) => ({ textPayload: `${line}\n`, timestamp: iso, severity: 'INFO' }))),
  Graylog: each(({ at, message }) => JSON.stringify({ host: 'kafka3', short_message: message, timestamp: at / 1000 })),
  OpenTelemetry: each(({ at, message }) =>
    JSON.stringify({
      scopeLogs: [
        { logRecords: [{ timeUnixNano: `${at}000000`, severityText: 'INFO', body: { stringValue: message } }] },
      ],
    }),
  ),
  'journalctl -o json, coloured': each(({ at, line }) =>
    JSON.stringify({ __REALTIME_TIMESTAMP: `${at}000`, MESSAGE: [...Buffer.from(`\u001b[32m${line}\u001b[0m`)] }),
  ),
  'JSON with unknown keys': each(({ iso, message }) => JSON.stringify({ when: iso, lvl: 'INFO', said: message })),
  'records copied out of a list': each(({ iso, line }) => `${JSON.stringify({ time: iso, message: line })},`),
  'a list of lines': JSON.stringify(all(({ line }) => line)) + '\n',
  'log4j2 JsonLayout': recorded
    .map(({ at, message }) =>
      pretty({
        instant: { epochSecond: Math.floor(at / 1000), nanoOfSecond: (at % 1000) * 1e6 },
        level: 'INFO',
        loggerName: logger,
        message,
      }),
    )
    .join(''),
  'log4j2 JsonLayout, complete': `[\n${recorded.map(({ at, message }) => pretty({ timeMillis: at, level: 'INFO', message })).join(', ')}]\n`,
  'records of JSON on one line': `${all(({ iso, line }) => JSON.stringify({ time: iso, message: line })).join('')}\n`,
  'printed by Python': each(({ at, line }) => `{'timestamp': ${at}, 'message': '${line}', 'next': None}`),
  'a list printed by Python': `[${all(({ at, line }) => `{'timestamp': ${at},\n  'message': '${line}'}`).join(',\n ')}]\n`,
  'fluent-bit on standard output': each(
    ({ at, line }, index) => `[${index}] kube.kafka: [[${at / 1000}, {}], {"stream"=>"stdout", "log"=>"${line}"}]`,
  ),
  'XML of Splunk': each(({ line }) => `<field k='_raw'><v xml:space='preserve' trim='0'>${line}</v></field>`),
  'CSV of Splunk': `"_raw","_time"\n${each(({ iso, line }) => `"${line}","${iso}"`)}`,
  'CSV of a spreadsheet': `sep=;\r\n@timestamp;message\r\n${each(({ iso, line }) => `${iso};"${line}"\r`)}`,
  'CSV without quotes': `message,time\n${each(({ iso, message }) => `${message},${iso}`)}`,
  'CSV without a head': each(({ iso, line }) => `"${iso}","${line}","kafka3"`),
  'a table with tabs': `Time\tMessage\n${each(({ iso, line }) => `${iso}\t${line}`)}`,
  Cloudera: each(({ time, message }) => `${time} INFO ${logger}: ${message}`),
  'with thread and class': each(
    ({ time, message }) => `[${time}] INFO [controller-event-thread] KafkaController - ${message}`,
  ),
  'with a line number': each(({ time, message }) => `${time} INFO KafkaController:66 - ${message}`),
  'between bars': each(({ time, message }) => `${time} | INFO | main | ${logger} | ${message}`),
  'between bars without spaces': each(({ time, message }) => `INFO|${time}|main|${logger}|${message}`),
  'between semicolons': each(({ time, message }) => `${time};INFO;${logger};${message}`),
  'class in parentheses': each(({ time, message }) => `${time} [INFO] (${logger}) ${message}`),
  'class and line number at the end': each(({ line }) => line.replace(/\)$/, ':66)')),
  'small letters': each(({ time, message }) => `${time} [info] ${logger} - ${message}`),
  'in a table': each(({ time, message }) => `| ${time} | INFO | ${logger} | ${message} |`),
  'quoted, without the names of the columns': each(({ time, message }) => `"${time}","INFO","${logger}","${message}"`),
  'with its method': each(({ time, message }) => `${time} INFO ${logger}.info(KafkaController.scala:66) ${message}`),
  'dashes of a word processor': each(({ line }) => line.replaceAll('-', '\u2011')),
  'with AM and PM': each(({ line }) => line.replace(/ 17(.*?)\]/, ' 05$1 PM]')),
  'a colon before the milliseconds': each(({ line }) => line.replace(/,(?=\d{3})/, ':')),
  'with the name of a zone': each(({ line }) => line.replace(' 17', ' 18').replace(']', ' CET]')),
  'with an offset behind a space': each(({ line }) => line.replace(' 17', ' 18').replace(']', ' +01:00]')),
  'the day first': each(({ clock, message }) => `22/11/2026 ${clock} INFO ${logger} - ${message}`),
  'the month first': each(({ clock, message }) => `11/22/2026 ${clock} INFO ${logger} - ${message}`),
  'a date with points': each(({ clock, line }) => line.replace(/^[^\]]*/, `[22.11.2026 ${clock}`)),
  'as name=value, small letters': each(({ iso, message }) => `ts=${iso} level=info logger=${logger} msg="${message}"`),
  'a line as name=value': each(({ iso, line }) => `time=${iso} level=info msg="${line}"`),
  'as name=value': each(({ iso, message }) => `time="${iso}" level=INFO logger=${logger} msg="${message}"`),
  'level in brackets': each(({ line }) => line.replace('INFO', '[INFO]')),
  'level first': each(({ time, message }) => `INFO ${time} ${logger} - ${message}`),
  'a date with slashes': each(({ line }) => line.replace('2026-11-22', '2026/11/22')),
  'a date with the name of the month': each(
    ({ clock, message }) => `22 Nov 2026 ${clock} [main] INFO ${logger} - ${message}`,
  ),
  'a compact date': each(({ clock, message }) => `20261122T${clock.replaceAll(':', '')} INFO ${message} (${logger})`),
  'a compact date without separators': each(({ line }) =>
    line.replace(/^[^\]]*/, (time) => time.replace(/[-: ,]/g, '')),
  ),
  'with an offset behind GMT': each(({ line }) => line.replace(' 17', ' 18').replace(']', ' GMT+01:00]')),
  '%d %p %c %m': each(({ time, message }) => `${time} INFO ${logger} ${message}`),
  '%d %p [%t] %c %m': each(({ time, message }) => `${time} INFO [main] ${logger} ${message}`),
  '%d %p %t %c{1} %m': each(({ time, message }) => `${time} INFO controller-event-thread KafkaController ${message}`),
  '[%d] %p [%t] %m (%c)': each(({ time, message }) => `[${time}] INFO [main] ${message} (${logger})`),
  "ZooKeeper's layout without myid": each(
    ({ time, message }) => `${time} - INFO  [main:KafkaController@66] - ${message}`,
  ),
  'grep -n of another layout': `server.log:6:2026-11-22 17:31:30,000 INFO idle\n${each(({ time, message }) => `server.log:7:${time} INFO ${message}`)}`,
  "a file's name as a title": `server.log\n${each(({ line }) => `kafka3  | ${line}`)}`,
  "a collector's time and level before the line": each(
    ({ iso, time, message }) => `${iso} INFO ${time} [main] INFO ${logger} - ${message}`,
  ),
  '<%d> %p %m': each(({ time, message }) => `<${time}> INFO ${message}`),
  "a Windows service's wrapper": each(({ line }) => `INFO   | jvm 1    | 2026/11/22 17:32:00 | ${line}`),
  'CSV with a single quote in a cell': `Message,Rack,Time\n${each(({ iso, message }) => `${message},19" left,${iso}`)}`,
  'CSV with date and time apart': `Date,Time,Content\n${each(({ iso, message }) => `11/22/2026,${iso.slice(11)},${message}`)}`,
  'CSV with a line number': `Line,Time,Message\n${each(({ iso, message }, index) => `${index},${iso},${message}`)}`,
  'JSON with formattedMessage and eventTime': each(({ iso, message }) =>
    JSON.stringify({ eventTime: iso, level: 'INFO', formattedMessage: message }),
  ),
  'JSON with a label that is called message': each(({ line }) =>
    JSON.stringify({ log: line, labels: { message: 'x' } }),
  ),
  'JSON with a comma before the brace': each(({ line }) => `{"message": "${line}",}`),
  'a list with one long record a line': `[${all(({ line }) => JSON.stringify({ message: line, pad: 'x'.repeat(200) })).join(',\n')}]\n`,
  'a list without its end': pretty(all(({ at, message }) => ({ timeMillis: at, level: 'INFO', message }))).slice(0, -2),
  'a time without a date behind that of docker': each(
    ({ iso, clock, message }) => `${iso} ${clock} [main] INFO ${logger} - ${message}`,
  ),
}
describe.each(['followed', 'analyzed'])('lines that are %s', (how) => {
  it.each(Object.entries(forms))('%s', (_, text) => {
    const { events } = parseText(text, { pasted: how === 'analyzed' })
    expect(events.map(({ event, at, fields }) => [event, at, fields])).toEqual([
      ['kafka_broker_failed', recorded[0]?.at, { self: 3, peer: 1, count: 1 }],
      ['kafka_broker_started', recorded[1]?.at, { self: 3, peer: 1, count: 1 }],
    ])
  })
})

describe('lines that were pasted as one', () => {
  it.each([
    ['with spaces between them', all(({ line }) => line).join(' ')],
    ['as a text of JSON', JSON.stringify(each(({ line }) => line))],
    ['as HTML', all(({ line }) => `<div class="line">${line}</div>`).join('')],
  ])('%s are separated', (_, text) => {
    expect(parseText(text, { pasted: true }).events.map(({ event, at }) => [event, at])).toEqual([
      ['kafka_broker_failed', recorded[0]?.at],
      ['kafka_broker_started', recorded[1]?.at],
    ])
  })
})

describe('a line that was wrapped', () => {
  it.each([
    ['at 60 columns', each(({ line }) => line.replace(/.{60}/g, '$&\n'))],
    ['between words', each(({ line }) => line.replace(/ (callback|startup)/, '\n$1'))],
  ])('%s is put together', (_, text) => {
    expect(parseText(text, { pasted: true }).events.map(({ event, line }) => [event, line])).toEqual([
      ['kafka_broker_failed', 1],
      ['kafka_broker_started', 3],
    ])
  })
})

it('java.util.logging writes time and class on a line of their own', () => {
  const text = `Nov 22, 2026 5:31:33 PM ${logger} info\nINFO: ${recorded[0]?.message}\n`
  expect(parseText(text).events).toMatchObject([
    { event: 'kafka_broker_failed', at: Date.UTC(2026, 10, 22, 17, 31, 33) },
  ])
})

it('only a level name counts as a level', () => {
  expect([...parseText('2026-11-22 17:31:33 valueOf INFO started\n').lines.keys()]).toEqual(['kafka info'])
})

describe('a stack trace with a prefix on each line', () => {
  const lost =
    '[2024-02-23 00:55:45,214] ERROR Unexpected exception causing shutdown while sock still open (org.apache.zookeeper.server.quorum.LearnerHandler)'
  it.each([
    ['docker compose', (line: string) => `zk1  | ${line}`],
    ['docker logs -t', (line: string, n: number) => `2024-02-23T00:55:45.21${n}123Z ${line}`],
    ["a collector's time and level", (line: string) => `2024-02-23T00:55:45Z INFO ${line}`],
    ['grep -n', (line: string, n: number) => `zk1.log:${9 + n}:${line}`],
    ['CRI', (line: string, n: number) => `2024-02-23T00:55:45.21${n}123Z stderr F ${line}`],
    ['docker json-file', (line: string) => JSON.stringify({ log: `${line}\n`, stream: 'stdout' })],
  ])('%s: is read without the prefix', (_, wrap) => {
    const text = [lost, 'java.io.EOFException', '\tat a.B(C.java:1)'].map((line, n) => `${wrap(line, n)}\n`).join('')
    expect(parseText(text, { component: 'zookeeper' }).events.map(({ fields }) => fields.reason)).toEqual([
      'java.io.EOFException',
    ])
  })
})

describe('the newest line first', () => {
  it('is read in order of time, records with their traces', () => {
    const text = `@timestamp,message\n${recorded
      .map(({ iso, line }) => `${iso},"${line}\njava.lang.Exception: ""x""\n\tat a.B(C.java:1)"\n`)
      .reverse()
      .join('')}`
    expect(parseText(text, { newestFirst: true }).events.map(({ event, line }) => [event, line])).toEqual([
      ['kafka_broker_failed', 5],
      ['kafka_broker_started', 2],
    ])
  })
})

describe('an unreadable file', () => {
  it.each([
    [
      'its timestamps have no readable date',
      each(({ clock, message }) => `${clock} [main] INFO ${logger} - ${message}`),
    ],
    ['its dates are ambiguous', each(({ clock, message }) => `02/03/2026 ${clock} INFO ${logger} - ${message}`)],
    ['its dates are ambiguous', each(({ clock, message }) => `26/11/22 ${clock} INFO ${logger} - ${message}`)],
    ['no line has a readable timestamp', 'what: ever\n'.repeat(300)],
    ['no line has a readable timestamp', '{"what": "ever"}\n'.repeat(300)],
    ['it is compressed or binary', `\ufffd\ufffd(\ufffdx\n`.repeat(300)],
  ])('is reported with its cause: %s', (why, text) => {
    expect(parseText(text).unreadableReason).toContain(why)
  })
  it.each([
    ['a long stack trace', '\tat a.B(C.java:1)\n'.repeat(200)],
    ['a single time', `${'what: ever\n'.repeat(300)}${recorded[0]?.line ?? ''}\n`],
  ])('is not suspected for %s', (_, text) => {
    expect(parseText(text).unreadableReason).toBeUndefined()
  })
})
