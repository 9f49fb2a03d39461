/** The text of `--help`, generated from the option table, and of `--version`. */
import { GROUPS, environmentName, OPTION_NAMES, optionNamed, type OptionName } from './options.ts'

const width = 100
const indent = ' '.repeat(6)

const introduction = `usage: kafka-ha-exporter [<flags>]
       kafka-ha-exporter check [<flags>]             (check a cluster once, and review its risks)
       kafka-ha-exporter analyze [<flags>] FILE...   (outage timeline from log files)
       kafka-ha-exporter status [<flags>] [URL...]   (cluster status from a running exporter)
       kafka-ha-exporter may-stop [<flags>] BROKER   (is it safe to stop this broker now?)
       kafka-ha-exporter failover-test BROKER        (measure a failover that you cause)
       kafka-ha-exporter test-alert [<flags>]        (send a test alert)
       kafka-ha-exporter reload [SOCKET]             (reload the exporter on this machine)

Prometheus exporter for Apache Kafka that stays accurate during an outage.

Every flag has an environment variable, shown in brackets, and a key of the same name in the YAML
file: --kafka.client-id, KAFKA_HA_KAFKA_CLIENT_ID and kafka: {client-id: ...}. A flag overrides the
environment, which overrides the file. Flags marked + can be repeated or take a comma-separated
list.

One process can watch many clusters: write clusters: {NAME: {kafka: {server: ...}}} in the file.
All other settings are then defaults, which a cluster's entry overrides. See docs/fleet.md.

Examples:
  kafka-ha-exporter check --kafka.server=kafka-1:9092
  kafka-ha-exporter --kafka.server=kafka-1:9092 --kafka.server=kafka-2:9092
  kafka-ha-exporter --config.file=exporter.yml --config.check
  kafka-ha-exporter --kafka.server=kafka:9092 --config.check > exporter.yml
  SASL_USER_PASSWORD=... kafka-ha-exporter --kafka.server=kafka:9093 --tls.enabled \\
      --sasl.enabled --sasl.mechanism=scram-sha512 --sasl.username=exporter
`

export function helpText(): string {
  const sections = GROUPS.map((group) => {
    const entries = OPTION_NAMES.filter((name) => optionNamed(name).group === group).map(entry)
    if (group === 'Configuration') {
      entries.push('  --version', `${indent}Show the version.`, '  -h, --help', `${indent}Show this help.`)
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
  return `kafka-ha-exporter, version ${version} (revision ${revision}, node ${process.versions.node})`
}
