import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { takeLock } from '../../../testbed/servers/distribution-fetch.ts'
import { defaultVersion, getDistribution, loggingOf, versionOf } from '../../../testbed/servers/distribution.ts'
import { parseJavaVersion } from '../../../testbed/helpers/java.ts'

let root: string

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'distribution-test-'))
  vi.stubEnv('KAFKA_HOME', '')
  vi.stubEnv('XDG_CACHE_HOME', join(root, 'cache'))
  // A fake `java` that only prints its version, and no Maven on the PATH.
  vi.stubEnv('JAVA_HOME', root)
  vi.stubEnv('PATH', join(root, 'bin'))
  java('17.0.15')
})

afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
  rmSync(root, { recursive: true })
})

function program(name: string, script: string): void {
  mkdirSync(join(root, 'bin'), { recursive: true })
  writeFileSync(join(root, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
}

function java(version: string): void {
  program('java', `echo 'openjdk version "${version}"' >&2`)
}

/** Installs a fake `mvn` that writes a jar into the output directory and exits with `code`. */
function maven(code: number): void {
  const output = 'for a; do case $a in -DoutputDirectory=*) d=${a#*=};; esac; done; [ -z "$d" ] && exit 0'
  program('mvn', `${output}\n/bin/mkdir -p "$d"; : > "$d/kafka_2.13-3.9.1.jar"\necho no network; exit ${code}`)
}

function jarsIn(directory: string, version: string): string {
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, `kafka_2.13-${version}.jar`), '')
  return directory
}

describe('getDistribution', () => {
  test('uses KAFKA_HOME if it has the requested version', async () => {
    const libs = jarsIn(join(root, 'home', 'libs'), '3.9.1')
    vi.stubEnv('KAFKA_HOME', join(root, 'home'))
    expect(await getDistribution('3.9.1')).toEqual({ version: '3.9.1', libs })
    expect(defaultVersion()).toBe('3.9.1')
    expect(defaultVersion('kraft')).toBe('3.9.1')
  })

  test('ignores KAFKA_HOME for KRaft if its version has no KRaft', () => {
    jarsIn(join(root, 'home', 'libs'), '2.6.0')
    vi.stubEnv('KAFKA_HOME', join(root, 'home'))
    expect(defaultVersion('kraft')).toBe('4.4.0')
    expect(defaultVersion()).toBe('2.6.0')
  })

  test('ignores another version in KAFKA_HOME', async () => {
    jarsIn(join(root, 'home', 'libs'), '3.9.1')
    vi.stubEnv('KAFKA_HOME', join(root, 'home'))
    const libs = jarsIn(join(root, 'cache', 'kafka-ha-exporter', '2.6.0'), '2.6.0')
    expect(await getDistribution('2.6.0')).toEqual({ version: '2.6.0', libs })
  })

  test('rejects an invalid KAFKA_HOME instead of downloading', async () => {
    vi.stubEnv('KAFKA_HOME', root)
    await expect(getDistribution('2.6.0')).rejects.toThrow(/KAFKA_HOME=.* is not a Kafka distribution/)
  })

  test('names an old Java and a missing Maven in one line', async () => {
    java('1.8.0_412')
    await expect(getDistribution('3.9.1')).rejects.toThrow(
      /^To run Kafka 3\.9\.1, install Java 11 or newer \(found 8 in JAVA_HOME\) and Maven\..* default-jdk-headless maven$/,
    )
  })

  test('reports missing Java', async () => {
    vi.stubEnv('JAVA_HOME', join(root, 'nothing'))
    await expect(getDistribution('3.9.1')).rejects.toThrow('Java 11 or newer (found none in JAVA_HOME)')
  })

  test('reports missing Maven', async () => {
    await expect(getDistribution('3.9.1')).rejects.toThrow('install Maven, or set KAFKA_HOME')
  })

  test('downloads with Maven into the cache, once', async () => {
    vi.spyOn(console, 'error').mockImplementation(() => undefined)
    maven(0)
    const libs = join(root, 'cache', 'kafka-ha-exporter', '3.9.1')
    expect(await getDistribution('3.9.1')).toEqual({ version: '3.9.1', libs })
    maven(1)
    expect(await getDistribution('3.9.1')).toEqual({ version: '3.9.1', libs })
    expect(readdirSync(join(root, 'cache', 'kafka-ha-exporter'))).toEqual(['3.9.1'])
  })

  test("cleans up after a failed download, and reports Maven's output", async () => {
    vi.spyOn(console, 'error').mockImplementation(() => undefined)
    maven(1)
    await expect(getDistribution('3.9.1')).rejects.toThrow('no network')
    expect(readdirSync(join(root, 'cache', 'kafka-ha-exporter'))).toEqual([])
  })

  test('rejects a cache directory without the broker jar', async () => {
    jarsIn(join(root, 'cache', 'kafka-ha-exporter', '3.9.1'), '2.6.0')
    await expect(getDistribution('3.9.1')).rejects.toThrow(/3\.9\.1 holds no kafka_2\.x-3\.9\.1\.jar: remove it/)
  })

  test.each(['5.0.0', '3.9', 'latest', '../3.9.1'])('rejects the version %s', async (version) => {
    await expect(getDistribution(version)).rejects.toThrow(/versions 2\.x\.y to 4\.x\.y/)
  })
})

test('versionOf reads the name of the broker’s jar', () => {
  expect(versionOf(['kafka-clients-2.6.0.jar', 'kafka_2.12-2.6.0-sources.jar', 'kafka_2.12-2.6.0.jar'])).toBe('2.6.0')
  expect(versionOf(['kafka-clients-2.6.0.jar'])).toBeUndefined()
})

test('a lock is taken once, and again when its owner is dead', () => {
  const lock = join(root, 'lock')
  expect(takeLock(lock)).toBe(true)
  expect(takeLock(lock)).toBe(false)
  writeFileSync(lock, '999999999')
  expect(takeLock(lock)).toBe(false)
  expect(takeLock(lock)).toBe(true)
})

test.each([
  ['openjdk version "17.0.15" 2025-04-15', 17],
  ['java version "1.8.0_412"', 8],
  ['openjdk version "21" 2023-09-19', 21],
  ['nonsense', undefined],
])('%s', (text, version) => {
  expect(parseJavaVersion(text)).toBe(version)
})

describe('log4j files', () => {
  const logsBySize = { size: '64KB', keep: 500 } as const
  const fileOf = ([option = '']: readonly string[]): string => option.replace(/^.*=file:/, '')

  test.each([
    ['2.6.0', 'kafka', 'kafka-by-size.properties'],
    ['3.9.1', 'zookeeper', 'zookeeper-by-size.properties'],
    ['4.1.1', 'kafka', 'kafka4-by-size.properties'],
  ] as const)('%s: logs of %s by size come from a file that has every option it is given', (version, role, name) => {
    const options = loggingOf({ version, libs: '/libs' }, role, logsBySize)
    expect(fileOf(options)).toMatch(new RegExp(`/${name}$`))
    expect(options.slice(1)).toEqual([
      '-Dtestbed.logs.size=64KB',
      '-Dtestbed.logs.keep=500',
      '-Dtestbed.logs.level=INFO',
    ])
    const used = [...readFileSync(fileOf(options), 'utf8').matchAll(/\$\{(?:sys:)?(testbed\.[\w.]+)\}/g)].map(
      ([, key]) => key,
    )
    expect(new Set(used)).toEqual(
      new Set(['testbed.logs', 'testbed.logs.size', 'testbed.logs.keep', 'testbed.logs.level']),
    )
  })

  test('rotate hourly by default', () => {
    const options = loggingOf({ version: '3.9.1', libs: '/libs' }, 'kafka')
    expect(options).toHaveLength(1)
    expect(fileOf(options)).toMatch(/\/kafka\.properties$/)
  })
})
