/** A text has each caution once, with its subject, and none that the facts or a step rule out. */
import { describe, expect, it } from 'vitest'
import { cautionsOfAlert, fixedCautionOf } from '../../../src/answers/advice/alert-cautions.ts'
import { briefAdviceOf } from '../../../src/answers/advice/full-advice.ts'
import { reasons } from '../../../src/answers/advice/reasons.ts'
import { recoverBrokers } from '../../../src/answers/advice/recovery.ts'
import { caution, textOf } from '../../../src/wording/sentences.ts'
import { keepDisks, withEachCautionOnce } from '../../../src/answers/advice/shared-cautions.ts'
import { adviceOf, sentencesOf } from '../../../src/answers/advice/step-text.ts'
import { nextAlerts } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { alertTextOf } from '../../../src/outputs/alerts/alert-text.ts'
import type { State } from '../../../src/engine/store.ts'
import { alertNames } from '../../../src/engine/tracking/faults/alerts.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import { cautionFlaws } from '../../support/cautions.ts'
import { withJudgement } from '../../support/judgement.ts'
import { allDown, onlyAnswering, rf3, running } from '../../support/outages.ts'
import { brokerStep } from '../../../src/wording/step.ts'

const noWaits = new Map(alertNames.map((name) => [name, 0]))
const textsOf = (state: State) => nextAlerts([], state, state.at, noWaits).map((alert) => alertTextOf(alert, state))
const oneDown = onlyAnswering(running([rf3(1)]), [1, 2], [rf3(1, [1, 2])]).state
const noneUp = allDown(running([rf3(1)])).state

it.each(Object.entries(scenes))('repeats and contradicts nothing in %s, however short', (_, scene) => {
  const { state } = scene()
  const own = textsOf(state).map(({ advice }) => advice)
  for (const maxLength of [0, 600, Infinity])
    expect(cautionFlaws(textOf([...own, briefAdviceOf(state, { maxLength })]))).toEqual([])
})

it.each([
  'Do not restart running brokers. Do not restart running brokers unless a step says so.',
  "Keep broker 1's disk. Keep the brokers' disks.",
  'Start zk1. Keep its disk.',
  'Kill broker 2 (kill -9). Do not stop broker 2 yet.',
  'Restart broker 2. Do not restart running brokers.',
  'Start broker 1. Do not start broker 1 until broker 2 answers.',
])('finds the flaw in "%s"', (text) => {
  expect(cautionFlaws(text)).toHaveLength(1)
})

it('replaces a narrower caution with the broader one in either order, and merges the cautions about disks', () => {
  const [broad, narrow] = [caution('stop', 'A.', 'all_servers'), caution('stop', 'B.', 'other_stop_unasked')]
  expect(withEachCautionOnce([narrow, broad, narrow, broad])).toEqual([broad])
  expect(withEachCautionOnce([narrow], [broad])).toEqual([])
  expect(withEachCautionOnce([keepDisks([2]), keepDisks([1, 2])])).toEqual([keepDisks([1, 2])])
})

describe('what is known about the cluster', () => {
  it('rules out the caution for Kafka 4, unless the metadata of a KRaft cluster is missing', () => {
    const name = 'KafkaPartitionsUnderMinIsr'
    const blind = (mode: 'kraft' | 'zookeeper') => withJudgement(oneDown, { mode, hasMetadata: false })
    expect(cautionsOfAlert(oneDown, name)).toEqual([])
    expect(cautionsOfAlert(blind('zookeeper'), name)).toEqual([])
    expect(textOf(cautionsOfAlert(blind('kraft'), name))).toBe(fixedCautionOf(name))
  })

  it('rules out cautions about restarts if no broker runs, or a provider runs them', () => {
    const managed = withJudgement(oneDown, { service: { ...oneDown.judgement.service, isManaged: true } })
    expect(briefAdviceOf(oneDown)).toBe('Start broker 3. Run may-stop before you restart another broker.')
    expect(briefAdviceOf(noneUp)).not.toContain('restart')
    expect(cautionsOfAlert(managed, 'KafkaBrokerDown')).toEqual([])
  })

  it('rules out the wait for a session that ended after the last response', () => {
    const { state } = scenes['quorum-lost']()
    const lost = withJudgement(state, { brokers: oneDown.judgement.brokers })
    const waitIf = (knownFrom: number | undefined, answeredAt: number, sawEnd = true) => {
      const end = { broker: 3, session: '0x1', kind: 'expired', at: state.at, announced: undefined } as const
      const sessions = {
        ...state.history.sessions,
        knownFrom,
        brokers: new Map(),
        ends: { counts: new Map(), newest: sawEnd ? [end] : [] },
        responses: new Map([[3, { answeredAt, answeredWall: 0, lastUnresponsive: undefined }]]),
      }
      return recoverBrokers({ ...lost, history: { ...state.history, sessions } }, [3], 'down')[0]?.notBefore
    }
    expect(waitIf(0, state.at.mono - 18_000)).toBeUndefined()
    expect(waitIf(0, state.at.mono + 1)).toBe(25)
    // After a restart of the exporter, the first list of sessions is the evidence.
    expect(waitIf(state.at.wall - 5_000, state.at.mono - 60_000, false)).toBeUndefined()
    expect(waitIf(state.at.wall - 5_000, state.at.mono - 1_000, false)).toBe(25)
    expect(waitIf(undefined, state.at.mono - 18_000)).toBe(25)
  })

  it('rules out a start order if there is only one broker', () => {
    const alone = withJudgement(noneUp, { brokers: new Map([...noneUp.judgement.brokers].slice(0, 1)) })
    const step = brokerStep('start', [1], 'newest_records')
    expect(JSON.stringify(sentencesOf([step], noneUp))).toContain(reasons.newest_records.why)
    expect(JSON.stringify(sentencesOf([step], alone))).not.toContain('another broker first')
  })

  it('lets a caution name a single broker', () => {
    const lastCopyDown = onlyAnswering(running([rf3(3)]), [1, 2], [rf3(-1, [3])]).state
    expect(adviceOf([brokerStep('start', [3], 'all_down')], lastCopyDown)).toBe(
      "Start broker 3. Keep broker 3's disk: an empty one can lose acknowledged records.",
    )
  })
})

it('says where and why in the first sentence of an alert', () => {
  expect(textsOf(oneDown).map(({ text }) => text)).toContain('Broker 3 does not answer (connection refused).')
  expect(textsOf(noneUp).map(({ text }) => text)).toContain(
    'No broker answers (brokers 1, 2 and 3: connection refused).',
  )
})
