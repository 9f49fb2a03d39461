/**
 * Tests the path from a stack trace, read directly or through a sidecar, to the text in alerts, the status and
 * `analyze`.
 */
import { describe, expect, it } from 'vitest'
import { createParser } from '../../../src/collect/logs/parse/line-parser.ts'
import type { ParserSink } from '../../../src/collect/logs/parse/parser.ts'
import { RecentErrors } from '../../../src/collect/logs/parse/recent-errors.ts'
import { parsePage } from '../../../src/collect/logs/remote/page-schema.ts'
import { Feed } from '../../../src/commands/sidecar/feed.ts'
import { messageOf } from '../../../src/engine/subjects/brokers/exit-quotes.ts'
import { nextAlerts } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { isIgnored } from '../../../src/model/facts/log-errors.ts'
import type { LogEvent } from '../../../src/model/facts/log-event.ts'
import type { Logs } from '../../../src/model/facts/logs.ts'
import { alertmanagerNotifier } from '../../../src/outputs/alerts/alertmanager.ts'
import { AlertsForRules } from '../../../src/outputs/alerts/for-rules.ts'
import { alertFamilies } from '../../../src/outputs/metrics/alerts.ts'
import { maxLabelBytes } from '../../../src/outputs/metrics/family.ts'
import { messageText } from '../../../src/outputs/alerts/message-text.ts'
import { outgoingAlerts, statusSummaryOf } from '../../../src/outputs/alerts/outgoing-alerts.ts'
import { analyzeInput } from '../../../testbed/exporter/analyze.ts'
import { logsOf } from '../../../testbed/scenes/logs.ts'
import { onlyAnswering, rf3, running, statusIn } from '../../support/outages.ts'

const without3 = () => onlyAnswering(running([rf3(1)]), [1, 2], [rf3(1, [1, 2])])
const now = without3().state.at
const time = new Date(now.wall).toISOString()
const line = (text: string): string => `[${time.replace('T', ' ').replace('.', ',').slice(0, -1)}] ${text}\n`
const traceOf = (chain: readonly string[]): string =>
  chain.map((each) => `${each}\n\tat a.B.c(B.java:1)\n`).join('Caused by: ')
const fatal = '[KafkaServer id=3] Fatal error during KafkaServer startup. Prepare to shutdown'
const failedStart = (chain: readonly string[]): string =>
  line(`ERROR ${fatal} (kafka.server.KafkaServer)`) + traceOf(chain)
const timesIn = (text: string, words: string): number => text.split(words).length - 1

/** Parses the log line by line, because a read may end anywhere in a stack trace. */
function followed(log: string): Logs {
  const [newest, errors] = [new Array<LogEvent>(), new RecentErrors()]
  const sink: ParserSink = {
    line: () => undefined,
    event: (event) => newest.push(event),
    error: (error) => errors.add('server.log', error, now.wall),
  }
  const parser = createParser({ file: 'server.log', component: 'kafka', timeZone: 'UTC' })
  for (const each of log.split(/(?<=\n)/)) parser.take(each, sink)
  parser.flush(sink)
  return logsOf({ newest, errors: errors.all })
}

function throughSidecar(log: string): Logs {
  const feed = new Feed(() => now, false)
  feed.take(followed(log))
  const page = parsePage(JSON.stringify(feed.page('', 0)))
  if (!page.ok) throw new Error(page.failure.detail)
  return logsOf({ newest: page.value.newest, errors: page.value.errors })
}

function outputsOf(logs: Logs) {
  const store = without3().receives('logs', logs)
  const { state } = store
  const alerts = nextAlerts([], state, state.at, new Map([['KafkaBrokerDown', 0]]))
  const open = outgoingAlerts(alerts, state, { labels: {}, runbookUrl: '' }).filter(({ status }) => status === 'firing')
  return {
    description: open.map(({ words }) => words().annotations.description).join(' '),
    chat: messageText({ open, resolved: [], page: statusSummaryOf(state) }),
    findings: statusIn(store)
      .findings.map(({ text, advice }) => `${text} ${advice}`)
      .join(' '),
  }
}

/** Logged by Kafka 4.4.0. */
const wrongPassword = [
  'org.apache.kafka.common.KafkaException: Failed to load SSL keystore /etc/kafka/secrets/new.p12 of type PKCS12',
  'java.io.IOException: keystore password was incorrect',
  'java.security.UnrecoverableKeyException: failed to decrypt safe contents entry: javax.crypto.BadPaddingException: Given final block not properly padded. Such issues can arise if a bad key is used during decryption.',
] as const
const invalid = (rest: string): string => `org.apache.kafka.common.config.ConfigException: Invalid value ${rest}`
const wrappers = Array.from({ length: 50 }, (_, i) => `java.lang.RuntimeException: ${`step ${i} `.repeat(99)}`)

describe.each([
  ['keystore password was incorrect', wrongPassword],
  ['new.p12', [`org.apache.kafka.common.KafkaException: ${wrongPassword[0]}`, ...wrongPassword]],
  ['NoSuchFileException: /new.p12', [wrongPassword[0], 'java.nio.file.NoSuchFileException: /new.p12']],
  [
    'PKIX path validation failed: signature check failed',
    [
      invalid(
        "javax.net.ssl.SSLHandshakeException: PKIX path validation failed: java.security.cert.CertPathValidatorException: signature check failed for configuration A client SSLEngine created with the provided settings can't connect to a server SSLEngine created with those settings.",
      ),
    ],
  ],
  [
    'Invalid value token for configuration log.retention.hours',
    [invalid('token for configuration log.retention.hours: No')],
  ],
  [
    'password is not specified',
    ['a.b.InvalidConfigurationException: SSL key store is specified, but key store password is not specified.'],
  ],
  ['the innermost cause', [...wrappers, 'java.io.IOException: the innermost cause']],
])('"%s"', (words, chain) => {
  it.each([followed, throughSidecar])('is in each output once, without class names (%#)', (read) => {
    for (const text of Object.values(outputsOf(read(failedStart(chain))))) {
      expect(timesIn(text, words), text).toBe(1)
      expect(text).not.toMatch(/javax?\.|org\.apache/)
    }
  })

  it('is in the title of analyze', async () => {
    expect((await analyzeInput(failedStart(chain))).incidents[0]?.title).toContain(words)
  })
})

it("quotes the cause of ZooKeeper's invalid configuration", async () => {
  const log = line('ERROR Invalid config, exiting abnormally (org.apache.zookeeper.server.quorum.QuorumPeerMain)')
  const trace = traceOf([
    'org.apache.zookeeper.server.quorum.QuorumPeerConfig$ConfigException: Error processing zoo.cfg',
    'java.lang.IllegalArgumentException: myid file is missing',
  ])
  expect((await analyzeInput(log + trace)).incidents[0]?.title).toContain(
    'Error processing zoo.cfg: myid file is missing',
  )
})

it('gives Alertmanager no template to expand, directly or in the joined pieces of a series', () => {
  const log = failedStart([invalid(`${'{'.repeat(150)} hours }} for configuration log.retention.hours: Not a number`)])
  const { state } = without3().receives('logs', followed(log))
  const waits = new Map([['KafkaBrokerDown', 0]])
  const runbookUrl = `http://${'{'.repeat(2 * maxLabelBytes)}`
  const context = { labels: { kafka_cluster: '{{ name }}' }, runbookUrl }
  const posted = alertmanagerNotifier().next(
    outgoingAlerts(nextAlerts([], state, now, waits), state, context),
    now,
    () => statusSummaryOf(state),
  )
  const direct = JSON.stringify(posted?.body, (key, value: unknown) => (key === 'labels' ? undefined : value))

  const forRules = new AlertsForRules('', () => waits)
  const rows = alertFamilies(() => ({ forRules, runbookUrl })).flatMap((family) => [...family.rows(state)])
  const joined = rows.map(({ labels }) => /\btext="(.*)"/.exec(labels)?.[1]).join('')
  for (const text of [direct, joined]) {
    expect(text).toContain('Invalid value { { {')
    expect(text).not.toContain('{{')
  }
})

describe('the causes', () => {
  const chain = ['a.b.CException: it failed', 'a.b.DException: in between', 'a.b.EException: the root']
  const record = { '@timestamp': time, level: 'ERROR', logger_name: 'kafka.server.KafkaServer', message: fatal }
  const cause = {
    name: 'a.b.DException',
    message: 'in between',
    cause: { name: 'a.b.EException', message: 'the root' },
  }

  it.each([
    ['in a JSON field', JSON.stringify({ ...record, stack_trace: traceOf(chain) })],
    ['in nested JSON', JSON.stringify({ ...record, thrown: { name: 'a.b.CException', message: 'it failed', cause } })],
    ['in joined lines', failedStart(chain).replaceAll('\n', '#012').replaceAll('\t', '#011')],
    ['without those of a suppressed exception', `${failedStart(chain)}\tCaused by: a.b.FException: not this`],
    ['without those of the next line', `${failedStart(chain)}${line('WARN Odd (kafka.Any)')}${traceOf(wrongPassword)}`],
  ])('are found %s', (_, log) => {
    expect(followed(`${log}\n`).newest.map(messageOf)).toEqual(['it failed: in between: the root'])
  })

  it('are reported after their line if they are events too', () => {
    const { newest } = followed(failedStart([...chain, 'java.lang.OutOfMemoryError: Metaspace']))
    expect(newest.map(({ event }) => event)).toEqual(['kafka_fatal', 'kafka_oom'])
  })

  it.each(['in between', 'it failed; caused by a.b.EException'])('can be ignored by "%s"', (words) => {
    const { errors } = followed(line('ERROR Odd (kafka.Any)') + traceOf(chain))
    expect(errors?.map((error) => isIgnored(error, [words]))).toEqual([true])
  })
})

describe.each([
  [[invalid('hunter2 for configuration ssl.key.password: hunter2 is short')]],
  [[invalid('hunter2 for configuration vendor.license: hunter2 has expired')]],
  [[invalid('hunter2 for configuration remote.store.key')]],
  [[invalid('hunter2')]],
  [['a.b.CException: Cannot read ssl.key.password', 'a.b.DException: cannot decode hunter2', 'a.b.EException: bad']],
  [['java.io.IOException: The password is incorrect: hunter2']],
  [['java.io.IOException: The password is not valid: hunter2']],
  [['java.io.IOException: The password cannot be hunter2']],
  [[`java.io.IOException: JAAS "x 'a"hunter2'`]],
  [[invalid('size-hunter2 for configuration ssl.key.password')]],
  [[invalid('hunter2 for configuration sasl.vendor.login: not a valid password')]],
  [[invalid('PLAIN,vendor.secret hunter2 for configuration sasl.enabled.mechanisms')]],
  [[invalid('java.io.IOException: hunter2 token=1 for configuration sasl.jaas.config')]],
  [[invalid('x for configuration ssl.key.password'), ...[1, 2, 3, 4].map((i) => `a.b.CException: hunter2 ${i}`)]],
  [[invalid('hunter2 for configuration log.dirs for configuration sasl.jaas.config')]],
  [[invalid('java.io.IOException: hunter2 for configuration sasl.jaas.config')]],
  [[invalid('java.io.IOException: password=hunter2 for configuration A client')]],
  [[invalid('hunter2 for configuration ssl.key.password'), 'java.io.IOException: cannot decode hunter2']],
  [['java.io.IOException: Cannot read the JAAS file', 'java.lang.NumberFormatException: For input string: "hunter2"']],
  [["java.io.IOException: Unexpected 'hunter2'", 'java.io.IOException: Bad JAAS file']],
])('the secret in %j', (secret) => {
  const other = 'java.lang.RuntimeException: it failed'
  it.each([
    ['first', [...secret, other]],
    ['in the middle', [other, ...secret, other]],
    ['last', [other, ...secret]],
  ])('does not leave the parser if it is %s', (_, chain) => {
    const logs = followed(failedStart(chain))
    expect([logs.newest.length, logs.errors?.length]).toEqual([1, 1])
    expect(JSON.stringify(logs)).not.toContain('hunter2')
  })

  it('does not leave the parser if the JVM prints it', () => {
    const logs = followed(`Exception in thread "main" ${traceOf(secret)}`)
    expect(logs.newest).toHaveLength(1)
    expect(JSON.stringify(logs)).not.toContain('hunter')
  })
})

it('quotes a damaged checkpoint file without guesses', () => {
  const file = '/data/recovery-point-offset-checkpoint'
  const log = [
    line('INFO [KafkaServer id=3] started (kafka.server.KafkaServer)'),
    line(`ERROR Error while reading checkpoint file ${file} (kafka.server.LogDirFailureChannel)`),
    traceOf([`java.io.IOException: Malformed line in checkpoint file [${file}]: ${'\0'.repeat(200)}`]),
    line('ERROR Shutdown broker because all log dirs in /data have failed (kafka.log.LogManager)'),
  ].join('')
  for (const text of Object.values(outputsOf(followed(log))))
    expect(
      ['Malformed line', file, 'Likely'].map((words) => timesIn(text, words)),
      text,
    ).toEqual([1, 1, 0])
})
