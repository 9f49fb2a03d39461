/**
 * The start of the default command: validates the configuration, listens, and only then loads the exporter. Under a CPU
 * limit of 100m, loading takes ten seconds, and a liveness probe must not wait for that.
 */
import { loadConfig } from '../../config/load.ts'
import { unknownAdminsProblem } from '../../config/security/roles.ts'
import { preload, yieldToProbes } from '../../server/preload.ts'
import { ConfigFiles } from '../../server/reload/config-files.ts'
import { createWebPort } from '../../server/web-port.ts'
import { exitCodes } from './exporter-exit-codes.ts'
import { stopSignal, type OnHangup } from './signals.ts'

/** Resolves with the exit code. */
export async function start(argv: readonly string[], env: NodeJS.ProcessEnv, onHangup: OnHangup): Promise<number> {
  const files = new ConfigFiles((...disk) => loadConfig(argv, env, ...disk))
  const { loaded } = files
  if (!loaded.ok) return refuse(loaded.message, ...systemdHints(files, env))
  const { config } = loaded
  const problem = unknownAdminsProblem(config.web)
  if (problem !== undefined) return refuse(problem)
  if (loaded.action === 'check') {
    const { printCheck } = await import('./serve.ts')
    printCheck(loaded, env)
    return exitCodes.ok
  }
  const stopRequested = stopSignal(exitCodes.failed)
  const webPort = createWebPort(config.web, loaded.clusters !== undefined)
  // With the eviction webhook, do not open the web port early. The webhook must listen first: a pod whose readiness
  // probe is the health check would otherwise join the webhook's Service while the webhook's port is still closed.
  const listensEarly = config.evictions === undefined
  // Ignore a failure here, because there is no logger yet. `serve` gets the same error from the port, and logs it.
  if (listensEarly) await webPort.start().catch(() => undefined)
  await preload()
  const { serve } = await import('./serve.ts')
  await yieldToProbes()
  return serve({ files, loaded, env, webPort, stopRequested, onHangup })
}

function refuse(...lines: readonly string[]): number {
  process.stderr.write(`${lines.join('\n')}\n`)
  return exitCodes.badConfiguration
}

/**
 * A hint for a file that the exporter may not read under systemd. The unit's user is transient, so the usual remedy,
 * chown, does not work.
 */
function systemdHints({ contents }: ConfigFiles, env: NodeJS.ProcessEnv): readonly string[] {
  const isDenied = [...contents.values()].some((content) => 'code' in content && content.code === 'EACCES')
  return isDenied && env['SYSTEMD_EXEC_PID'] === String(process.pid)
    ? ['If only root may read the file, pass it with LoadCredential=: see docs/install.md#systemd']
    : []
}
