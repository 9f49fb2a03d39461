import { describe, expect, it } from 'vitest'
import { formats } from '../../../src/commands/analyze/options.ts'
import { analyzeInput, run } from '../../../testbed/exporter/analyze.ts'

const line = (message: string, level = 'ERROR', time = '10:00:00'): string =>
  `[2026-11-22 ${time},000] ${level} ${message} (org.apache.kafka.controller.QuorumController)\n`
const heartbeat = (id: number): string =>
  `[QuorumController id=1] processExpiredBrokerHeartbeat: controller event queue overloaded. Timed out heartbeat from broker ${id}.`
const append = line('[ReplicaManager broker=1] Error processing append operation on partition a-0')

describe('an error that no rule knows', () => {
  it.each(formats)('is shown in %s, and is never "no loss"', async (format) => {
    const { out, code } = await run([`--format=${format}`, '-'], line(heartbeat(3)))
    expect(out).toContain('Timed out heartbeat from broker 3')
    expect(out).not.toMatch(/no loss/i)
    expect(code).toBe(0)
  })
  it.each([
    [
      'with its exception',
      `${line('It broke')}java.io.IOException: why\n\tat a.B(B.java:1)\n`,
      'It broke: java.io.IOException: why',
    ],
    ['if only its exception is unknown', `${append}java.lang.IllegalStateException: why\n`, 'IllegalStateException'],
    [
      'in JSON',
      '{"@timestamp":"2026-11-22T10:00:00Z","level":"ERROR","logger_name":"kafka.log.LogCleaner","message":"It broke"}\n',
      'It broke',
    ],
    ["in ZooKeeper's layout", '2026-11-22 10:00:00,000 [myid:1] - ERROR [main:Util@214] - It broke\n', 'It broke'],
    ['behind a prefix', `kafka-1  | ${line('It broke', 'FATAL')}`, 'It broke'],
  ])('is found %s', async (_, log, text) => {
    const { groups } = (await analyzeInput(log)).unrecognizedErrors
    expect(groups.map((group) => group.text)).toEqual([expect.stringContaining(text)])
  })
  it('is grouped with those that differ only in numbers', async () => {
    const { unrecognizedErrors } = await analyzeInput(line(heartbeat(3)) + line(heartbeat(12), 'ERROR', '10:05:00'))
    expect(unrecognizedErrors.groups).toMatchObject([{ lines: 2, until: '2026-11-22T10:05:00.000Z' }])
  })
  it('is still counted beyond the display limits, which never hide a FATAL line', async () => {
    const word = (index: number): string => String(index).replace(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)))
    const many = Array.from({ length: 5_100 }, (_, index) => line(`Kind ${word(index)}`)).join('')
    const { lines, groups } = (await analyzeInput(many + line('The last', 'FATAL'))).unrecognizedErrors
    expect([lines, groups.length, groups[0]?.text]).toEqual([5_101, 20, 'The last'])
  })
  it('does not count outside the requested range', async () => {
    const log = line('It broke') + line('All is well', 'INFO', '11:00:00') + line('It broke', 'ERROR', '12:00:00')
    const { out } = await run(['--from=2026-11-22T10:30', '--to=2026-11-22T11:30', '-'], log)
    expect(out).toContain('NO LOSS OF A NODE')
  })
  it('stays text in HTML', async () => {
    const { out } = await run(['--format=html', '-'], line('<img src=x>'))
    expect(out).toContain('&lt;img')
    expect(out).not.toContain('<img')
  })
  it.each([
    'Cannot load PlainLoginModule required username="a" password="two words hunter2";',
    'Cannot load PlainLoginModule required user_alice="hunter2";',
    "Rejected AlterableConfig(name='ssl.key.password', value='hunter2')",
    'Invalid value hunter2 for configuration ssl.keystore.password',
    "Value not specified for key 'hunter2' in JAAS config",
    'Cannot reach https://alice:hunter2@registry.example/',
    'No driver for jdbc:oracle:thin:alice/hunter2@db:1521/acl',
    'The request with Bearer hunter2 failed',
    'The response was {"access_token":"hunter2"}',
    'Error when handling request: api=ALTER_CONFIGS, body={name=ssl.key.password,value=hunter2}',
    'Cannot send SaslAuthenticateResponseData(errorCode=0, authBytes=hunter2)',
    'Cannot renew with hmac=hunter2',
    'Bad option -Dzookeeper.DigestAuthenticationProvider.superDigest=super:hunter2',
    'Cannot handle SaslAuthenticateRequestData(authBytes=hunter2)',
  ])('is shown without the secret in: %s', async (message) => {
    const report = await analyzeInput(`${line(message)}java.io.IOException: ${message}\n`)
    expect(report.unrecognizedErrors.lines).toBe(1)
    expect(JSON.stringify(report)).not.toContain('hunter2')
  })
})

it.each([
  ['a warning', line('Something odd', 'WARN')],
  ['the word in a message', line('The ERROR rate is 0', 'INFO')],
  ['a retry after a leader change', `${append}org.apache.kafka.common.errors.OutOfOrderSequenceException: x\n`],
  [
    'a request to a standby controller',
    `${line('Unexpected error handling request x')}org.apache.kafka.common.errors.NotControllerException: x\n`,
  ],
])('reports no problem for %s', async (_, log) => {
  expect((await analyzeInput(log)).verdict).toBe('No loss of a node found in these logs')
})

describe('without a lost node, the verdict opens with the worst line', () => {
  const rejected = `${append}org.apache.kafka.common.errors.NotEnoughReplicasException: x\n`
  const odd = `${line('Cannot tidy up', 'WARN', '09:00:00')}java.lang.IllegalStateException: odd\n`
  const rejection = /^The leader rejected an acks=all write: the partition is under min ISR, at 10:00:00/

  it.each([
    ['a rejected write', rejected, rejection],
    ['a rejected write, beside an earlier warning', odd + rejected, rejection],
    ['one warning with an exception', odd, /^A warning with an exception, at .*IllegalStateException: odd"/],
  ])('%s', async (_, log, opening) => {
    const { verdict } = await analyzeInput(log)
    expect(verdict).toMatch(opening)
    expect(verdict).toMatch(/\. No loss of a node found in these logs$/)
  })

  it('which has its exception if a rule knows it', async () => {
    const fetch =
      '[ReplicaFetcher replicaId=1, leaderId=2, fetcherId=0] Error in response for fetch request (type=FetchRequest)'
    const log = `${line(fetch, 'WARN')}java.io.IOException: odd\n`
    expect((await analyzeInput(log)).verdict).toContain('java.io.IOException: odd')
  })

  it('but not with a warning of a start that then succeeded', async () => {
    const started = (time: string) => line('[KafkaServer id=1] started', 'INFO', time)
    expect((await analyzeInput(odd + started('09:00:05'))).verdict).toMatch(/^No loss of a node/)
    expect((await analyzeInput(started('08:59:55') + odd)).verdict).toMatch(/^A warning/)
  })

  it('and leaves open whether a node failed if there is also an unrecognized error', async () => {
    const { verdict } = await analyzeInput(rejected + line('It broke'))
    expect(verdict).toMatch(rejection)
    expect(verdict).toMatch(/1 unrecognized error: whether a node was lost/)
  })
})

describe('an error that a rule knows', () => {
  const tooFew = (second: number): string =>
    `${append.replace('10:00:00', new Date(36e6 + second * 1_000).toISOString().slice(11, 19))}org.apache.kafka.common.errors.NotEnoughReplicasException: x\n`
  const lasting = (seconds: number): string => Array.from({ length: seconds }, (_, second) => tooFew(second)).join('')

  it.each([
    ['is not listed if a restart explains it', lasting(60), []],
    [
      'is listed if it lasts',
      lasting(130),
      [{ event: 'kafka_not_enough_replicas', lines: 130, servers: ['broker 1'] }],
    ],
    ['is listed if it is fatal', `${append}java.lang.OutOfMemoryError: Java heap space\n`, [{ event: 'kafka_oom' }]],
  ])('%s', async (_, log, groups) => {
    expect(await analyzeInput(log)).toMatchObject({ recognizedErrors: { groups }, unrecognizedErrors: { lines: 0 } })
  })
  it.each(formats)('is shown in %s', async (format) => {
    expect((await run([`--format=${format}`, '-'], lasting(130))).out).toContain('NotEnoughReplicasException: x')
  })
})

describe.each([
  ['java.lang.OutOfMemoryError: Java heap space', 'out of memory'],
  ['java.io.IOException: No space left on device', 'disk full'],
  ['java.io.IOException: Too many open files', 'too many open files'],
])('an unknown error with %s', (exception, verdict) => {
  const record = { '@timestamp': '2026-11-22T10:00:00Z', level: 'ERROR', logger_name: 'kafka.log.LogCleaner' }
  it.each([
    ['on the next line', `${line('It broke')}${exception}\n`],
    ['on the same line', `2026-11-22 10:00:00,000 ERROR [kafka.log.LogCleaner] (main) It broke: ${exception}\n`],
    ['in a JSON field', `${JSON.stringify({ ...record, message: 'It broke', stack_trace: exception })}\n`],
  ])('%s is in the verdict', async (_, log) => {
    expect((await analyzeInput(log)).verdict).toContain(verdict)
  })
})
