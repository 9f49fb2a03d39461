import { expect, it } from 'vitest'
import { isBehindProxy, whyNotLocal } from '../../../../src/outputs/web/http/local-client.ts'

function why(remoteAddress: string | undefined, headers: object = {}, httpVersion = '1.1'): string | undefined {
  const request = { socket: { remoteAddress }, headers: { host: 'localhost:10308', ...headers }, httpVersion }
  return whyNotLocal(request)
}

it.each(['127.0.0.1', '127.0.1.1', '::1', '::ffff:127.0.0.1'])('a client at %s is local', (address) => {
  expect(why(address)).toBeUndefined()
})

it.each(['192.0.2.1', '::ffff:192.0.2.1', '2001:db8::1', 'fe80::1%eth0', '::127.0.0.1', undefined])(
  'a client at %s is not local, whatever it claims',
  (address) => {
    expect(why(address, { 'x-forwarded-for': '127.0.0.1' })).toBe('does not come from a loopback address')
  },
)

it.each(['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-proto', 'x-real-ip', 'x-envoy-internal', 'l5d-client-id'])(
  'the header %s shows a proxy, even if it is empty',
  (name) => {
    expect(why('127.0.0.1', { [name]: '' })).toBe('was forwarded by a proxy')
  },
)

it('HTTP/1.0 shows a proxy', () => {
  expect(why('127.0.0.1', {}, '1.0')).toContain('as a proxy does')
})

it.each([
  ['localhost', true],
  ['LOCALHOST:8080', true],
  ['127.0.0.1:10308', true],
  ['[::1]:10308', true],
  ['[::1]', true],
  ['[::ffff:7f00:1]:10308', true],
  ['exporter.example.com', false],
  ['localhost.example.com:10308', false],
  ['192.0.2.1:10308', false],
  [undefined, false],
])('a request to %s from loopback is local: %s', (host, isLocal) => {
  expect(why('::1', { host })).toBe(isLocal ? undefined : 'is not addressed to localhost')
})

it.each([
  [undefined, false, 10308, false],
  ['http://exporter-host:10308', false, 10308, false],
  ['http://exporter-host', false, 80, false],
  ['https://exporter-host', true, 443, false],
  ['https://exporter-host:10308', false, 10308, true],
  ['http://exporter-host:10308', true, 10308, true],
  ['http://kafka-ha.example.com', false, 10308, true],
])('the external URL %s, with TLS %s on port %i, shows a proxy: %s', (externalUrl, isTls, port, expected) => {
  expect(isBehindProxy({ externalUrl, isTls, port })).toBe(expected)
})
