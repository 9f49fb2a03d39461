import { describe, expect, it, onTestFinished } from 'vitest'
import { deadDomain, startNameServer } from '../../../testbed/servers/name-server.ts'
import { askNameServers, namesToTry } from '../../../src/collect/net/name-servers.ts'

describe('the names that are tried', () => {
  it.each([
    ['k1', '', ['k1'], 'no search domain'],
    ['k1', 'search a.test b.test # c.test', ['k1.a.test', 'k1.b.test', 'k1'], 'a short name: the domains first'],
    ['k1.x', 'search a.test', ['k1.x', 'k1.x.a.test'], 'a name with a dot: itself first'],
    ['k1.x', 'search a.test\noptions timeout:1 ndots:5', ['k1.x.a.test', 'k1.x'], 'ndots, as in Kubernetes'],
    ['k1.', 'search a.test', ['k1.'], 'an absolute name'],
    ['k1', 'search a.test\ndomain b.test\n#search c.test', ['k1.b.test', 'k1'], 'the last line wins'],
    ['k1', 'search .', ['k1'], 'systemd-resolved without a domain'],
  ])('%s with %j: %j (%s)', (host, configuration, names) => {
    expect(namesToTry(host, configuration)).toEqual(names)
  })
})

describe('asking the name servers', () => {
  async function asker(configuration: string) {
    const { port, stop } = await startNameServer(0, (name) => (name === 'k1.b.test' ? '127.0.0.9' : undefined))
    onTestFinished(stop)
    return (host: string) => askNameServers(host, { configuration, servers: [`127.0.0.1:${port}`] })
  }

  it('finds a name in the second search domain, and no address for an unknown name', async () => {
    const ask = await asker('search a.test b.test')
    expect(await ask('k1')).toEqual(['127.0.0.9'])
    expect(await ask('k2')).toEqual([])
  })

  it('is not delayed by names that hang, which end without trying the next domain', async () => {
    const ask = await asker(`search ${deadDomain} b.test`)
    const hanging = Array.from({ length: 8 }, () => ask('k1'))
    expect(await Promise.race([...hanging, ask('k1.b.test')])).toEqual(['127.0.0.9'])
    expect((await Promise.all(hanging)).flat()).toEqual([])
  })
})
