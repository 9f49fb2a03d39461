/**
 * The simulator's exporter with everything else that src/server/cluster.ts keeps for the life of a process: the
 * journal, the last changes, the lag history and the state file. The invariants see only what happened since
 * `beginStory`.
 */
import { Journal } from '../../src/answers/journal/journal.ts'
import { availabilitySection } from '../../src/outputs/state-file/availability-section.ts'
import { dataLossSection } from '../../src/outputs/state-file/data-loss.ts'
import { failoverSection } from '../../src/outputs/state-file/failovers-section.ts'
import { StateFile } from '../../src/outputs/state-file/file.ts'
import { incidentSection } from '../../src/outputs/state-file/incidents-section.ts'
import { outageSection } from '../../src/outputs/state-file/snapshot.ts'
import { turnSection } from '../../src/outputs/state-file/turns-section.ts'
import { ChangeLog } from '../../src/answers/status/changes.ts'
import { LagHistory } from '../../src/answers/status/lag-history.ts'
import { Exporter, type ExporterSetup } from '../../testbed/simulator/exporter.ts'
import { clusterId } from '../../testbed/simulator/sources/world.ts'

export class LastingExporter extends Exporter {
  readonly stateFile: StateFile
  journalEntries = 0
  #storyBeganAt = 0
  #countersBefore: ReadonlyMap<string, number> = new Map()

  constructor(setup: ExporterSetup, path: string, onWarning: (text: string) => void) {
    super(setup)
    const { clock } = setup
    const { store, incidents, sender } = this.parts
    const { recorder } = incidents
    const sections = [
      outageSection(store, clock),
      failoverSection(store),
      incidentSection(recorder, store),
      availabilitySection(recorder.availability),
      dataLossSection(store, clock),
      turnSection(store, clock),
      sender.section,
    ]
    const warn = (message: string, fields: object): void => onWarning(`${message} ${JSON.stringify(fields)}`)
    this.stateFile = new StateFile(path, sections, { clock, clusterId: () => clusterId, warn })
    const [journal, changes, lagHistory] = [new Journal(), new ChangeLog(), new LagHistory()]
    store.subscribe((after, before) => {
      lagHistory.take(after)
      const entries = journal.entries(before, after)
      changes.take(entries, after.at.wall)
      this.journalEntries += entries.length
    })
  }

  override async tick(): Promise<void> {
    await super.tick()
    this.parts.incidents.tick(true)
  }

  /** Renders all of /metrics, and returns the number of series. */
  async scrape(): Promise<number> {
    let text = ''
    for await (const chunk of this.parts.view.render()) text += chunk.toString()
    return text.match(/^\w/gm)?.length ?? 0
  }

  beginStory(): void {
    this.#storyBeganAt = this.parts.view.now()
    this.#countersBefore = new Map([...super.series()].filter(([name]) => name.includes('_total')))
    this.messages.length = 0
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
