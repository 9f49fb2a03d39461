import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { rootCertificates } from 'node:tls'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { loadConfig } from '../../../src/config/load.ts'

const root = resolve(import.meta.dirname, '../../..')
const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const { version } = JSON.parse(read('package.json')) as { readonly version: string }

interface Service {
  readonly image: string
  readonly environment?: Readonly<Record<string, string>>
  readonly volumes?: readonly string[]
}

/** The exporter's configuration errors for these variables; '' if there are none. */
function problems(env: Readonly<Record<string, string>>): string {
  const loaded = loadConfig(
    [],
    env,
    () => Buffer.from(rootCertificates[0] ?? ''),
    (path) => !/\.\w+$/.test(path),
  )
  return loaded.ok ? '' : loaded.message
}

describe('the chart', () => {
  it('installs the image of this version', () => {
    const chart = parse(read('deploy/helm/kafka-ha-exporter/Chart.yaml')) as Readonly<Record<string, string>>
    expect(chart).toMatchObject({ version, appVersion: version })
  })
})

describe('the Dockerfile', () => {
  it("gives no file of an image the mode that it has in the checkout, which depends on the clone's umask", () => {
    const [, images = ''] = read('Dockerfile').split(/ AS runtime$/m)
    const copies = images.split('\n').filter((line) => line.startsWith('COPY '))
    expect(copies).not.toEqual([])
    expect(copies.filter((line) => !/--from=|--chmod=/.test(line))).toEqual([])
  })
})

describe('compose.yaml', () => {
  const { services } = parse(read('deploy/compose/compose.yaml'), { merge: true }) as {
    readonly services: Readonly<Record<string, Service>>
  }

  it('has a version for every image that is not built here', () => {
    const loose = Object.values(services).filter(({ image }) => !/:v?\d+\.\d+\.\d+$/.test(image))
    expect([...new Set(loose.map(({ image }) => image))]).toEqual(['kafka-ha-exporter'])
  })

  it('mounts only files that exist', () => {
    const mounted = Object.values(services).flatMap(({ volumes = [] }) =>
      volumes.map((volume) => (/^\$\{\w+:-(.*?)\}/.exec(volume)?.[1] ?? volume).split(':')[0] ?? ''),
    )
    const files = mounted.filter((path) => path.startsWith('.'))
    expect(files.length).toBeGreaterThan(3)
    expect(files.filter((path) => !existsSync(join(root, 'deploy/compose', path)))).toEqual([])
  })

  it('passes only valid settings to the exporter', () => {
    const env = Object.entries(services['exporter']?.environment ?? {})
    const defaults = env.map(([name, value]) => [name, /^\$\{\w+:?-(.*)\}$/.exec(value)?.[1] ?? value])
    expect(env.length).toBeGreaterThan(1)
    expect(problems(Object.fromEntries(defaults) as Record<string, string>)).toBe('')
  })
})

describe('the environment file of the systemd unit', () => {
  it('has only valid settings, including those that are commented out', () => {
    const settings = read('deploy/systemd/kafka-ha-exporter.env')
      .split('\n')
      .flatMap((line) => /^#?([A-Z_]+)=(.*)$/.exec(line)?.slice(1) ?? [])
    const env: Record<string, string> = { SASL_USER_PASSWORD: 'secret' }
    for (let i = 0; i < settings.length; i += 2) env[settings[i] ?? ''] ||= settings[i + 1] ?? ''
    expect(Object.keys(env).length).toBeGreaterThan(8)
    expect(problems(env)).toBe('')
  })
})
