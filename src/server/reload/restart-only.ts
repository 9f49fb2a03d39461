/** The settings that a running process cannot change, and the configuration that it uses in their place. */
import { isSame } from '../../config/comparison.ts'
import type { Config } from '../../config/config.ts'
import type { Valid } from './config-files.ts'

/** For each option that needs a restart, the part of the process's configuration that it sets. */
export const restartOnly: Readonly<Record<string, (config: Config) => unknown>> = {
  'web.listen-address': ({ web }) => web.listen,
  'web.telemetry-path': ({ web }) => web.telemetryPath,
  'web.external-url': ({ web }) => web.externalUrl,
  'web.enable-lifecycle': ({ reload }) => reload.lifecycle,
  'web.config.file or server.tls.* (whether TLS, client certificates or passwords are required)': ({ web }) => [
    web.tls?.clientAuth,
    web.users === undefined,
  ],
  'kubernetes.lease': ({ kubernetes }) => kubernetes.lease,
  'kubernetes.pod-namespace': ({ kubernetes }) => kubernetes.podNamespaces,
  'evictions.service': ({ evictions }) => evictions?.service,
  'evictions.listen-address': ({ evictions }) => evictions?.listen,
  'evictions.client-ca-file (whether it is set)': ({ evictions }) => evictions?.tls.ca !== undefined,
  'config.reload-socket': ({ reload }) => reload.socket,
  'config.watch': ({ reload }) => reload.watch,
  'log.format': ({ log }) => log.format,
}

/** Without `clusters:`, the only cluster has an empty name. */
export function clustersOf({ config, clusters }: Pick<Valid, 'config' | 'clusters'>): ReadonlyMap<string, Config> {
  return clusters ?? new Map([['', config]])
}

export interface Applicable {
  readonly clusters: ReadonlyMap<string, Config>
  /** The options that keep their old value. */
  readonly needsRestart: readonly string[]
}

/**
 * Works out the configurations that can be applied without a restart. `started` is the process's configuration at its
 * start. `running` has the clusters' configurations in use.
 */
export function applicable(wanted: Valid, started: Config, running: ReadonlyMap<string, Config>): Applicable {
  const needsRestart = Object.entries(restartOnly)
    .filter(([, settingOf]) => !isSame(settingOf(started), settingOf(wanted.config)))
    .map(([option]) => option)
  const clusters = new Map<string, Config>()
  for (const [name, config] of clustersOf(wanted)) {
    const before = running.get(name) ?? config
    const where = name === '' ? '' : ` of ${name}`
    if (before.stateFile !== config.stateFile) needsRestart.push(`state.file or state.directory${where}`)
    // Standard input cannot be opened a second time.
    const keepsLogs = readsStandardInput(before) && !isSame(logSettings(before), logSettings(config))
    if (keepsLogs) needsRestart.push('logs.* (while standard input is followed)')
    const logs = keepsLogs && {
      logs: before.logs,
      remoteLogs: before.remoteLogs,
      sources: { ...config.sources, logs: true },
    }
    // Keep the web settings from the start, so that the links in alerts still lead to the address on which the process
    // listens.
    clusters.set(name, {
      ...config,
      ...logs,
      stateFile: before.stateFile,
      web: started.web,
      kubernetes: started.kubernetes,
    })
  }
  return { clusters, needsRestart }
}

function logSettings({ logs, remoteLogs, sources }: Config): unknown {
  return [logs, remoteLogs !== undefined, sources.logs]
}

function readsStandardInput({ logs, sources }: Config): boolean {
  return sources.logs && [...logs.kafka, ...logs.zookeeper].includes('-')
}
