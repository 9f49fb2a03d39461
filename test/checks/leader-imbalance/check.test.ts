import { describe, expect, it } from 'vitest'
import { replicaEnds, topology, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { onlyAnswering, running, statusIn } from '../../support/outages.ts'

const noteIn = (store: ReturnType<typeof running>) =>
  statusIn(store).findings.find(({ text }) => /^Broker \d+ leads/.test(text))

describe('leader imbalance', () => {
  /** 72 partitions whose preferred leaders are evenly spread. */
  const ledBy = (leader: (preferred: number, i: number) => number, isr = [1, 2, 3]): readonly PartitionSpec[] =>
    Array.from({ length: 72 }, (_, i) => {
      const replicas = [0, 1, 2].map((offset) => ((i + offset) % 3) + 1)
      return { leader: leader(replicas[0] ?? -1, i), replicas, isr }
    })

  it('is a note if one broker leads nearly everything', () => {
    const store = running(ledBy((preferred, i) => (i < 3 ? preferred : 1)))
    const found = () => statusIn(store).findings.find(({ text }) => text.startsWith('Broker 1 leads 70 of 72'))
    expect(found()?.severity).toBe('note')
    // The command is offered only once it is known that no broker is degraded.
    expect(found()?.advice).not.toContain('--election-type preferred')
    store.receives('replicas', replicaEnds(store.state.history.topology ?? topology(), {}))
    expect(found()?.advice).toContain('--election-type preferred')
  })

  it.each([
    ['balanced', ledBy((preferred) => preferred)],
    ['a few partitions', ledBy((preferred, i) => (i < 6 ? 1 : preferred))],
    ['the preferred leaders are out of sync', ledBy(() => 1, [1])],
  ])('is not reported: %s', (_, partitions) => {
    expect(noteIn(running(partitions))).toBeUndefined()
  })

  it('recommends no election while a broker is down', () => {
    const store = onlyAnswering(
      running(ledBy((preferred) => preferred)),
      [1, 2],
      ledBy(() => 1, [1, 2]),
    )
    expect(noteIn(store)?.text).toMatch(/^Broker 1 leads/)
    expect(noteIn(store)?.advice).not.toContain('kafka-leader-election.sh')
  })
})
