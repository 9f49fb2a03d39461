import { expect, it, onTestFinished } from 'vitest'
import { ConnectionTrial } from '../../../src/collect/kafka/connection-trial.ts'
import type { ConnectionOptions } from '../../../src/collect/kafka/connection.ts'
import { Prober } from '../../../src/collect/kafka/prober.ts'
import { sameView } from '../../../src/model/facts/liveness.ts'
import { failed, success } from '../../../src/model/helpers/result.ts'
import { throttled } from '../../../src/model/facts/throttling.ts'
import { readBrokerView } from '../../../src/collect/sources/liveness.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { longTimeoutMs, plain } from '../../support/connections.ts'
import { silent } from '../../../testbed/fake-kafka/behaviours.ts'

const startBroker = useFakeBrokers()
const ignore = (): void => undefined

async function started(options: Partial<ConnectionOptions> = {}, deadlineMs = longTimeoutMs) {
  const broker = await startBroker()
  const now = { mono: 0, wall: 0 }
  const setup = {
    clock: () => now,
    connection: { ...plain, ...options },
    deadlineMs: () => deadlineMs,
    sent: ignore,
    failed: ignore,
  }
  const trial = new ConnectionTrial(broker.address, setup)
  const reasonAfter = async (seconds: number) => {
    for (let i = 0; i < seconds; i++) {
      now.mono += 1_000
      await trial.runIfDue()
    }
    return trial.failure?.reason
  }
  return { broker, now, setup, reasonAfter }
}

it('opens only one short connection to a healthy broker every 45 s', async () => {
  const { broker, reasonAfter } = await started()
  expect([await reasonAfter(180), broker.accepted]).toEqual([undefined, 4])
  await waitUntil('all are closed', () => broker.open.size === 0, longTimeoutMs, 2)
})

it('reports the third failure in a row within a minute, and the first success', async () => {
  const { broker, reasonAfter } = await started()
  broker.connected = (socket) => socket.destroy()
  expect([await reasonAfter(54), await reasonAfter(1)]).toEqual([undefined, 'closed'])
  broker.connected = ignore
  expect(await reasonAfter(20)).toBeUndefined()
})

it('ends an attempt at its deadline', async () => {
  const { broker, reasonAfter } = await started({}, 20)
  broker.behaviours = { every: silent }
  expect(['hung', 'timeout']).toContain(await reasonAfter(60))
})

it.each([
  ['a rejected password is reported', failed('auth', 'no'), 'auth'],
  ['a rate limit is no failure', throttled('later'), undefined],
])('%s', async (_, result, reason) => {
  const { reasonAfter } = await started({ authenticator: () => Promise.resolve(result) })
  expect(await reasonAfter(180)).toBe(reason)
})

it('authenticates each time', async () => {
  let logins = 0
  const { reasonAfter } = await started({
    authenticator: () => Promise.resolve(success(++logins)),
  })
  await reasonAfter(180)
  expect(logins).toBe(4)
})

it('the prober reports the broker as up, together with the failure of new connections', async () => {
  const { broker, now, setup } = await started()
  const callbacks = { probe: readBrokerView, same: sameView, changed: ignore, trigger: ignore, alert: ignore }
  const prober = new Prober(broker.address, {
    ...setup,
    deadlineMs: setup.deadlineMs(),
    ...callbacks,
    triesNewConnections: true,
  })
  onTestFinished(() => prober.close())
  await prober.probe()
  broker.connected = (socket) => socket.destroy()
  const hasFailure = async (): Promise<boolean> => {
    now.mono += 45_000
    await prober.probe()
    return 'newConnectionFailure' in (prober.state ?? {})
  }
  await waitUntil('the failure is reported', hasFailure, longTimeoutMs, 2)
  expect(prober.state).toMatchObject({ up: true, newConnectionFailure: { reason: 'closed' } })
})
