/** Reads every output of the exporter, as a user would, and prints what has changed. */
import type { Routes } from './exporter.ts'
import { showSeries } from './series.ts'
import type { Timeline } from './timeline.ts'
import { blocksOf, valuesOf } from './values.ts'

/** The keys of `/api/v1/status` that this file reads. */
export interface Status {
  readonly level: string
  readonly summary: string
  readonly nodes: readonly { readonly servers: readonly Server[] }[]
  readonly changes: readonly { readonly text: string }[]
  readonly sources: readonly object[]
}

interface Server {
  readonly kind: string
  readonly name: string
  readonly id?: number
  readonly address?: string
}

interface Answer {
  readonly answer: string
  readonly text: string
  readonly reasons: readonly { readonly reason: string; readonly text: string }[]
  readonly premises?: readonly { readonly premise: string; readonly status: string }[]
}

export class Outputs {
  readonly #timeline: Timeline
  /** A server that the status has listed once is asked about until the end. */
  readonly #queries = new Set(['broker=1&broker=2'])
  readonly #seenChanges = new Set<string>()

  constructor(timeline: Timeline) {
    this.#timeline = timeline
  }

  showVerdict(routes: Routes, isExact = false): void {
    const { level, summary } = routes.status() as Status
    this.#timeline.show('verdict', new Map([['', `${level}: ${summary}`]]), isExact)
  }

  /** `isExact`: also prints figures that have only drifted, and the pages. */
  show(routes: Routes, isExact: boolean): void {
    const show = (output: string, json: unknown): void => this.#timeline.show(output, valuesOf(json), isExact)
    const status = routes.status() as Status
    this.showVerdict(routes, isExact)
    const servers = status.nodes.flatMap((node) => node.servers)
    show('status', {
      ...status,
      time: undefined,
      // These four are printed as outputs of their own.
      level: undefined,
      summary: undefined,
      failovers: undefined,
      changes: undefined,
      nodes: status.nodes.map((node) => ({ ...node, servers: node.servers.map(({ name }) => name).join(', ') })),
      servers,
      sources: status.sources.map((source) => ({ ...source, lastSuccess: undefined })),
    })
    this.#showChanges(status)
    for (const { kind, id, address } of servers) this.#queries.add(`${kind}=${id ?? address}`)
    for (const query of this.#queries) this.#showMayStop(query, routes.mayStop(query) as Answer, isExact)
    show('restart-plan', routes.restartPlan())
    show('alerts', routes.alerts())
    show('failovers', routes.failovers().toReversed())
    show('incidents', routes.incidents().toReversed())
    showSeries(this.#timeline, routes.metrics(), isExact)
    if (isExact) for (const [name, html] of Object.entries(routes.pages())) this.#showPage(name, html)
  }

  /** The sentences of reasons and premises mostly repeat `text`, so they are printed only with the exact figures. */
  #showMayStop(query: string, { answer, text, reasons, premises = [], ...rest }: Answer, isExact: boolean): void {
    const open = premises
      .filter(({ status }) => status !== 'holds')
      .map(({ premise, status }) => `${premise}:${status}`)
    const brief = `${answer} [${reasons.map(({ reason }) => reason).join(' ')}] [${open.join(' ')}] ${JSON.stringify(rest)}`
    const output = `may-stop(${query})`
    this.#timeline.show(output, new Map(Object.entries({ '': brief, '.text': text })), isExact)
    if (isExact) this.#timeline.show(`${output}.details`, valuesOf({ reasons, premises }), true)
  }

  #showChanges({ changes }: Status): void {
    for (const change of changes.toReversed()) {
      const key = JSON.stringify(change)
      if (!this.#seenChanges.has(key)) this.#timeline.note(`change: ${key}`)
      this.#seenChanges.add(key)
    }
  }

  /** Prints the blocks that the page did not have the last time. */
  #showPage(name: string, html: string): void {
    const blocks = new Map(blocksOf(html).map((block) => [block, '']))
    const { changed, gone } = this.#timeline.changes(`page ${name}`, blocks, () => false)
    for (const [block] of changed) this.#timeline.note(`page ${name}: ${block}`)
    if (gone.length > 0) this.#timeline.note(`page ${name}: (${gone.length} blocks gone)`)
  }
}
