/**
 * Asks another exporter of the same cluster which servers are in maintenance. Only the exporter that granted a turn (a
 * restart lock) knows about the maintenance.
 */
import * as z from 'zod'
import type { Instant } from '../../model/time/instant.ts'
import { stopOf, type ServerName, type Stop } from '../../model/records/turns.ts'
import type { Endpoint } from './endpoint.ts'
import type { Log } from './receiver.ts'

const timeoutMs = 3_000
const maxBytes = 4 * 1024 * 1024
/**
 * How long the peer exporter's last response stays valid. The peer may be briefly unreachable, because it may run on
 * the very host that is being restarted.
 */
const maxAgeMs = 90_000

const server = z.object({
  kind: z.enum(['broker', 'controller', 'zookeeper']),
  id: z.string(),
  isInMaintenance: z.boolean(),
})
const status = z.object({
  cluster: z.object({ id: z.string().nullish() }),
  turns: z.array(z.object({ servers: z.array(server) })).default([]),
})

export class Peer {
  readonly #name: string
  readonly endpoint: Endpoint
  readonly #log: Log
  #last: { readonly servers: readonly ServerName[]; readonly at: number } | undefined
  #isBusy = false
  #hasFailed = false

  constructor(name: string, endpoint: Endpoint, log: Log) {
    this.#name = name
    this.endpoint = endpoint
    this.#log = log
  }

  /** Empty if the peer has not responded recently, so that alerts fire as usual. */
  maintenance(now: Instant): Stop {
    return stopOf(this.#last !== undefined && now.mono - this.#last.at < maxAgeMs ? this.#last.servers : [])
  }

  async read(now: Instant, clusterId: string | undefined): Promise<void> {
    if (this.#isBusy) return
    this.#isBusy = true
    const problem = await this.#ask(now, clusterId)
    this.#isBusy = false
    if (problem !== undefined && !this.#hasFailed)
      this.#log('cannot read the turns of another exporter', { peer: this.#name, problem })
    this.#hasFailed = problem !== undefined
  }

  /** Resolves with an error message, or with undefined on success. */
  async #ask(now: Instant, clusterId: string | undefined): Promise<string | undefined> {
    const reply = await this.endpoint.send({ method: 'GET', path: '/api/v1/status', timeoutMs, maxBytes })
    if (!reply.ok) return reply.problem
    const found = status.safeParse(reply.json).data
    if (found === undefined) return 'the response is not the status of a kafka-ha-exporter'
    // Ignore the response without an error if either exporter has just started and does not know its cluster id yet.
    if (typeof found.cluster.id !== 'string' || clusterId === undefined) return undefined
    if (found.cluster.id !== clusterId) return 'it watches another cluster'
    const servers = found.turns.flatMap((turn) => turn.servers.filter(({ isInMaintenance }) => isInMaintenance))
    this.#last = { servers, at: now.mono }
    return undefined
  }
}
