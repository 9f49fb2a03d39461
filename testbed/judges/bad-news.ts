/** No page without a cause: each level `critical`, each alert and each reported impact needs a ground. */
import { overlaps } from './periods.ts'
import { harmAlerts, lossAlerts } from './alert-names.ts'
import { about, objection, worstOf, type Finding, type Statement } from './finding.ts'
import type { Claim, Ground, Reading, Run } from './run.ts'

type Grounds = Pick<Run, 'grounds' | 'doubtAbout'>

const lacking: Readonly<Record<Ground, string>> = {
  harm: 'while the client is served',
  fault: 'in planned work',
  loss: 'without a loss',
}

function judgeClaim(run: Grounds, statement: Statement, what: string, claim: Claim, ground: Ground): Finding {
  if (run.grounds[ground].some((period) => overlaps(period, claim)))
    return about(statement, claim.from).held(claim.text)
  return objection(statement, claim.from, `${what} ${lacking[ground]}`, claim.text, run.doubtAbout?.(claim, ground))
}

/** One finding for each time that the level became `critical`. Every reading in that time needs harm. */
export function judgeCriticals(run: Grounds & Pick<Run, 'readings'>): Finding[] {
  const stretches: Reading[][] = [[]]
  for (const reading of run.readings) {
    if (reading.level === 'critical') stretches.at(-1)?.push(reading)
    else if (reading.level !== undefined) stretches.push([])
  }
  return stretches.flatMap((readings) =>
    worstOf(readings.map((reading) => judgeClaim(run, 'critical', 'critical', reading, 'harm'))),
  )
}

export function judgeImpacts(run: Grounds & Pick<Run, 'impacts'>): Finding[] {
  return run.impacts.map((impact) => judgeClaim(run, 'impact', 'an impact is reported', impact, 'harm'))
}

/** An alert is sent this long after its condition was last seen, at most. */
const sentWithinMs = 1_000

/**
 * Only the start of an alert is judged, because an alert outlasts its fault by design. Only the first receiver is read,
 * because the others get the same alerts later.
 */
export function judgeFirings(run: Grounds & Pick<Run, 'firings' | 'receivers'>): Finding[] {
  return run.firings
    .filter(({ receiver }) => receiver === run.receivers[0])
    .map(({ name, from, text }) => {
      const ground = lossAlerts.includes(name) ? 'loss' : harmAlerts.includes(name) ? 'harm' : 'fault'
      return judgeClaim(run, 'alert is true', `${name} fires`, { from: from - sentWithinMs, until: from, text }, ground)
    })
}
