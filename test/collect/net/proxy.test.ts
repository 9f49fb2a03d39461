import { describe, expect, it } from 'vitest'
import { destinationsOf } from '../../../src/config/destinations.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { bypassesProxy, proxyWarnings } from '../../../src/collect/net/proxy.ts'

it.each([
  ['', 'http://am', false],
  ['*', 'http://am', true],
  ['other, AM', 'http://am:9093', true],
  ['example.com', 'https://am.example.com', true],
  ['example.com', 'https://badexample.com', false],
  ['.example.com', 'https://example.com', true],
  ['*.example.com', 'https://example.com', false],
  ['*.example.com', 'https://a.b.example.com', true],
  ['am:9093', 'http://am:9094', false],
  ['am:443', 'https://am', true],
  ['10.0.0.0/8', 'http://10.1.2.3:9093', true],
  ['10.0.0.0/8', 'http://11.1.2.3', false],
  ['10.0.0.0/8', 'http://am', false],
  ['10.0.0.0/99,10.0.0.0/,my-host', 'http://10.0.0.0', false],
  ['10.0.0.1-10.0.0.9', 'http://10.0.0.9', true],
  ['10.0.0.1:9093', 'http://10.0.0.1:9093', true],
  ['0.0.1', 'http://10.0.0.1', false],
  ['fd00::/8', 'http://[fd12::1]:9093', true],
  ['fd00::/8', 'http://10.0.0.1', false],
  ['::1', 'http://[::1]', true],
  ['[::1]:9093', 'http://[::1]:9093', true],
])('NO_PROXY=%s covers %s: %s', (list, url, isCovered) => {
  expect(bypassesProxy(new URL(url), { NO_PROXY: list })).toBe(isCovered)
})

describe('a proxy that is not used', () => {
  const proxy = 'http://user:hunter2@proxy:3128'
  const webhook = ['--alert.webhook=https://chat.example.com/token']
  function warnings(argv: readonly string[], env: Record<string, string>, isEnabled: boolean): readonly string[] {
    const loaded = loadConfig(argv, {})
    if (!loaded.ok) throw new Error(loaded.message)
    return proxyWarnings(destinationsOf(loaded.config), env, isEnabled)
  }

  it.each<[boolean, string, string]>([
    [false, proxy, 'set NODE_USE_ENV_PROXY=1 to use the proxy, or add the hosts to NO_PROXY'],
    [true, 'socks5://proxy:1080', "the proxy's URL has to begin with http:// or https://"],
  ])('gives a warning without secrets if NODE_USE_ENV_PROXY is %s', (isEnabled, url, remedy) => {
    expect(warnings(webhook, { https_proxy: url }, isEnabled)).toEqual([
      `https_proxy is ignored, and requests to chat.example.com are sent directly: ${remedy}`,
    ])
  })

  it.each([
    ['sts.eu-west-1.amazonaws.com', ['--sasl.mechanism=awsiam', '--sasl.aws-region=eu-west-1']],
    [
      'idp',
      [
        '--sasl.mechanism=oauthbearer',
        '--sasl.username=u',
        '--sasl.password=p',
        '--sasl.oauthbearer-token-url=https://idp/t',
      ],
    ],
  ])('gives a warning for authentication at %s', (host, flags) => {
    expect(warnings(['--sasl.enabled', ...flags], { HTTPS_PROXY: proxy }, false)).toEqual([
      expect.stringContaining(`requests to ${host} are sent directly`),
    ])
  })

  it('gives no warning where no request would go through it, or where it is used', () => {
    expect(warnings([], { HTTPS_PROXY: proxy }, false)).toEqual([])
    expect(warnings(webhook, { HTTPS_PROXY: proxy, NO_PROXY: 'example.com' }, false)).toEqual([])
    expect(warnings(webhook, { HTTPS_PROXY: proxy }, true)).toEqual([])
  })
})
