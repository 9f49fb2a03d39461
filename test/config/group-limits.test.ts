import { expect, it } from 'vitest'
import { isSame } from '../../src/config/comparison.ts'
import { loadConfig } from '../../src/config/load.ts'
import { factNames } from '../../src/model/sources.ts'
import { settingsOf } from '../../src/sources/create.ts'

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
  expect(errorOf(fleet('{ limits: [{ wait: x }] }'))).toContain('clusters.b.group.limits (in c.yml): entry 1: wait: ')
  expect(errorOf(fleet('{ exclude: pay }'))).toContain('clusters.b: group.limits (in c.yml): entry 1: group: ')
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
