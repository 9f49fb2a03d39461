/**
 * The `status` command: prints a running exporter's status. It doubles as a Nagios check, which reads the exit code and
 * the first line.
 */
import type { Writable } from 'node:stream'
import { connectionHelp, connectionOf, defaultUrl, messageOf, parseCommandFlags } from './client.ts'
import { combinedStatus, fleetText } from './fleet-status.ts'
import { jsonText, print } from './output.ts'
import { ExporterClient } from './target.ts'
import { topicText } from './topic-text.ts'
import { exitCodes } from '../../answers/status/exit-codes.ts'
import { statusText } from '../../answers/status/text.ts'
import { withoutControlCharacters } from '../../model/text/text.ts'
import { startedAs } from '../../model/helpers/program.ts'

const program = startedAs().name

const statusHelp = `usage: ${program} status [<flags>] [URL...]

Prints the status page of a running exporter: whether Kafka is serving, and what to do. For several clusters, prints
one line for each, the worst first.

  URL                  The exporter (default ${defaultUrl}). With several, the worst level counts.
  --url=URL            The same as URL, for consistency with may-stop.
  --topic=NAME         Report on one topic: whether it can be written and read, and how many broker failures it
                       tolerates. The exit code is then the topic's, and 3 for an unknown name. Takes one URL.
  --json               Print the JSON of /api/v1/status, or of /api/v1/topic, instead. The exit code is the same.
${connectionHelp}
Exit code, as in Nagios: 0 OK, 1 warning, 2 critical, 3 unknown. Unknown means that the exporter is unreachable or has
no verdict; Kafka itself may be healthy. With several clusters it is that of the worst: critical, then warning, then
unknown.
`

interface Io {
  readonly out: Writable
  readonly env: Readonly<Record<string, string | undefined>>
}

/** Resolves with the exit code after the output is flushed. */
export async function runStatus(argv: readonly string[], { out, env }: Io): Promise<number> {
  let text: string
  let code: number = exitCodes.unknown
  // Look for --json before parsing the flags, so that a usage error is also printed as JSON.
  const isJson = argv.includes('--json')
  try {
    const { values, positionals } = parseCommandFlags(argv, {
      url: { type: 'string', multiple: true },
      topic: { type: 'string', multiple: true },
      json: { type: 'boolean' },
    })
    const [address = defaultUrl, ...others] = new Set([...(values.url ?? []), ...positionals])
    if (values.help === true) {
      text = statusHelp
      code = exitCodes.ok
    } else if (values.topic !== undefined) {
      const [name = '', ...otherNames] = new Set(values.topic)
      // An empty name usually comes from an unset shell variable.
      if (name === '' || otherNames.length > 0) throw new Error('--topic takes the name of one topic')
      if (others.length > 0) throw new Error('--topic takes the URL of one exporter')
      const exporter = new ExporterClient(address, connectionOf(values, env))
      const topic = await exporter.topic(name)
      const page = `${exporter.base}${exporter.path}/topics?${new URLSearchParams({ topic: name }).toString()}`
      text = isJson ? jsonText(topic) : topicText(topic, page)
      code = exitCodes[topic.level]
    } else {
      const connection = connectionOf(values, env)
      const client = new ExporterClient(address, connection)
      const status = await (others.length === 0
        ? client.status()
        : combinedStatus([address, ...others].map((each) => new ExporterClient(each, connection))))
      if (isJson) text = jsonText(status)
      else
        text =
          'clusters' in status ? fleetText(status) : statusText(status, others.length === 0 ? client.base : undefined)
      code = exitCodes[status.level]
    }
  } catch (error) {
    const summary = withoutControlCharacters(messageOf(error))
    text = isJson
      ? jsonText({ level: 'unknown', summary, advice: '', findings: [] })
      : `UNKNOWN: ${summary.replaceAll('|', '/')}\n`
  }
  await print(out, text)
  return code
}
