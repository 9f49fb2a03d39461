/**
 * The default command: runs the exporter until it receives a stop signal, or only validates the configuration
 * (`--config.check`).
 */
import { setFlagsFromString } from 'node:v8'
import { createApp, labelWarnings, type App } from '../../app.ts'
import { buildInfo } from './build-info.ts'
import type { Config } from '../../config/config.ts'
import { destinationsOf } from '../../config/destinations.ts'
import { loadConfig } from '../../config/load.ts'
import { errorLog } from '../../answers/journal/error-log.ts'
import { createLogger, type Logger } from '../../answers/journal/logger.ts'
import { logStartupMessage } from '../../answers/journal/released-wording.ts'
import { checkOutput } from '../../config/redacted.ts'
import { unknownAdminsProblem } from '../../config/security/roles.ts'
import { proxyWarnings } from '../../collect/net/proxy.ts'
import { ConfigFiles, type Valid } from '../../server/reload/config-files.ts'
import { clustersOf } from '../../server/reload/restart-only.ts'
import { serveReloads } from '../../server/reload/socket.ts'
import { growHeapAsNeeded } from './heap.ts'
import { stopSignal, type OnHangup } from './signals.ts'

const exitCodes = { ok: 0, failed: 1, badConfiguration: 2 } as const
/** The process exits with a failure if a graceful shutdown takes longer than this. */
const shutdownTimeoutMs = 10_000

/** Resolves with the exit code. */
export async function run(argv: readonly string[], env: NodeJS.ProcessEnv, onHangup: OnHangup): Promise<number> {
  const files = new ConfigFiles((...disk) => loadConfig(argv, env, ...disk))
  const { loaded } = files
  if (!loaded.ok) return refuse(loaded.message, ...systemdHints(files, env))
  const { config } = loaded
  const problem = unknownAdminsProblem(config.web)
  if (problem !== undefined) return refuse(problem)
  const warningsOf = (valid: Valid): readonly string[] => [
    ...valid.warnings,
    ...perCluster(valid, (cluster) => proxyWarnings(destinationsOf(cluster), env)),
  ]
  const warnings = warningsOf(loaded)
  if (loaded.action === 'check') {
    for (const warning of [...warnings, ...perCluster(loaded, (cluster) => labelWarnings(cluster, buildInfo))])
      process.stderr.write(`warning: ${warning}\n`)
    process.stdout.write(checkOutput(loaded))
    return exitCodes.ok
  }
  // Make Node 20 wait longer before it JIT-compiles a function, as newer versions do by default. Compiling code that
  // runs only twice a second costs more CPU than it saves.
  if (process.version.startsWith('v20.') && !process.execArgv.some((flag) => /interrupt[-_]budget=/.test(flag)))
    setFlagsFromString('--interrupt-budget=500000')
  growHeapAsNeeded(loaded.clusters !== undefined)
  const logger = createLogger(config.log)
  for (const warning of warnings) logStartupMessage(logger, 'warn', warning)
  const app = createApp(config, logger, buildInfo, { files, warningsOf })
  if (loaded.clusters !== undefined) surviveErrors(logger)
  const stopRequested = stopSignal(exitCodes.failed)
  let closeSocket: (() => void) | undefined
  try {
    const { port } = await app.start()
    logger.info({ version: buildInfo.version, port, path: config.web.telemetryPath }, 'listening')
    closeSocket = await openReloadSocket(app, config)
  } catch (error) {
    logStartupMessage(logger, 'error', error instanceof Error ? error.message : String(error))
    // The parts that have started would keep the process alive.
    process.exit(exitCodes.failed)
  }
  onHangup(() => void app.reloader?.reload('SIGHUP'))
  const signal = await stopRequested
  logger.info({ signal }, 'stopping')
  await app.handOver()
  setTimeout(() => process.exit(exitCodes.failed), shutdownTimeoutMs).unref()
  closeSocket?.()
  await app.stop()
  // Exit explicitly, because pending connection attempts would keep the process alive.
  process.exit(exitCodes.ok)
}

function refuse(...lines: readonly string[]): number {
  process.stderr.write(`${lines.join('\n')}\n`)
  return exitCodes.badConfiguration
}

/** The unit's user is transient, so the usual remedy, chown, does not work. */
function systemdHints({ contents }: ConfigFiles, env: NodeJS.ProcessEnv): readonly string[] {
  const isDenied = [...contents.values()].some((content) => 'code' in content && content.code === 'EACCES')
  return isDenied && env['SYSTEMD_EXEC_PID'] === String(process.pid)
    ? ['If only root may read the file, pass it with LoadCredential=: see docs/install.md#systemd']
    : []
}

async function openReloadSocket({ reloader }: App, { reload }: Config): Promise<(() => void) | undefined> {
  if (reloader === undefined || reload.socket === undefined) return undefined
  return serveReloads(reload.socket, () => reloader.reload('socket'))
}

/** Clusters that share a setting give the same warning, which is listed once. */
function perCluster(loaded: Valid, warningsOf: (cluster: Config) => readonly string[]): readonly string[] {
  return [...new Set([...clustersOf(loaded).values()].flatMap(warningsOf))]
}

/**
 * An exception in a socket's or a timer's callback must not end the watch of all other clusters. Its cluster is not
 * known here. If it has stopped a source, that source's facts go stale, and the verdicts on them become unknown.
 */
function surviveErrors(logger: Logger): void {
  const logError = errorLog(logger)
  const log = (error: unknown): void =>
    logError('an internal error was not handled', error instanceof Error ? (error.stack ?? error) : error)
  process.on('uncaughtException', log)
  process.on('unhandledRejection', log)
}
