/** `analyze --cluster`, on the logs of two real nights that are interleaved as one process would write them. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { run, type AnalyzeJson } from '../../../testbed/exporter/analyze.ts'

const timeOf = (line: string): number => Date.parse(/^time=(\S+)/.exec(line)?.[1] ?? '')

/** Both nights begin at the same time, so that their outages of the same broker ids overlap. */
function night(name: string): readonly string[] {
  const path = join(import.meta.dirname, '../../fixtures/nights', name, 'exporter.log.gz')
  const lines = gunzipSync(readFileSync(path)).toString().trimEnd().split('\n')
  const shiftMs = Date.parse('2025-01-02T03:00:00Z') - timeOf(lines[0] ?? '')
  return lines.map((line) =>
    line.replaceAll(/\d{4}-[\d-]+T[\d:.]+Z/g, (time) => new Date(Date.parse(time) + shiftMs).toISOString()),
  )
}

const nights = { zk: night('3.9.1-101'), kraft: night('4.4.0-103') }
const named = (name: keyof typeof nights): readonly string[] =>
  nights[name].map((line) => (line.includes('msg=listening') ? line : `${line} kafka_cluster=${name}`))
const fleet = [...named('zk'), ...named('kraft')].sort((a, b) => timeOf(a) - timeOf(b))

const analyze = (lines: readonly string[], ...argv: readonly string[]) =>
  run(['--format=json', '--time-zone=UTC', ...argv, '-'], `${lines.join('\n')}\n`)

function incidentsOf({ out }: { readonly out: string }): readonly string[] {
  const { incidents } = JSON.parse(out) as AnalyzeJson
  return incidents.map(({ from, scope, nodes, how }) => `${from} ${scope} ${nodes.join()} ${how}`)
}

it.each(['zk', 'kraft'] as const)('reports %s as if it had a log of its own', async (name) => {
  const alone = incidentsOf(await analyze(nights[name]))
  const chosen = await analyze(fleet, `--cluster=${name}`)
  expect(alone.length).toBeGreaterThan(5)
  expect([chosen.code, chosen.err, incidentsOf(chosen)]).toEqual([0, '', alone])
  expect(chosen.out).not.toContain(`kafka_cluster=${name === 'zk' ? 'kraft' : 'zk'}`)
  expect(incidentsOf(await analyze(named(name))), 'one named cluster needs no flag').toEqual(alone)
})

it('says that it leaves out events without a cluster', async () => {
  const chosen = await analyze(
    [...named('zk'), ...nights.kraft].sort((a, b) => timeOf(a) - timeOf(b)),
    '--cluster=zk',
  )
  expect(incidentsOf(chosen)).toEqual(incidentsOf(await analyze(nights.zk)))
  expect(chosen.err).toContain('left out')
})

it.each<[why: string, lines: readonly string[], argv: string[], message: RegExp]>([
  ['two clusters', fleet, [], /kraft, zk.*--cluster=NAME/],
  ['a cluster without lines', fleet, ['--cluster=other'], /only of kraft, zk/],
  ['a log without names', nights.zk, ['--cluster=zk'], /no line names a cluster/],
  ['two names', fleet, ['--cluster=zk', '--cluster=kraft'], /one cluster/],
])('refuses %s', async (_, lines, argv, message) => {
  expect(await analyze(lines, ...argv)).toEqual({ code: 2, out: '', err: expect.stringMatching(message) as string })
})
