import { expect, it, onTestFinished } from 'vitest'
import { apiFailure, type ApiResult, type KubernetesClient } from '../../../src/collect/kubernetes/client.ts'
import { podOf } from '../../../src/collect/kubernetes/pod-object.ts'
import { PodWatch } from '../../../src/collect/kubernetes/pods.ts'

const name = { namespace: 'kafka', name: 'kafka-0' }
const object = (metadata = {}, spec = {}, phase = 'Running') => ({
  metadata: { ...name, uid: 'a', resourceVersion: '1', ...metadata },
  spec: { containers: [{ env: [{ name: 'PASSWORD', value: 'hunter2' }] }], ...spec },
  status: { phase, podIPs: [{ ip: '10.0.0.7' }] },
})
const terminating = object({ deletionTimestamp: '2026-01-01T00:00:00Z' })
const listed: ApiResult<unknown> = { ok: true, value: { metadata: { resourceVersion: '1' }, items: [object()] } }

async function watching(response: ApiResult<unknown>) {
  const api: {
    response: ApiResult<unknown>
    send?: (event: object) => unknown
    end?: (result: ApiResult<unknown>) => void
  } = { response }
  const client: KubernetesClient = {
    text: () => expect.fail(),
    namespace: 'monitoring',
    now: () => 0,
    request: () => Promise.resolve(api.response),
    stream: (_path, _options, send) => new Promise((end) => Object.assign(api, { send, end })),
  }
  const pods = new PodWatch(['kafka'], { info: () => undefined, warn: () => undefined })
  const changed = () => new Promise((resolve) => pods.subscribe(() => setImmediate(resolve)))
  onTestFinished(() => pods.stop())
  void pods.run(client)
  await changed()
  return { api, pods, changed }
}

it("stores no secret of a pod, and only an address that is the pod's own", () => {
  const pods = [object(), object({}, {}, 'Failed'), object({}, { hostNetwork: true })].map(podOf)
  expect(pods.map((pod) => pod?.addresses)).toEqual([['10.0.0.7'], [], []])
  expect(JSON.stringify(pods)).not.toContain('hunter2')
})

it('distinguishes a permission that was never granted from one that is lost, and from an outage', async () => {
  expect((await watching(apiFailure('forbidden', 403))).pods.access()).toBe('denied')
  expect((await watching(apiFailure('refused'))).pods.access()).toBe('failing')
  const { api, pods, changed } = await watching(listed)
  expect([pods.access('kafka'), pods.access('other')]).toEqual(['watching', 'denied'])
  api.end?.(apiFailure('forbidden', 403))
  await changed()
  expect(pods.access()).toBe('failing')
})

it('lets neither a late event nor a late response undo a deletion', async () => {
  const { api, pods } = await watching(listed)
  api.response = { ok: true, value: terminating }
  await pods.read(name, 100)
  api.send?.({ type: 'MODIFIED', object: object() })
  expect(pods.get(name)?.isTerminating).toBe(true)
  const read = pods.read(name, 100)
  api.send?.({ type: 'DELETED', object: terminating })
  expect([await read, pods.find('10.0.0.7')]).toEqual([true, []])
})

it("keeps a new pod when its predecessor's deletion arrives late", async () => {
  const { api, pods } = await watching(listed)
  api.response = { ok: true, value: object({ uid: 'b' }) }
  const read = pods.read(name, 100)
  api.send?.({ type: 'DELETED', object: terminating })
  await read
  api.send?.({ type: 'DELETED', object: terminating })
  expect(pods.get(name)?.uid).toBe('b')
})

it.each([
  [404, true, undefined],
  [500, false, 'a'],
])('after a read with status %i', async (status, isRead, uid) => {
  const { api, pods } = await watching(listed)
  api.response = apiFailure('failed', status)
  expect([await pods.read(name, 100), pods.get(name)?.uid]).toEqual([isRead, uid])
})
