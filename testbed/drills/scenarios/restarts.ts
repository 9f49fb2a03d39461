/** Restarts without a turn, for `npm run trial -- alerts`. They are not drills: B and MAY-STOP check their metrics. */
import { healthy, unregistered } from '../conditions.ts'
import type { Scenario, Step } from '../scenario.ts'
import { BACK_TO_HEALTHY, STARTS_HEALTHY } from './claims.ts'

function restarted(id: 1 | 2 | 3): readonly Step[] {
  return [
    { act: 'stop', on: [`kafka${id}`] },
    { until: unregistered(id), deadlineS: 30 },
    { seconds: 4, why: 'the broker stays down for a moment' },
    { act: 'start', on: [`kafka${id}`] },
    { until: healthy, deadlineS: 60 },
    { seconds: 3, why: 'an operator pauses before the next broker' },
  ]
}

function restartOf(name: string, brokers: readonly (1 | 2 | 3)[]): Scenario {
  const steps = [STARTS_HEALTHY, ...brokers.flatMap(restarted), ...BACK_TO_HEALTHY]
  return { name, title: `restart of broker ${brokers.join(', then ')}`, plan: 'loopback', steps, bounds: [] }
}

export const RESTARTS: readonly Scenario[] = [
  { ...restartOf('A', [1]), controllers: 'separate' },
  restartOf('ROLLING', [1, 2, 3]),
]
