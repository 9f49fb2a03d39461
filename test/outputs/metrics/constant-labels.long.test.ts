import { spawnSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { webServers } from '../../../src/app.ts'
import { labelText } from '../../../src/outputs/metrics/label-text.ts'
import { viewOf } from '../../../src/server/cluster.ts'
import { loadConfig } from '../../../src/config/load.ts'
import type { Logger } from '../../../src/answers/journal/logger.ts'
import { catalogue } from '../../../src/outputs/metrics/catalogue.ts'
import { collisionsOf, withoutCollisions, type Labels } from '../../../src/outputs/metrics/constant-labels.ts'
import { gauge, series, type Family } from '../../../src/outputs/metrics/family.ts'
import { processMetrics } from '../../../src/outputs/metrics/process.ts'
import { render } from '../../../src/outputs/metrics/render.ts'
import { mntrFamilies } from '../../../src/outputs/metrics/zookeeper.ts'
import type { State } from '../../../src/engine/store.ts'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { lagExportersFile, ruleFile, rulesIn } from '../rules/rules.ts'
import { build, catalogueOptions, exposition } from '../../../testbed/scenes/exposition.ts'
import { promtool } from '../../support/promtool.ts'
import { healthy, leaderless, scenes } from '../../../testbed/scenes/scenes.ts'

const states = Object.values(scenes).map((scene) => scene().state)
const families = catalogue(catalogueOptions)
const labelNames = [...new Set(families.flatMap(({ labels }) => labels))].sort()
const constantFor = (names: readonly string[]): Labels => Object.fromEntries(names.map((name) => [name, 'mine']))

function rendered(of: readonly Family[], state: State, constant: Labels): string {
  return [...render(withoutCollisions(of, constant), state, labelText(constant))].join('')
}

/** Every family with one synthetic series, because no scene has series of all families. */
const madeUp = families.map((family): Family => {
  const { name, help, type, labels } = family
  const row = series(Object.fromEntries(labels.map((label) => [label, `own ${label}`])), 1)
  const bucket = { ...row, suffix: '_bucket' as const, labels: [row.labels, 'le="+Inf"'].filter(Boolean).join(',') }
  const rows = type === 'histogram' ? [bucket, { ...row, suffix: '_count' as const }] : [row]
  return { name, help, type, labels, rows: () => rows }
})

const samplesOf = (text: string) =>
  [...parseExposition(text).series.values()].map(({ name, labels, value }) => ({ name, labels, value }))

/** The samples that a plain exposition should have once these constant labels are added. */
function expected(plain: string, constant: Labels) {
  return samplesOf(plain).map(({ name, labels, value }) => {
    const renamed = Object.entries(labels).map(([label, text]) => [
      label in constant ? `exported_${label}` : label,
      text,
    ])
    return { name, labels: { ...constant, ...(Object.fromEntries(renamed) as Labels) }, value }
  })
}

describe('a constant label that collides with a family’s label', () => {
  it('is found by the labels that each family declares', () => {
    expect(labelNames).toEqual(expect.arrayContaining(['action', 'order', 'host', 'client_id', 'trouble']))
    expect(labelNames.filter((name) => name.startsWith('exported_'))).toEqual([])
    for (const state of states) {
      for (const family of [...families, ...mntrFamilies(state)]) {
        const used = samplesOf(rendered([family], state, {})).flatMap(({ labels }) => Object.keys(labels))
        expect(used.filter((label) => label !== 'le' && !family.labels.includes(label))).toEqual([])
      }
    }
  })

  it.each(labelNames)('%s keeps its value on every series, and the family’s label is renamed', (name) => {
    const constant = constantFor([name])
    const { state } = leaderless()
    expect(samplesOf(rendered(madeUp, state, constant))).toEqual(expected(rendered(madeUp, state, {}), constant))
  })

  it.each(Object.entries(scenes))('loses no series of the scene %s, even if every label collides', (_, scene) => {
    const [{ state }, constant] = [scene(), constantFor(labelNames)]
    expect(samplesOf(exposition(state, {}, constant))).toEqual(expected(exposition(state), constant))
  })

  it.each([
    [
      'exported_NAME is taken, too',
      { a: '1', exported_a: '2' },
      'x',
      'a="1",exported_a="2",exported_exported_a="x",ba="y"',
    ],
    ['its value is empty', { a: '' }, 'x', 'a="",exported_a="x",ba="y"'],
    ['a value looks like a label', { a: '1' }, '",a="\\', 'a="1",exported_a="\\",a=\\"\\\\",ba="y"'],
    ['a value ends like a name', { ba: '1' }, ',ba=', 'ba="1",a=",ba=",exported_ba="y"'],
    ['it is named like a property of objects', { toString: '1' }, 'x', 'toString="1",a="x",ba="y"'],
  ])('is handled when %s', (_, constant, value, pairs) => {
    const family = gauge('f', 'F.', ['a', 'ba'], () => [series({ a: value, ba: 'y' }, 1)])
    expect(rendered([family], healthy().state, constant).split('\n')[2]).toBe(`f{${pairs}} 1`)
  })

  it('costs other families nothing, and the label text of a column is still built only once', () => {
    const renamed = withoutCollisions(families, { partition: 'mine' })
    expect(renamed.map((family, i) => family === families[i])).toEqual(
      families.map(({ labels }) => !labels.includes('partition')),
    )
    const { state } = healthy()
    const leaders = renamed.find(({ name }) => name === 'kafka_topic_partition_leader')
    expect(leaders?.columns?.(state)?.labels.length).toBeGreaterThan(0)
    expect(leaders?.columns?.(state)?.labels).toBe(leaders?.columns?.(state)?.labels)
  })

  it('is handled in the metrics of the process as well', async () => {
    const samples = samplesOf(await processMetrics({ version: 'mine', space: 'a b} 1' })())
    expect(samples.filter(({ labels }) => labels['version'] !== 'mine' || labels['space'] !== 'a b} 1')).toEqual([])
    const info = samples.find(({ name }) => name === 'nodejs_version_info')
    expect(info?.labels['exported_version']).toBe(process.version)
  })

  it.each(['%s is rejected at start-up, because histograms and summaries need that label', 'quantile'])(
    '%s is rejected at start-up, because histograms and summaries need that label',
    (name) => {
      expect(loadConfig([`--kafka.labels=${name}=x`], {}).ok).toBe(false)
    },
  )

  it('is logged once with the families, and /metrics has the new name', async () => {
    const loaded = loadConfig(['--web.listen-address=127.0.0.1:0', '--kafka.labels=action=x,env=test'], {})
    if (!loaded.ok) throw new Error(loaded.message)
    const warnings: unknown[] = []
    const logger = { info: () => undefined, warn: (fields: unknown) => warnings.push(fields) } as unknown as Logger
    const web = webServers(loaded.config, viewOf(loaded.config, leaderless().store, logger, build), logger)
    const { port } = await web.start()
    try {
      const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
      expect(text).toContain('kafka_ha_next_step{action="x",env="test",order="1",exported_action="start",')
    } finally {
      await web.stop(100)
    }
    expect(warnings).toMatchObject([{ label: 'action', renamed_to: 'exported_action', families: 'kafka_ha_next_step' }])
  })

  it('is a warning of --config.check', () => {
    const argv = ['src/main.ts', '--config.check', '--kafka.labels=alertname=x,env=test']
    const { status, stderr } = spawnSync(process.execPath, argv, { encoding: 'utf8', env: {} })
    expect(status).toBe(0)
    expect(stderr.match(/^warning: .*/gm)).toEqual([
      expect.stringMatching(/--kafka.labels: alertname .* exported_alertname; .* rules that select by it never fire$/),
    ])
  })

  it('is reported to disable rules exactly if they select series by its value', () => {
    const accepted = labelNames.filter((name) => {
      const loaded = loadConfig([`--kafka.labels=${name}=x`], {})
      return loaded.ok && name in loaded.config.labels
    })
    // ALERTS is Prometheus' own series, and has no constant labels.
    const expressions = [ruleFile, lagExportersFile]
      .flatMap((file) => rulesIn(file))
      .map(({ expr }) => expr.replaceAll(/ALERTS\{[^}]*\}/g, ''))
    const selected = accepted.filter((name) => expressions.some((expr) => new RegExp(`\\b${name}[=!]`).test(expr)))
    const silencing = collisionsOf(families, constantFor(accepted)).filter(({ todo }) => todo.includes('never fire'))
    expect(silencing.map(({ label }) => label)).toEqual(selected)
  })
})

describe('promtool, with every label name of the catalogue as a constant label', () => {
  const constant = constantFor(labelNames)
  const check = (text: string) => promtool(['check', 'metrics'], text)

  it('rejects the exposition if nothing is renamed', () => {
    const text = [...render(madeUp, healthy().state, labelText(constant))].join('')
    expect(check(text).text).toContain('duplicate label names')
  })

  it('accepts a series of every family', () => {
    const { text } = check(rendered(madeUp, healthy().state, constant))
    // These two names come from kafka_exporter, and must stay.
    expect(text.trim().split('\n')).toEqual(
      ['kafka_consumergroup_current_offset_sum', 'kafka_consumergroup_lag_sum'].map(
        (name) => `${name} non-histogram and non-summary metrics should not have "_sum" suffix`,
      ),
    )
  })

  it.each(Object.entries(scenes))('accepts the scene %s', (_, scene) => {
    expect(check(exposition(scene().state, {}, constant))).toEqual({ isOk: true, text: '' })
  })
})
