/**
 * Clusters of one file stay apart: in their secrets, in their files and in what a reload renews. The precedence of flags,
 * environment, defaults and entries has its property in fleet.slow.test.ts.
 */
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { stringify } from 'yaml'
import { isSame, isSameExceptCredentials } from '../../../src/config/comparison.ts'
import type { Config } from '../../../src/config/config.ts'
import { GoPattern } from '../../../src/config/values/go-regex.ts'
import { loadConfig, type Loaded } from '../../../src/config/load.ts'
import { checkOutput } from '../../../src/config/redacted.ts'
import { Secret } from '../../../src/config/values/secret.ts'
import { clusterPath } from '../../../src/model/settings/fleet.ts'
import { runs } from '../../support/property-runs.ts'

/** By option. `OWNER` in a value stands for the cluster that sets it, or for `top`. */
type Options = Readonly<Record<string, string>>
type Entries = readonly (readonly [name: string, options: Options])[]

const secretOf = (owner: string): string => `geheim-${owner}-`

function sectionsOf(options: Options, owner: string): Record<string, Record<string, string>> {
  const sections: Record<string, Record<string, string>> = {}
  for (const [name, value] of Object.entries(options)) {
    const [section = '', key = ''] = name.split('.')
    sections[section] = { ...sections[section], [key]: value.replace('OWNER', owner) }
  }
  return sections
}

/** A file below /secrets holds the secret of its owner. */
function loadText(file: string): Loaded {
  const read = (path: string) => Buffer.from(path === 'c.yml' ? file : secretOf(path.replace('/secrets/', '')))
  return loadConfig(['--config.file=c.yml'], {}, read, () => false)
}

function load(top: Options, entries: Entries): Loaded {
  const clusters = entries.map(
    ([name, options]) => [name, sectionsOf({ 'kafka.server': 'OWNER:9092', ...options }, name)] as const,
  )
  return loadText(stringify({ ...sectionsOf(top, 'top'), clusters: new Map(clusters) }))
}

/** Skips the case if the file is refused. */
function clustersOf(loaded: Loaded): ReadonlyMap<string, Config> {
  fc.pre(loaded.ok)
  return loaded.clusters ?? new Map()
}

/** Plain data, with the secrets revealed. */
function revealed(value: unknown): unknown {
  if (value instanceof Secret) return value.reveal()
  if (value instanceof GoPattern) return value.text
  if (value instanceof RegExp) return String(value)
  if (value instanceof Map) return revealed(Object.fromEntries(value))
  if (Array.isArray(value) || value instanceof Set) return [...(value as Iterable<unknown>)].map(revealed)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, revealed(item)]))
}

const passwords: readonly Options[] = [
  { 'sasl.password': secretOf('OWNER') },
  { 'sasl.password-file': '/secrets/OWNER' },
]

/** Each list has alternatives, of which a layer takes one or none. */
const choices: readonly (readonly Options[])[] = [
  passwords,
  [{ 'sasl.username': 'u' }, { 'sasl.username': 'v' }],
  [{ 'sasl.mechanism': 'plain' }, { 'sasl.mechanism': 'scram-sha-256' }],
  [{ 'tls.enabled': 'true' }, { 'tls.enabled': 'false' }],
  [{ 'alert.webhook': `http://127.0.0.1/${secretOf('OWNER')}` }, { 'alert.webhook': '' }],
  [{ 'alert.peer': `http://u:${secretOf('OWNER')}@127.0.0.1:1` }],
  [{ 'kafka.labels': 'team=OWNER' }, { 'kafka.labels': 'zone=z' }],
  [{ 'topic.exclude': '^a' }, { 'topic.exclude': '^b' }],
  [{ 'canary.topic': 'c' }, { 'canary.topic': '' }],
  [{ 'source.groups': 'false' }],
]
const merged = (parts: readonly Options[]): Options => Object.fromEntries(parts.flatMap((part) => Object.entries(part)))
const options = fc.tuple(...choices.map((alternatives) => fc.constantFrom({}, {}, ...alternatives))).map(merged)
const tops = fc
  .tuple(fc.constantFrom(...passwords), options)
  .map(([password, set]) => merged([{ 'sasl.enabled': 'true' }, hasPassword(set) ? {} : password, set]))
  .map((set): Options => ({ ...set, 'sasl.username': 'u', 'state.directory': '/state' }))
const entries = fc
  .array(options, { minLength: 2, maxLength: 4 })
  .map((all): Entries => all.map((set, i) => [`c${i}`, set]))

function hasPassword(set: Options): boolean {
  return 'sasl.password' in set || 'sasl.password-file' in set
}

describe('the secrets of a fleet', () => {
  it('stay with their cluster, and the default password with its user', async () => {
    const property = fc.property(tops, entries, (top, all) => {
      const loaded = load(top, all)
      const wouldLeak = all.some(([, set]) => set['sasl.username'] === 'v' && !hasPassword(set))
      expect(loaded.ok).toBe(!wouldLeak)
      expect(loaded.ok ? [checkOutput(loaded), ...loaded.warnings].join() : loaded.message).not.toContain('geheim')
      if (!loaded.ok) return
      expect(JSON.stringify(revealed(loaded.config))).not.toContain('geheim')
      for (const [name, set] of all) {
        const config = revealed(loaded.clusters?.get(name))
        const owners = JSON.stringify(config).match(/geheim-\w+-/g) ?? []
        expect(owners.filter((secret) => ![secretOf(name), secretOf('top')].includes(secret))).toEqual([])
        expect(config).toMatchObject({ kafka: { sasl: { password: secretOf(hasPassword(set) ? name : 'top') } } })
      }
    })
    await fc.assert(property, runs(25))
  })
})

describe('a cluster', () => {
  it('is the same in any order of the entries, and without the other clusters', async () => {
    const orders = entries.chain((all) =>
      fc.tuple(fc.constant(all), fc.shuffledSubarray([...all], { minLength: all.length })),
    )
    const property = fc.property(tops, orders, (top, [all, shuffled]) => {
      const [loaded, reordered] = [load(top, all), load(top, shuffled)]
      expect(reordered.ok).toBe(loaded.ok)
      if (!loaded.ok) return
      expect(revealed(clustersOf(reordered))).toEqual(revealed(loaded.clusters))
      for (const [name, alone] of clustersOf(load(top, shuffled.slice(-1))))
        expect(revealed(alone)).toEqual(revealed(loaded.clusters?.get(name)))
    })
    await fc.assert(property, runs(12))
  })
})

describe('the comparison of a reload', () => {
  it('finds exactly the clusters that an edit has changed', async () => {
    const edits = fc.constantFrom(...choices.flat())
    const property = fc.property(tops, entries, edits, fc.boolean(), (top, all, edit, isOfTop) => {
      const edited = (set: Options): Options => {
        const kept = Object.entries(set).filter(([name]) => !(hasPassword(edit) && name.startsWith('sasl.password')))
        return { ...Object.fromEntries(kept), ...edit }
      }
      const before = clustersOf(load(top, all))
      const firstEdited: Entries = all.map(([name, set], i) => [name, i === 0 ? edited(set) : set])
      const after = clustersOf(isOfTop ? load(edited(top), all) : load(top, firstEdited))
      for (const [name, config] of before) {
        const hasChanged = !isDeepStrictEqual(revealed(config), revealed(after.get(name)))
        expect(isSame(config, after.get(name))).toBe(!hasChanged)
        if (!isOfTop && name !== 'c0') expect(hasChanged).toBe(false)
      }
    })
    await fc.assert(property, runs(25))
  })

  it('sees a new password, but keeps the connections for it', async () => {
    const password = fc.string({ unit: 'grapheme', minLength: 1 }).filter((text) => !text.includes('\0'))
    const kafkaWith = (text: string) => {
      const sasl = { enabled: true, username: 'u', password: text }
      return clustersOf(loadText(stringify({ clusters: { a: { kafka: { server: 'a' }, sasl } } }))).get('a')?.kafka
    }
    const property = fc.property(password, password, (first, second) => {
      const [before, after] = [kafkaWith(first), kafkaWith(second)]
      expect([isSame(before, after), isSameExceptCredentials(before, after)]).toEqual([first === second, true])
    })
    await fc.assert(property, runs(10))
  })
})

describe('the name of a cluster', () => {
  const pieces = ['a', 'A', '0', '1', '.', '..', '-', '_', 'e', '.json', '.positions', 'x'.repeat(31)]
  const unsafe = ['/', ' ', '%2e', '$', 'é', '\n', '"']
  const special = ['constructor', '__proto__', 'toString', 'null', 'true', '007', '1.10', '1e3', '0x1', 'clusters']
  const piece = fc.oneof({ weight: 12, arbitrary: fc.constantFrom(...pieces) }, fc.constantFrom(...unsafe))
  const name = fc.oneof(
    { weight: 3, arbitrary: fc.array(piece, { minLength: 1, maxLength: 3 }).map((parts) => parts.join('')) },
    fc.constantFrom(...special),
  )

  it('is refused, or is kept as written and gives the cluster its own URL and files', async () => {
    const property = fc.property(fc.uniqueArray(name, { minLength: 1, maxLength: 3 }), (names) => {
      const own = { 'kafka.server': 'k', 'logs.kafka': '/server.log' }
      const loaded = load(
        { 'state.directory': '/state' },
        names.map((each) => [each, own]),
      )
      const areValid = names.every((each) => /^[a-z\d][\w.-]*$/i.test(each) && each.length < 64)
      const areDistinct = new Set(names.map((each) => each.toLowerCase())).size === names.length
      if (!loaded.ok && loaded.message.includes('would overwrite')) return
      expect(loaded.ok).toBe(areValid && areDistinct)
      if (!loaded.ok) return
      const clusters = [...clustersOf(loaded)]
      expect(clusters.map(([key]) => key).sort()).toEqual(names.toSorted())
      for (const [key, { labels }] of clusters) {
        expect(labels['kafka_cluster']).toBe(key)
        expect(new URL(clusterPath(key), 'http://localhost').pathname).toBe(`/clusters/${key}`)
      }
      const files = clusters.flatMap(([, { stateFile, logs }]) => [stateFile, logs.positions])
      for (const file of files) expect(file).toMatch(/^\/state\/[^/]+$/)
      expect(new Set(files.map((file) => file?.toLowerCase())).size).toBe(files.length)
      expect(revealed(clustersOf(loadText(checkOutput(loaded))))).toEqual(revealed(loaded.clusters))
    })
    await fc.assert(property, runs(50))
  })
})
