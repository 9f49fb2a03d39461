/** Generates docs/reference/log-events.md from the tables of log rules. */
import { eventClasses } from '../../src/model/facts/log-event.ts'
import type { LogRule } from '../../src/collect/logs/rules/rule.ts'
import { allRules } from '../../src/collect/logs/rules/all.ts'

const head = `# Log events

The events that the exporter and \`analyze\` recognize in [Kafka and ZooKeeper logs](../topics/logs.md). Each row is a value of the label \`event\`
of \`kafka_ha_log_events_total\`. An event has the same name in all versions, and several lines about one event count once. The severity
rates a single line; alerts and \`analyze\` judge lines in context. Events of severity \`noise\` are read by \`analyze\` but not counted.

\`test/fixtures/logs/known-lines.txt\` has the tested lines of each version.
This page is generated from \`src/collect/logs/rules/\` by \`npm run docs\`.
`

function row({ component, event, severity, meaning }: LogRule): string {
  return `| \`${event}\` | ${component} | ${severity} | ${meaning.replaceAll('|', '\\|')} |`
}

function table(rules: readonly LogRule[]): string {
  return ['| event | component | severity | meaning |', '| --- | --- | --- | --- |', ...rules.map(row)].join('\n')
}

export function logEventsPage(): string {
  const sections = eventClasses.map(
    (name) => `## ${name}\n\n${table(allRules.filter((rule) => rule.class === name && rule.severity !== 'noise'))}\n`,
  )
  const noise = `## Not counted\n\n${table(allRules.filter(({ severity }) => severity === 'noise'))}\n`
  return [head, ...sections, noise].join('\n')
}
