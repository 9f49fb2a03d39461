/** The texts of `--help`, `--version` and `--help-all`, which is generated from the option table. */
import { startedAs } from '../model/helpers/program.ts'
import { GROUPS, environmentName, OPTION_NAMES, optionNamed, type OptionName } from './options.ts'

const program = startedAs()
const width = 100
const indent = ' '.repeat(6)

const usage = `usage: ${program.name} [COMMAND] [<flags>]
Without a command, runs the Prometheus exporter for Kafka and its status page.
Commands, each with its own --help:
  check                 Check a cluster once, and review its risks.
  status, availability  Print a running exporter's verdict; its availability.
  may-stop BROKER       Is it safe to stop this broker now?
  failover-test BROKER  Measure a failover that you cause.
  analyze FILE...       Reconstruct an outage from log files.
  sidecar               Serve this host's logs to the exporter.
  rules, test-alert     Print the Prometheus alert rules; send a test alert.
  reload                Reload the exporter on this machine.
`

/**
 * The flags that `--help` lists. Together with the usage and the shell's next prompt, they fill a screen of 24 lines
 * and 80 columns.
 */
const commonFlags: readonly (readonly [name: OptionName, value: string, help: string])[] = [
  ['kafka.server', 'HOST:PORT', 'Bootstrap server. Repeat it for several.'],
  ['command-config', 'FILE', "TLS and SASL from Kafka's client.properties."],
  ['kafka.controller', 'HOST:PORT', 'Each KRaft controller, to watch the quorum.'],
  ['zookeeper.server', 'HOST:PORT', 'Each ZooKeeper server, to watch the quorum.'],
  ['kafka.labels', 'NAME=VALUE', 'Name the cluster with kafka_cluster=NAME.'],
  ['alert.webhook', 'URL', 'Send alerts to a chat, without Prometheus.'],
  ['state.file', 'PATH', 'Keep incidents across restarts.'],
  ['web.listen-address', optionNamed('web.listen-address').default, 'Address of the status page and /metrics.'],
  ['config.file', 'FILE', 'YAML file with settings, or many clusters.'],
]

export function helpText(): string {
  const line = (flag: string, help: string): string => `  ${flag.padEnd(30)}${help}\n`
  const flags = commonFlags.map(([name, value, help]) => line(`--${name}=${value}`, help)).join('')
  return `${usage}\nCommon flags:\n${flags}${line('--help-all', 'Show all flags and environment variables.')}`
}

const introduction = `${usage}
Every flag has an environment variable, shown in brackets, and a key of the same name in the YAML
file: --kafka.client-id, KAFKA_HA_KAFKA_CLIENT_ID and kafka: {client-id: ...}. A flag overrides the
environment, which overrides the file. Flags marked + can be repeated or take a comma-separated
list. @FILE reads flags from a file, one on each line.

One process can watch many clusters: write clusters: {NAME: {kafka: {server: ...}}} in the file.
All other settings are then defaults, which a cluster's entry overrides. See docs/topics/fleet.md.

Examples:
  ${program.name} check --kafka.server=kafka-1:9092
  ${program.name} --kafka.server=kafka-1:9092 --kafka.server=kafka-2:9092
  ${program.name} --config.file=exporter.yml --config.check
  ${program.name} --kafka.server=kafka:9092 --config.check > exporter.yml
  SASL_USER_PASSWORD=... ${program.name} --kafka.server=kafka:9093 --tls.enabled \\
      --sasl.enabled --sasl.mechanism=scram-sha512 --sasl.username=exporter
`

export function fullHelpText(): string {
  const sections = GROUPS.map((group) => {
    const entries = OPTION_NAMES.filter((name) => optionNamed(name).group === group).map(entry)
    if (group === 'Configuration') {
      entries.push('  --version', `${indent}Show the version.`, '  -h, --help', `${indent}Show the common flags.`)
      entries.push('  --help-all', `${indent}Show this help.`)
    }
    return `${group}:\n${entries.join('\n')}\n`
  })
  return [introduction, ...sections].join('\n')
}

function entry(name: OptionName): string {
  const { type, default: byDefault, help, alias } = optionNamed(name)
  const flag = type.switch
    ? `  --${type.alwaysOn === true ? '' : '[no-]'}${name}`
    : `  --${name}=${byDefault === '' ? type.placeholder : byDefault}${type.repeatable ? ' +' : ''}`
  const state = type.switch && byDefault === 'true' ? ' On by default.' : ''
  return `${flag}\n${wrap(`${help}${state} [${environmentName(name)}${alias ? `, ${alias}` : ''}]`)}`
}

function wrap(text: string): string {
  const lines: string[] = []
  let line = ''
  for (const word of text.split(' ')) {
    if (line !== '' && indent.length + line.length + 1 + word.length > width) {
      lines.push(indent + line)
      line = word
    } else line = line === '' ? word : `${line} ${word}`
  }
  return [...lines, indent + line].join('\n')
}

export function versionText({ version, revision }: Readonly<Record<'version' | 'revision', string>>): string {
  // The version is never that of kafka_exporter, so the product's own name comes first.
  const alias = program.isKafkaExporter ? `, started as ${program.name}` : ''
  return `kafka-ha-exporter, version ${version} (revision ${revision}, node ${process.versions.node})${alias}`
}
