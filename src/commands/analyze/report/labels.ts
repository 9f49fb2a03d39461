/**
 * The labels of steps and durations in the text report. The JSON report uses fixed names that must not
 * change, so improve the wording here. A name without an entry is shown as it is.
 */
import type { PhaseName } from '../timeline/types.ts'
import type { DurationName } from './json-types.ts'

const stepLabels: Partial<Record<PhaseName, string>> = {
  'asked to stop': 'shutdown requested',
  leaderless: 'partitions offline',
  'leaderless no more': 'partitions online',
  'process ended': 'process exited',
  'answered again': 'responding again',
  'in ZooKeeper again': 'rejoined the ensemble',
}

const durationLabels: Partial<Record<DurationName, string>> = {
  'until noticed': 'noticed after',
  'until the session ended': 'session ended after',
  'until it learned that its session had ended': 'learned of the session expiry after',
  'until fenced': 'fenced after',
  'until a controller': 'new controller after',
  'until new leaders': 'new leaders after',
  'partitions unavailable': 'partitions unavailable for',
  'without a leader': 'partitions offline for',
  // Say "out of service" and not "down", because a node that was cut off or paused had not exited.
  away: 'out of service for',
  'away at most': 'out of service for at most',
  'away at least': 'out of service for at least',
  'from its start until back in the ISR': 'from restart to ISR',
  'until back in the ISR': 'back in the ISR after',
}

export const stepLabel = (name: PhaseName): string => stepLabels[name] ?? name

export const durationLabel = (name: DurationName): string => durationLabels[name] ?? name
