/** A container's probes and its preStop hook, with the periods and thresholds of its spec. */
import http from 'node:http'
import https from 'node:https'
import { connect } from 'node:net'
import type { Container, Handler, Probe } from './objects.ts'
import { pause, type PodProcess } from './pod-worker.ts'
import type { Child } from './processes.ts'

/** `exec` runs another command in the container. */
export function probed(
  child: Child,
  container: Container,
  host: string,
  exec: (command: readonly string[]) => Child,
): PodProcess {
  const { startupProbe, livenessProbe, readinessProbe, lifecycle, ports = [] } = container
  const exit = new AbortController()
  let isReady = false

  const portOf = (port: string | number): number =>
    ports.find(({ name }) => name === port)?.containerPort ?? Number(port)

  function succeeds({ httpGet, tcpSocket, exec: run, sleep }: Handler, signal: AbortSignal): Promise<boolean> {
    return new Promise((resolve) => {
      const fail = () => resolve(false)
      if (httpGet !== undefined) {
        // A kubelet does not verify certificates.
        const options = {
          host,
          port: portOf(httpGet.port),
          path: httpGet.path,
          signal,
          agent: false,
          rejectUnauthorized: false,
        }
        const client = httpGet.scheme === 'HTTPS' ? https : http
        client.get(options, (response) => resolve((response.resume().statusCode ?? 500) < 400)).on('error', fail)
      } else if (tcpSocket !== undefined) {
        const socket = connect({ host, port: portOf(tcpSocket.port), signal }, () => {
          socket.destroy()
          resolve(true)
        }).on('error', fail)
      } else if (run !== undefined) {
        const command = exec(run.command)
        signal.addEventListener('abort', () => command.signal('SIGKILL'))
        resolve(command.exited.then((code) => code === 0))
      } else resolve(pause((sleep?.seconds ?? 0) * 1_000, signal).then(() => sleep !== undefined))
    })
  }

  /** Yields each success, and each failure from the threshold on. */
  async function* results(probe: Probe | undefined): AsyncGenerator<boolean> {
    if (probe === undefined) {
      yield true
      return
    }
    await pause((probe.initialDelaySeconds ?? 0) * 1_000, exit.signal)
    for (let failures = 0; !exit.signal.aborted;) {
      const period = pause(probe.periodSeconds * 1_000, exit.signal)
      failures = (await succeeds(probe, AbortSignal.timeout(probe.timeoutSeconds * 1_000))) ? 0 : failures + 1
      if (failures === 0 || failures >= probe.failureThreshold) yield failures === 0
      await period
    }
  }

  async function followLiveness(): Promise<void> {
    for await (const isAlive of results(livenessProbe)) if (!isAlive) child.signal('SIGKILL')
  }

  async function follow(): Promise<void> {
    if ((await results(startupProbe).next()).value !== true) child.signal('SIGKILL')
    void followLiveness()
    for await (const result of results(readinessProbe)) isReady = result
  }

  void child.exited.then(() => exit.abort())
  void follow()
  return { ...child, isReady: () => isReady, preStop: () => succeeds(lifecycle?.preStop ?? {}, exit.signal) }
}
