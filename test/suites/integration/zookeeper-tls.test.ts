import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { ALL_WORDS } from '../../../testbed/servers/config-files.ts'
import { startEnsemble, type Ensemble } from '../../../testbed/servers/ensemble.ts'
import { eventually, startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { makeTlsMaterial, type TlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { DEADLINE_MS } from './deadline.ts'

const observer = 4
const allOf = [1, 2, 3, observer]

/** Three voters and an observer that require mutual TLS. */
describe('a real ensemble behind TLS', () => {
  let tls: TlsMaterial
  let ensemble: Ensemble
  let flags: readonly string[]
  const exporters: ExporterProcess[] = []

  beforeAll(async () => {
    tls = makeTlsMaterial()
    const { cert, key } = tls.issue('zookeeper')
    const keyStore = join(tls.directory, 'zookeeper-keystore.pem')
    writeFileSync(keyStore, readFileSync(key, 'utf8') + readFileSync(cert, 'utf8'))
    ensemble = await startEnsemble({
      kafka: '3.9.1',
      servers: allOf.length,
      configOf: ({ id, kafkaPort }, nodes) => ({
        ...ALL_WORDS,
        ...Object.fromEntries(
          nodes
            .filter((node) => node.id === observer)
            .map((node) => [`server.${node.id}`, `${node.host}:${node.peerPort}:${node.electionPort}:observer`]),
        ),
        ...(id === observer ? { peerType: 'observer' } : {}),
        secureClientPort: `${kafkaPort}`,
        secureClientPortAddress: '127.0.0.1',
        serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
        'ssl.keyStore.location': keyStore,
        'ssl.trustStore.location': tls.ca,
      }),
    })
    const client = tls.issue('exporter')
    flags = [
      '--kafka.server=127.0.0.1:1',
      ...ensemble.nodes.map(({ host, kafkaPort }) => `--zookeeper.server=${host}:${kafkaPort}`),
      '--zookeeper.tls.enabled',
      `--zookeeper.tls.cert-file=${client.cert}`,
      `--zookeeper.tls.key-file=${client.key}`,
    ]
  })
  afterAll(async () => {
    await Promise.all(exporters.map((exporter) => exporter.stop()))
    await ensemble.destroy()
    tls.remove()
  })

  async function started(...more: readonly string[]): Promise<ExporterProcess> {
    const exporter = await startExporter([...flags, ...more])
    exporters.push(exporter)
    return exporter
  }

  it('with a wrong CA certificate gives one clear error for each server', async () => {
    const exporter = await started(`--zookeeper.tls.ca-file=${tls.otherCa}`)
    const quorum = await shown(exporter, ({ states, hung, failures }) => {
      return states.size === allOf.length && hung === 0 && ofTls(failures).length === allOf.length
    })
    expect(ofTls(quorum.failures)).toEqual(allOf.map((id) => `${addressOf(id)} tls`).sort())
    expect(new Set(quorum.states.values())).toEqual(new Set(['unreachable']))
    // A TLS failure says nothing about the servers, so the quorum is unknown.
    expect(quorum).toMatchObject({ serving: undefined, available: undefined })
    const lines = await eventually(() => {
      const all = exporter
        .log()
        .split('\n')
        .filter((line) => /ZooKeeper server does not answer.* reason=tls/.test(line))
      return all.length >= allOf.length ? all : undefined
    })
    expect(lines).toHaveLength(allOf.length)
    for (const line of lines) expect(line).toMatch(/detail=.*certificate/)
  })

  it('is read with four-letter words and a session, and its observer does not count as a voter', async () => {
    const exporter = await started(`--zookeeper.tls.ca-file=${tls.ca}`)
    const quorum = await shown(exporter, (sample) => {
      return sample.serving === 3 && sample.states.size === 4 && sample.hung === 0 && sample.sessions > 0
    })
    expect([...quorum.states.values()].sort()).toEqual(['follower', 'follower', 'leader', 'observer'])
    expect(quorum).toMatchObject({ configured: 3, available: 1, margin: 1 })
    expect(ofTls(quorum.failures)).toEqual([])

    const voter = [1, 2, 3].find((id) => quorum.states.get(addressOf(id)) === 'follower')
    await ensemble.processes.get(voter ?? 0)?.kill()
    const without = await shown(exporter, ({ serving }) => serving === 2)
    expect(without).toMatchObject({ configured: 3, available: 1, margin: 0 })
    expect(without.states.get(addressOf(voter ?? 0))).toBe('unreachable')
    expect(without.states.get(addressOf(observer))).toBe('observer')

    const other = [1, 2, 3].find((id) => id !== voter)
    await ensemble.processes.get(other ?? 0)?.kill()
    // One voter and the observer are left: two servers of four, and no quorum.
    const lost = await shown(exporter, ({ available, serving, states }) => {
      return available === 0 && serving === 0 && states.get(addressOf(observer)) === 'not_serving'
    })
    expect(lost).toMatchObject({ configured: 3, margin: -1 })
  })

  function addressOf(id: number): string {
    const node = ensemble.nodes.find((each) => each.id === id)
    return `${node?.host}:${node?.kafkaPort}`
  }
})

interface QuorumSample {
  readonly configured: number | undefined
  readonly serving: number | undefined
  readonly margin: number | undefined
  readonly available: number | undefined
  readonly states: ReadonlyMap<string, string>
  /** The number of servers in state `hung`. A JVM's first TLS handshakes are slow. */
  readonly hung: number
  /** The number of sessions on all servers. */
  readonly sessions: number
  /** `host:port reason` for each error of the sources that query ZooKeeper. */
  readonly failures: ReadonlySet<string>
}

/** Returns the first exposition that meets the condition. */
async function shown(exporter: ExporterProcess, holds: (sample: QuorumSample) => boolean): Promise<QuorumSample> {
  let last: QuorumSample | undefined
  const found = eventually(async () => {
    last = read(await exporter.metrics())
    return holds(last) ? last : undefined
  }, DEADLINE_MS)
  return found.catch((error: unknown) => {
    throw new Error(
      `${String(error)}; last: ${JSON.stringify({ ...last, states: [...(last?.states ?? [])], failures: [...(last?.failures ?? [])] })}`,
    )
  })
}

function read(text: string): QuorumSample {
  const series = [...parseExposition(text).series.values()]
  const quorum = (name: string): number | undefined =>
    series.find((sample) => sample.name === `kafka_ha_quorum_${name}` && sample.labels['kind'] === 'zookeeper')?.value
  const states = series.filter(({ name, value }) => name === 'kafka_ha_zookeeper_server_state' && value === 1)
  const failures = series.filter(
    ({ name, labels, value }) => name === 'kafka_ha_source_errors_total' && value > 0 && isOfEnsemble(labels),
  )
  return {
    configured: quorum('configured_voters'),
    serving: quorum('serving_voters'),
    margin: quorum('failure_margin'),
    available: quorum('available'),
    hung: states.filter(({ labels }) => labels['state'] === 'hung').length,
    states: new Map(states.map(({ labels }) => [labels['server'] ?? '', labels['state'] ?? ''])),
    sessions: series
      .filter(({ name }) => name === 'kafka_ha_zookeeper_sessions')
      .reduce((sum, { value }) => sum + value, 0),
    failures: new Set(failures.map(({ labels }) => `${labels['target']} ${labels['reason']}`)),
  }
}

function ofTls(failures: QuorumSample['failures']): readonly string[] {
  return [...failures].filter((failure) => failure.endsWith(' tls')).sort()
}

function isOfEnsemble({ source, target = '' }: Readonly<Record<string, string>>): boolean {
  return target !== '' && (source === 'zookeeper' || source === 'znodes' || source === 'sessions')
}
