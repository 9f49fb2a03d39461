/** The pods of one namespace, indexed by every name and address under which a server in them can be known. */
import type { Pod } from '../../model/facts/pods.ts'

export class PodTable<Each extends Pod = Pod> {
  readonly #byKey = new Map<string, readonly Each[]>()

  constructor(pods: readonly Each[] = []) {
    for (const pod of pods) this.set(pod)
  }

  get(name: string): Each | undefined {
    return this.find(name).find((pod) => pod.name === name)
  }

  find(key: string): readonly Each[] {
    return this.#byKey.get(key) ?? []
  }

  set(pod: Each): void {
    const known = this.get(pod.name)
    // Ignore an update in which a terminating pod is no longer terminating. A deletion cannot be undone, so the update
    // is a late watch event from before a direct read of the pod.
    if (known?.uid === pod.uid && known.isTerminating && !pod.isTerminating) return
    this.delete(pod.name)
    for (const key of keysOf(pod)) this.#byKey.set(key, this.find(key).concat(pod))
  }

  delete(name: string): void {
    const pod = this.get(name)
    for (const key of pod === undefined ? [] : keysOf(pod)) {
      const others = this.find(key).filter((other) => other !== pod)
      if (others.length === 0) this.#byKey.delete(key)
      else this.#byKey.set(key, others)
    }
  }
}

function keysOf({ name, hostname = name, addresses, onNode }: Pod): ReadonlySet<string> {
  return new Set([name, hostname, ...addresses, ...(onNode?.hosts ?? [])])
}
