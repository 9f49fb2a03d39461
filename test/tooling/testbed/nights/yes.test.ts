import { describe, expect, test } from 'vitest'
import { judgeYeses } from '../../../../testbed/judges/good-news.ts'
import { runOf } from '../../../../testbed/nights/oracle/run/run.ts'
import { COMMITS } from '../../../../testbed/nights/oracle/record.ts'
import { lastReplicaDies, NightBuilder, outcomes } from './night-builder.ts'

const judged = (night: NightBuilder): string[] => outcomes(judgeYeses(runOf(night.record())))

describe('the clients after an allowed stop', () => {
  function failsAfterStop(stream: string, accepted: readonly string[], night = new NightBuilder()): NightBuilder {
    return night.succeed(stream).allowedStop('kafka1', accepted, () => night.wait(14).fail(stream))
  }

  test('may fail during the handover', () => {
    const night = new NightBuilder().succeed('orders-0')
    night.allowedStop('kafka1', [], () => night.fail('orders-0').wait(3).succeed('orders-0'))
    expect(judged(night)).toEqual(['held'])
  })

  test.each(['orders-0', COMMITS])('%s must not fail beyond it', (stream) => {
    const [finding] = judgeYeses(runOf(failsAfterStop(stream, []).record()))
    expect(finding?.outcome).toBe('violated')
    expect(finding?.text).toContain(`${stream} (TimeoutException)`)
  })

  test('a request that never returns is a failure', () => {
    const night = new NightBuilder().succeed('orders-0')
    expect(judged(night.allowedStop('kafka1', [], () => night.wait(14)))).toEqual(['violated'])
  })

  test('what failed before may fail afterwards', () => {
    const night = new NightBuilder().succeed('orders-0').fail('orders-0')
    expect(judged(night.allowedStop('kafka1', [], () => night.wait(14).fail('orders-0')))).toEqual(['held'])
  })

  test.each([
    ['audit-0', 'single-replica', 'held'],
    ['orders-0', 'single-replica', 'violated'],
    ['orders-0', 'strict-min-isr', 'violated'],
    ['orders-0', 'starting', 'violated'],
  ])('%s fails with %s accepted: %s', (stream, reason, outcome) => {
    expect(judged(failsAfterStop(stream, [reason]))).toEqual([outcome])
  })

  test('strict-min-isr covers a partition once one of its brokers needs every replica', () => {
    const night = new NightBuilder().add({ kind: 'min-isr', scope: 'broker', name: '2', value: 2 })
    expect(judged(failsAfterStop('orders-0', ['strict-min-isr'], night))).toEqual(['held'])
  })

  test('a starved machine, or a server that exits by itself, proves nothing', () => {
    const starved = new NightBuilder().succeed('orders-0')
    starved.allowedStop('kafka1', [], () => starved.wait(14).add({ kind: 'stall', ms: 5_000 }))
    const crashed = new NightBuilder().succeed('orders-0')
    crashed.allowedStop('kafka1', [], () => crashed.act('died', 'kafka2').wait(14))
    expect([...judged(starved), ...judged(crashed)]).toEqual(['undecided', 'undecided'])
  })
})

describe('the records after an allowed stop', () => {
  const returnsEmpty = (night: NightBuilder): NightBuilder =>
    night.act('start', 'kafka2', 'operator').truncate('orders-0', 0).succeed('orders-0').read()

  test('the replacement of the only complete copy is a violation', () => {
    const night = returnsEmpty(lastReplicaDies().allowedStop('kafka2', []).act('empty-disk', 'kafka2', 'allowed'))
    expect(judgeYeses(runOf(night.record()))).toMatchObject([
      { outcome: 'violated', text: 'acknowledged records were lost: 15 of orders-0; after the yes for kafka2' },
    ])
  })

  test('an accepted only-copy excuses no partition that had another running in-sync replica', () => {
    const onlyCopy = lastReplicaDies().allowedStop('kafka2', ['only-copy']).act('empty-disk', 'kafka2', 'allowed')
    expect(judged(returnsEmpty(onlyCopy))).toEqual(['held'])

    const replicated = new NightBuilder().succeed('orders-0', 5)
    replicated.allowedStop('kafka1', ['only-copy'], () => replicated.truncate('orders-0', 2).succeed('orders-0'))
    expect(judged(replicated.read())).toEqual(['violated'])
  })

  test('a disk that fails after the yes is no violation', () => {
    expect(judged(returnsEmpty(lastReplicaDies().allowedStop('kafka2', []).act('empty-disk', 'kafka2')))).toEqual([
      'held',
    ])
  })

  test('a loss after the stop of an out-of-sync replica is no violation', () => {
    const night = lastReplicaDies().allowedStop('kafka1', []).act('start', 'kafka1', 'operator')
    expect(judged(night.truncate('orders-0', 10).succeed('orders-0').read())).toEqual(['held'])
  })

  test('a loss by an unclean election that was already under way is no violation', () => {
    const night = lastReplicaDies()
      .act('start', 'kafka1')
      .allowedStop('kafka2', [])
      .act('empty-disk', 'kafka2', 'allowed')
    expect(judged(night.truncate('orders-0', 10).succeed('orders-0').read())).toEqual(['held'])
  })

  test('records written with acks=1 may be lost', () => {
    const night = new NightBuilder().succeed('orders-0').succeed('orders-0', 5, { isBurst: true })
    night.allowedStop('kafka1', [], () => night.truncate('orders-0', 1).succeed('orders-0'))
    expect(judged(night.read())).toEqual(['held'])
  })
})
