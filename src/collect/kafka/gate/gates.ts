/** The gates of one cluster's brokers. All its sources share them, and they outlive a reload. */
import type { RequestSubject, UnansweredByAddress, UnansweredRequest } from '../../../model/facts/unanswered.ts'
import { addressText, type Address } from '../../../model/helpers/address.ts'
import { systemClock, type Clock } from '../../../model/time/instant.ts'
import { Gate } from './gate.ts'
import { noSymptoms, type Symptoms } from './symptoms.ts'

/** For this long, an exporter leaves out the requests that are likely to block. One in a crash loop exits sooner. */
export const newProcessMs = 30_000

/** Limits the gates of addresses that are no longer probed. A broker that is not registered may come back as it was. */
const maxUnprobed = 100

/** A broker that has not been asked for offsets for this long no longer counts as slow for them. */
const offsetsAskedMs = 60_000

export interface GatesSetup {
  readonly clock?: Clock
  /** The total of the exporter's own stalls, in ms. */
  readonly stalledMs?: () => number
  readonly symptomsOf?: (address: string) => Symptoms | undefined
  readonly isUnlisted?: (address: string) => boolean
  /** The process stays new for all of its life, as `check` does. */
  readonly isOneShot?: boolean | undefined
}

export class Gates {
  readonly #gates = new Map<string, Gate>()
  readonly #clock: Clock
  readonly #stalledMs: () => number
  readonly #symptomsOf: (address: string) => Symptoms | undefined
  readonly #isUnlisted: (address: string) => boolean
  readonly #isOneShot: boolean
  readonly #newUntil: number
  /** Kept in case their address returns. Nothing can show their recovery, so they affect no other broker. */
  readonly #unprobed = new Set<Gate>()

  constructor({
    clock = systemClock,
    stalledMs = () => 0,
    symptomsOf = () => noSymptoms,
    isUnlisted = () => false,
    isOneShot = false,
  }: GatesSetup = {}) {
    this.#clock = clock
    this.#stalledMs = stalledMs
    this.#symptomsOf = symptomsOf
    this.#isUnlisted = isUnlisted
    this.#isOneShot = isOneShot
    this.#newUntil = isOneShot ? Infinity : clock().mono + newProcessMs
  }

  of(address: Address): Gate {
    const text = addressText(address)
    let gate = this.#gates.get(text)
    if (gate === undefined) {
      gate = new Gate(address, {
        clock: this.#clock,
        stalledMs: this.#stalledMs,
        symptoms: () => this.#symptomsOf(text),
        isUnlisted: () => this.#isUnlisted(text),
        zookeeperRecoveredAt: () =>
          Math.max(...[...this.#gates.values()].map((each) => each.lane('zookeeper').recoveredAt)),
        isMetadataPending: () =>
          [...this.#gates.values()].some((each) => !this.#unprobed.has(each) && each.isMetadataPending),
        isOneShot: this.#isOneShot,
        isNewProcess: () => this.#clock().mono < this.#newUntil,
      })
      this.#gates.set(text, gate)
    }
    return gate
  }

  /** How long the broker at this address has recently needed for ListOffsets, in ms. */
  offsetsResponseMs(address: string): number {
    const lane = this.#gates.get(address)?.lane('offsets')
    return lane?.isAskedFor('ListOffsets', offsetsAskedMs) === true ? lane.ownResponseMs('ListOffsets') : 0
  }

  get isAnyBlockingListOffsets(): boolean {
    return [...this.#gates.values()].some((gate) => gate.blocksListOffsets && !this.#unprobed.has(gate))
  }

  get isAnyUnanswered(): boolean {
    return [...this.#gates.values()].some((gate) => gate.unanswered.length > 0)
  }

  get isAnyWaitingForDisk(): boolean {
    return [...this.#gates.values()].some((gate) => gate.isWaitingIn('disk') || gate.isWaitingIn('records'))
  }

  get isAnyWaitingForZookeeper(): boolean {
    return [...this.#gates.values()].some((gate) => gate.isWaitingIn('zookeeper'))
  }

  /** The addresses at which the exporter's request quota is exhausted. */
  get throttled(): readonly string[] {
    return [...this.#gates].flatMap(([text, gate]) => (gate.isThrottled ? text : []))
  }

  /** What is left out as a precaution, on any broker. */
  get withheldSubjects(): ReadonlySet<RequestSubject> {
    return new Set(
      [...this.#gates.values()].flatMap((gate) => gate.withheldRoutes.flatMap(({ subject }) => subject ?? [])),
    )
  }

  /** Call this after each round of probes. Returns the requests that still take a lane, if there are any. */
  review(): UnansweredByAddress | undefined {
    let found: Map<string, readonly UnansweredRequest[]> | undefined
    for (const [text, gate] of this.#gates) {
      gate.review()
      const { unanswered } = gate
      if (unanswered.length > 0 && !this.#unprobed.has(gate)) (found ??= new Map()).set(text, unanswered)
    }
    return found
  }

  retainOnly(probed: ReadonlySet<string>): void {
    this.#unprobed.clear()
    for (const [text, gate] of [...this.#gates].reverse()) {
      if (probed.has(text)) continue
      if (gate.mayHoldThread && this.#unprobed.size < maxUnprobed) {
        this.#unprobed.add(gate)
        continue
      }
      gate.close()
      this.#gates.delete(text)
    }
  }

  /** Call this when the settings for connecting have changed. */
  reconnect(): void {
    for (const gate of this.#gates.values()) gate.reconnect()
  }

  close(): void {
    for (const gate of this.#gates.values()) gate.close()
  }
}
