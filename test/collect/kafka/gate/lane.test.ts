import { expect, it } from 'vitest'
import { callOf, deadlineMs, GatedBrokers } from '../../../support/gated-brokers.ts'

async function lane() {
  const cluster = new GatedBrokers()
  const { address, fake, handlers } = await cluster.add()
  /** A new source sends `count` requests, labelled `name0`, `name1` and so on. */
  const send = (name: string, count: number, pool = cluster.pool()) =>
    Promise.all(
      Array.from({ length: count }, (_, i) =>
        pool.request(address, () => callOf('OffsetFetch', undefined, `${name}${i}`), deadlineMs),
      ),
    )
  const received = () => fake.requests.filter(({ api }) => api === 'OffsetFetch').map(({ body }) => body.toString())
  return { cluster, fake, handlers, send, received }
}

it('queues 128 requests of a source, and still has room for another source', async () => {
  const { send } = await lane()
  const [many, one] = await Promise.all([send('a', 130), send('b', 1)])
  const rejected = { failure: { isUnsent: true, detail: 'too many requests are waiting for this broker' } }
  expect(many.filter(({ ok }) => !ok)).toMatchObject([rejected, rejected])
  expect(one).toMatchObject([{ ok: true }])
})

it("lets a source's request overtake the backlog of another source, whose order is kept", async () => {
  const { fake, send, received } = await lane()
  await Promise.all([send('a', 6), send('b', 1)])
  expect(received().join(' ')).toBe('a0 a1 a2 b0 a3 a4 a5')
  expect(fake.accepted).toBe(1)
})

it('fails requests at once while the lane is blocked, and sends no expired request once it is free', async () => {
  const { cluster, handlers, send, received } = await lane()
  handlers.block(({ api }) => api === 'OffsetFetch')
  await cluster.finish(send('a', 6))
  expect(await send('b', 1)).toMatchObject([{ failure: { isUnsent: true } }])
  handlers.thaw()
  await cluster.settle()
  expect(await send('c', 1)).toMatchObject([{ ok: true }])
  expect(received().join(' ')).toBe('a0 a1 a2 c0')
})

it('sends no queued request of a source that has closed', async () => {
  const { cluster, send, received } = await lane()
  const pool = cluster.pool()
  const sent = [send('a', 2, pool), send('b', 1)]
  pool.close()
  await Promise.all(sent)
  expect(received()).toEqual(['b0'])
})
