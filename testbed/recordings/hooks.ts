/**
 * The parts of the exporter that write to the tape. build.ts puts them in the place of the originals. Calls that the
 * exporter derives from other inputs (`catchUp`, `setTurns`, the restores) are not recorded: a replay derives them again.
 */
import { existsSync, readFileSync } from 'node:fs'
import * as cluster from '../../src/server/cluster.ts'
import * as running from '../../src/server/running-sources.ts'
import { systemClock } from '../../src/model/time/instant.ts'
import * as store from '../../src/engine/store.ts'
import type { Event, Poll } from './inputs.ts'
import type { FactName, Instant } from './model.ts'
import { Tape } from './tape.ts'

const WITNESS_INTERVAL_MS = 1_000

let tape: Tape | undefined
/** The clock does not advance during an input, so that one reading describes the input completely. */
let heldAt: Instant | undefined
let openRequest: number | undefined
let requests = 0

/** Records the event, unless it is only a consequence of the one that is being handled. */
function recorded<Result>(event: Event, handle: () => Result): Result {
  if (heldAt !== undefined) return handle()
  heldAt = systemClock()
  try {
    tape?.write(event, heldAt)
    return handle()
  } finally {
    heldAt = undefined
  }
}

const note = (event: Event): void => tape?.write(event, heldAt ?? systemClock())
const textOf = (path: string | undefined): string | undefined =>
  path !== undefined && existsSync(path) ? readFileSync(path, 'utf8') : undefined

export class Store extends store.Store {
  constructor(options: store.StoreOptions) {
    super({ ...options, clock: () => heldAt ?? systemClock() })
    this.subscribe(({ view }) => tape?.noteView(view))
  }

  override addSource(source: FactName, maxAgeMs: number): ReturnType<store.Store['addSource']> {
    const counters = recorded({ kind: 'add_source', source, maxAgeMs }, () => super.addSource(source, maxAgeMs))
    const [failed, overLimit] = [counters.failed.bind(counters), counters.overLimit.bind(counters)]
    counters.failed = (target, failure) =>
      recorded({ kind: 'request_failed', source, target, failure }, () => failed(target, failure))
    counters.overLimit = (excess) => recorded({ kind: 'over_limit', source, excess }, () => overLimit(excess))
    return counters
  }

  override removeSource(source: FactName): void {
    recorded({ kind: 'remove_source', source }, () => super.removeSource(source))
  }

  /** Judges each report on its own, as its replay will. */
  override acceptAll(reports: readonly store.Report[]): void {
    for (const { name, ...report } of reports)
      recorded({ kind: 'poll', source: name, ...report } as Poll, () => super.acceptAll([{ name, ...report }]))
  }

  override reconfigure(options: Parameters<store.Store['reconfigure']>[0]): void {
    recorded({ kind: 'reload', configFile: configFile() }, () => super.reconfigure(options))
  }

  override alert(): void {
    recorded({ kind: 'alert' }, () => super.alert())
  }

  override tick(): void {
    recorded({ kind: 'tick' }, () => super.tick())
  }

  override tickIfDue(): void {
    recorded({ kind: 'timer' }, () => super.tickIfDue())
  }
}

export class RunningSources extends running.RunningSources {
  override async refresh(requestedAt: number, deadlineMs: number | undefined): Promise<void> {
    const request = openRequest
    await super.refresh(requestedAt, deadlineMs)
    if (request !== undefined) note({ kind: 'refreshed', request })
  }
}

function configFile(): string | undefined {
  return textOf(process.argv.find((flag) => flag.startsWith('--config.file='))?.replace('--config.file=', ''))
}

export const createCluster: typeof cluster.createCluster = (config, deps) => {
  if (tape !== undefined) throw new Error('a recording holds one cluster')
  tape = new Tape()
  note({ kind: 'start', argv: process.argv.slice(2), configFile: configFile() })
  const watched = cluster.createCluster(config, deps)
  return {
    ...watched,
    view: recordedView(watched.view),
    restore(knownClusterId) {
      note({ kind: 'restore', stateFile: textOf(config.stateFile) })
      return watched.restore(knownClusterId)
    },
    stop: () => recorded({ kind: 'stop' }, () => watched.stop()),
  }
}

function recordedView(view: cluster.ClusterView): cluster.ClusterView {
  let witnessedAt = -Infinity
  return {
    ...view,
    render: (options) =>
      view.atOneInstant(() => {
        if (performance.now() - witnessedAt >= WITNESS_INTERVAL_MS) {
          witnessedAt = performance.now()
          const { level, summary } = view.status()
          note({ kind: 'witness', level, summary })
        }
        return view.render(options)
      }),
    takeTurn(query, caller) {
      openRequest = ++requests
      const event = { kind: 'take_turn', request: openRequest, query: query.toString(), caller: caller.name } as const
      try {
        return recorded(event, () => view.takeTurn(query, caller))
      } finally {
        openRequest = undefined
      }
    },
    releaseTurn: (query, caller) =>
      recorded({ kind: 'release_turn', query: query.toString(), caller: caller.name }, () =>
        view.releaseTurn(query, caller),
      ),
  }
}
