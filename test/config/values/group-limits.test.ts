import { expect, it } from 'vitest'
import { isSame } from '../../../src/config/comparison.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { factNames } from '../../../src/model/sources.ts'
import { settingsOf } from '../../../src/server/create-sources.ts'

const load = (file: string, ...argv: string[]) =>
  loadConfig(['--config.file=c.yml', ...argv], {}, () => Buffer.from(file))

function valid(file: string, ...argv: string[]) {
  const loaded = load(file, ...argv)
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded
}

function errorOf(file: string, ...argv: string[]): string {
  const loaded = load(file, ...argv)
  return loaded.ok ? '' : loaded.message
}

const file = `
group:
  limits:
    - { group: payments, topic: [orders.*, refunds], max-lag: 1m, wait: 0, severity: critical, labels: { team: pay } }
    - { group: [etl-*, $Default], max-records: 1e+06 }
    - { topic: '*-retry', ignore: true }`

it('reads the entries in order, with the flag as their default', () => {
  const rest = { groups: [], topics: [], maxLagMs: 600_000, labels: {}, isIgnored: false }
  const payments = { groups: ['payments'], topics: ['orders.*', 'refunds'], labels: { team: 'pay' } }
  expect(valid(file, '--group.max-lag=10m').config.groups.limits).toEqual({
    entries: [
      { ...rest, ...payments, entry: 1, maxLagMs: 60_000, waitMs: 0, severity: 'critical' },
      { ...rest, entry: 2, groups: ['etl-*', '$Default'], maxRecords: 1_000_000 },
      { ...rest, entry: 3, topics: ['*-retry'], isIgnored: true },
    ],
    byDefault: { ...rest, entry: 0 },
  })
})

it('--config.check prints a file with the same limits', () => {
  expect(valid(valid(file).file).config.groups.limits).toEqual(valid(file).config.groups.limits)
})

it('a change of limits restarts no source', () => {
  const [before, after] = [valid('{}').config, valid(file, '--group.max-lag=1m').config]
  expect(factNames.filter((name) => !isSame(settingsOf(name, before), settingsOf(name, after)))).toEqual([])
})

it('a cluster inherits the list or replaces it, and an error names the cluster', () => {
  const fleet = (own: string) => `${file}
clusters:
  a: { kafka: { server: a }, group: { max-lag: 3m } }
  b: { kafka: { server: b }, group: ${own} }`
  const clusters = [...(valid(fleet('{ limits: [] }')).clusters?.values() ?? [])]
  expect(clusters.map(({ groups }) => groups.limits.entries.map(({ maxLagMs }) => maxLagMs / 60_000))).toEqual([
    [1, 3, 3],
    [],
  ])
  expect(errorOf(fleet('{ limits: [{ wait: x }] }'))).toContain(
    'clusters.b.group.limits (in c.yml): entry 1, line 9: wait: ',
  )
  expect(errorOf(fleet('{ exclude: pay }'))).toContain('clusters.b: group.limits (in c.yml): entry 1, line 4: group: ')
})

it.each([
  ['payments', 'must be a mapping'],
  ['{ maxLag: 1m }', 'maxLag: unknown key; did you mean max-lag?'],
  ['{ team: a }', 'team: unknown key; write labels: {team: ...}'],
  ['{ group: }', 'group: has no value'],
  ['{ group: [] }', 'group: names no group'],
  ['{ group: 7 }', 'group: "7" is not a string'],
  ['{ group: "a,b" }', 'group: "a,b" has a comma'],
  ...['^a', 'a$', 'a|b', '.*', 'a-.*', 'a.+', 'a[0-9]'].map((name) => [
    `{ group: "${name}" }`,
    `group: "${name}" looks like a regex`,
  ]),
  ['{ group: hidden }', 'group: --group.filter or --group.exclude hides "hidden"'],
  ['{ topic: hidden }', 'topic: --topic.filter or --topic.exclude hides "hidden"'],
  ['{ topic: a b }', 'topic: "a b" is not a topic name'],
  ['{ max-lag: 29s }', 'max-lag: "29s" is too short'],
  ['{ max-lag: 1000 }', 'max-lag: "1000" has no unit'],
  ['{ max-records: 1.5 }', 'max-records: "1.5" is not a whole number'],
  ['{ wait: never }', 'wait: for no alert, write ignore: true'],
  ['{ severity: page }', 'severity: "page" is not one of'],
  ['{ ignore: true, max-lag: 1m }', 'ignore: an ignored group raises no alert: remove max-lag'],
  ['{ labels: team=a }', 'labels: must be a mapping'],
  ...['alertname', 'topic', 'job', 'pod', '__a', 'a-b'].map((name) => [
    `{ labels: { ${name}: a } }`,
    `labels: "${name}" is `,
  ]),
  ['{ labels: { dc: a } }', 'labels: --kafka.labels sets "dc" too'],
  [`{ labels: { team: ${'ü'.repeat(101)} } }`, 'labels: the value of team must be one line of 1 to 200 bytes'],
])('refuses %s', (entry, error) => {
  const flags = ['--group.exclude=hidden', '--topic.exclude=hidden', '--kafka.labels=dc=north']
  expect(errorOf(`group: { limits: [{ group: a }, ${entry}] }`, ...flags)).toContain(
    `group.limits (in c.yml): entry 2: ${error}`,
  )
})

it.each([
  ['must be a list', { group: 'a' }],
  ['has 1001 entries', Array.from({ length: 1_001 }, () => ({}))],
  ['names 5001 groups', [{ group: Array.from({ length: 5_001 }, (_, i) => `g${i}`) }]],
  ['has 51 different label names', Array.from({ length: 51 }, (_, i) => ({ labels: { [`l${i}`]: 'a' } }))],
])('refuses a list that %s', (error, limits) => {
  expect(errorOf(JSON.stringify({ group: { limits } }))).toContain(error)
})

/** The first entry is in line 3. */
const listOf = (entries: string): string => `group:\n  limits:\n${entries.replaceAll(/^/gm, '    ')}\n`

it.each([
  ['- group: ship.*', '1, line 3: group: "ship.*" is not a regex, and matches only names with that dot: write "ship*"'],
  ['- group: a*\n- group: ab*c\n  wait: 0s', '2, line 4: never applies, because entry 1 matches first'],
  ['- max-lag: 1h\n- topic: t', '2, line 4: never applies'],
  ['- { group: a*, ignore: true }\n- group: ab', '2, line 4: never applies'],
  ['- group: a\n- group: [a, b]\n  wait: 0s', '2, line 4: group: "a" never applies'],
  ['- topic: t*\n- group: a\n  topic: [t1, u]', '2, line 5: topic: "t1" never applies'],
  ['- group: a\n  max-records: 50.000', '1, line 4: max-records: 50.000 is read as 50,'],
  ['- group: a\n- ignore: true', '2, line 4: has no group or topic, so it turns off the alerts of all other groups'],
  ['- group: a\n- severity: critical', '2, line 4: has no group or topic, so it applies to all other groups'],
  ['- group: a\u00a0', '1, line 3: group: "a\u00a0" contains a no-break space (U+00A0)'],
  ['- group: a\u200b', '1, line 3: group: "a\u200b" contains an invisible character (U+200B)'],
  ['- group: a\u2013b', '1, line 3: group: "a\u2013b" contains a typographic dash'],
  ['- group: a b', '1, line 3: group: "a b" is read as one name'],
  ['- group: "!a"', '1, line 3: group: "!a" is not a negation'],
  ['- group: a%', '1, line 3: group: "a%" is matched literally'],
  ['- group: all', '1, line 3: group: "all" matches only a group of that name'],
  ['- group: ["${APP}"]', '1, line 3: group: "${APP}" contains a variable'],
  ['- labels:\n    team: a,', '1, line 3: labels: the value of team includes the space, comma'],
  ['- labels:\n    wait: 0s', '1, line 3: labels: wait is only a label here'],
])('starts with %j, and warns', (entries, warning) => {
  expect(valid(listOf(entries)).warnings).toEqual([
    expect.stringContaining(`group.limits (in c.yml): entry ${warning}`),
  ])
})

it.each([
  '- group: [com.shop.*, ship.**, $Default]\n  topic: orders.*\n  max-records: 5e4',
  "- group: a\n- group: '*'\n  ignore: true",
  '- { group: a, max-lag: 1m }\n- max-lag: 1h',
  '- { group: a*, topic: t }\n- { group: ab, wait: 0s }',
  '- group: a*b\n- group: a*',
  '- { group: a*, max-lag: 1m }\n- group: [a1, a2]',
])('has no warning for %j', (entries) => {
  expect(valid(listOf(entries)).warnings).toEqual([])
})

it('warns about a flag, a variable and the list that they replace', () => {
  const env = { KAFKA_HA_GROUP_LIMITS: '[]' }
  expect(loadConfig(['--group.limits=[{max-records: 1.000}]'], env)).toMatchObject({
    warnings: [
      expect.stringContaining('--group.limits: entry 1: max-records: 1.000 is read as 1,'),
      'KAFKA_HA_GROUP_LIMITS has no effect: --group.limits replaces the whole list',
    ],
  })
})

it('names the cluster of a fleet, and the line of a merged key', () => {
  const fleet =
    'x-a: &a { max-records: 5.000 }\nclusters:\n  a: { kafka: { server: a }, group: { limits: [{ <<: *a }] } }'
  expect(valid(fleet).warnings.join()).toContain(
    'clusters.a.group.limits (in c.yml): entry 1, line 1: max-records: 5.000',
  )
})

it.each([
  [listOf('- max-lag: 5min'), 'line 3: max-lag: "5min" is not a duration: write 5m;'],
  [listOf('- wait: 2 Hours'), 'write 2h;'],
  [listOf('- labels:\n    slack: #pay'), 'labels: slack has no value: set one (in quotes if it starts with #'],
  [listOf('- labels:\n    max-lag: 1m'), 'max-lag is a key of the entry'],
  [listOf('- labels:\n  slack: a'), 'indent the labels below it'],
  [listOf('- { max-records: 50,000 }'), 'write numbers without separators'],
  [listOf('- max-records: 50k'), 'write only digits'],
  [listOf('- { group: a, b }'), 'write several names as a list'],
  [listOf('- { group:a }'), 'a colon and a space'],
  [listOf('- group:\u00a0a'), 'line 3 contains a no-break space'],
  [listOf('-\u00a0group: a'), 'line 3 contains a no-break space'],
  ['group:\n\u00a0\u00a0limits: []', 'line 2 contains a no-break space'],
  ['groups: { limits: [] }', 'write group: {limits: ...}'],
  ['groups: { max-lag: 1m }', 'write group: {max-lag: ...}'],
  ['consumers: { limits: [{ group: a }] }', 'write group: {limits: ...}'],
  ['group: [{ group: a }]', 'write group: {limits: ...}'],
])('refuses %j with its cause', (text, cause) => {
  expect(errorOf(text)).toContain(cause)
})
