import type { WebDeps } from '../../src/outputs/web/contract.ts'
import type { Status } from '../../src/answers/status/status-json.ts'
import type { StopAnswer } from '../../src/answers/may-stop/answers.ts'
import { LagHistory } from '../../src/answers/status/lag-history.ts'
import type { EvictionDeps } from '../../src/outputs/web/evictions/contract.ts'
import { healthy } from './scenes.ts'

type Deps = WebDeps & EvictionDeps

export const STATUS: Status = {
  level: 'ok',
  summary: 'Serving. One more broker may fail.',
  advice: '',
  findings: [],
  nextSteps: [],
  adviceBesideSteps: '',
  brief: { action: '', lead: '', steps: [], remark: '', also: [] },
  turns: [],
  time: '2025-01-02T03:04:05.000Z',
  version: '1.2.3',
  cluster: { name: 'orders-prod', id: 'abc', mode: 'zookeeper', reachable: true },
  nodes: [
    {
      name: 'broker 1',
      servers: [{ kind: 'broker', name: 'broker 1', address: 'kafka1:9092', state: 'up', text: 'answers' }],
    },
  ],
  moreNodes: 0,
  partitions: {
    total: 12,
    unavailable: 0,
    leaderless: 0,
    unreachableLeader: 0,
    unreachableIsr: 0,
    stalled: 0,
    underMinIsr: 0,
    underReplicated: 0,
  },
  broken: [],
  moreBrokenTopics: 0,
  failovers: [],
  changes: [],
  margin: { leader: 1, acksAll: 1 },
  quorums: [],
  sources: [{ name: 'topology', lastSuccess: '2025-01-02T03:04:02.500Z', up: true }],
}

export const CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

/** `STATUS` with changes, and with a `brief` that repeats the changed advice, steps and findings. */
export function statusWith(changes: Partial<Status>): Status {
  const { advice, nextSteps, findings } = { ...STATUS, ...changes }
  const also = findings.filter(({ severity }) => severity !== 'note').slice(1)
  const brief = { action: advice, lead: '', steps: nextSteps, remark: '', also }
  return { ...STATUS, adviceBesideSteps: advice, brief, ...changes }
}

/** The web server's dependencies for a healthy cluster. `errors` collects the calls of `onError`. */
export function depsWith(changes: Partial<Deps> = {}): Deps & { readonly errors: string[] } {
  const errors: string[] = []
  const { mayStop = (): StopAnswer => ({ answer: 'yes', text: 'Yes.', reasons: [] }) } = changes
  return {
    telemetryPath: '/metrics',
    contentType: CONTENT_TYPE,
    render: () => ['# HELP a b\n', 'a 1\n'],
    readiness: () => ({ ready: true, waitingFor: [] }),
    atOneInstant: (read) => read(),
    status: () => STATUS,
    mayStop,
    takeTurn: (query) => Promise.resolve(mayStop(query)),
    releaseTurn: () => Promise.resolve({ answer: 'none', text: 'No turn.', released: [] }),
    runsServer: () => true,
    hostsOfPod: (pod) => [pod],
    pods: () => undefined,
    endEviction: () => Promise.resolve(),
    sharesTurns: () => false,
    turns: () => [],
    restartPlan: () => Promise.resolve({ rounds: [[1], [2]] }),
    failovers: () => [],
    failoverTests: { start: () => Promise.resolve(undefined), progress: () => undefined, end: () => undefined },
    incidents: () => [],
    incident: () => undefined,
    availability: () => undefined,
    lanes: () => [],
    wantsTopic: () => true,
    groupAlerts: () => new Map(),
    lagSamples: () => new LagHistory(),
    outputs: () => ({}),
    recordedSince: () => Date.parse(STATUS.time),
    now: () => Date.parse(STATUS.time),
    state: () => healthy().state,
    onError: (what, error) => errors.push(`${what}: ${error instanceof Error ? error.message : String(error)}`),
    ...changes,
    errors,
  }
}
