/**
 * Fits the deadlines of a check to the link. The exporter's deadlines suit a cluster nearby, but a check is often run
 * through a VPN or a tunnel, where they would make healthy brokers look hung.
 */
import type { Config } from '../../config/config.ts'
import { sources, type FactName, type Pace } from '../../model/sources.ts'
import { kafkaAccess } from '../../server/create-sources.ts'
import { measureLink, type Link } from '../../collect/sources/link.ts'

/** One broker may be much further away than the one that responded first. */
const minProbeDeadlineMs = 5_000

/** The paces of one check. A fact stays valid while the check waits for other facts. */
export class Paces {
  /** A poll may take half of this, so that a response that was too late for one poll is in time for a later one. */
  elapsedMs = 0
  readonly link: Link
  readonly #timeoutMs: number

  /** Waits at most `silenceMs` for a first response. `timeoutMs` is the time of the whole check. */
  static async measure(kafka: Config['kafka'], silenceMs: number, timeoutMs: number): Promise<Paces> {
    // Without authentication, so that a wrong password is not tried once more.
    return new Paces(
      await measureLink(kafka.servers, kafkaAccess({ ...kafka, sasl: undefined }), Math.min(silenceMs, timeoutMs)),
      timeoutMs,
    )
  }

  private constructor(link: Link, timeoutMs: number) {
    this.link = link
    this.#timeoutMs = timeoutMs
  }

  of(name: FactName): Pace {
    const { pace } = sources[name]
    const { slowness, isSilent } = this.link
    const minMs = name === 'liveness' && !isSilent ? minProbeDeadlineMs : 0
    // A probe's deadline is for one round trip, and a poll's for several.
    const factor = name === 'liveness' ? Math.max(1, slowness / 2) : slowness
    const deadlineMs = (): number => Math.round(Math.max(pace.deadlineMs * factor, minMs, this.elapsedMs / 2))
    return {
      ...pace,
      maxAgeMs: Math.max(pace.maxAgeMs, this.#timeoutMs),
      get deadlineMs() {
        return deadlineMs()
      },
    }
  }
}
