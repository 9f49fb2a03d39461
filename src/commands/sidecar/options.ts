/** The sidecar's settings: a few of the exporter's options, from flags and the environment. */
import type { Config, WebAccess } from '../../config/config.ts'
import { parseEnvironment } from '../../config/input/environment.ts'
import { parseFlags } from '../../config/input/flags.ts'
import { overlay, readLayer, type Files } from '../../config/input/layer.ts'
import { directoryAt, readSmallFile } from '../../config/input/read-file.ts'
import { logsConfig } from '../../config/logs.ts'
import type { OptionName } from '../../config/options.ts'
import { createValidator } from '../../config/validator.ts'
import { sidecarPort } from '../../model/facts/sidecar-page.ts'

export const sidecarHelp = `usage: kafka-ha-exporter sidecar [<flags>]

Follows the logs on one host, and serves their events and errors to the exporter. It needs no
access to Kafka and no scrape job. Give the exporter --logs.sidecar='http://{host}:${sidecarPort}'.

  --logs.kafka=PATH          + Log of a broker or KRaft controller: a path, a glob, or -.
  --logs.zookeeper=PATH      + Log of a ZooKeeper server.
  --logs.positions=PATH        File that keeps the read positions across restarts.
  --logs.from-start            At the first start, read the logs from the beginning.
  --logs.time-zone=ZONE        Time zone of the logs' timestamps. Default: local time.
  --logs.ignore-error=TEXT   + Leave out the errors that contain this text.
  --web.listen-address=ADDRESS Default: :${sidecarPort}.
  --web.config.file=FILE       TLS and passwords, as for the exporter.
  --log.level=LEVEL            debug, info (default), warn or error.
  --log.format=FORMAT          logfmt (default) or json.

Flags marked + can be repeated. Each flag has a variable, such as KAFKA_HA_LOGS_KAFKA.

Example:
  kafka-ha-exporter sidecar --logs.kafka=/var/log/kafka/server.log
`

const ownOptions: ReadonlySet<OptionName> = new Set([
  'logs.kafka',
  'logs.zookeeper',
  'logs.positions',
  'logs.from-start',
  'logs.time-zone',
  'logs.ignore-error',
  'web.listen-address',
  'web.config.file',
  'log.level',
  'log.format',
])

export interface SidecarOptions extends Pick<Config, 'logs' | 'log'> {
  readonly listen: Config['web']['listen']
  /** undefined without --web.config.file. */
  readonly access: WebAccess | undefined
  readonly problems: readonly string[]
  readonly warnings: readonly string[]
}

/** Ignores the variables of other options, because an exporter may share the environment. */
export async function loadSidecarOptions(argv: readonly string[], env: NodeJS.ProcessEnv): Promise<SidecarOptions> {
  const [flags, environment] = [parseFlags(argv), parseEnvironment(env)]
  const foreign = [...flags.given.keys()].filter((name) => !ownOptions.has(name))
  const problems = [
    ...flags.problems,
    ...environment.problems,
    ...foreign.map((name) => `--${name}: is not a flag of the sidecar`),
  ]
  const findings = { problems, warnings: [] }
  const given = new Map([...overlay([environment.given, flags.given])].filter(([name]) => ownOptions.has(name)))
  const files: Files = { readFile: readSmallFile, isDirectory: directoryAt, once: (_, compute) => compute() }
  const validator = createValidator(readLayer(given, { files, findings, cutOrigins: [] }), files, findings)
  const { settings } = validator
  const logs = logsConfig(validator, undefined)
  if (logs.kafka.length + logs.zookeeper.length + problems.length === 0)
    problems.push('There is no log to follow: set --logs.kafka or --logs.zookeeper.')
  // Load the parsers for --web.config.file only if it is set, because they would take memory on every host.
  const web = settings['web.config.file'] === '' ? undefined : await import('../../config/security/web-server.ts')
  return {
    logs,
    log: { level: settings['log.level'], format: settings['log.format'] },
    listen: given.has('web.listen-address') ? settings['web.listen-address'] : { host: undefined, port: sidecarPort },
    access: web?.webAccess(validator),
    ...findings,
  }
}
