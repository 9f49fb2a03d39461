/** Spells the options that say how to connect to a cluster, for advice that names them. */
import { shellWord } from './shell.ts'

export type OptionName = (
  key: `${'kafka' | 'tls' | 'sasl' | 'zookeeper'}.${string}` | 'controller-command-config',
) => string

export const asFlag: OptionName = (key) => `--${key}`

/**
 * Returns a function that spells an option. If one process watches several clusters (a fleet), these flags are refused
 * or apply to all clusters, so advice names the key in the cluster's entry instead.
 */
export function optionNamesIn(entry: string | undefined): OptionName {
  return entry === undefined ? asFlag : (key) => `clusters.${entry}.${key}`
}

/** An option with its value, as the user types it: a flag for a shell, or a key for the YAML file. */
export function optionWithValue(name: string, value: string): string {
  return name.startsWith('--') ? `${name}=${shellWord(value)}` : `${name}: ${JSON.stringify(value)}`
}
