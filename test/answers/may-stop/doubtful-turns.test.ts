/** may-stop while a reload or an internal error puts the state in doubt. The answer and the turn must agree. */
import { expect, it } from 'vitest'
import { running } from '../../support/restarts.ts'

const query = 'broker=1&accept=unproven-quorum'

it.each([
  { from: 'start', more: '', answer: 'unknown', turns: 0, why: 'no yes without trusted facts' },
  { from: 'refresh', more: '', answer: 'unknown', turns: 0, why: 'a turn would block others and mute alerts' },
  { from: 'save', more: '', answer: 'yes', turns: 1, why: 'the turn was taken on trusted facts' },
  { from: 'start', more: '&force=true', answer: 'yes', turns: 1, why: 'a forced yes does not rest on the facts' },
])('a doubt from the $from on, with "$more", is answered with $answer: $why', async ({ from, more, answer, turns }) => {
  const cluster = running()
  const reached = new Set(['start'])
  const { take } = cluster.requests({
    refresh: () => Promise.resolve([reached.add('refresh'), cluster.poll(1)]),
    save: () => Promise.resolve(void reached.add('save')),
    uncertainty: () => (reached.has(from) ? 'reload' : undefined),
  })
  expect([(await take(query + more))?.answer, cluster.state.turns.length]).toEqual([answer, turns])
})

it('a query gets no yes during a doubt', () => {
  const answerWith = (doubt: 'error' | undefined) =>
    running()
      .requests({ uncertainty: () => doubt })
      .mayStop(new URLSearchParams(query))?.answer
  expect([answerWith(undefined), answerWith('error')]).toEqual(['yes', 'unknown'])
})
