/** The source with the engine behind it, on an injected clock and with simulated handshakes. */
import { afterEach, describe, expect, it, vi } from 'vitest'
import { briefAdviceOf } from '../../../src/answers/advice/full-advice.ts'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import { isFiring, nextAlerts, withInherited, type Alert } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { judgeStop } from '../../../src/answers/may-stop/may-stop.ts'
import { invalidIn, type Certificate, type Chain } from '../../../src/model/facts/certificates.ts'
import { failed, success, type FailureReason, type Result } from '../../../src/model/helpers/result.ts'
import { sources } from '../../../src/model/sources.ts'
import { riskReportOf } from '../../../src/answers/risks/report.ts'
import type { PresentedChain } from '../../../src/collect/net/certificate-chain.ts'
import { CertificatesSource } from '../../../src/collect/sources/certificates.ts'
import { findingsOf, headlineOf } from '../../../src/answers/status/findings.ts'
import { risksOf } from '../../../src/engine/tracking/risks/risks.ts'
import { certificatesOf } from '../../../src/engine/questions/servers/certificates.ts'
import { noServers } from '../../../src/engine/questions/what-if/processes.ts'
import { emptyView } from '../../../src/model/view.ts'
import { dayMs } from '../../support/certificates.ts'
import { after } from '../../support/polls.ts'
import { seen, viewOf } from '../../support/views.ts'
import { pollOf, TestCounters } from '../../support/counters.ts'
import { down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { startedAt } from '../../../testbed/scenes/state.ts'
import { onePartition, threeBrokers } from '../../support/three-brokers.ts'

function certificate(lifeDays: number, leftDays: number, name = 'kafka'): Certificate {
  const notAfter = startedAt.wall + leftDays * dayMs
  return { name, fingerprint: `${name} ${notAfter}`, notBefore: notAfter - lifeDays * dayMs, notAfter }
}

const fresh = certificate(365, 300)
const expired = certificate(365, -1)
const second = 1 / 86_400

class Watch {
  readonly store = threeBrokers('zookeeper')
  /** Host -> chain. `all` is for the other hosts. */
  chains: Readonly<Record<string, Chain>>
  failures: Readonly<Record<number, FailureReason>> = {}
  topology = onePartition
  handshakes = 0
  #alerts: readonly Alert[] = []
  readonly #source: CertificatesSource

  constructor(chains: Watch['chains'], verifies = true) {
    this.chains = chains
    this.#source = new CertificatesSource({
      connection: { tls: {} },
      zookeeperTls: {},
      bootstrapServers: [{ host: 'balancer', port: 9092 }],
      controllers: [{ host: 'c1', port: 9093 }],
      zookeeperServers: [{ host: 'zk1', port: 2281 }],
      clock: () => this.store.now,
      counters: new TestCounters(),
      pace: sources.certificates.pace,
      read: ({ host }) => {
        this.handshakes++
        const chain = this.chains[host] ?? this.chains['all'] ?? [fresh]
        const isRejected = verifies && invalidIn(chain, this.store.now.wall) !== undefined
        return Promise.resolve(success({ chain, isRejected }))
      },
    })
  }

  async run(seconds: number): Promise<this> {
    const { store } = this
    const probe = (id: number) => (this.failures[id] === undefined ? up() : down(this.failures[id]))
    for (let passed = 0; passed < seconds; passed += 4) {
      store.pass(4_000).receives('liveness', liveness({ 1: probe(1), 2: probe(2), 3: probe(3) }))
      if (store.state.judgement.reachable === true) store.receives('topology', this.topology)
      store.receives('certificates', await this.#source.observe(pollOf(store.state.view))).tick()
      this.#alerts = nextAlerts(this.#alerts, store.state, store.now)
      store.store.setFiringAlerts(this.#alerts.filter(isFiring))
    }
    return this
  }

  inherits(name: Alert['name']): this {
    this.#alerts = withInherited([], [{ name, labels: {}, startsAt: startedAt.wall - 1 }], this.store.now)
    return this
  }

  get firing(): readonly string[] {
    return this.#alerts.filter(isFiring).map(({ name }) => name)
  }

  get members(): readonly string[] {
    return certificatesOf(this.store.state).map(({ kind, member }) => `${kind} ${member}`)
  }

  get actions(): readonly string[] {
    return nextSteps(this.store.state).map(({ action, targets }) => `${action} ${targets.map(({ id }) => id).join()}`)
  }
}

describe('the warning and the risk', () => {
  it.each<[what: string, chain: Chain, isRaised: boolean]>([
    ["cert-manager or Let's Encrypt, about to renew", [certificate(90, 29)], false],
    ['cert-manager with renewBefore: 360h', [certificate(90, 14)], false],
    ["Let's Encrypt's six days", [certificate(6.7, 2)], false],
    ['SPIRE, at half of an hour', [certificate(1 / 24, 0.4 / 24), certificate(1, 0.15, 'CA')], false],
    ["Vault's agent, at 93 %", [certificate(30, 2.1)], false],
    ['Strimzi, a week into its renewal period', [certificate(365, 23)], false],
    ['a day, not renewed', [certificate(1, 0.04)], true],
    ['90 days, not renewed', [certificate(90, 8)], true],
    ['a year, not renewed', [certificate(365, 20)], true],
    ['a CA that ends after its short-lived certificate', [certificate(1, 0.9), certificate(3650, 20, 'CA')], true],
  ])('%s', async (_, all, isRaised) => {
    const watch = await new Watch({ all }).run(68)
    expect(watch.firing).toEqual(isRaised ? ['KafkaCertificateExpiresSoon'] : [])
    expect(risksOf(watch.store.state)?.some(({ risk }) => risk === 'certificate_expiring')).toBe(isRaised)
    expect(/renew/i.test(riskReportOf(watch.store.state).steps[0]?.text ?? '')).toBe(isRaised)
  })

  it('are the only result of an expired certificate if verification is off', async () => {
    expect((await new Watch({ all: [expired] }, false).run(68)).firing).toEqual(['KafkaCertificateExpiresSoon'])
  })
})

it('makes one handshake a minute, and lists a bootstrap server only with a certificate of its own', async () => {
  const watch = await new Watch({}).run(60)
  expect(watch.members).toEqual(['broker 1', 'broker 2', 'broker 3', 'controller c1:9093', 'zookeeper zk1:2281'])
  expect(watch.handshakes).toBe(6)
  watch.chains = { balancer: [certificate(90, 80)] }
  expect((await watch.run(4)).members).toContain('broker balancer:9092')
})

it('reports an expiry and the renewal although the probes never fail', async () => {
  const watch = await new Watch({ kafka2: [certificate(365, 70 * second)] }).run(68)
  expect(watch.actions).toEqual([])
  expect((await watch.run(4)).actions).toEqual(['renew_certificate 2'])
  expect((await watch.run(100)).firing).toEqual(['KafkaCertificateExpired', 'KafkaCertificateExpiresSoon'])
  watch.chains = {}
  expect((await watch.run(8)).actions).toEqual([])
  expect((await watch.run(80)).firing).toEqual([])
})

it('does not mistake a renewal in the last second for an expiry', async () => {
  const watch = await new Watch({ all: [certificate(365, 5 * second)] }).run(4)
  watch.chains = {}
  expect((await watch.run(4)).actions).toEqual([])
})

it.each([[[1]], [[1, 2, 3]]])('advises only the renewal when the probes of %j fail too', async (ids) => {
  const watch = new Watch(Object.fromEntries(ids.map((id) => [`kafka${id}`, [expired]])))
  watch.failures = Object.fromEntries(ids.map((id) => [id, 'tls']))
  expect((await watch.run(72)).actions).toEqual([`renew_certificate ${ids.join()}`])
  expect(findingsOf(watch.store.state)[0]?.kind).toBe('certificate_expired')
  expect(headlineOf(watch.store.state).level).toBe('critical')
})

it('keeps the alert for a stopped broker, puts the renewal before its start, and forgets a removed one', async () => {
  const watch = await new Watch({ kafka3: [expired] }).run(20)
  watch.failures = { 3: 'refused' }
  watch.topology = topology({ brokers: [1, 2], topics: { t: [{ leader: 1, replicas: [1, 2, 3], isr: [1, 2] }] } })
  expect((await watch.run(200)).actions).toEqual(['renew_certificate 3', 'start 3'])
  expect(watch.firing).toContain('KafkaCertificateExpired')
  watch.topology = topology({ brokers: [1, 2], topics: { t: [{ leader: 1, replicas: [1, 2] }] } })
  expect((await watch.run(100)).members).not.toContain('broker 3')
  expect(watch.firing).not.toContain('KafkaCertificateExpired')
})

it.each(['KafkaCertificateExpired', 'KafkaCertificateExpiresSoon'] as const)(
  'an inherited %s fires until the server that is down has presented its certificate',
  async (name) => {
    const watch = new Watch({}).inherits(name)
    watch.failures = { 3: 'refused' }
    expect((await watch.run(400)).firing).toContain(name)
    watch.failures = {}
    expect((await watch.run(100)).firing).not.toContain(name)
  },
)

it('calls an inherited page recovered only once every certificate has been read', async () => {
  const watch = new Watch({}).inherits('KafkaCertificateExpired')
  watch.failures = { 3: 'refused' }
  expect((await watch.run(20)).store.state.recoveredAlerts).toBeUndefined()
  watch.failures = {}
  expect((await watch.run(12)).store.state.recoveredAlerts).toMatchObject([{ name: 'KafkaCertificateExpired' }])
  expect((await watch.run(100)).store.state.recoveredAlerts).toBeUndefined()
})

it('does not call the cluster recovered while an expired certificate pages, so that its brokers can restart', async () => {
  const watch = await new Watch({ all: [expired] }).run(100)
  expect(watch.firing).toContain('KafkaCertificateExpired')
  for (const id of [1, 2, 3]) {
    const { against } = judgeStop(watch.store.state, { ...noServers, brokers: new Set([id]) })
    expect(against.map(({ cause }) => cause)).not.toContain('just_recovered')
    watch.chains = { ...watch.chains, [`kafka${id}`]: [fresh] }
    await watch.run(68)
  }
})

it("objects to a stop while another server's certificate is rejected", async () => {
  const { state } = (await new Watch({ kafka2: [expired] }).run(4)).store
  const causes = (id: number) =>
    judgeStop(state, { ...noServers, brokers: new Set([id]) }).against.map(({ cause }) => cause)
  expect(causes(1)).toContain('certificate_rejected')
  expect(causes(2)).not.toContain('certificate_rejected')
})

it("leaves a managed service's certificate to its provider", async () => {
  const { state } = (await new Watch({ kafka2: [expired] }).run(4)).store
  const judgement = { ...state.judgement, service: { ...state.judgement.service, isManaged: true } }
  expect(briefAdviceOf({ ...state, judgement })).toBe('Ask your provider to renew the TLS certificate of broker 2.')
})

it('does not delay a start for a certificate that it does not verify', async () => {
  const watch = await new Watch({ kafka3: [expired] }, false).run(4)
  watch.failures = { 3: 'refused' }
  watch.topology = topology({ brokers: [1, 2], topics: { t: [{ leader: 1, replicas: [1, 2, 3], isr: [1, 2] }] } })
  expect((await watch.run(8)).actions).toEqual(['start 3'])
})

it('names the certificate', async () => {
  const cases: readonly Watch[] = [
    new Watch({ kafka1: [certificate(365, 9)], kafka2: [certificate(365, 8)] }),
    new Watch({ all: [expired, certificate(365, -1, 'Cluster CA')] }),
    new Watch({ kafka1: [certificate(365, 366)] }),
    new Watch({ all: [fresh, { ...certificate(365, -1, 'Cluster CA'), isOutdatedCopy: true }] }),
    new Watch({ balancer: [expired] }),
    new Watch({ kafka1: [expired] }, false),
  ]
  const lines = (await Promise.all(cases.map((watch) => watch.run(4)))).flatMap(({ store: { state } }) =>
    findingsOf(state)
      .filter(({ kind }) => kind.startsWith('certificate'))
      .map(
        ({ severity, text, advice }) =>
          `${severity}: ${text}\n  ${briefAdviceOf(state, { maxLength: Infinity }) || advice}\n`,
      ),
  )
  await expect(lines.join('')).toMatchFileSnapshot('__snapshots__/certificates.txt')
})

describe('a slow handshake', () => {
  afterEach(() => void vi.useRealTimers())

  it('counts in a later poll, is not repeated meanwhile, and does not hold back the other servers', async () => {
    vi.useFakeTimers()
    const hosts: string[] = []
    const source = new CertificatesSource({
      connection: { tls: {} },
      zookeeperTls: undefined,
      bootstrapServers: [],
      controllers: ['prompt', 'slow'].map((host) => ({ host, port: 9093 })),
      zookeeperServers: [],
      clock: () => ({ mono: performance.now(), wall: startedAt.wall }),
      counters: new TestCounters(),
      pace: sources.certificates.pace,
      read: ({ host }, _, deadlineMs) => {
        hosts.push(host)
        expect(deadlineMs).toBeGreaterThan(20_000)
        return after(host === 'slow' ? 20_000 : 0, success({ chain: [fresh], isRejected: false }))
      },
    })
    const counts: number[] = []
    for (let poll = 0; poll < 4; poll++) {
      void source.observe(pollOf(emptyView)).then(({ length }) => counts.push(length))
      await vi.advanceTimersByTimeAsync(8_000)
    }
    expect(counts).toEqual([1, 1, 1, 2])
    expect(hosts).toEqual(['prompt', 'slow'])
  })
})

describe('controllers that may log each handshake', () => {
  const address = { host: 'c1', port: 9093 }
  const rejecting = { kind: 'refused', detail: '', rejectsHandshakes: true } as const
  const rejectingView = viewOf({ quorum: seen({ controllers: new Map([['c1:9093', rejecting]]) }) })

  /** A source whose clock is `time.seconds`. `handshakes` has the second of each handshake. */
  function watchController(read: (seconds: number) => Result<PresentedChain>, own = {}) {
    const time = { seconds: 0 }
    const handshakes: number[] = []
    const source = new CertificatesSource({
      ...own,
      connection: { tls: {} },
      zookeeperTls: undefined,
      bootstrapServers: [],
      controllers: [address],
      zookeeperServers: [],
      clock: () => ({ mono: time.seconds * 1_000, wall: startedAt.wall }),
      counters: new TestCounters(),
      pace: sources.certificates.pace,
      read: () => {
        handshakes.push(time.seconds)
        return Promise.resolve(read(time.seconds))
      },
    })
    return { source, time, handshakes }
  }

  it.each([
    ['have a plain listener of their own', { controllerConnection: { tls: undefined } }, emptyView, []],
    ['reject the probes', {}, rejectingView, []],
    ['are not probed, and fail the handshake', {}, emptyView, [0, 300]],
  ])('%s', async (_, own, view, expected) => {
    const { source, time, handshakes } = watchController(() => failed('closed', 'closed during the TLS handshake'), own)
    for (; time.seconds < 400; time.seconds += 5) await source.observe(pollOf(view))
    expect(handshakes).toEqual(expected)
  })

  it('reject the probes after their chain was read, and have their renewal seen within 5 minutes', async () => {
    const { source, time, handshakes } = watchController((seconds) =>
      success({ chain: [seconds === 0 ? certificate(365, 2) : fresh], isRejected: false }),
    )
    await source.observe(pollOf(emptyView))
    for (time.seconds = 5; time.seconds < 700; time.seconds += 5) await source.observe(pollOf(rejectingView))
    expect(await source.observe(pollOf(rejectingView))).toMatchObject([{ chain: [fresh] }])
    expect(handshakes).toEqual([0, 305, 605])
  })
})
