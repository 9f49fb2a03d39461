import { expect, it } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'

const load = (file: string, ...argv: string[]) =>
  loadConfig(['--config.file=c.yml', ...argv], {}, () => Buffer.from(file))

function valid(file: string, ...argv: string[]) {
  const loaded = load(file, ...argv)
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded
}

const file = `
topic:
  limits:
    - { topic: orders-test, ignore: true }
    - { topic: [orders-*, refunds], max-silence: 5m, severity: critical, labels: { team: pay } }`

it('reads the same entries from a file, from what --config.check prints, and from the flag', () => {
  const limits = [
    { entry: 1, topics: ['orders-test'], labels: {} },
    { entry: 2, topics: ['orders-*', 'refunds'], maxSilenceMs: 300_000, severity: 'critical', labels: { team: 'pay' } },
  ]
  const flag = `--topic.limits=${file.slice(file.indexOf('    -'))}`
  const loaded = [valid(file), valid(valid(file).file), valid('{}', flag)]
  expect(loaded.map(({ config }) => config.topicLimits)).toEqual([limits, limits, limits])
})

it('a cluster of a fleet inherits the list or replaces it', () => {
  const { clusters } = valid(`${file}
clusters:
  a: { kafka: { server: a } }
  b: { kafka: { server: b }, topic: { limits: [] } }`)
  expect([...(clusters?.values() ?? [])].map(({ topicLimits }) => topicLimits.length)).toEqual([2, 0])
})

it.each([
  ['topic: { limits: [{ topic: a }] }', 'has no max-silence'],
  ['topic: { limits: [{ max-silence: 5m }] }', 'has no topic'],
  ['topic: { limits: [{ topic: a, max-silence: 5s }] }', 'at least 30s'],
  ['topic: { limits: [{ topic: a, max-lag: 5m }] }', 'belongs in group.limits'],
  ['group: { limits: [{ topic: a, max-silence: 5m }] }', 'belongs in topic.limits'],
  ['topic: { limits: [{ topic: a, max-silence: 5m, ignore: true }] }', 'an ignored topic raises no alert'],
  ['topic: { limits: [{ topic: ^a$, max-silence: 5m }] }', 'looks like a regex'],
  ['topic: { exclude: a, limits: [{ topic: a, max-silence: 5m }] }', '--topic.exclude hides'],
  ['topics: [{ topic: a, max-silence: 5m }]', 'limits'],
])('refuses %s', (text, problem) => {
  expect(load(text)).toMatchObject({ ok: false, message: expect.stringContaining(problem) as string })
})

it('warns of a name that an earlier entry matches', () => {
  const { warnings } = valid('topic: { limits: [{ topic: a*, max-silence: 5m }, { topic: ab, ignore: true }] }')
  expect(warnings).toEqual([expect.stringContaining('never applies, because entry 1 matches first')])
})
