import { describe, expect, it } from 'vitest'
import type { Turn } from '../../../src/model/records/turns.ts'
import { turnsOf } from '../../../src/answers/status/turns.ts'
import { clusterId } from '../../../testbed/scenes/facts.ts'
import { startedAt } from '../../../testbed/scenes/state.ts'
import { turnFor } from '../../../testbed/scenes/turns.ts'
import { receiver, serve, textsOf, watched, type Found, type Received } from './watched.ts'

type Exporter = ReturnType<typeof watched>

/** Grants a 5-minute turn for broker 1. The store itself detects whether the broker then stops cleanly. */
function takeTurn({ store }: Exporter, other: Partial<Turn> = {}): void {
  store.store.setTurns([turnFor({ brokers: [1] }, store.now, {}, other)])
}

const offline = { leader: -1, replicas: [1] }
/** Broker 1 is down, with the impact that the caller accepted: one topic has a single replica, and one needs both of its replicas. */
const restarting: Found = {
  dead: [1],
  minIsr: { orders: 2, single: 1, strict: 2 },
  topics: {
    orders: [{ leader: 2, replicas: [1, 2, 3], isr: [2, 3] }],
    single: [offline],
    strict: [{ leader: 2, replicas: [1, 2], isr: [2] }],
  },
}

function firingIn(received: readonly Received[]): readonly string[] {
  type Body = { alerts: { status: string; labels: Record<string, string> }[] } | undefined
  const { alerts = [] } = (received.at(-1)?.body as Body) ?? {}
  return alerts.map(({ labels }) => `${labels['alertname'] ?? ''} ${labels['broker'] ?? ''}`.trim())
}

async function withWebhook(...flags: readonly string[]) {
  const { url, received } = await receiver()
  const exporter = watched([`--alert.webhook=${url}`, ...flags])
  await exporter.pass(2)
  return { ...exporter, received }
}

describe('a turn followed by a clean stop', () => {
  it('sends nothing for three minutes, nor while the broker takes its partitions back', async () => {
    const exporter = await withWebhook('--alert.wait=KafkaBrokerDown=1m')
    takeTurn(exporter)
    await exporter.pass(180, restarting)
    exporter.store.store.setTurns([])
    await exporter.pass(6, { topics: { single: [offline] } })
    await exporter.pass(30)
    expect(exporter.received).toEqual([])
  })

  it('alerts as soon as the turn expires', async () => {
    const exporter = await withWebhook()
    takeTurn(exporter)
    await exporter.pass(298, { dead: [1] })
    expect(exporter.received).toEqual([])
    await exporter.pass(3, { dead: [1] })
    expect(firingIn(exporter.received)).toEqual(['KafkaBrokerDown 1'])
  })

  it('does not delay the alert of another broker that crashes', async () => {
    const exporter = await withWebhook()
    takeTurn(exporter)
    await exporter.pass(60, { dead: [1] })
    await exporter.pass(42, { dead: [1, 2] })
    expect(firingIn(exporter.received)).toEqual(['KafkaBrokerDown 2'])
    expect(textsOf(exporter.received)[0]).toContain('WARNING: Broker 2 does not answer (connection refused).')
  })

  it.each([
    ['KafkaPartitionsLeaderless', { leader: -1, replicas: [1, 2, 3], isr: [2] }],
    ['KafkaPartitionsUnderMinIsr', { leader: 2, replicas: [1, 2, 3], isr: [2] }],
  ])('neither delays nor hastens %s for impact that was not accepted', async (alert, orders) => {
    const exporter = await withWebhook()
    takeTurn(exporter)
    await exporter.pass(130, restarting)
    const worse = { ...restarting, topics: { ...restarting.topics, orders: [orders] } }
    await exporter.pass(9, worse)
    expect(exporter.received).toEqual([])
    await exporter.pass(3, worse)
    expect(firingIn(exporter.received)).toEqual([alert])
  })
})

it.each([
  ['a forced turn', { isForced: true }, 0],
  ['a turn followed by a crash', {}, 18],
])('%s silences nothing', async (_, turn, sessionSeconds) => {
  const exporter = await withWebhook()
  takeTurn(exporter, turn)
  await exporter.pass(sessionSeconds, { dead: [1], areDeadListed: true })
  await exporter.pass(42 - sessionSeconds, { dead: [1] })
  expect(firingIn(exporter.received)).toEqual(['KafkaBrokerDown 1'])
})

describe('an exporter without the turn', () => {
  it('is silent for as long as its peer reports maintenance', async () => {
    const holder = await withWebhook()
    takeTurn(holder)
    await holder.pass(2, restarting)
    const peer = await serve(() => ({ body: { cluster: { id: clusterId }, turns: turnsOf(holder.store.state) } }))
    const other = await withWebhook(`--alert.peer=${peer}`)
    await other.pass(130, restarting)
    expect(other.received).toEqual([])
    holder.store.store.setTurns([])
    await other.pass(10, restarting)
    expect(firingIn(other.received)).toContain('KafkaBrokerDown 1')
  })

  it.each([
    ['fails', { status: 500 }],
    [
      'watches another cluster',
      { body: { cluster: { id: 'x' }, turns: [{ servers: [{ kind: 'broker', id: '1', isInMaintenance: true }] }] } },
    ],
  ])('alerts as usual if its peer %s', async (_, response) => {
    const other = await withWebhook(`--alert.peer=${await serve(() => response)}`)
    await other.pass(42, { dead: [1] })
    expect(firingIn(other.received)).toEqual(['KafkaBrokerDown 1'])
    expect(other.log).toEqual([expect.stringContaining('cannot read the turns of another exporter')])
  })
})

describe('the exporter that granted the turn', () => {
  async function withAlertmanager(...flags: readonly string[]) {
    const writes: Received[] = []
    const has = { alerts: [] as object[], silenceStatus: 200 }
    const url = await serve((request) => {
      if (request.method === 'GET')
        return request.path.includes('/silence/') ? { status: has.silenceStatus } : { body: has.alerts }
      writes.push(request)
      return { body: { silenceID: `s${writes.length}` } }
    })
    const exporter = watched([`--alertmanager.url=${url}`, ...flags])
    await exporter.pass(2)
    return { ...exporter, writes, has }
  }

  const requestsOf = (writes: readonly Received[]) => writes.map(({ method, path }) => `${method} ${path}`)

  /** A KafkaBrokerDown alert that another exporter has just sent. */
  function broker1Down(cluster: string, other: object = {}): object {
    const time = new Date(startedAt.wall).toISOString()
    return {
      labels: {
        alertname: 'KafkaBrokerDown',
        broker: '1',
        severity: 'warning',
        component: 'kafka',
        kafka_cluster: 'pay',
      },
      annotations: { cluster_id: cluster },
      ...{ startsAt: time, updatedAt: time, endsAt: time },
      ...other,
    }
  }

  it.each([
    ['expires the silence if it matches an alert of another cluster', 'other', ['DELETE /api/v2/silence/s1']],
    ['keeps the silence for an alert of its own cluster', clusterId, []],
  ])('%s', async (_, cluster, expected) => {
    const exporter = await withAlertmanager()
    takeTurn(exporter)
    await exporter.pass(6, { dead: [1] })
    exporter.has.alerts = [broker1Down(cluster)]
    await exporter.pass(15, { dead: [1] })
    expect(requestsOf(exporter.writes)).toEqual(['POST /api/v2/silences', ...expected])
  })

  it.each([
    ['replaces a silence that cannot be read', 503, 's1'],
    ['re-creates a silence that the Alertmanager has lost', 404, undefined],
  ])('%s', async (_, status, id) => {
    const exporter = await withAlertmanager()
    takeTurn(exporter)
    exporter.has.silenceStatus = status
    await exporter.pass(40, { dead: [1] })
    expect(exporter.writes.map(({ body }) => (body as { id?: string }).id)).toEqual([undefined, id])
  })

  it('does not take over the silenced alert of another exporter when it restarts during the maintenance', async () => {
    const alert = broker1Down(clusterId, { status: { silencedBy: ['s0'] } })
    const url = await serve(({ method }) => ({ body: method === 'GET' ? [alert] : {} }))
    const exporter = await withWebhook(`--alertmanager.url=${url}`)
    takeTurn(exporter)
    await exporter.pass(60, { dead: [1] })
    expect(exporter.received).toEqual([])
  })

  it('silences only that broker of that cluster, and expires the silence with the turn', async () => {
    const exporter = await withAlertmanager()
    takeTurn(exporter, { until: { ...exporter.store.now, mono: exporter.store.now.mono + 50_000 } })
    await exporter.pass(6, { dead: [1] })
    const { matchers } = exporter.writes[0]?.body as { matchers: { name: string; value: string }[] }
    expect(Object.fromEntries(matchers.map(({ name, value }) => [name, value]))).toEqual({
      ...{ job: '', namespace: '', cluster: '', kafka_cluster: 'pay' },
      ...{ alertname: 'KafkaBrokerDown', broker: '1', severity: 'warning', component: 'kafka' },
    })
    await exporter.pass(46, { dead: [1] })
    const last = requestsOf(exporter.writes.slice(-2))
    expect(last.toSorted()).toEqual(['DELETE /api/v2/silence/s2', 'POST /api/v2/alerts'])
  })

  it('writes nothing with --no-alertmanager.silences', async () => {
    const exporter = await withAlertmanager('--no-alertmanager.silences')
    takeTurn(exporter)
    await exporter.pass(45, { dead: [1] })
    expect(exporter.writes).toEqual([])
  })
})
