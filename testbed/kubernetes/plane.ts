/** A real control plane (etcd, API server, controller manager, scheduler) and kube-proxy, with a stand-in for the kubelet. */
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { removeServerDirectory } from '../helpers/evidence.ts'
import { atExit } from '../helpers/at-exit.ts'
import { runOrThrow, type Finished } from '../helpers/run.ts'
import { PermanentFailure, waitUntil } from '../helpers/wait.ts'
import { Api } from './api.ts'
import { AuditLog, auditPolicy } from './audit.ts'
import type { Pause } from './judge.ts'
import { Kubelet } from './kubelet.ts'
import { API_PORT, API_SERVICE, GATEWAY, requireIsolation, SERVICE_RANGE } from './network.ts'
import { startChild, type Child } from './processes.ts'
import { toolPath } from './tools.ts'

const START_DEADLINE_MS = 180_000
const ETCD = 'http://127.0.0.1:2379'
const PROXY_NODE = 'control-plane'
/** Fewer garbage collections leave more of a small machine to the exporters. */
const goSettings = { GOGC: '400' }
const controllerFlags = ['--kubeconfig=kubeconfig', '--secure-port=0', '--leader-elect=false']

const flagsOf = {
  etcd: ['--data-dir=etcd', '--unsafe-no-fsync', `--listen-client-urls=${ETCD}`, `--advertise-client-urls=${ETCD}`],
  'kube-apiserver': [
    `--etcd-servers=${ETCD}`,
    `--bind-address=${GATEWAY}`,
    `--advertise-address=${GATEWAY}`,
    `--secure-port=${API_PORT}`,
    `--service-cluster-ip-range=${SERVICE_RANGE}`,
    '--tls-cert-file=tls.crt',
    '--tls-private-key-file=tls.key',
    '--token-auth-file=tokens.csv',
    '--authorization-mode=RBAC',
    '--service-account-issuer=https://kubernetes.default.svc',
    '--service-account-key-file=tls.crt',
    '--service-account-signing-key-file=tls.key',
    '--audit-policy-file=audit-policy.json',
    '--audit-log-path=audit.log',
    '--audit-log-maxsize=2000',
    // Keeps the pods of a world on its nodes.
    '--enable-admission-plugins=PodNodeSelector',
    // Do not taint new nodes: only the node lifecycle controller, which is off, would remove the taint.
    '--disable-admission-plugins=TaintNodesByCondition',
  ],
  'kube-controller-manager': [
    ...controllerFlags,
    // The nodes send no heartbeats, so the node lifecycle controller is off.
    '--controllers=*,-node-lifecycle-controller',
    '--service-account-private-key-file=tls.key',
    '--root-ca-file=tls.crt',
    '--flex-volume-plugin-dir=volume-plugins',
  ],
  'kube-scheduler': controllerFlags,
  'kube-proxy': [
    '--kubeconfig=kubeconfig',
    '--proxy-mode=nftables',
    `--hostname-override=${PROXY_NODE}`,
    // With their defaults, these two settings would reach beyond the network namespace.
    '--conntrack-max-per-core=0',
    '--oom-score-adj=0',
  ],
}

export class Plane {
  /** The directory with the logs of all programs and pods. KEEP_TESTBED=1 keeps it. */
  readonly directory: string
  readonly api: Api
  readonly audit: AuditLog
  readonly kubelet: Kubelet
  /** The API server's past pauses. */
  readonly pauses: Pause[] = []
  readonly #programs = new Map<keyof typeof flagsOf, Child>()
  readonly #cancelCleanUp = atExit(() => this.#removeDirectory())
  #failure: string | undefined
  #pause: Promise<void> | undefined

  private constructor(directory: string) {
    this.directory = directory
    const [admin, kubelet] = [randomUUID(), randomUUID()]
    const certificate = join(directory, 'tls.crt')
    const kubeconfig = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [
        {
          name: 'testbed',
          cluster: { server: `https://${GATEWAY}:${API_PORT}`, 'certificate-authority': certificate },
        },
      ],
      users: [{ name: 'admin', user: { token: admin } }],
      contexts: [{ name: 'testbed', context: { cluster: 'testbed', user: 'admin' } }],
      'current-context': 'testbed',
    }
    const write = (name: string, text: string) => writeFileSync(join(directory, name), text, { mode: 0o600 })
    write('kubeconfig', JSON.stringify(kubeconfig))
    write('tokens.csv', `${admin},admin,admin,system:masters\n${kubelet},kubelet,kubelet,system:masters\n`)
    write('audit-policy.json', JSON.stringify(auditPolicy))
    const ca = readFileSync(certificate, 'utf8')
    this.api = new Api(ca, admin)
    this.audit = new AuditLog(join(directory, 'audit.log'))
    this.kubelet = new Kubelet(new Api(ca, kubelet), directory)
  }

  /** Only one plane at a time can run in a namespace of isolate.ts. */
  static async start(): Promise<Plane> {
    requireIsolation()
    const directory = mkdtempSync(join(tmpdir(), 'kafka-ha-kubernetes-'))
    await createCertificate(directory)
    const plane = new Plane(directory)
    try {
      await plane.#boot()
    } catch (error) {
      await plane.stop()
      throw error
    }
    return plane
  }

  /** Stops the API server's process for a time. A call during a pause joins it, so that pauses do not add up. */
  pauseApiServer(ms: number): Promise<void> {
    const server = this.#programs.get('kube-apiserver')
    server?.signal('SIGSTOP')
    const from = Date.now()
    return (this.#pause ??= sleep(ms).then(() => {
      server?.signal('SIGCONT')
      this.pauses.push({ from, until: Date.now() })
      this.#pause = undefined
    }))
  }

  /** Kills the API server, and starts it again after `meanwhile`. */
  async restartApiServer(meanwhile: () => Promise<unknown>): Promise<void> {
    const server = this.#programs.get('kube-apiserver')
    server?.signal('SIGKILL')
    await server?.exited
    this.#failure = undefined
    try {
      await meanwhile()
    } finally {
      this.#launch('kube-apiserver')
      await this.#waitFor('the API server', async () => (await this.api.send('GET', '/readyz')).code === 200)
    }
  }

  /**
   * Repeats work that failed while the API server was paused, for example by another world. Helm and kubectl wait only
   * 10 s for a handshake.
   */
  async despitePauses<T>(work: () => Promise<T>): Promise<T> {
    const before = this.pauses.length
    try {
      return await work()
    } catch (error) {
      await this.#pause
      if (this.pauses.length === before) throw error
      return this.despitePauses(work)
    }
  }

  /** Runs kubectl or Helm as the administrator. The code is -1 if it was killed at the deadline. */
  runClient(program: string, args: readonly string[], deadlineMs: number, input?: string): Promise<Finished> {
    const env = { HOME: this.directory, KUBECONFIG: join(this.directory, 'kubeconfig'), ...goSettings }
    return new Promise((resolve) => {
      const options = { env, timeout: deadlineMs, killSignal: 'SIGKILL', maxBuffer: 64 << 20 } as const
      const child = execFile(program, args, options, (_error, stdout, stderr) => {
        cancelCleanUp()
        resolve({ code: child.exitCode ?? -1, stdout, stderr })
      })
      const cancelCleanUp = atExit(() => child.kill('SIGKILL'))
      child.stdin?.on('error', () => undefined).end(input)
    })
  }

  async stop(): Promise<void> {
    const programs = [...this.#programs.values()]
    // The data is thrown away, so nothing needs a clean shutdown.
    for (const program of programs) program.signal('SIGKILL')
    await Promise.all([this.kubelet.stop(), ...programs.map(({ exited }) => exited)])
    this.api.close()
    this.#removeDirectory()
    this.#cancelCleanUp()
  }

  async #boot(): Promise<void> {
    const exists = async (path: string) => (await this.api.send('GET', path)).code === 200
    this.#launch('etcd')
    this.#launch('kube-apiserver')
    await this.#waitFor('the API server', () => exists('/readyz'))
    await this.api.create('/api/v1/nodes', {
      metadata: { name: PROXY_NODE },
      spec: { unschedulable: true },
      status: { addresses: [{ type: 'InternalIP', address: GATEWAY }] },
    })
    this.#launch('kube-controller-manager')
    this.#launch('kube-scheduler')
    this.#launch('kube-proxy')
    await this.#waitFor('the controller manager', () => exists('/api/v1/namespaces/default/serviceaccounts/default'))
    await this.#waitFor('kube-proxy', async () =>
      (await runOrThrow('nft', ['list', 'ruleset'], 30_000)).includes(API_SERVICE),
    )
  }

  #launch(name: keyof typeof flagsOf): void {
    const log = join(this.directory, `${name}.log`)
    const child = startChild([toolPath(name), ...flagsOf[name]], log, this.directory, goSettings)
    this.#programs.set(name, child)
    void child.exited.then((code) => {
      this.#failure ??= `${name} exited with ${code}: ${readFileSync(log, 'utf8').slice(-1_000)}`
    })
  }

  #waitFor(what: string, isUp: () => Promise<boolean>): Promise<void> {
    const check = (): Promise<boolean> => {
      if (this.#failure !== undefined) throw new PermanentFailure(this.#failure)
      return isUp()
    }
    return waitUntil(what, check, START_DEADLINE_MS, 300)
  }

  #removeDirectory(): void {
    if (process.env['KEEP_TESTBED'] === '1') console.error(`kept ${this.directory}`)
    else removeServerDirectory(this.directory)
  }
}

/** One key serves TLS and signs the tokens of service accounts. */
async function createCertificate(directory: string): Promise<void> {
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=testbed'.split(' ')
  const names = `subjectAltName=IP:${GATEWAY},IP:${API_SERVICE},DNS:kubernetes.default.svc`
  const files = ['-keyout', join(directory, 'tls.key'), '-out', join(directory, 'tls.crt')]
  await runOrThrow('openssl', [...request, '-addext', names, ...files], 60_000)
}
