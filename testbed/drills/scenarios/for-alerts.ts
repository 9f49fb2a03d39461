/** Plain outages for `npm run trial -- alerts`. They claim nothing, because longer drills check their metrics. */
import { healthy, unregistered } from '../conditions.ts'
import type { Scenario, Step } from '../scenario.ts'
import { BACK_TO_HEALTHY, STARTS_HEALTHY } from './claims.ts'

function restarted(id: 1 | 2 | 3): readonly Step[] {
  return [
    { act: 'stop', on: [`kafka${id}`] },
    { until: unregistered(id) },
    { seconds: 4, why: 'the broker stays down for a moment' },
    { act: 'start', on: [`kafka${id}`] },
    { until: healthy },
    { seconds: 3, why: 'an operator pauses before the next broker' },
  ]
}

function outageOf(name: string, title: string, steps: readonly Step[]): Scenario {
  return { name, title, plan: 'loopback', steps: [STARTS_HEALTHY, ...steps, ...BACK_TO_HEALTHY] }
}

const ALL = ['kafka1', 'kafka2', 'kafka3'] as const

export const FOR_ALERTS: readonly Scenario[] = [
  outageOf('PAUSE', 'broker 1 paused', [
    { act: 'pause', on: ['kafka1'] },
    { seconds: 25, why: 'Kafka fails over' },
    { act: 'resume', on: ['kafka1'] },
  ]),
  outageOf('TOTAL', 'all brokers killed', [
    { act: 'kill', on: ALL },
    { seconds: 120, why: 'a long outage' },
    { act: 'start', on: ALL },
  ]),
  { ...outageOf('A', 'restart of broker 1', restarted(1)), controllers: 'separate' },
  outageOf('ROLLING', 'restart of every broker', ([1, 2, 3] as const).flatMap(restarted)),
]
