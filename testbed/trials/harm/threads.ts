/** Finds the request handlers and network threads that are held, in a broker's thread dumps. */

/** One entry for each thread. */
export interface HeldThreads {
  /** The API that each handler serves, such as `ListOffsets`. */
  readonly handlers: readonly string[]
  /** The innermost method of Kafka, such as `FileRecords.writeTo`. A network thread's stack names no API. */
  readonly network: readonly string[]
}

interface Thread {
  /** Identifies the thread. Names are not unique, because a combined node has two pools of handlers. */
  readonly id: string
  readonly name: string
  /** Innermost first. */
  readonly methods: readonly string[]
}

/** APIs whose methods in KafkaApis have another name, in some version. */
const API_NAMES: Readonly<Record<string, string>> = { ListOffset: 'ListOffsets', TopicMetadata: 'Metadata' }

/** A thread is held if it is at the same place in every dump. A single dump also catches threads that are only busy. */
export function heldThreads(dumps: readonly string[]): HeldThreads {
  const [first = [], ...later] = dumps.map(threadsOf)
  const stays = ({ id, methods }: Thread): boolean =>
    later.every((threads) => threads.some((other) => other.id === id && other.methods.join() === methods.join()))
  const held = (pool: string, idleIn: string): Thread[] => {
    const threads = first.filter(({ name }) => name.includes(pool))
    // Otherwise a version of Kafka that renames its threads would pass every trial.
    if (threads.length === 0) throw new Error(`the thread dump has no ${pool}`)
    return threads.filter((thread) => stays(thread) && !thread.methods.some((method) => method.endsWith(idleIn)))
  }
  return {
    handlers: held('kafka-request-handler', '.receiveRequest').map(apiOf),
    network: held('kafka-network-thread', '.Selector.select').map(placeOf),
  }
}

function threadsOf(dump: string): Thread[] {
  return dump.split('\n\n').flatMap((text) => {
    const [, name, id] = /^"(.+)" #(\d+)/m.exec(text) ?? []
    const methods = text.match(/(?<=^\tat )[^(]+/gm) ?? []
    return name === undefined || id === undefined ? [] : [{ id, name, methods }]
  })
}

function apiOf(thread: Thread): string {
  const api = thread.methods.flatMap((method) => /Apis\.handle(\w+?)(?:Request)?$/.exec(method)?.[1] ?? []).at(-1)
  return api === undefined ? placeOf(thread) : (API_NAMES[api] ?? api)
}

function placeOf({ methods }: Thread): string {
  const method = methods.find((candidate) => candidate.includes('kafka.')) ?? 'unknown'
  return method.split('.').slice(-2).join('.')
}
