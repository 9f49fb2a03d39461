import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { BrokerProxy } from '../../../testbed/faults/broker-proxy.ts'

const requestOf = (apiKey: number): Buffer => Buffer.from([0, 0, 0, 4, 0, apiKey, 0, 0])

/** The broker echoes each request. */
async function start() {
  const proxy = await BrokerProxy.start()
  const received: Buffer[] = []
  const broker = createServer((socket) => {
    socket.on('error', () => undefined).on('data', (chunk: Buffer) => received.push(chunk))
    socket.pipe(socket)
  })
  await once(broker.listen(proxy.brokerPort, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    proxy.close()
    broker.close()
  })
  return { proxy, received, open: () => connect(proxy.port, '127.0.0.1').on('error', () => undefined) }
}

async function exchange(client: Socket, apiKey: number): Promise<void> {
  client.write(requestOf(apiKey))
  expect(await once(client, 'data')).toEqual([requestOf(apiKey)])
}

it('loses one request of the API, and what follows on its connection', async () => {
  const { proxy, received, open } = await start()
  const lost = proxy.loseNext(2)
  const client = open()
  await exchange(client, 3)
  client.write(Buffer.concat([requestOf(2), requestOf(9)]))
  await lost
  await exchange(open(), 2)
  expect(received).toEqual([requestOf(3), requestOf(2)])
  expect(client.readyState).toBe('open')
})

it('drops only the open connections', async () => {
  const { proxy, received, open } = await start()
  const client = open()
  await exchange(client, 1)
  proxy.drop()
  client.write(requestOf(2))
  await exchange(open(), 3)
  expect(received).toEqual([requestOf(1), requestOf(3)])
})

it('refuses new connections, resets open ones, and works again', async () => {
  const { proxy, open } = await start()
  const client = open()
  await exchange(client, 1)
  proxy.refuse()
  await expect(once(open(), 'connect')).rejects.toThrow('ECONNREFUSED')
  await exchange(client, 2)
  proxy.reset()
  await expect(once(client, 'data')).rejects.toThrow('ECONNRESET')
  await proxy.listen()
  await exchange(open(), 3)
})
