/** The settings for local log files, which the exporter and the sidecar share. */
import { chooseTimeZone } from '../model/time/time-zone.ts'
import type { LogsConfig } from './config.ts'
import { inStateDirectory, outputFile } from './state-files.ts'
import type { Validator } from './validator.ts'
import { directoryInsteadOfLog } from './values/values.ts'

const logOptions = ['logs.kafka', 'logs.zookeeper'] as const
export const standardInput = '-'

export function logsConfig(validator: Validator, cluster: string | undefined): LogsConfig {
  const { settings } = validator
  const [kafka, zookeeper] = [settings['logs.kafka'], settings['logs.zookeeper']]
  const all = [...kafka, ...zookeeper]
  const rest = ['logs.positions', 'logs.from-start', 'logs.time-zone'] as const
  const files = all.filter((path) => path !== standardInput)
  for (const name of logOptions) if (settings[name].length === 0) validator.warnIfBlank(name, 'it names no log')
  if (all.length === 0) validator.warnIfNotDefault(rest, 'neither --logs.kafka nor --logs.zookeeper is set')
  else if (files.length === 0) {
    validator.warnIfNotDefault(['logs.positions', 'logs.from-start'], 'standard input has no read position')
  }
  for (const name of logOptions) {
    for (const path of settings[name]) {
      if (validator.isDirectory(path)) validator.problem([name], directoryInsteadOfLog(path))
      else if (validator.isMounted(path)) {
        const why = 'new lines are missed after log rotation; mount its directory instead'
        validator.warn(name, `${JSON.stringify(path)} is mounted as a single file: ${why}`)
      }
    }
  }
  for (const path of kafka.filter((path) => zookeeper.includes(path))) {
    const what = path === standardInput ? 'standard input (-)' : JSON.stringify(path)
    validator.problem(['logs.zookeeper', 'logs.kafka'], `${what} is also listed in --logs.kafka: remove one of the two`)
  }
  const positions =
    outputFile(validator, 'logs.positions', 'positions.json') ||
    inStateDirectory(validator, cluster === undefined ? 'positions.json' : `${cluster}.positions.json`)
  if (positions !== undefined && all.includes(positions))
    validator.problem(['logs.positions'], 'is one of the followed logs: use a separate file')
  const timeZone = settings['logs.time-zone'] || undefined
  if (all.length > 0 && timeZone !== undefined) {
    const choice = validator.once(`zone ${timeZone}`, () => chooseTimeZone(timeZone))
    if (choice.ok && choice.warning !== undefined) validator.warn('logs.time-zone', choice.warning)
  }
  return {
    kafka,
    zookeeper,
    positions: files.length > 0 ? positions : undefined,
    fromStart: settings['logs.from-start'],
    timeZone,
    ignoredErrors: settings['logs.ignore-error'],
  }
}
