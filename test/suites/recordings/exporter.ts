/** What a replay needs of the exporter. product.ts implements it; the other files know nothing of src/. */
import type { Input } from '../../../testbed/recordings/inputs.ts'

export interface Setup {
  readonly argv: readonly string[]
  /** The text of the file that `--config.file` names. */
  readonly configFile: string | undefined
  readonly stateFile: string
  readonly clock: () => Input['at']
  readonly log: (level: string, message: string, fields: object) => void
  /** Gets the body of each request to the webhook. */
  readonly webhook: (body: unknown) => void
}

/** The responses of the routes, at one instant. */
export interface Routes {
  metrics(): string
  status(): object
  mayStop(query: string): object | undefined
  restartPlan(): object
  failovers(): readonly object[]
  incidents(): readonly object[]
  /** The direct alerts that are firing. */
  alerts(): unknown
  /** Page name -> HTML. */
  pages(): Readonly<Record<string, string>>
}

type Kinds<Kind> = Extract<Input, { readonly kind: Kind }>
export type StoreInput = Kinds<
  'poll' | 'add_source' | 'remove_source' | 'request_failed' | 'over_limit' | 'alert' | 'tick' | 'reload'
>

/** One exporter process, without sources and without a web server. */
export interface Exporter {
  take(input: StoreInput): void
  /** The work of the timer that fires once a second. */
  timer(): Promise<void>
  loadStateFile(): Promise<void>
  /** Writes what has changed. */
  saveStateFile(): Promise<void>
  stop(): Promise<void>
  /** The answer is given when `refreshed` resolves. */
  takeTurn(query: string, caller: string, refreshed: Promise<void>): Promise<object | undefined>
  releaseTurn(query: string, caller: string): Promise<object | undefined>
  read<Result>(reader: (routes: Routes) => Result): Result
  /** What the sources can read of the store. */
  view(): object
  state(): object
}

export type StartExporter = (setup: Setup) => Exporter
