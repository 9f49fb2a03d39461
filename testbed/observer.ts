/** The observer namespace: the network namespace in which a script runs so that it can reach and cut the nodes' networks. */
import { spawn } from 'node:child_process'
import { getDistribution } from './servers/distribution.ts'
import { atExit, deferSignals } from './helpers/at-exit.ts'
import { exitWithParent } from './helpers/parent.ts'
import { isAlive } from './helpers/process-identity.ts'
import { runNow, runOrThrow } from './helpers/run.ts'

/** `khat4711o` is the observer of process 4711, `khat4712c0n2` node 2 of the first cluster of process 4712. */
export const OBSERVER_PREFIX = 'khat'
const INSIDE = 'KAFKA_HA_TESTBED_OBSERVER'
const CLEAN_UP_MS = 20_000

/**
 * A script that uses the namespaces plan calls this first. Outside the observer namespace it runs the script again
 * inside one, and returns that run's exit code. Inside it returns undefined. The Kafka versions are downloaded first,
 * because the namespace has no internet access.
 *
 *     const code = await reexecInObserver(['3.9.1'])
 *     if (code !== undefined) process.exit(code)
 */
export async function reexecInObserver(versions: readonly string[] = []): Promise<number | undefined> {
  if (process.env[INSIDE] !== undefined) {
    // Exit if the outer process is killed, so that no orphaned cluster keeps running.
    exitWithParent()
    return undefined
  }
  requireRoot()
  for (const version of versions) await getDistribution(version)
  clearLeftoverNamespaces()
  const namespace = `${OBSERVER_PREFIX}${process.pid}o`
  await runOrThrow('ip', ['netns', 'add', namespace], 10_000)
  const undo = atExit(() => runNow('ip', ['netns', 'del', namespace]))
  await runOrThrow('ip', ['-n', namespace, 'link', 'set', 'lo', 'up'], 10_000)
  try {
    return await reexec(namespace)
  } finally {
    runNow('ip', ['netns', 'del', namespace])
    undo()
  }
}

export function requireObserver(): void {
  requireRoot()
  if (process.env[INSIDE] !== undefined) return
  throw new Error(
    'the namespaces plan runs inside an observer namespace: call reexecInObserver() of testbed/observer.ts first',
  )
}

/** Removes the empty namespaces of testbed processes that have exited. */
export function clearLeftoverNamespaces(): string[] {
  if (!mayHaveNamespaces()) return []
  const names = runNow('ip', ['netns', 'list'])
    .split('\n')
    .map((line) => line.split(' ')[0] ?? '')
  const leftovers = names.filter((name) => {
    const owner = new RegExp(`^${OBSERVER_PREFIX}(\\d+)(o|c\\d+n\\d+)$`).exec(name)?.[1]
    return owner !== undefined && !isAlive(Number(owner)) && runNow('ip', ['netns', 'pids', name]).trim() === ''
  })
  for (const name of leftovers) runNow('ip', ['netns', 'del', name])
  return leftovers
}

function mayHaveNamespaces(): boolean {
  return process.platform === 'linux' && process.getuid?.() === 0
}

function requireRoot(): void {
  if (!mayHaveNamespaces()) {
    throw new Error(
      'the namespaces plan needs Linux and root: run as root, or use the loopback plan (no cut, no split)',
    )
  }
}

function reexec(namespace: string): Promise<number> {
  // Use nsenter, because `ip netns exec` also creates a mount namespace. The namespaces that the child creates would then
  // be invisible from outside.
  const node = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const child = spawn('nsenter', [`--net=/run/netns/${namespace}`, ...node], {
    stdio: 'inherit',
    env: { ...process.env, [INSIDE]: namespace },
  })
  // Forward signals to the child, which cleans up, and exit after it. Ctrl-C at a terminal reaches both processes anyway.
  let lastResort: NodeJS.Timeout | undefined
  const undefer = deferSignals((signal) => {
    child.kill(signal)
    lastResort ??= setTimeout(() => child.kill('SIGKILL'), CLEAN_UP_MS)
  })
  return new Promise((resolve, reject) => {
    const done = (): void => {
      clearTimeout(lastResort)
      undefer()
    }
    child.once('error', (error) => {
      done()
      reject(error)
    })
    child.once('exit', (code) => {
      done()
      resolve(code ?? 1)
    })
  })
}
