/**
 * Random faults between the gate and a broker with real sockets. Both tests check only the broker and the results of
 * requests.
 */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { ApiName } from '../../../../src/collect/kafka/api.ts'
import { noSymptoms } from '../../../../src/collect/kafka/gate/symptoms.ts'
import { callOf, deadlineMs, GatedBrokers, type GatedBroker } from '../../../support/gated-brokers.ts'
import { runs } from '../../../support/property-runs.ts'

/** One request of each lane that sources use, and that holds a handler. */
const apis = [
  'ListOffsets',
  'DescribeLogDirs',
  'ListGroups',
  'DescribeConfigs',
  'CreateTopics',
  'Produce',
  'Fetch',
] as const
const kinds = ['lose', 'lose', 'delay', 'block', 'thaw', 'close', 'symptom', 'pause', 'restart', 'reload'] as const
const day = 86_400

interface Event {
  readonly kind: (typeof kinds)[number]
  readonly affected: readonly ApiName[]
  readonly seconds: number
}

const stories = fc.array(
  fc.record({
    kind: fc.constantFrom(...kinds),
    affected: fc.oneof(fc.subarray([...apis], { minLength: 1, maxLength: 1 }), fc.subarray([...apis])),
    seconds: fc.constantFrom(2, 12, 60, 310, 700),
  }),
  { minLength: 1, maxLength: 10 },
)

class Story {
  /**
   * Whether a symptom has ended while handlers were blocked, or handlers were blocked while earlier requests were still
   * unanswered.
   */
  hasSecondEvent = false
  /** The requests that were lost or blocked since all lanes were last read. */
  missed: ApiName[] = []
  missedFetches = 0
  hasRepeatedInSymptom = false
  readonly #cluster: GatedBrokers
  readonly #broker: GatedBroker
  readonly #toLose = new Set<ApiName>()
  #blocked: readonly ApiName[] = []
  #pool

  constructor(cluster: GatedBrokers, broker: GatedBroker) {
    this.#cluster = cluster
    this.#broker = broker
    this.#pool = cluster.pool()
    broker.handlers.onRequest = ({ api, socket }) => {
      const isLost = this.#toLose.delete(api)
      if (isLost) broker.handlers.link.drop([socket])
      if (!isLost && !this.#blocked.includes(api)) return
      this.missed.push(api)
      if (api === 'Fetch') this.missedFetches++
    }
  }

  async play({ kind, affected, seconds }: Event): Promise<void> {
    const [cluster, broker] = [this.#cluster, this.#broker]
    const wasBlocked = this.#blocked.length > 0
    if (kind === 'lose') for (const api of affected) this.#toLose.add(api)
    if ((kind === 'block' || kind === 'delay') && !wasBlocked) this.#block(affected)
    if (kind === 'thaw' || kind === 'restart') this.#thaw()
    if (kind === 'close' || kind === 'restart') broker.fake.dropAll()
    if (kind === 'symptom') cluster.symptoms = { ...noSymptoms, isOutOfSync: cluster.symptoms?.isOutOfSync !== true }
    if (kind === 'symptom' && wasBlocked && cluster.symptoms?.isOutOfSync === false) this.hasSecondEvent = true
    if (kind === 'pause') cluster.interruptProbes(broker, 'hung')
    if (kind === 'restart') this.#restart()
    if (kind === 'reload') {
      this.#pool.close()
      this.#pool = cluster.pool()
      cluster.gates.reconnect()
    }
    await cluster.settle()
    await this.poll()
    const heldAfterPoll = broker.handlers.held.length
    // A symptom holds back only the later repeats.
    const hasHeldRepeat = new Set(broker.handlers.held.map(({ api }) => api)).size < heldAfterPoll
    await cluster.pass(seconds)
    if (cluster.symptoms?.isOutOfSync === true && broker.handlers.held.length > heldAfterPoll && hasHeldRepeat)
      this.hasRepeatedInSymptom = true
    // Let time pass before the next event. A connection that closes right after a request counts as a refusal, and a
    // probe that fails right after it explains a lost request. Both cases have their own tests.
    await cluster.passWithoutProbes(5)
    if (kind === 'delay' && !wasBlocked) this.#thaw()
  }

  /** Resolves with the APIs that were not read. */
  async poll(): Promise<readonly ApiName[]> {
    const results = Promise.all(
      apis.map((api) => this.#pool.request(this.#broker.address, () => callOf(api), deadlineMs)),
    )
    await this.#cluster.pass(4)
    const unread = (await this.#cluster.finish(results)).flatMap(({ ok }, i) => (ok ? [] : (apis[i] ?? [])))
    if (unread.length === 0) this.missed = []
    return unread
  }

  endFaults(): void {
    this.#toLose.clear()
    this.#thaw()
    this.#cluster.symptoms = noSymptoms
  }

  #block(affected: readonly ApiName[]): void {
    this.hasSecondEvent ||= this.missed.length > 0
    this.#blocked = affected
    this.#broker.handlers.block(({ api }) => affected.includes(api))
  }

  /** Restarts the broker. The schedule of repeats starts again, because no earlier request still holds a thread. */
  #restart(): void {
    this.#cluster.interruptProbes(this.#broker, 'refused')
    this.missed = []
    this.missedFetches = 0
  }

  #thaw(): void {
    this.#blocked = []
    this.#broker.handlers.thaw()
  }
}

async function forAllStories(judge: (story: Story, broker: GatedBroker, cluster: GatedBrokers) => unknown) {
  const cluster = new GatedBrokers()
  cluster.isUnlisted = true
  await cluster.pass(60)
  const property = fc.property(stories, async (events) => {
    cluster.symptoms = noSymptoms
    const broker = await cluster.add()
    const story = new Story(cluster, broker)
    try {
      for (const event of events) await story.play(event)
      await judge(story, broker, cluster)
    } finally {
      broker.handlers.stop()
      cluster.interruptProbes(broker, 'refused')
      cluster.gates.retainOnly(new Set())
    }
  })
  await fc.assert(property, runs(40))
}

it('holds at most three handlers during one fault, and a fourth only after a second event', async () => {
  await forAllStories((story, { handlers }) => {
    expect(handlers.maxHeld).toBeLessThanOrEqual(story.hasSecondEvent ? 4 : 3)
    expect(story.hasRepeatedInSymptom).toBe(false)
  })
})

/** The longest pause before a repeat that the schedule allows for the requests that were lost or blocked. */
function scheduledSeconds({ missed, missedFetches }: Story): number {
  if (missed.length > 2 || missedFetches > 1) return day
  return missed.includes('Fetch') || new Set(missed).size < missed.length ? 300 : 10
}

it('reads every lane again within the time of the schedule, once the faults have ended', async () => {
  await forAllStories(async (story, _, cluster) => {
    story.endFaults()
    await cluster.pass(scheduledSeconds(story))
    // Each round of probes frees one lane.
    for (let round = 0; round < 5; round++) await cluster.pass(0.5)
    expect(await story.poll()).toEqual([])
  })
})
