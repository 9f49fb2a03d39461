/** An overload also delays TLS handshakes and logins, so a new connection takes several slow round trips. */
import { describe, expect, it } from 'vitest'
import { plainServer, requireSasl, scramServer } from '../../../testbed/fake-kafka/sasl.ts'
import { issue } from '../../support/certificates.ts'
import { modes, slowCluster } from './slow-cluster.ts'

const all = [1, 2, 3]
const certificate = issue('broker')
const flags = [
  '--tls.enabled',
  '--tls.insecure-skip-tls-verify',
  '--sasl.enabled',
  '--sasl.username=exporter',
  '--sasl.password=secret',
]

const logins = {
  plain: { name: 'PLAIN', server: () => plainServer('exporter', 'secret') },
  'scram-sha256': {
    name: 'SCRAM-SHA-256',
    server: () => scramServer({ hash: 'sha256', username: 'exporter', password: 'secret' }),
  },
}

async function securedCluster(mode: keyof typeof modes, mechanism: keyof typeof logins = 'plain') {
  let handshakeMs = 0
  const cluster = await slowCluster(mode, [...flags, `--sasl.mechanism=${mechanism}`], {
    // A client sends a server name only for a host name, and the callback for that name can delay the handshake.
    host: (id) => `broker${id}.test`,
    versions: { ...modes[mode].versions, SaslHandshake: [0, 1], SaslAuthenticate: [0, 1] },
    tls: {
      cert: certificate.cert,
      key: certificate.key,
      SNICallback: (_, done) => {
        const goOn = (): void => {
          cluster.mock.activity++
          done(null)
        }
        if (handshakeMs === 0) goOn()
        else if (handshakeMs !== Infinity) setTimeout(goOn, handshakeMs)
      },
    },
  })
  for (const id of all) requireSasl(cluster.mock.broker(id), logins[mechanism].name, logins[mechanism].server)
  return {
    ...cluster,
    delayAll: (ms: number): void => {
      handshakeMs = ms
      cluster.delay(all, () => ms)
    },
  }
}

describe.each(['kraft', 'zookeeper'] as const)('with %s', (mode) => {
  it('a sudden overload claims no loss of redundancy, and costs the groups no connection', async () => {
    const cluster = await securedCluster(mode)
    cluster.start()
    const before = await cluster.after(30)
    const accepted = all.map((id) => cluster.mock.broker(id).accepted)
    const isOnOldConnection: boolean[] = []
    cluster.delayAll(7_000)
    for (const [i, id] of all.entries()) {
      cluster.delay([id], ({ api, connection }) => {
        if (api === 'ListGroups') isOnOldConnection.push(connection <= (accepted[i] ?? 0))
        return 7_000
      })
    }
    const summaries: string[] = []
    for (let seconds = 0; seconds < 96; seconds += 3) {
      await cluster.pass(3)
      summaries.push(cluster.view.status().summary)
    }
    expect(summaries.filter((summary) => summary.includes('No redundancy left'))).toEqual([])
    expect(summaries).toContainEqual(expect.stringMatching(/respond slowly .* Redundancy is not known: /))
    expect(new Set(isOnOldConnection)).toEqual(new Set([true]))
    expect((await cluster.after(0)).commits[0]).toBeGreaterThan(before.commits[0] ?? Infinity)
  })
})

describe('check', () => {
  it.each([3, 7, 12])('says first that Kafka is slow if each response takes %d s', async (seconds) => {
    const cluster = await securedCluster('kraft')
    cluster.delayAll(seconds * 1_000)
    const { level, summary, advice } = await cluster.check()
    expect(level).toBe('unknown')
    expect(summary).toMatch(/^(Kafka|Brokers? [^.]+) responds? slowly \((up to )?[\d.]+ s for /)
    expect(advice).toContain('--timeout')
  })

  it('does not give up before its --timeout if slow logins delay the report of the quorum', async () => {
    const cluster = await securedCluster('kraft', 'scram-sha256')
    cluster.delayAll(3_000)
    const { exitCode, summary } = await cluster.check('--timeout=2m')
    expect(exitCode).toBe(1)
    expect(summary).toMatch(/^Serving, but brokers 1, 2 and 3 respond slowly/)
  })

  it('reports brokers that never respond, and asks for no option that is set', async () => {
    const cluster = await securedCluster('kraft')
    cluster.delayAll(Infinity)
    const startedAt = performance.now()
    const { level, advice } = await cluster.check()
    expect(performance.now() - startedAt).toBeLessThan(33_000)
    expect({ level, advice }).toEqual({
      level: 'critical',
      advice: expect.stringMatching(/overloaded.*--timeout=5m/) as string,
    })
    expect(advice).not.toMatch(/tls|sasl/i)
  })
})
