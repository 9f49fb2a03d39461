import { expect, it } from 'vitest'
import { briefAdviceOf } from '../../../src/answers/advice/full-advice.ts'
import { forService, isForUser } from '../../../src/answers/advice/managed-steps.ts'
import { reasons } from '../../../src/answers/advice/reasons.ts'
import { adviceOf, sentencesOf } from '../../../src/answers/advice/step-text.ts'
import { alertTextOf } from '../../../src/outputs/alerts/alert-text.ts'
import type { Alert } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { decideStop } from '../../../src/answers/may-stop/answers.ts'
import { plainKafka, serviceTraits } from '../../../src/model/facts/service.ts'
import { riskReportOf } from '../../../src/answers/risks/report.ts'
import type { State } from '../../../src/engine/store.ts'
import { statusOf } from '../../../src/answers/status/status.ts'
import { statusText } from '../../../src/answers/status/text.ts'
import { alertRules } from '../../../src/engine/tracking/faults/alerts.ts'
import { withSymptoms } from '../../support/degraded.ts'
import { withJudgement } from '../../support/judgement.ts'
import { healthy, leaderless, scenes } from '../../../testbed/scenes/scenes.ts'
import { brokerStep, type Action, type StepReason } from '../../../src/wording/step.ts'

const service = { ...plainKafka, ...serviceTraits.msk, name: 'msk' } as const
const onMsk = (state: State): State => withJudgement(state, { service })
const about = { version: '1', changes: [] }
const forOperators =
  /\b(start|restart|stop|kill|resume|bring) (back|broker|it\b|them|the (?!reass)|running|any|one|zoo|kafka|controller)|kill -9|server\.properties|advertised\.listeners|znode |--zookeeper\.server|--kafka\.controller/i

it('leaves no step for an operator, whatever its action and reason', () => {
  const state = onMsk(leaderless().state)
  const lists = (Object.keys(isForUser) as Action[]).flatMap((action) =>
    (Object.keys(reasons) as StepReason[]).map((reason) => forService(service, [brokerStep(action, [3], reason)])),
  )
  for (const steps of new Map(lists.map((each) => [JSON.stringify(each), each])).values()) {
    expect(steps).toHaveLength(1)
    expect(JSON.stringify([adviceOf(steps, state), sentencesOf(steps, state)])).not.toMatch(forOperators)
  }
})

it.each(
  Object.entries({
    ...scenes,
    'a hung disk': () => ({ state: withSymptoms(healthy(), { degraded: { 2: 'not_writing' }, stalled: [2] }) }),
  }),
)('has no advice for an operator in any output: %s', (_, scene) => {
  const state = onMsk(scene().state)
  const alerts = Object.keys(alertRules).map((name) => alertTextOf({ name, labels: {}, holds: true } as Alert, state))
  const stop = decideStop(state, new URLSearchParams('broker=2'))
  const outputs = JSON.stringify([statusOf(state, about), briefAdviceOf(state), riskReportOf(state), alerts, stop])
  expect(outputs.split('"').filter((text) => forOperators.test(text))).toEqual([])
})

it('sends the user to the provider instead, and says why', () => {
  const { state } = leaderless()
  expect(statusOf(state, about).advice).toMatch(forOperators)
  const status = statusOf(onMsk(state), about)
  expect(status.nextSteps).toMatchObject([{ action: 'escalate', targets: ['3'], reason: 'managed' }])
  expect(status.advice).toContain('Do not reboot')
  expect(statusText(status).split('\n')[1]).toContain('Amazon MSK')
})

it('leaves a full disk to the user only if the user sizes the disks', () => {
  const steps = [brokerStep('make_room', [1], 'disk_full'), brokerStep('restart', [1], 'disk_full')]
  expect(forService(service, steps)).toMatchObject([{ action: 'make_room' }, { action: 'escalate' }])
  expect(forService(serviceTraits['msk-express'], steps)).toMatchObject([{ action: 'escalate' }])
})
