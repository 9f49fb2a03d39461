/** Compares the parsers of `--command-config` with java.util.Properties and with Kafka's JAAS parser. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import * as fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'
import { parseJaas } from '../../../src/config/command-config/jaas.ts'
import { parseProperties } from '../../../src/config/command-config/java-properties.ts'
import { isInvalid } from '../../../src/config/values/invalid.ts'
import { getDistribution } from '../../../testbed/servers/distribution.ts'
import { javaCommand } from '../../../testbed/helpers/java.ts'
import { run } from '../../../testbed/helpers/run.ts'

const directory = mkdtempSync(join(tmpdir(), 'java-parsers-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))

const seeded = { seed: 35, numRuns: 5_000 }

function joined(pieces: readonly string[], maxLength: number): fc.Arbitrary<string> {
  return fc.array(fc.constantFrom(...pieces), { maxLength, size: 'max' }).map((some) => some.join(''))
}

/** The form in which Parse.java prints its result. */
function printed(entries: ReadonlyMap<string, string> | undefined): string {
  const encoded = [...(entries ?? [])].map((entry) =>
    entry.map((text) => Buffer.from(text).toString('base64')).join(':'),
  )
  return `= ${entries === undefined ? 'error' : encoded.sort().join(' ')}`
}

async function expectAsJava(kind: string, texts: readonly string[], ours: (text: string) => string): Promise<void> {
  const file = join(directory, kind)
  writeFileSync(file, texts.map((text) => `${Buffer.from(text, 'latin1').toString('base64')}\n`).join(''))
  const { libs } = await getDistribution('3.9.1')
  const source = fileURLToPath(new URL('../../fixtures/java/Parse.java', import.meta.url))
  const { stdout, stderr } = await run(javaCommand(), ['-cp', join(libs, '*'), source, kind, file], {
    deadlineMs: 120_000,
  })
  const java = stdout.split('\n').filter((line) => line.startsWith('= '))
  expect(java.length, stderr).toBe(texts.length)
  expect(java.filter((line) => line !== '= error').length).toBeGreaterThan(texts.length / 3)
  const results = texts.map((text, at) => ({ text, ours: ours(text), java: java[at] }))
  expect(results.filter((result) => result.ours !== result.java).slice(0, 5)).toEqual([])
}

it('reads random properties files as Java does', async () => {
  const pieces = [...'abtnu0ä=:#! \t\f\\\\\n\n\r'.split(''), '\r\n', '\\\n', '\\u00e4', '\\u20AC']
  // Java makes a property without a name of a lone backslash at the very end of a file. No setting depends on that.
  const texts = (await fc.sample(joined(pieces, 30), seeded)).map((text) => `${text}\n\n`)
  await expectAsJava('properties', texts, (text) => {
    const parsed = parseProperties(text)
    return printed(isInvalid(parsed) ? undefined : new Map(parsed.map(({ key, value }) => [key, value])))
  })
})

it('reads random JAAS lines as Kafka does', async () => {
  const quote = fc.constantFrom('"', "'")
  const password = joined([...'abnt017 ;=/*$ä"\'\\\\'.split(''), '\\"', "\\'"], 8)
  const blank = fc.constantFrom(' ', '\t', '\n', ' /* a */ ', ' // a\n')
  const texts = (await fc.sample(fc.tuple(quote, password, blank), seeded)).map(
    ([q, value, b]) => `a.B required${b}user = u-1_$.x${b}password=${q}${value}${q}${b};`,
  )
  await expectAsJava('jaas', texts, (text) => {
    const parsed = parseJaas(text)
    return printed(isInvalid(parsed) ? undefined : parsed.options)
  })
})
