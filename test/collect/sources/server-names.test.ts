import { expect, it } from 'vitest'
import { failed, success } from '../../../src/model/helpers/result.ts'
import { ServerNames } from '../../../src/collect/sources/server-names.ts'
import { ensemble, follows, leads } from '../../../testbed/scenes/coordinators.ts'
import { configs } from '../../../testbed/scenes/facts.ts'
import { seen, viewOf } from '../../support/views.ts'

function resolver(lookupMs = 0) {
  const time = { mono: 0, wall: 0 }
  const lookups: string[] = []
  const unknown = new Set(['zk3'])
  const names = new ServerNames(
    () => time,
    (host) => {
      lookups.push(host)
      time.mono += lookupMs
      return Promise.resolve(unknown.has(host) ? failed('no_route', 'unknown') : success(['10.0.0.1']))
    },
  )
  const view = viewOf({ zookeeper: seen(ensemble(leads(2), follows(), follows())) })
  const resolve = (connect: string) =>
    names.resolve(view, configs({}, {}, { 1: { 'zookeeper.connect': connect } }).brokers)
  return { time, lookups, unknown, resolve }
}

it.each(['zk1:2181', 'a:2181,b:2181,c:2181', '', 'not a host'])('"%s" needs no lookup', async (connect) => {
  const { lookups, resolve } = resolver()
  expect(await resolve(connect)).toBeUndefined()
  expect(lookups).toEqual([])
})

it('an alias and the servers are resolved once a minute', async () => {
  const { time, lookups, resolve } = resolver()
  const first = await resolve('alias:2181')
  expect([...(first?.keys() ?? [])]).toEqual(['alias', 'zk1', 'zk2'])
  await resolve('alias:2181')
  expect(lookups).toHaveLength(4)
  time.mono += 60_000
  expect(await resolve('alias:2181')).toBe(first)
  expect(lookups).toHaveLength(8)
})

it('a failed lookup keeps the last addresses', async () => {
  const { time, unknown, resolve } = resolver()
  await resolve('alias:2181')
  unknown.add('alias')
  time.mono += 60_000
  expect((await resolve('alias:2181'))?.get('alias')).toEqual(['10.0.0.1'])
})

it('a slow name server gets one lookup in each poll', async () => {
  const { lookups, resolve } = resolver(500)
  await resolve('alias:2181')
  await resolve('alias:2181')
  expect(lookups).toEqual(['alias', 'zk1'])
})
