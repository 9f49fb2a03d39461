import { expect, it } from 'vitest'
import { HostsFile } from '../../../src/collect/net/hosts-file.ts'
import { longTimeoutMs } from '../../support/connections.ts'

const text = [
  '# 10.0.0.9 commented',
  '10.0.0.1\tKafka1.example.com  kafka1 # the first\r',
  'fd00::1 kafka1',
  '10.0.0.1 kafka1',
  'no-address kafka2',
  '127.0.0.1 localhost',
].join('\n')

it.each([
  ['kafka1', ['10.0.0.1', 'fd00::1']],
  ['KAFKA1.example.com.', ['10.0.0.1']],
  ['localhost', ['127.0.0.1']],
  ['kafka.localhost', ['127.0.0.1', '::1']],
  ['commented', []],
  ['first', []],
  ['kafka2', []],
])('resolves %s', async (host, expected) => {
  expect(await new HostsFile(() => Promise.resolve(text)).addressesOf(host, longTimeoutMs)).toEqual(expected)
})

it('picks up changes, and resolves only localhost without the file', async () => {
  let read = (): Promise<string> => Promise.resolve(text)
  const hosts = new HostsFile(() => read())
  await hosts.addressesOf('kafka1', longTimeoutMs)
  read = () => Promise.resolve('10.0.0.2 kafka1')
  expect(await hosts.addressesOf('kafka1', longTimeoutMs)).toEqual(['10.0.0.2'])
  read = () => Promise.reject(new Error('ENOENT'))
  expect(await hosts.addressesOf('kafka1', longTimeoutMs)).toEqual([])
  expect(await hosts.addressesOf('localhost', longTimeoutMs)).toEqual(['127.0.0.1', '::1'])
})

it('uses the last content while the disk hangs, with one read at a time', async () => {
  let reads = 0
  const hosts = new HostsFile(() => (++reads === 1 ? Promise.resolve(text) : new Promise(() => undefined)))
  await hosts.addressesOf('kafka1', longTimeoutMs)
  for (let i = 0; i < 3; i++) expect(await hosts.addressesOf('kafka1.example.com', 1)).toEqual(['10.0.0.1'])
  expect(reads).toBe(2)
})
