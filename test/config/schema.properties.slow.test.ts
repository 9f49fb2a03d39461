/** The committed schemas against the real loader: they accept whatever it accepts. */
import { readFileSync } from 'node:fs'
import { Ajv } from 'ajv'
import * as fc from 'fast-check'
import { globSync } from 'tinyglobby'
import { expect, it } from 'vitest'
import { parseConfigFile } from '../../src/config/input/config-file.ts'
import { isInvalid } from '../../src/config/values/invalid.ts'
import { loadConfig } from '../../src/config/load.ts'
import { optionNamed, type OptionName } from '../../src/config/options.ts'
import { normalize } from '../../src/config/input/settings.ts'
import { isMapping } from '../../src/config/values/values.ts'
import { parseYaml } from '../../src/config/input/yaml.ts'
import { runs } from '../support/property-runs.ts'
import { fileOptions, limitShapes } from '../../scripts/docs/config-schema.ts'

const compile = (path: string) =>
  new Ajv({ inlineRefs: false }).compile(JSON.parse(readFileSync(path, 'utf8')) as object)
const ofFile = compile('config.schema.json')
const ofChart = compile('deploy/helm/kafka-ha-exporter/values.schema.json')
const verdictsOn = (config: unknown) => [ofFile(config), ofChart({ config, groups: { eu: { config } } })]
const refusedAmong = (files: readonly unknown[]) => files.filter((file) => verdictsOn(file).includes(false))

function isValue(name: OptionName, value: unknown): boolean {
  const { type } = optionNamed(name)
  return value !== null && ![type.parse(normalize({ value, origin: name }, type).given.value)].flat().some(isInvalid)
}

/** The loader's checks of keys and values. Its later checks, of files and combinations, only refuse more. */
function isReadable(file: unknown): boolean {
  const { given, clusters, problems } = parseConfigFile(file, 'file')
  const entries = [...(clusters?.values() ?? [])]
  // An empty entry lacks its bootstrap server.
  if (entries.some(({ size }) => size === 0)) return false
  const options = [given, ...entries].flatMap((layer) => [...layer])
  return problems.length === 0 && options.every(([name, { value }]) => isValue(name, value))
}

const load = (file: unknown) =>
  loadConfig(
    ['--config.file=/file'],
    {},
    () => Buffer.from(JSON.stringify(file)),
    () => false,
  )

function nested(entries: readonly (readonly [string, unknown])[]): object {
  const file: Record<string, unknown> = {}
  for (const [name, value] of entries) {
    const keys = name.split('.')
    const parent = keys.slice(0, -1).reduce((above, key) => (above[key] ??= {}) as typeof file, file)
    parent[keys.at(-1) ?? ''] = structuredClone(value)
  }
  return file
}

const words =
  'true false yes no on off 0 1 9308 1_000 30s 1.5h 1h30m 500ms 2d 1w never critical a:1,b:2 a=b /path UTC user:a http://a KafkaBrokerDown=5m'
const respelled = (word: string) => [word, word.toUpperCase(), ` ${word}\n`, `\u00a0${word}\ufeff`]
const scalars = [null, true, false, 0, 1, 2, -1, 1.5, 9308, 1e6, '', ...words.split(' ').flatMap(respelled)]
const values = [[], {}, '[{group: a}]', ...scalars.flatMap((value) => [value, [value], { KafkaBrokerDown: value }])]

function candidatesFor(name: OptionName): readonly unknown[] {
  const { shape } = optionNamed(name).type
  if (shape === 'limits')
    return [...values, ...Object.keys(limitShapes).flatMap((key) => values.map((value) => [{ [key]: value }]))]
  return typeof shape === 'string' ? values : [...values, ...[...shape.words, ...shape.aliases].flatMap(respelled)]
}

const accepted = fileOptions.map((name) =>
  candidatesFor(name).flatMap((value) => (isValue(name, value) ? [[name, value] as const] : [])),
)

it('accept each option in every spelling that its parser takes', () => {
  expect(fileOptions.filter((_, index) => accepted[index]?.length === 0)).toEqual([])
  expect(refusedAmong(accepted.flat().map((entry) => nested([entry])))).toEqual([])
})

it('accept random files that load, and what --config.check prints for them', async () => {
  const anyName = fc.constantFrom(...fileOptions)
  const entry = fc.oneof(
    { weight: 8, arbitrary: fc.constantFrom(...accepted).chain((entries) => fc.constantFrom(...entries)) },
    { weight: 1, arbitrary: fc.tuple(anyName, fc.jsonValue({ maxDepth: 2 })) },
    {
      weight: 1,
      arbitrary: fc.tuple(
        anyName.map((name) => name.replace(/\.[^.]+$/, '')),
        fc.constantFrom(null, {}),
      ),
    },
  )
  const entries = fc.array(entry, { maxLength: 4 })
  const cluster = entries.map((own) => nested([...own, ['kafka.server', 'broker:9092']]))
  const clusters = fc.dictionary(fc.constantFrom('a', 'EU.prod_1', '7', 'tls'), cluster, { minKeys: 1, maxKeys: 2 })
  const more = fc.record({ clusters, 'x-anchors': fc.jsonValue({ maxDepth: 1 }) }, { requiredKeys: [] })
  let loadedFiles = 0
  const property = fc.property(entries, more, (top, rest) => {
    const file = { ...nested(top), ...rest }
    const loaded = load(file)
    if (!loaded.ok) return
    loadedFiles++
    expect(refusedAmong([file, ...mappingsIn([loaded.file])])).toEqual([])
  })
  await fc.assert(property, runs(100))
  expect(loadedFiles).toBeGreaterThan(20)
})

function mappingsIn(texts: readonly string[]): readonly object[] {
  return texts.map(parseYaml).flatMap((yaml) => (!isInvalid(yaml) && isMapping(yaml.value) ? [yaml.value] : []))
}

function quotedIn(patterns: readonly string[], quote: RegExp): readonly string[] {
  const texts = globSync(patterns).flatMap((path) =>
    [...readFileSync(path, 'utf8').matchAll(quote)].map((match) => match[2] ?? ''),
  )
  return [...new Set(texts)].filter((text) => /^\s*[{#]|^\s*[a-z-]+:[\s\\]/.test(text))
}

it('accept the examples in the manual, also those in the values of the chart', () => {
  const mappings = mappingsIn(quotedIn(['*.md', 'docs/**/*.md'], /(```|`)(?:\w*\n)?([^]+?)\1/g))
  const examples = mappings.flatMap((file) => ('config' in file ? [file, file.config] : [file])).filter(isReadable)
  expect(examples.length).toBeGreaterThan(3)
  expect(refusedAmong(examples)).toEqual([])
})

it('accept the files that the tests have as text', () => {
  const texts = quotedIn(['test/**/*.ts'], /(['`])(\s*[a-z-]+:[^]*?)\1/g).map((text) => text.replaceAll('\\n', '\n'))
  const examples = mappingsIn(texts).filter(isReadable)
  expect(examples.length).toBeGreaterThan(30)
  expect(refusedAmong(examples)).toEqual([])
})

it.each([
  { tls: { enabeld: true } },
  { tls: { enabled: 'ture' } },
  { 'tls.enabled': true },
  { kafak: {} },
  { sasl: { username: 123 } },
  { log: { level: 'loud' } },
  { canary: { interval: 5 } },
  { config: { file: '/other' } },
  { group: { limits: [{ maxlag: '5m' }] } },
  { clusters: { a: { kafka: { server: 'a:1' }, tls: { enabeld: true } } } },
])('refuse %j, as the loader does', (file) => {
  expect([load(file).ok, ...verdictsOn(file)]).toEqual([false, false, false])
})
