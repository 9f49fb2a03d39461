/** Narrows down which broker wrote a line of the log cleaner. Those lines have no broker id. */
import type { LogEvent } from '../../model/facts/log-event.ts'
import type { Logs } from '../../model/facts/logs.ts'
import type { View } from '../../model/view.ts'
import { isOfSameBroker } from './cleaner-lines.ts'

type Facts = Pick<View, 'knownBrokers' | 'disks'>

/**
 * The brokers that can have written the line. Each clue narrows them, unless it fits none of them: the host of the log,
 * the log directory in the line, the broker ids in the same file, and those in the files beside it.
 */
export function writersOf(event: LogEvent, logs: Logs, facts: Facts): readonly number[] {
  const origin = logs.origins?.find(({ host }) => host === event.host)
  const hosts = origin === undefined ? [] : [origin.host, ...(origin.otherHosts ?? [])]
  const logsIn = (id: number, isNear: (file: string) => boolean): boolean =>
    logs.newest.some(({ component, file, fields }) => component === 'kafka' && fields.self === id && isNear(file))
  const clues: readonly ((id: number) => boolean)[] = [
    (id) =>
      origin?.pod?.servers.includes(String(id)) ??
      hosts.includes(facts.knownBrokers.get(id)?.address?.host.toLowerCase() ?? ''),
    (id) => facts.disks?.value.brokers.get(id)?.some(({ path }) => event.text.includes(`(dir=${path}/`)) === true,
    (id) => logsIn(id, (file) => file === event.file),
    (id) => logsIn(id, (file) => isOfSameBroker(event.file, file)),
  ]
  return clues.reduce((left, fits) => (left.some(fits) ? left.filter(fits) : left), [...facts.knownBrokers.keys()])
}
