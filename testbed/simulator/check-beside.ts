/** Lets the faults of a story last, and then compares the running exporter with a `check`, which has no history. */
import type { Verdict } from '../check-agreement.ts'
import type { Exporter } from './exporter.ts'
import { stepMs } from './kafka/cluster.ts'
import { play, scheduleOf } from './play.ts'
import type { Story, TimedAct } from './story.ts'

/** Longer than Kafka takes to fail over or to shrink an ISR, and than the exporter then takes to name the cause. */
const lastingSeconds = 80
const maxCheckSeconds = 60

/** The story up to its first repair. A check has neither the canary nor logs, so the exporter gets none either. */
function withLastingFaults({ setup, acts }: Story): Story {
  const repairAt = acts.findIndex((act) => act.do === 'heal' || act.do === 'follow-steps')
  const faults = acts.slice(0, repairAt < 0 ? undefined : repairAt)
  const check: readonly TimedAct[] = [
    { after: lastingSeconds, do: 'restart-exporter', downSeconds: 0, keepsState: false },
    { after: maxCheckSeconds, do: 'wait' },
  ]
  return {
    setup: { ...setup, canary: false, followsLogs: false },
    acts: [...faults.filter((act) => act.do !== 'reload' && act.do !== 'restart-exporter'), ...check],
  }
}

export async function checkBeside(story: Story): Promise<{ readonly status: Verdict; readonly check: Verdict }> {
  const seen: { running?: Exporter; status?: Verdict; check?: Verdict } = {}
  const lasting = withLastingFaults(story)
  const checkAt = Math.max(...scheduleOf(lasting).keys()) - maxCheckSeconds * stepMs
  const violations = await play(lasting, {
    skipsInvariants: true,
    isOver: ({ cluster }, exporter) => {
      if (cluster.now < checkAt - 2 * stepMs) return false
      seen.running ??= exporter
      if (exporter === seen.running) seen.status = exporter.status()
      else if (exporter.isCheckOver()) seen.check = exporter.check()
      return seen.check !== undefined
    },
  })
  const { status, check } = seen
  if (status === undefined || check === undefined) throw new Error(`no verdict: ${JSON.stringify(violations)}`)
  return { status, check }
}
