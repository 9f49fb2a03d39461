/** The simulator's exporter through many stories. The invariants see only what happened since `beginStory`. */
import { Exporter } from '../../testbed/simulator/exporter.ts'

export class LastingExporter extends Exporter {
  journalEntries = 0
  #storyBeganAt = 0
  #countersBefore: ReadonlyMap<string, number> = new Map()

  writeStateFile(): Promise<void> {
    return this.stepped.saveState()
  }

  override takeJournal(): ReturnType<Exporter['takeJournal']> {
    const entries = super.takeJournal()
    this.journalEntries += entries.length
    return entries
  }

  /** Renders all of /metrics, and returns the number of series. */
  async scrape(): Promise<number> {
    let text = ''
    for await (const chunk of this.stepped.cluster.view.render()) text += chunk.toString()
    return text.match(/^\w/gm)?.length ?? 0
  }

  beginStory(): void {
    this.#storyBeganAt = this.stepped.cluster.view.now()
    this.#countersBefore = new Map([...super.series()].filter(([name]) => name.includes('_total')))
    this.messages.length = 0
    this.takeJournal()
  }

  override incidents(): ReturnType<Exporter['incidents']> {
    return super.incidents().filter(({ until = Infinity }) => until >= this.#storyBeganAt)
  }

  override failovers(): ReturnType<Exporter['failovers']> {
    return super.failovers().filter(({ until }) => until === undefined || Date.parse(until) >= this.#storyBeganAt)
  }

  override series(): ReadonlyMap<string, number> {
    return new Map([...super.series()].map(([name, value]) => [name, value - (this.#countersBefore.get(name) ?? 0)]))
  }
}
