/**
 * The container's health check: requests `/-/healthy` where the exporter listens. It asks the running process for the
 * address, because the configuration on disk may be one that the exporter has rejected or not yet applied.
 */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { addressText } from '../../model/helpers/address.ts'
import { kafkaExporterName, startedAs } from '../../model/helpers/program.ts'
import { httpText } from '../../collect/net/http-text.ts'
import { listenersOf } from './listeners.ts'

const timeoutMs = 4_000

process.exit((await isHealthy()) ? 0 : 1)

async function isHealthy(): Promise<boolean> {
  const programs = ['main.js', kafkaExporterName].map((name) => join(dirname(process.argv[1] ?? ''), name))
  // Plain HTTP also works for a port with TLS. The request is then rejected, but only a process whose event loop is
  // running can reject it.
  const found = listenersOf(programs).map((address) => `http://${addressText(address)}`)
  const origins = found.length > 0 ? found : await configuredOrigins()
  // All ports must respond, because a debugger's port responds even while the process hangs.
  return origins.length > 0 && (await Promise.all(origins.map(responds))).every(Boolean)
}

/**
 * The exporter's origin according to its configuration, for a system whose /proc does not show the listener. Empty if
 * the configuration is invalid.
 */
async function configuredOrigins(): Promise<readonly string[]> {
  const [program = '', ...argv] = exporterCommand()
  // Set the program's name before the imports below, because the table of options derives its defaults from that name
  // when it is loaded.
  process.argv[1] = program
  const { expandArgumentFiles } = await import('../../config/input/argument-files.ts')
  const { loadConfig } = await import('../../config/load.ts')
  const expanded = expandArgumentFiles(argv)
  const loaded = 'flags' in expanded ? loadConfig(expanded.flags, process.env) : undefined
  if (loaded?.ok !== true) {
    process.stdout.write('no listening exporter was found, and the configuration is invalid\n')
    return []
  }
  const { listen, tls } = loaded.config.web
  const isWildcard = listen.host === undefined || listen.host === '0.0.0.0' || listen.host === '::'
  const address = addressText({ host: isWildcard ? '127.0.0.1' : listen.host, port: listen.port })
  return [`${tls ? 'https' : 'http'}://${address}`]
}

function responds(origin: string): Promise<boolean> {
  const signal = AbortSignal.timeout(timeoutMs)
  // `agent: false` bypasses any HTTP proxy, whose error page would otherwise count as a healthy response.
  const options = { tls: { rejectUnauthorized: false }, maxBytes: 1_000, signal, agent: false }
  return httpText(`${origin}/-/healthy`, options).then(
    // Any response proves that the process is alive, including a 401.
    () => true,
    // A server that requires TLS or client certificates resets the connection or sends an alert, which also proves it.
    (error: unknown) => /^(ECONNRESET|EPROTO|ERR_SSL|HPE_)/.test(String((error as NodeJS.ErrnoException).code)),
  )
}

/**
 * Reads the exporter's path and flags from the command line of PID 1. In a container, PID 1 is either the exporter or an init
 * process that has the exporter's command as its last arguments.
 */
function exporterCommand(): readonly string[] {
  try {
    const command = readFileSync('/proc/1/cmdline', 'utf8').split('\0').slice(0, -1)
    const program = command.findIndex((word) => word.endsWith('/main.js') || startedAs(word).isKafkaExporter)
    return program < 0 ? [] : command.slice(program)
  } catch {
    return []
  }
}
