/** The `reload` command: asks the exporter on this machine to reload, and reports the result. */
import { httpText } from '../../collect/net/http-text.ts'
import { messageOf } from './client.ts'
import { realTimer, type Timer } from './may-stop.ts'

const help = `usage: kafka-ha-exporter reload [SOCKET]

Reloads the configuration of a running exporter, as SIGHUP does, and waits for the result. Run it as root or as the
exporter's user. It waits up to 20 s for an exporter that is starting.

  SOCKET               The exporter's --config.reload-socket [KAFKA_HA_CONFIG_RELOAD_SOCKET].

Exit code: 0 reloaded, 1 the configuration is invalid and the old one stays in use, 3 unknown.
`

const exitCodes = { reloaded: 0, invalid: 1, unknown: 3 } as const
/**
 * How long to wait for a starting exporter to listen. systemd accepts a reload as soon as the process exists, which is
 * before it listens.
 */
const maxStartMs = 20_000
/** The timeout of the reload request. Together with `maxStartMs`, it is less than the 90 s that systemd waits. */
const timeoutMs = 60_000
const retryMs = 250
const maxBytes = 8 * 1024 * 1024

interface Io {
  readonly write: (text: string) => void
  readonly env: Readonly<Record<string, string | undefined>>
  /** For tests. */
  readonly timer?: Timer
}

/** Resolves with the exit code. */
export async function runReload(argv: readonly string[], { write, env, timer = realTimer }: Io): Promise<number> {
  const [socket = env['KAFKA_HA_CONFIG_RELOAD_SOCKET'] ?? ''] = argv
  if (socket === '' || socket.startsWith('-') || argv.length > 1) {
    write(help)
    return ['--help', '--help-all', '-h'].includes(socket) ? 0 : exitCodes.unknown
  }
  try {
    const { status, text } = await requestReload(socket, timer)
    if (!isAnswer(status) || text === undefined) throw new Error('unexpected response: is this the exporter?')
    write(text)
    return status === 200 ? exitCodes.reloaded : exitCodes.invalid
  } catch (error) {
    write(`Not known: request to the exporter at ${socket} failed: ${messageOf(error)}\n`)
    return exitCodes.unknown
  }
}

function isAnswer(status: number): boolean {
  return status === 200 || status === 500
}

async function requestReload(socketPath: string, timer: Timer): ReturnType<typeof httpText> {
  const options = { socketPath, method: 'POST', agent: false, maxBytes, isAnswer }
  const startedAt = timer.now()
  for (;;) {
    try {
      return await httpText('http://localhost/-/reload', { ...options, signal: AbortSignal.timeout(timeoutMs) })
    } catch (error) {
      const mayBeStarting = ['ENOENT', 'ECONNREFUSED'].includes((error as NodeJS.ErrnoException).code ?? '')
      if (!mayBeStarting) throw error
      if (timer.now() - startedAt >= maxStartMs)
        throw new Error('no exporter listens there. Start it with --config.reload-socket.', { cause: error })
      await timer.sleep(retryMs)
    }
  }
}
