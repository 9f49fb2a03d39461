/** Reads the exporter's next steps as an operator would. */
import type { StepStatus } from '../../src/answers/status/status-json.ts'

type Step = Pick<StepStatus, 'action' | 'kind' | 'targets' | 'notBeforeSeconds'>

/** The brokers of `down` to start now. The first step that names one decides, so none starts while that step says to wait. */
export function advisedStarts(steps: readonly Step[], down: readonly number[]): number[] {
  const namedBy = ({ kind, targets }: Step): number[] =>
    down.filter((id) => kind === 'broker' && targets.includes(`${id}`))
  // Skip `repair` steps: the tour has already corrected the setting, and a step to start the broker follows each of
  // them.
  const first = steps.find((step) => step.action !== 'repair' && namedBy(step).length > 0)
  return first?.action === 'start' && first.notBeforeSeconds === undefined ? namedBy(first) : []
}
