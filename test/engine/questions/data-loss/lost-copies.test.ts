import { describe, expect, it } from 'vitest'
import { topicsWithLostCopies } from '../../../../src/engine/questions/data-loss/lost-copies.ts'
import { nextSteps } from '../../../../src/answers/advice/next-steps.ts'
import { sentencesOf } from '../../../../src/answers/advice/step-text.ts'
import { statusSummaryOf } from '../../../../src/outputs/alerts/outgoing-alerts.ts'
import { twoReplicas, type ReplicatedLog } from '../../../support/replicated-log.ts'

/** Broker 2 leads with 100 records. Broker 1 had 300. It is down, and so is broker 3. */
const afterUncleanElection = (): ReplicatedLog =>
  twoReplicas().kill(2).poll().write(200).poll().kill(1).start(2).poll().elect(2).poll().poll()

function aMinuteLater(log: ReplicatedLog): ReplicatedLog {
  log.store.tick(60_000)
  return log.poll()
}

describe('a stopped broker may have the last copy of lost records', () => {
  it.each<[why: string, play: () => ReplicatedLog, broker: number, topics: string[]]>([
    ['the former leader has been down since the election', afterUncleanElection, 1, ['orders']],
    ['the new leader lacks the records', () => afterUncleanElection().kill(2).poll(), 2, []],
    ['a broker without a replica has nothing', afterUncleanElection, 7, []],
    ['nothing was lost', () => twoReplicas().kill(1).poll().elect(2).poll(), 1, []],
    [
      'the former leader was back meanwhile, and has truncated its log',
      () => aMinuteLater(afterUncleanElection().start(1).fetch(1).poll()).kill(1).poll(),
      1,
      [],
    ],
    [
      'it was back, and Kafka still lists it',
      () => aMinuteLater(afterUncleanElection().start(1).fetch(1).poll()),
      1,
      [],
    ],
  ])('%s', (_, play, broker, topics) => {
    expect(topicsWithLostCopies(play().store.state, broker)).toEqual(topics)
  })

  it('is said before the step that starts the broker, in alerts and on the page', () => {
    const { state } = aMinuteLater(afterUncleanElection()).store
    const caution = 'If you need the lost records of orders, copy the log directories of brokers 1 and 3 first'
    expect(statusSummaryOf(state).todo).toMatch(new RegExp(`^${caution}.* Start brokers 1 and 3`))
    expect(sentencesOf(nextSteps(state), state)[0]?.precautions[0]?.text).toContain(caution)
  })
})
