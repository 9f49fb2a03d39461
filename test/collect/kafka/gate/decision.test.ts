import { expect, it } from 'vitest'
import { decide, type GateState, type LaneState } from '../../../../src/collect/kafka/gate/decision.ts'
import type { LaneName } from '../../../../src/collect/kafka/gate/requests.ts'
import { noSymptoms } from '../../../../src/collect/kafka/gate/symptoms.ts'

const day = 86_400
const healthy: Omit<GateState, 'lanes'> = {
  symptoms: noSymptoms,
  areProbesFailing: false,
  isOneShot: false,
  writesIsrItself: false,
  isMetadataPending: false,
  symptomAt: -Infinity,
  interruptedAt: -Infinity,
  lossEndedAt: -Infinity,
  restartedAt: -Infinity,
  zookeeperRecoveredAt: -Infinity,
  recoveries: [],
  testedElsewhereAt: -Infinity,
  networkTestedAt: -Infinity,
  recordsAbandonedAt: -Infinity,
}
const sick = { symptoms: { ...noSymptoms, isOutOfSync: true } }
const noQuorum = { symptoms: { ...noSymptoms, lacksQuorum: true } }
const mayLackQuorum = { symptoms: { ...noSymptoms, mayWaitToShrinkIsr: true } }
const before27 = { writesIsrItself: true }

function idle(name: LaneName, rest: Partial<LaneState> = {}): LaneState {
  const unused = { unanswered: undefined, answeredAt: undefined, queuedSince: undefined }
  return {
    name,
    ...unused,
    isTaken: false,
    isReceiving: false,
    repeatedAt: [],
    latestRepeat: undefined,
    testedAt: [],
    droppedAt: -Infinity,
    abandonedFetches: 0,
    responseMs: 0,
    ...rest,
  }
}

/** Every request was sent at the time 0. */
const busy = (name: LaneName, rest: Partial<LaneState> = {}) =>
  idle(name, { unanswered: { api: name === 'records' ? 'Fetch' : 'ListOffsets', since: 0 }, ...rest })
const taken = (name: LaneName, rest: Partial<LaneState> = {}) => busy(name, { isTaken: true, ...rest })

const [offsets, metadata, lost] = [idle('offsets'), idle('metadata'), taken('offsets')]
const once = taken('offsets', { repeatedAt: [10_000] })
const twice = taken('offsets', { repeatedAt: [10_000, 310_000] })
const twoBusy = [busy('groups'), busy('disk')]
const twoTaken = [taken('groups'), taken('disk')]
const threeTaken = [...twoTaken, taken('configs')]
const spared = idle('offsets', { answeredAt: 3_000 })
const closed = taken('metadata', { unanswered: { api: 'Metadata', since: 0, closedAt: 2_000 } })
const renewed = taken('metadata', { latestRepeat: { since: 300_000, isRenewal: true } })
const tested = { ...closed, repeatedAt: [10_000], testedAt: [77_000] }
const configs = idle('configs', { answeredAt: 0 })
const recovery = (lostAt: number, at: number) => ({ recoveries: [{ lostAt: lostAt * 1_000, at: at * 1_000 }] })

/** The decision is about the first lane. */
type Row = readonly [string, readonly [LaneState, ...LaneState[]], Partial<GateState>, seconds: number, string]

// prettier-ignore
const rows: readonly Row[] = [
  ['beside two requests', [offsets, ...twoBusy], sick, 1, 'send free'],
  ['beside three requests', [offsets, ...twoBusy, busy('configs')], {}, 1, 'withhold busy'],
  ['behind a lane that waits', [offsets, ...twoBusy, idle('configs', { queuedSince: 0 })], {}, 1, 'withhold busy'],
  ['ahead of a lane that waits', [idle('configs', { queuedSince: 0 }), ...twoBusy, idle('offsets', { queuedSince: 1 })], {}, 1, 'send free'],
  ['beside three taken lanes', [offsets, ...threeTaken], {}, 5, 'withhold limit'],
  ['a spared lane', [spared, ...threeTaken], {}, 5, 'send spared'],
  ['a spared lane, with a symptom', [spared, ...threeTaken], sick, 5, 'withhold limit'],
  ['a spared lane beside another', [spared, ...threeTaken, busy('canary')], {}, 5, 'withhold busy'],
  ['metadata beside three taken lanes', [metadata, ...threeTaken], sick, 5, 'send topology'],
  ['the same while another broker owes metadata', [metadata, ...threeTaken], { isMetadataPending: true }, 5, 'withhold limit'],
  ['check beside two taken lanes', [metadata, ...twoTaken], { isOneShot: true }, 5, 'withhold limit'],
  ['configs while the second repeat needs the last handler', [configs, once], {}, 299, 'withhold kept_for_repeat'],
  ['configs just before that repeat', [configs, once], {}, 300, 'send free'],
  ['configs that were never read', [idle('configs'), once], {}, 20, 'send free'],
  ['configs before the first repeat', [configs, lost], {}, 5, 'send free'],
  ['groups while the second repeat needs the last handler', [idle('groups', { answeredAt: 0 }), once], {}, 20, 'send free'],
  ['a forwarded request', [idle('quorum'), ...threeTaken], sick, 5, 'send free'],
  ["reassignments from ZooKeeper mode's controller, beside a taken lane", [idle('controller'), lost], {}, 5, 'send free'],
  ['the same after one has gone unanswered too', [idle('controller', { droppedAt: 1_000 }), lost], {}, 5, 'withhold related_lane'],
  ['the same if that was before the other request', [idle('controller', { droppedAt: -1 }), lost], {}, 5, 'send free'],
  ['the same beside requests that are only under way', [idle('controller', { droppedAt: 1_000 }), ...twoBusy], {}, 5, 'send free'],
  ['share groups that went unanswered beside a taken lane', [idle('shares', { droppedAt: 1_000 }), taken('groups')], {}, 5, 'withhold related_lane'],
  ['the disk while offsets are blocked', [idle('disk'), lost], {}, 5, 'withhold related_lane'],
  ['a Fetch with a symptom', [idle('records')], sick, 5, 'withhold risky_fetch'],

  ['an early repeat', [lost], {}, 9.9, 'withhold not_due'],
  ['the first repeat', [lost], {}, 10, 'repeat first'],
  ['the first repeat, with a symptom', [lost], sick, 10, 'repeat first'],
  ['a request that needs ZooKeeper, without a quorum', [taken('zookeeper')], noQuorum, day, 'withhold symptom'],
  ['the same with another symptom', [taken('zookeeper')], sick, 10, 'repeat first'],
  ['the same once the quorum is back', [taken('zookeeper')], { symptomAt: 60_000 }, 61, 'repeat first'],
  ['another lane beside it', [taken('groups'), taken('zookeeper')], noQuorum, 10, 'repeat first'],
  ['a lane with a repeat beside it', [taken('groups', { repeatedAt: [10_000] }), taken('zookeeper')], { ...noQuorum, lossEndedAt: 40_000 }, 42, 'repeat loss'],
  ['a request that needs ZooKeeper, while an ISR fails to shrink', [taken('zookeeper')], mayLackQuorum, 10, 'withhold symptom'],
  ['the same after a restart of the broker', [taken('zookeeper')], { ...mayLackQuorum, restartedAt: 40_000 }, 42, 'repeat first'],
  ['the same if that repeat is unanswered too', [taken('zookeeper', { repeatedAt: [42_000] })], { ...mayLackQuorum, restartedAt: 40_000 }, day, 'withhold symptom'],
  ['offsets without a quorum', [lost], noQuorum, 10, 'repeat first'],
  ['offsets without a quorum, before Kafka 2.7', [lost], { ...noQuorum, ...before27 }, day, 'withhold symptom'],
  ['a write without a quorum, before Kafka 2.7', [taken('canary')], { ...noQuorum, ...before27 }, 10, 'withhold symptom'],
  ['groups without a quorum, before Kafka 2.7', [taken('groups'), lost], { ...noQuorum, ...before27 }, 10, 'repeat first'],
  ['offsets with an unresponsive follower, before Kafka 2.7', [lost], { ...mayLackQuorum, ...before27 }, 10, 'repeat first'],
  ['an early repeat to a slow broker', [taken('offsets', { responseMs: 5_000 })], {}, 29.9, 'withhold not_due'],
  ['the first repeat to a slow broker', [taken('offsets', { responseMs: 5_000 })], {}, 30, 'repeat first'],
  ['a repeat by check', [lost], { isOneShot: true }, day, 'withhold one_shot'],
  ['a repeat while probes fail', [lost], { areProbesFailing: true }, day, 'withhold probes_fail'],
  ['a repeat while the response arrives', [taken('metadata', { isReceiving: true })], {}, 20, 'withhold receiving'],
  ['a repeat while the response trickles', [taken('metadata', { isReceiving: true })], {}, 60, 'repeat first'],
  ['a repeat before that of the offsets', [taken('groups'), lost], {}, 10, 'withhold other_lane_first'],
  ['an early second repeat', [once], {}, 309, 'withhold not_due'],
  ['the second repeat', [once], {}, 310, 'repeat second'],
  ['the second repeat, without metadata', [once], { symptoms: undefined }, 310, 'repeat second'],
  ['the second repeat, with a symptom', [once], sick, day, 'withhold symptom'],
  ['the second repeat, after a symptom', [once], { symptomAt: 20_000 }, 22, 'repeat symptom_ended'],
  ['the second repeat, after a restart', [once], { ...sick, restartedAt: 20_000 }, 22, 'repeat recovered'],
  ['the third repeat, after a symptom', [twice], { symptomAt: 400_000 }, 410, 'withhold limit'],
  ['the third repeat', [twice], {}, day + 310, 'repeat daily'],
  ['a fourth request', [lost, ...twoTaken], {}, day - 1, 'withhold limit'],
  ['a fourth request, after a symptom', [lost, ...twoTaken], { symptomAt: 20_000 }, 22, 'repeat symptom_ended'],
  ['a fourth request, after our pause', [lost, ...twoTaken], { ...sick, lossEndedAt: 40_000 }, 42, 'repeat loss'],
  ['a fifth request, after our pause', [once, ...twoTaken], { lossEndedAt: 40_000 }, 42, 'withhold limit'],
  ['the third repeat, after another lane has recovered', [twice], recovery(10, 600), 600, 'repeat recovered'],
  ['the same with a symptom', [twice], { ...sick, ...recovery(10, 600) }, 600, 'withhold symptom'],
  ['the second repeat, with a symptom, after another lane has recovered', [once], { ...sick, ...recovery(10, 80) }, 80, 'repeat recovered'],
  ['the third repeat, after a later fault of another lane', [twice], recovery(590, 600), 600, 'withhold limit'],
  ['the third repeat, after an earlier recovery', [twice], recovery(10, 300), 600, 'withhold limit'],
  ['a fifth request, after another lane has recovered', [twice, taken('groups')], recovery(10, 600), 600, 'withhold limit'],
  ['metadata 64 s after its connection closed', [closed, ...threeTaken], sick, 66, 'withhold symptom'],
  ['metadata 65 s after its connection closed', [closed, ...threeTaken], sick, 67, 'renew expired'],
  ['metadata on an open connection, after 5 minutes', [taken('metadata'), twice], sick, 300, 'renew expired'],
  ['metadata after an unanswered test', [tested], {}, day, 'withhold test_unanswered'],
  ['metadata a day after that test', [tested], {}, day + 77, 'renew expired'],
  ['metadata after that test, once another broker has recovered', [tested], recovery(1, 400), 400, 'renew expired'],
  ['the same if a second test would take a fifth handler', [tested, lost], recovery(1, 400), 400, 'withhold test_unanswered'],
  ["metadata after another broker's unanswered test", [closed], { testedElsewhereAt: 67_000 }, 366, 'withhold test_unanswered'],
  ['metadata 5 minutes after that test', [closed], { testedElsewhereAt: 67_000 }, 367, 'renew expired'],
  ['metadata after that test, once a third broker has recovered', [closed], { testedElsewhereAt: 67_000, ...recovery(1, 80) }, 80, 'renew expired'],
  ['metadata while probes fail', [closed], { areProbesFailing: true }, day, 'withhold probes_fail'],
  ['renewed metadata', [renewed], {}, 599, 'withhold not_due'],
  ['renewed metadata, after 5 minutes', [renewed], {}, 600, 'renew expired'],
  ['a repeat beside renewed metadata', [taken('groups'), renewed], {}, 310, 'repeat first'],
  ['a Fetch, after another lane has recovered', [taken('records')], recovery(10, 80), 80, 'abandon fetch'],
  ['a recent Fetch', [taken('records')], {}, 299, 'withhold not_due'],
  ['an old Fetch', [taken('records')], {}, 300, 'abandon fetch'],
  ['an old Fetch, with a symptom', [taken('records')], sick, 300, 'withhold symptom'],
]

it.each(rows)('%s', (_, lanes, state, seconds, expected) => {
  const { action, reason } = decide({ ...healthy, ...state, lanes }, lanes[0], seconds * 1_000)
  expect(`${action} ${reason}`).toBe(expected)
})
