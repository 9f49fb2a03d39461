export interface FakeNode {
  data: Buffer
  owner: bigint
  czxid: bigint
}

export type EventType = 'created' | 'deleted' | 'changed' | 'children'

/** The data and the sessions that the servers of one ensemble share. */
export class FakeEnsemble {
  readonly nodes = new Map<string, FakeNode>()
  /** The passwords of the live sessions, by session id. */
  readonly sessions = new Map<bigint, Buffer>()
  readonly closed: bigint[] = []
  /** Called at each change of a znode. */
  readonly watchers = new Set<(path: string, type: EventType) => void>()
  /** Paths whose ACL denies read access. */
  readonly secret = new Set<string>()
  timeoutMs = 6_000
  zxid = 0x100000001n
  #nextSession = 0x1000a0000000001n

  newSession(): bigint {
    const id = this.#nextSession++
    this.sessions.set(id, Buffer.alloc(16, Number(id & 0x7fn)))
    return id
  }

  set(path: string, data: string | Buffer = '', owner = 0n): void {
    this.zxid++
    const known = this.nodes.get(path)
    const bytes = Buffer.from(data)
    this.nodes.set(path, known ? { ...known, data: bytes } : { data: bytes, owner, czxid: this.zxid })
    this.#fire(path, known ? 'changed' : 'created')
    if (!known) this.#fire(parentOf(path), 'children')
  }

  delete(path: string): void {
    this.zxid++
    this.nodes.delete(path)
    this.#fire(path, 'deleted')
    this.#fire(parentOf(path), 'children')
  }

  children(path: string): readonly string[] {
    const prefix = path === '/' ? '/' : `${path}/`
    return [...this.nodes.keys()].flatMap((name) =>
      name.startsWith(prefix) && name !== path && !name.slice(prefix.length).includes('/')
        ? [name.slice(prefix.length)]
        : [],
    )
  }

  #fire(path: string, type: EventType): void {
    for (const watcher of this.watchers) watcher(path, type)
  }
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/'
}
