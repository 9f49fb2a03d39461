import { readFileSync } from 'node:fs'
import type { RequestListener } from 'node:http'
import request from 'supertest'
import { expect, it, onTestFinished } from 'vitest'
import { createWebServer } from '../../../../src/outputs/web/http/server.ts'
import { WebhookService } from '../../../../src/outputs/web/evictions/webhook-service.ts'
import { makeTlsMaterial } from '../http/tls-material.ts'

const ok: RequestListener = (_, response) => void response.end()

it.each([{ canJudge: true }, { mono: 20_000 }])('becomes ready with %j, and stays so', async (change) => {
  const now = { canJudge: false, mono: 0, wall: 0 }
  const gate = new WebhookService(
    () => now.canJudge,
    () => now,
  ).gate(ok)
  const statusOf = async (path = '/-/ready') => (await request(gate).get(path)).status
  expect([await statusOf(), await statusOf('/metrics')]).toEqual([503, 200])
  Object.assign(now, change)
  expect(await statusOf()).toBe(200)
  now.canJudge = false
  expect(await statusOf()).toBe(200)
})

it('accepts only another ready process as its successor, and stops waiting after a minute', async () => {
  const material = makeTlsMaterial()
  const { cert, key } = material.issue('webhook')
  const tls = { cert: readFileSync(cert), key: readFileSync(key), clientAuth: 'none' as const }
  material.remove()
  let mono = 0
  const own = new WebhookService(
    () => true,
    () => ({ mono: (mono += 12_000), wall: 0 }),
  )
  const host = '127.0.0.1'
  const found: boolean[] = []
  for (const endpoint of [own, new WebhookService(() => false), new WebhookService(() => true)]) {
    const server = createWebServer({
      listen: { host, port: 0 },
      tls,
      handler: endpoint.gate(ok),
      onError: () => undefined,
    })
    onTestFinished(() => server.stop(0))
    found.push(await own.awaitSuccessor({ host, ...(await server.start()) }, 0))
  }
  expect(found).toEqual([false, false, true])
})
