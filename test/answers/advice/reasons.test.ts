/** The rules that hold for every row of the table of reasons. */
import { describe, expect, it } from 'vitest'
import { justifiedBy, withinEvidence } from '../../../src/answers/advice/evidence.ts'
import { briefAdviceOf } from '../../../src/answers/advice/full-advice.ts'
import { reasons, wordsOf } from '../../../src/answers/advice/reasons.ts'
import { textOf } from '../../../src/wording/sentences.ts'
import { runningText } from '../../../src/answers/advice/step-text.ts'
import { messageText } from '../../../src/outputs/alerts/message-text.ts'
import { statusSummaryOf } from '../../../src/outputs/alerts/outgoing-alerts.ts'
import { withSymptoms } from '../../support/degraded.ts'
import { down, liveness, up } from '../../../testbed/scenes/facts.ts'
import { withJudgement } from '../../support/judgement.ts'
import { all, onlyAnswering, rf3, running } from '../../support/outages.ts'
import { brokerStep, type Action, type StepReason } from '../../../src/wording/step.ts'

const { state } = onlyAnswering(running([rf3(1)]), [1, 2], [rf3(1, [1, 2])])
const actions: readonly Action[] = ['wait', 'start', 'restart', 'repair', 'check_settings', 'replace_controller']
const fullDisks = [4, 5, 6, 7, 8, 9].map((id) => brokerStep('make_room', [id], 'disk_filling'))
const unanswered = running([rf3(2)])
  .pass(1_000)
  .receives('liveness', liveness({ 1: up(), 2: down('hung'), 3: up() })).state

describe.each(Object.keys(reasons) as StepReason[])('%s', (reason) => {
  const variants = actions.map((action) => brokerStep(action, [2], reason))

  it('states each caution exactly once, wherever the step is and however short the text', () => {
    for (const step of variants)
      for (const { text, withStep } of wordsOf(step, state).cautions)
        // A caution that travels with its step is left out with it. The first step is never left out.
        for (const position of withStep ? [0] : [0, 1, 6])
          for (const maxLength of [0, 300, Infinity]) {
            const steps = fullDisks.toSpliced(position, 0, step)
            expect(briefAdviceOf(state, { steps, maxLength }).split(text)).toHaveLength(2)
          }
  })

  it('advises a drastic action only with its cause or a condition, and never a kill for an unanswered probe', () => {
    const steps = (Object.keys(justifiedBy) as Action[])
      .map((action) => withinEvidence(unanswered, { ...brokerStep(action, [2], reason), hangs: action === 'wait' }))
      .filter(({ action }) => justifiedBy[action] === 'any')
    const texts = steps
      .flatMap((step) => runningText([step], unanswered))
      .filter((each) => !('against' in each))
      .map(({ text }) => text)
    expect(texts.filter((text) => /(?<!OOM )kill/i.test(text))).toEqual([])
    // These two causes need no condition in their text: the engine reports them only when it has observed them, and the
    // text of each has a single action.
    if (reason === 'no_eligible_leader' || reason === 'min_isr_raised') return
    const drastic = /\b(delete|format|mount|force|unregister|abort|lower|reassign|replace|restart) /i
    expect(texts.filter((text) => drastic.test(text) && !/\bif /i.test(text))).toEqual([])
  })

  it('states prohibitions only as cautions, and has a short form for each sentence with a command', () => {
    for (const sentences of variants.map((step) => runningText([step], state))) {
      expect(textOf(sentences.filter((each) => !('against' in each)))).not.toMatch(/(^|[.,;] )(do not|never) |Keep /i)
      expect(textOf(sentences.filter((each) => each.withoutCommand === undefined))).not.toContain('`')
    }
  })
})

it('replaces no disk while the ISRs are not known', () => {
  const step = brokerStep('replace_disk', [3], 'disk_failed')
  expect(withinEvidence(state, step)).toBe(step)
  expect(withinEvidence(withJudgement(state, { partitions: undefined }), step).action).toBe('repair')
})

it("says to keep a broker's disk even if the short advice omits the step that starts the broker", () => {
  const steps = [...fullDisks, brokerStep('start', [3], 'down')]
  const lastCopyDown = onlyAnswering(running([rf3(3)]), [1, 2], [rf3(-1, [3])]).state
  expect(briefAdviceOf(lastCopyDown, { steps })).toContain("Keep broker 3's disk")
})

describe('a stall while the disk of its leader fills up', () => {
  const disks = all.map(
    (broker) => ({ broker, path: '/data', state: 'filling', usableBytes: 1, totalBytes: 100 }) as const,
  )
  const stalled = withJudgement(withSymptoms(running([rf3(1)]), { stalled: [0] }), { disks })
  const caution = 'Do not restart brokers until the cause is known.'

  it('keeps the caution of the wait step when the step to make room replaces it', () => {
    expect(briefAdviceOf(stalled)).toMatch(/^Make room on broker 1/)
    expect(briefAdviceOf(stalled, { maxLength: 0 })).toContain(caution)
  })

  it('keeps the caution in a message that has no room for any step', () => {
    const page = { ...statusSummaryOf(stalled), todo: 'x'.repeat(3_000) }
    expect(messageText({ open: [], resolved: [], page })).toContain(`Follow the steps on the status page. ${caution}`)
  })
})
