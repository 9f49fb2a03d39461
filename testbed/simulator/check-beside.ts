/** Lets the faults of a story last, and then compares the running exporter with a `check`, which has no history. */
import { riskReportOf } from '../../src/answers/risks/report.ts'
import { observe } from '../../src/commands/check/observe.ts'
import { resultOf } from '../../src/commands/check/result.ts'
import type { Verdict } from '../check-agreement.ts'
import { build, configOf } from '../exporter/stepped-exporter.ts'
import { stepMs } from './kafka/cluster.ts'
import { play, scheduleOf } from './play.ts'
import type { Story, TimedAct } from './story.ts'

/** Longer than Kafka takes to fail over or to shrink an ISR, and than the exporter then takes to name the cause. */
const lastingSeconds = 80
const timeoutMs = 60_000
const maxCheckSeconds = 70

/** The story up to its first repair. A check has neither the canary nor logs, so the exporter gets none either. */
function withLastingFaults({ setup, acts }: Story): Story {
  const repairAt = acts.findIndex((act) => act.do === 'heal' || act.do === 'follow-steps')
  const faults = acts.slice(0, repairAt < 0 ? undefined : repairAt)
  const check: readonly TimedAct[] = [
    { after: lastingSeconds, do: 'wait' },
    { after: maxCheckSeconds, do: 'wait' },
  ]
  return {
    setup: { ...setup, canary: false, followsLogs: false },
    acts: [...faults.filter((act) => act.do !== 'reload' && act.do !== 'restart-exporter'), ...check],
  }
}

/** `check --timeout=1m` with the exporter's settings. */
async function runCheck(flags: readonly string[]): Promise<Verdict> {
  const [config, ignore] = [configOf(flags), (): void => undefined]
  const until = performance.now() + timeoutMs
  const observation = await observe(config, { until, assumesQuorum: false, warn: ignore, onWait: ignore })
  return resultOf(observation, riskReportOf(observation.state), { version: build.version, config, failOn: undefined })
}

export async function checkBeside(story: Story): Promise<{ readonly status: Verdict; readonly check: Verdict }> {
  const seen: { status?: Verdict; check?: Promise<Verdict>; isDone?: true } = {}
  const lasting = withLastingFaults(story)
  const checkAt = Math.max(...scheduleOf(lasting).keys()) - maxCheckSeconds * stepMs
  const violations = await play(lasting, {
    skipsInvariants: true,
    isOver: ({ cluster }, exporter, world) => {
      if (cluster.now < checkAt) return false
      seen.status ??= exporter.status()
      seen.check ??= runCheck(world.flags()).finally(() => (seen.isDone = true))
      return seen.isDone === true
    },
  })
  const { status, check, isDone } = seen
  if (status === undefined || check === undefined || isDone !== true)
    throw new Error(`no verdict: ${JSON.stringify(violations)}`)
  return { status, check: await check }
}
