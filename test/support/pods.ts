/** Pods in the namespace `kafka`, without an API server. */
import { PodTable } from '../../src/collect/kubernetes/pod-table.ts'
import type { Pod, PodAccess, PodName, PodReader } from '../../src/model/facts/pods.ts'

export function pod(name: string, changes: Partial<Pod> = {}): Pod {
  const network = { hostname: undefined, addresses: [], onNode: undefined }
  const state = { isReady: true, isTerminating: false }
  return { namespace: 'kafka', name, uid: `uid-${name}`, workload: 'stateful', ...network, ...state, ...changes }
}

export class FakePods implements PodReader {
  readonly table: PodTable
  state: PodAccess = 'watching'
  responds = true
  /** Changes that the watch has missed, and that only a read reveals. */
  missed: readonly Pod[] = []

  constructor(pods: readonly Pod[]) {
    this.table = new PodTable(pods)
  }

  access: PodReader['access'] = () => this.state
  get = ({ name }: PodName) => this.table.get(name)
  find = (key: string) => this.table.find(key)
  subscribe = () => () => undefined

  read({ name }: PodName): Promise<boolean> {
    for (const changed of this.missed) if (changed.name === name) this.table.set(changed)
    return Promise.resolve(this.responds)
  }
}
