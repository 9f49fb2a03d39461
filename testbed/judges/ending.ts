/** Everything ends after its repair: the status returns to OK, and the alerts resolve. */
import { overlaps } from './periods.ts'
import { lossAlerts } from './alert-names.ts'
import { about, objection, type Finding } from './finding.ts'
import type { Run } from './run.ts'

/** A warning about a fault that comes and goes holds for 2 minutes after the last episode. */
export const endsWithinMs = 180_000

/** These alerts report the past, for up to an hour. The status may warn for as long. */
const lasting: readonly string[] = [...lossAlerts, 'KafkaBrokerCrashLooping']

export function judgeEndings(run: Pick<Run, 'repaired' | 'readings' | 'firings'>): Finding[] {
  return run.repaired.flatMap(({ from, until }) => {
    const late = { from: from + endsWithinMs, until }
    if (late.from > until) return []
    const firings = run.firings.filter((firing) => overlaps(firing, late))
    const levels = firings.some(({ name }) => lasting.includes(name)) ? ['ok', 'warning'] : ['ok']
    const readings = run.readings.filter((reading) => reading.until <= until && reading.until >= late.from)
    const left = [
      ...firings.flatMap(({ name, text }) => (lasting.includes(name) ? [] : [[`${name} fires`, text] as const])),
      ...readings
        .flatMap(({ level = 'ok', text }) => (levels.includes(level) ? [] : [[`the level is ${level}`, text] as const]))
        .slice(0, 1),
    ]
    if (left.length === 0) return [about('ending', late.from).held('nothing was left of the fault')]
    return left.map(([what, text]) => objection('ending', late.from, `${what} long after the repair`, text))
  })
}
