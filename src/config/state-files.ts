/** The paths of the files that the exporter writes. */
import { dirname, join } from 'node:path'
import type { OptionName } from './options.ts'
import type { Validator } from './validator.ts'
import { show } from './values/invalid.ts'
import { directoryInsteadOfFile } from './values/values.ts'

export function stateFile(validator: Validator, cluster: string | undefined): string | undefined {
  const path = outputFile(validator, 'state.file', 'state.json')
  if (path !== '' && path === validator.settings['logs.positions'])
    validator.problem(['state.file', 'logs.positions'], 'must not be the same file as --logs.positions')
  if (path === '') warnIfNoDirectory(validator, 'state.directory', validator.settings['state.directory'])
  else warnIfNoDirectory(validator, 'state.file', dirname(path))
  return path || inStateDirectory(validator, `${cluster ?? 'state'}.json`)
}

/**
 * Warns if the directory does not exist, but only for `--config.check`. A running exporter must not wait for a disk
 * that hangs, and reports a failed write anyway.
 */
function warnIfNoDirectory({ settings, isDirectory, warn }: Validator, name: OptionName, directory: string): void {
  if (settings['config.check'] && directory !== '' && !isDirectory(directory))
    warn(name, `there is no directory ${show(directory)}: create it, or the state cannot be saved`)
}

export function inStateDirectory({ settings }: Validator, file: string): string | undefined {
  return settings['state.directory'] === '' ? undefined : join(settings['state.directory'], file)
}

/** The path of a file that the exporter writes; empty if the option is not set. */
export function outputFile(validator: Validator, name: 'logs.positions' | 'state.file', example: string): string {
  const path = validator.settings[name]
  if (path !== '' && validator.isDirectory(path)) validator.problem([name], directoryInsteadOfFile(path, example))
  return path
}
