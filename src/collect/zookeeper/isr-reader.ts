/**
 * Reads the ISR of every partition from ZooKeeper, during an outage in which no broker can report the ISRs. A scan is
 * expensive, because each partition has its own znode. A scan is therefore limited in size and spread over several
 * polls. It is repeated only when a broker registers or leaves.
 */
import type { Clock } from '../../model/time/instant.ts'
import type { Registration, StoredIsrs, StoredTopic } from '../../model/facts/znodes.ts'
import { chrootPrefix } from './dump.ts'
import { getData } from './protocol.ts'
import { jsonFieldsOf, isId, type SendQuery } from './znodes.ts'

export interface IsrLimits {
  /** The maximum number of znodes in one scan. Topics beyond this limit are left out. */
  readonly maxNodes: number
  readonly maxNodesPerPoll: number
}

const defaultLimits: IsrLimits = { maxNodes: 50_000, maxNodesPerPoll: 5_000 }
/** The number of concurrent reads. */
const batchSize = 100
/**
 * The pause after a second failure. The first failure is retried at the next poll, because it may be only a lost
 * connection.
 */
const retryMs = 60_000

interface ClusterNodes {
  readonly registrations: ReadonlyMap<number, Registration>
  readonly topics: ReadonlySet<string>
}

export class IsrReader {
  /** The result of the last complete scan. */
  value: StoredIsrs | undefined
  readonly #root: string
  readonly #clock: Clock
  readonly #limits: IsrLimits
  /**
   * The broker registrations at the start of the latest scan. A comparison with `===` detects a change, because the
   * object is replaced whenever the watch on the registrations fires.
   */
  #registrations: ClusterNodes['registrations'] | undefined
  #scan: Scan | undefined
  #failures = 0
  #notBefore = -Infinity

  constructor(chroot: string, clock: Clock, limits = defaultLimits) {
    this.#root = chrootPrefix(chroot)
    this.#clock = clock
    this.#limits = limits
  }

  forget(): void {
    this.value = undefined
    this.#registrations = undefined
    this.#scan = undefined
  }

  /** Continues the scan while `hasTime` returns true, or starts a new scan if the broker registrations have changed. */
  async read(send: SendQuery, { registrations, topics }: ClusterNodes, hasTime: () => boolean): Promise<void> {
    if (registrations !== this.#registrations) {
      this.value &&= { ...this.value, isFinal: false }
      this.#registrations = registrations
      this.#scan = new Scan(this.#root, topics, this.#limits.maxNodes, this.#clock().wall)
    }
    const scan = this.#scan
    if (scan === undefined || this.#clock().mono < this.#notBefore) return
    for (let nodes = 0; !scan.isDone; nodes += batchSize) {
      if (nodes >= this.#limits.maxNodesPerPoll || !hasTime()) return
      if (await scan.readBatch(send)) continue
      if (++this.#failures > 1) this.#notBefore = this.#clock().mono + retryMs
      return
    }
    this.value = { ...scan.result(), isFinal: registrations.size === 0 }
    this.#scan = undefined
    this.#failures = 0
  }
}

interface NodeRead {
  readonly path: string
  /** Receives the znode's data, or undefined if the znode does not exist. */
  readonly take: (data: Buffer | undefined) => void
}

interface TopicDraft {
  readonly partitions: StoredTopic['partitions'][number][]
  uncleanElection: boolean | undefined
}

/** One pass over all topics: first their replica assignments, then their configs and the state of each partition. */
class Scan {
  readonly #root: string
  readonly #maxNodes: number
  readonly #readAt: number
  readonly #queue: NodeRead[] = []
  readonly #topics = new Map<string, TopicDraft>()
  #next = 0
  #isComplete = true

  constructor(root: string, topics: ReadonlySet<string>, maxNodes: number, readAt: number) {
    this.#root = root
    this.#maxNodes = maxNodes
    this.#readAt = readAt
    for (const topic of topics) {
      // A topic needs at least three znodes: its assignment, its config and one partition state.
      if (this.#queue.length >= maxNodes / 3) this.#isComplete = false
      else this.#queue.push({ path: this.#pathOf(topic), take: (data) => this.#takeAssignment(topic, data) })
    }
  }

  get isDone(): boolean {
    return this.#next >= this.#queue.length
  }

  /** Returns false if a read failed. The next call then repeats the same batch. */
  async readBatch(send: SendQuery): Promise<boolean> {
    const batch = this.#queue.slice(this.#next, this.#next + batchSize)
    const replies = await Promise.all(batch.map(({ path }) => send(getData(path))))
    // Retry the batch after any failure except an ACL denial. A denial is permanent, so retrying would block the other
    // topics. A denied znode is treated as unreadable data instead.
    if (replies.some((result) => !result.ok && result.failure.reason !== 'auth')) return false
    this.#next += batch.length
    replies.forEach((result, i) => batch[i]?.take(result.ok ? result.value : Buffer.alloc(0)))
    return true
  }

  result(): Omit<StoredIsrs, 'isFinal'> {
    return { topics: this.#topics, readAt: this.#readAt, isComplete: this.#isComplete }
  }

  #pathOf(topic: string): string {
    return `${this.#root}/brokers/topics/${topic}`
  }

  #leaveOut(topic: string): void {
    this.#topics.delete(topic)
    this.#isComplete = false
  }

  #takeAssignment(topic: string, data: Buffer | undefined): void {
    // The topic has been deleted since it was listed.
    if (data === undefined) return
    const assignment = parseAssignment(data)
    if (assignment === undefined || this.#queue.length + assignment.size >= this.#maxNodes) {
      this.#leaveOut(topic)
      return
    }
    const draft: TopicDraft = { partitions: [], uncleanElection: undefined }
    this.#topics.set(topic, draft)
    this.#queue.push({
      path: `${this.#root}/config/topics/${topic}`,
      take: (config) => (draft.uncleanElection = config && parseUncleanElection(config)),
    })
    for (const [partition, replicas] of assignment) {
      const take = (state: Buffer | undefined): void => {
        // A partition without a state znode has never had a leader, so it has no records.
        if (state === undefined) return
        const isr = idsOf(jsonFieldsOf(state)['isr'])
        if (isr === undefined) this.#leaveOut(topic)
        else draft.partitions.push({ replicas, isr })
      }
      this.#queue.push({ path: `${this.#pathOf(topic)}/partitions/${partition}/state`, take })
    }
  }
}

/** Parses `{"version":3,"partitions":{"0":[1,2]},...}` into partition -> replicas. */
function parseAssignment(data: Buffer): ReadonlyMap<string, readonly number[]> | undefined {
  const { partitions } = jsonFieldsOf(data)
  if (typeof partitions !== 'object' || partitions === null) return undefined
  const assignment = new Map<string, readonly number[]>()
  for (const [partition, value] of Object.entries(partitions)) {
    const replicas = idsOf(value)
    if (replicas === undefined || !/^\d{1,10}$/.test(partition)) return undefined
    assignment.set(partition, replicas)
  }
  return assignment
}

/**
 * Parses `{"config":{"unclean.leader.election.enable":"true"}}`. Like Kafka, it ignores case and spaces in the value.
 */
function parseUncleanElection(data: Buffer): boolean | undefined {
  const config = Object(jsonFieldsOf(data)['config']) as Readonly<Record<string, unknown>>
  const value = config['unclean.leader.election.enable']
  return typeof value === 'string' ? value.trim().toLowerCase() === 'true' : undefined
}

/** A sanity limit for malformed data. */
const maxReplicas = 100

function idsOf(value: unknown): readonly number[] | undefined {
  return Array.isArray(value) && value.length <= maxReplicas && value.every(isId) ? value : undefined
}
