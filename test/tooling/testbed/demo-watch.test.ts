import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { scrape } from '../../../testbed/demo/watch.ts'

it('the demo asks for no compression, and a scrape that is cut off fails', async () => {
  const encodings: unknown[] = []
  const server = createServer((request, response) => {
    encodings.push(request.headers['accept-encoding'])
    response.write('kafka_brokers 3\n', () => response.destroy())
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  await expect(scrape(`http://127.0.0.1:${(server.address() as AddressInfo).port}/metrics`)).rejects.toThrow()
  expect(encodings).toEqual([undefined])
})
