/** Computes the key durations of a failover, such as the time until new leaders were elected. */
import type { LoggedFailover, PhaseName } from '../timeline/types.ts'
import { duration } from '../wording.ts'
import type { DurationName } from './json-types.ts'
import { durationLabel } from './labels.ts'

interface KeyDuration {
  readonly name: DurationName
  readonly ms: number
}

/** `fenced after 9.1 s, new leaders after 9.3 s`, or empty. */
export const keyDurationsText = (failover: LoggedFailover): string =>
  keyDurationsOf(failover)
    .map(({ name, ms }) => `${durationLabel(name)} ${duration(ms)}`)
    .join(', ')

/** A duration is included only if log lines prove both its start and its end. */
export function keyDurationsOf({
  phases,
  from,
  until,
  isFromLastLine,
  isFromFirstLine,
  isDurationUnknown,
  how,
  scope,
  losses,
}: LoggedFailover): readonly KeyDuration[] {
  const at = (name: PhaseName, last = false): number | undefined => {
    const phase = phases.find((known) => known.name === name)
    return last ? phase?.until : phase?.at
  }
  const figures: KeyDuration[] = []
  if (scope === 'client') return figures
  const add = (name: DurationName, begin: number | undefined, end: number | undefined): void => {
    // Omit a duration of zero. That happens when one line marks both the failover's start and the duration's end.
    if (begin !== undefined && end !== undefined && end > begin) figures.push({ name, ms: Math.round(end - begin) })
  }
  const noticed = [at('noticed by ZooKeeper'), at('noticed by Kafka')].filter((time) => time !== undefined)
  if (isFromLastLine || isFromFirstLine) {
    const name = isFromLastLine ? 'away at most' : 'away at least'
    if (until !== undefined) figures.push({ name, ms: Math.round(until - from) })
    add('from its start until back in the ISR', at('started again'), at('back in ISR', true))
    return figures
  }
  // Report the time until the cluster noticed only for a clean shutdown. Any other failover starts, by definition, when
  // the cluster notices it, so the time would be zero.
  if (how === 'stop' && at('asked to stop') !== undefined)
    add('until noticed', from, noticed.length === 0 ? undefined : Math.min(...noticed))
  // Skip the session durations if the failed process is a ZooKeeper server, because only ZooKeeper's clients have
  // sessions.
  if (scope !== 'zookeeper') {
    add('until the session ended', from, at('session expired') ?? at('session closed'))
    add('until it learned that its session had ended', from, at('learned of expiry'))
  }
  add('until fenced', from, at('fenced'))
  add('until a controller', from, at('controller elected'))
  add('until new leaders', from, at('leaders elected', true))
  add('partitions unavailable', at('partitions unavailable'), at('partitions available', true))
  add('without a leader', at('leaderless'), at('leaderless no more', true))
  const starts = at('started again')
  if (!isDurationUnknown) add('away', from, until)
  add('from its start until back in the ISR', starts, at('back in ISR', true))
  if (starts === undefined && losses.length > 0) add('until back in the ISR', from, at('back in ISR', true))
  return figures
}
