/**
 * Adapts the sources' deadlines to a short check. The exporter learns from a late response that a server is slow, but a
 * check has no time for a failed first attempt. So its probes wait longer from the start, and its poll deadlines are
 * scaled by the measured latency: a check is often run through a VPN or a tunnel. After that, both kinds of deadline
 * are extended for slow servers as usual.
 */
import type { Config } from '../../config/config.ts'
import { sources, type FactName, type Pace } from '../../model/sources.ts'
import { kafkaAccess } from '../../server/create-sources.ts'
import { waitShare } from '../../collect/sources/kraft.ts'
import { measureLink, type NetworkLink } from '../../collect/sources/link.ts'

/**
 * The poll intervals and deadlines (paces) of one check. A poll's result stays valid while the check waits for other
 * results.
 */
export class Paces {
  /**
   * How long the check has been running. A poll may take half of this time, so that a server that was too slow for an
   * early poll can still answer a later one.
   */
  elapsedMs = 0
  readonly link: NetworkLink
  readonly #timeoutMs: number
  /** The poll deadlines that let a probe wait for a slow server. */
  readonly #probeMs: Partial<Record<FactName, number>>

  /** Waits at most `firstResponseWaitMs` for a first response. `timeoutMs` is the time of the whole check. */
  static async measure(kafka: Config['kafka'], firstResponseWaitMs: number, timeoutMs: number): Promise<Paces> {
    // Measure without SASL, so that a wrong password does not cause an additional failed authentication.
    const access = kafkaAccess({ ...kafka, sasl: undefined })
    const link = await measureLink(kafka.servers, access, Math.min(firstResponseWaitMs, timeoutMs))
    const quorum = kafka.controllers.length > 0 ? firstResponseWaitMs / waitShare : 0
    // If the cluster was unresponsive, the measurement has already waited for it, so the probes get no extra time.
    return new Paces(link, timeoutMs, link.isSilent ? {} : { liveness: firstResponseWaitMs, quorum })
  }

  private constructor(link: NetworkLink, timeoutMs: number, probeMs: Partial<Record<FactName, number>>) {
    this.link = link
    this.#timeoutMs = timeoutMs
    this.#probeMs = probeMs
  }

  of(name: FactName): Pace {
    const { pace } = sources[name]
    const { slowness, isSilent } = this.link
    // The topology comes from the bootstrap servers. If they are unresponsive, its poll must not outlast their probes.
    const isLikeProbe = name === 'liveness' || (name === 'topology' && isSilent)
    const usualMs = isLikeProbe ? sources.liveness.pace.deadlineMs : pace.deadlineMs * slowness
    const deadlineMs = (): number => Math.round(Math.max(usualMs, this.#probeMs[name] ?? 0, this.elapsedMs / 2))
    return {
      ...pace,
      maxAgeMs: Math.max(pace.maxAgeMs, this.#timeoutMs),
      get deadlineMs() {
        return deadlineMs()
      },
    }
  }
}
