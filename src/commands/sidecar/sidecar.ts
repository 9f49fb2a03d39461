/** The `sidecar` command: follows the logs on one host, and serves them to the exporter. */
import { createLogger, type Logger } from '../../answers/journal/logger.ts'
import { Runner } from '../../collect/sources/runner.ts'
import { isSame } from '../../config/comparison.ts'
import type { LogsConfig } from '../../config/config.ts'
import type { Logs } from '../../model/facts/logs.ts'
import { sources } from '../../model/sources.ts'
import { systemClock as clock } from '../../model/time/instant.ts'
import { emptyView } from '../../model/view.ts'
import { startComparer } from '../../outputs/web/http/bcrypt.ts'
import { createWebServer } from '../../outputs/web/http/server.ts'
import { followLogFiles } from '../../server/log-files.ts'
import { passwordCheckOf, serverTlsOf } from '../../server/web-access.ts'
import { buildInfo } from '../cli/build-info.ts'
import { stopSignal } from '../cli/signals.ts'
import { Feed } from './feed.ts'
import { loadSidecarOptions, sidecarHelp } from './options.ts'
import { sidecarRoutes } from './routes.ts'

const exitCodes = { ok: 0, failed: 1, badConfiguration: 2 } as const
const renewEveryMs = 30_000
/**
 * How long the sidecar keeps serving after a stop signal, so that the server's last lines reach the exporter when a
 * host shuts down. This includes the second for which a stack trace is held back.
 */
const lingerMs = 3_000

/** Resolves with the exit code. */
export async function runSidecar(argv: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  if (argv.some((word) => ['-h', '--help', '--help-all'].includes(word))) {
    process.stdout.write(sidecarHelp)
    return exitCodes.ok
  }
  const options = await loadSidecarOptions(argv, env)
  const { logs, listen, problems, warnings } = options
  if (problems.length > 0) {
    process.stderr.write(`${problems.join('\n')}\nSee kafka-ha-exporter sidecar --help.\n`)
    return exitCodes.badConfiguration
  }
  const logger = createLogger(options.log)
  for (const warning of warnings) logger.warn(warning)
  const feed = new Feed(clock, logs.fromStart && logs.positions === undefined)
  let { access } = options
  const comparer = access?.users && startComparer()
  let authenticate = passwordCheckOf(access?.users, comparer)
  const server = createWebServer({
    listen,
    tls: access?.tls && serverTlsOf(access.tls),
    handler: sidecarRoutes(feed, () => authenticate),
    onError: (what, error) => logger.error({ error: String(error) }, what),
  })

  /**
   * Reloads the certificates and passwords. Only a restart turns TLS or passwords off, so that a half-written or
   * emptied file cannot leave the port unprotected.
   */
  async function renew(): Promise<void> {
    const next = await loadSidecarOptions(argv, env)
    if (isSame(next.access, access)) return
    access = next.access
    if (next.problems.length > 0) {
      logger.warn({ detail: next.problems.join('; ') }, 'cannot reload the credentials')
      return
    }
    if (access?.tls !== undefined) server.renew(serverTlsOf(access.tls))
    authenticate = passwordCheckOf(access?.users, comparer) ?? authenticate
  }

  const stopRequested = stopSignal(exitCodes.failed)
  try {
    logger.info({ version: buildInfo.version, ...(await server.start()) }, 'listening')
  } catch (error) {
    logger.error(error instanceof Error ? error.message : String(error))
    return exitCodes.failed
  }
  const runner = follow(logs, feed, logger)
  if (access !== undefined) setInterval(() => void renew(), renewEveryMs)
  logger.info({ signal: await stopRequested }, 'stopping')
  await new Promise((resolve) => setTimeout(resolve, lingerMs))
  await runner.stop()
  await server.stop(0)
  return exitCodes.ok
}

function follow(logs: LogsConfig, feed: Feed, logger: Logger): Runner<Logs> {
  let busyMs = 0
  const source = followLogFiles(logs, {
    clock,
    pace: sources.logs.pace,
    correctsZone: true,
    trigger: () => runner.trigger(),
    alert: () => undefined,
    warn: (message, fields) => logger.warn(fields, message),
    counters: {
      sent: () => undefined,
      busy: (ms) => (busyMs += ms),
      failed: (file, { detail }) => logger.warn({ file, detail }, 'cannot access a file'),
    },
  })
  const runner: Runner<Logs> = new Runner<Logs>(source, {
    clock,
    view: () => emptyView,
    mode: () => 'calm',
    takeBusyMs() {
      const taken = busyMs
      busyMs = 0
      return taken
    },
    report: ({ fact, failure }) =>
      fact === undefined ? logger.warn({ ...failure }, 'cannot read the logs') : feed.take(fact),
    onUnexpectedError: (error) => logger.error({ error: String(error) }, 'an internal error was not handled'),
  })
  runner.start()
  return runner
}
