/** Generates docs/reference/options.md from the table of options. */
import { GROUPS, OPTION_NAMES, optionNamed, type OptionName } from '../../src/config/options.ts'

const head = `# Options

\`--help\` lists the common options, and \`--help-all\` all of them. Each option has three spellings:

| where | spelling |
| --- | --- |
| flag | \`--kafka.client-id=ID\` |
| environment | \`KAFKA_HA_KAFKA_CLIENT_ID=ID\` |
| YAML file (\`--config.file\`) | \`kafka: { client-id: ID }\` |

A flag overrides the environment, which overrides the file, which overrides [client.properties](../topics/authentication.md#clientproperties). Options marked + can be repeated or take a comma-separated list.
Prefix a switch with \`--no-\` to disable it. For a subcommand's flags, see its \`--help\`. For many clusters, see [fleet](../topics/fleet.md).

\`@FILE\` on the command line reads flags from a file at the start: one \`--FLAG=VALUE\` on each line, without quotes. Lines that start with \`#\` are comments.
Under the name \`kafka_exporter\`, [some defaults differ](../migration.md#what-the-name-changes).

\`\`\`yaml
kafka:
  server: [broker1:9093, broker2:9093, broker3:9093]
  labels: { kafka_cluster: payments }
tls: { enabled: true, ca-file: /etc/kafka/ca.pem }
sasl: { enabled: true, mechanism: scram-sha512, username: exporter } # set SASL_USER_PASSWORD in the environment
topic: { exclude: '^_' }
\`\`\`

Quote a YAML value that contains \` #\` or starts with \`#\`, \`*\`, \`&\`, \`!\`, \`@\` or \`%\`. An unquoted \` #\` starts a comment and
truncates a password.

To have your editor check the file, begin it with \`# yaml-language-server: $schema=PATH/config.schema.json\`. The schema is in the root of the repository and of the package.

\`--config.check\` prints the effective configuration as YAML, without secrets. For an invalid configuration it lists every error
and exits with 2. Likely mistakes, such as an expired certificate or an ignored option, cause warnings. See also [reload](limits.md#reload).

This page is generated from \`src/config/options.ts\`: \`npm run docs\`.
`

const code = (text: string): string => (text === '' ? '' : `\`${text.replaceAll('|', '\\|')}\``)

function row(name: OptionName): string {
  const { type, default: byDefault, help, alias, notInFile, noEffect } = optionNamed(name)
  const flag = type.switch ? `--${name}` : `--${name}=${type.placeholder}`
  const what = noEffect === undefined ? help : `No effect: ${noEffect}.`
  const more = [
    alias === undefined ? '' : ` Also ${code(alias)}.`,
    notInFile === true ? ' Cannot be set in the YAML file.' : '',
  ]
  const state = type.switch ? (byDefault === 'true' ? 'on' : 'off') : code(byDefault)
  return `| ${code(flag)}${type.repeatable ? ' +' : ''} | ${state} | ${what.replaceAll(/[|*]/g, '\\$&')}${more.join('')} |`
}

function section(group: string): string {
  const names = OPTION_NAMES.filter((name) => optionNamed(name).group === group)
  const table = names.every((name) => optionNamed(name).noEffect !== undefined)
    ? ['| ignored flag | reason |', '| --- | --- |', ...withoutEffect(names)]
    : ['| flag | default | |', '| --- | --- | --- |', ...names.map(row)]
  return [`## ${group}`, '', ...table, ''].join('\n')
}

/** One row for each reason. */
function withoutEffect(names: readonly OptionName[]): string[] {
  const reasons = new Set(names.map((name) => optionNamed(name).noEffect))
  return [...reasons].map((reason) => {
    const flags = names.filter((name) => optionNamed(name).noEffect === reason).map((name) => code(`--${name}`))
    return `| ${flags.join(', ')} | ${reason} |`
  })
}

export const optionsPage = (): string => [head, ...GROUPS.map(section)].join('\n')
