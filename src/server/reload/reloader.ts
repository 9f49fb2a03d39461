/**
 * Reloads the configuration: on request, and with `--config.watch` when one of its files has changed. The whole configuration
 * is validated first. After an error, the old one stays in use.
 */
import { decoderFor } from '../../model/text/decode.ts'
import { unknownAdminsProblem } from '../../config/security/roles.ts'
import type { Logger } from '../../answers/journal/logger.ts'
import type { ReloadResult } from '../../outputs/web/fleet-contract.ts'
import {
  changedPaths,
  settingsPaths,
  type LoadAttempt,
  type ConfigFiles,
  type Contents,
  type Valid,
} from './config-files.ts'

/** What a reload has done. */
export type Applied = Omit<Extract<ReloadResult, { readonly ok: true }>, 'ok' | 'text'>

export interface ReloaderDeps {
  readonly logger: Logger
  readonly apply: (loaded: Valid) => Promise<Applied>
  /** All warnings about a configuration. A reload logs the new ones. */
  readonly warningsOf: (loaded: Valid) => readonly string[]
}

/** A changed file is loaded when two polls have found the same content, so that its writer has probably finished. */
export const watchIntervalMs = 1_000
/**
 * A file that has become shorter must stay the same for this many polls. The first half of a YAML file is often valid,
 * and would remove clusters or receivers.
 */
const pollsOfShorterFile = 10

type Trigger = 'SIGHUP' | 'request' | 'socket' | 'watch'

export class Reloader {
  /** Unix ms of the last reload, if it failed. */
  failedAt: number | undefined
  /** Unix ms. The start counts as the first success, as in Prometheus. */
  succeededAt = Date.now()
  readonly #files: ConfigFiles
  readonly #deps: ReloaderDeps
  /** The reload that has not begun yet. Further requests share it. */
  #next: Promise<ReloadResult> | undefined
  /**
   * The contents with which the watch compares the files: the files with settings, as last loaded. After an error it
   * also has the files that these refer to, because a Secret can arrive later than the ConfigMap that names it.
   */
  #watched: Contents
  #change: { readonly contents: Contents; readonly polls: number } | undefined
  #isStopped = false

  constructor(files: ConfigFiles, deps: ReloaderDeps) {
    this.#files = files
    this.#deps = deps
    this.#watched = this.#onlySettings(files.contents)
  }

  get isSuccessful(): boolean {
    return this.failedAt === undefined
  }

  /** Resolves when a configuration that was read after this call is in use, or has been refused. Never rejects. */
  reload(trigger: Trigger): Promise<ReloadResult> {
    return (this.#next ??= this.#files.inOrder(() => {
      this.#next = undefined
      return this.#reload(trigger, new Map())
    }))
  }

  /** One poll of `--config.watch`. */
  watch(): Promise<void> {
    return this.#files.inOrder(async () => {
      const contents = await this.#files.read(this.#watched.keys())
      const before = this.#change
      this.#change = undefined
      if (changedPaths(contents, this.#watched).length === 0) return
      const polls = before !== undefined && changedPaths(contents, before.contents).length === 0 ? before.polls + 1 : 0
      if (polls < (this.#isShorter(contents) ? pollsOfShorterFile : 1)) this.#change = { contents, polls }
      else await this.#reload('watch', contents)
    })
  }

  /** Refuses later reloads, and resolves when a running one has finished. */
  stop(): Promise<void> {
    this.#isStopped = true
    return this.#files.inOrder(() => Promise.resolve())
  }

  /** `settled` has contents that the watch has already read. They are used even if the files have changed again. */
  async #reload(trigger: Trigger, settled: Contents): Promise<ReloadResult> {
    const stopping = { ok: false, text: 'The exporter is stopping.' } as const
    try {
      const paths = [...this.#files.contents.keys(), ...this.#watched.keys()]
      const contents = new Map([...(await this.#files.read(paths)), ...settled])
      if (this.#isStopped) return stopping
      this.#change = undefined
      const attempt = this.#files.attempt(contents)
      const { loaded } = attempt
      this.#watched = attempt.contents
      if (!loaded.ok) return this.#failed(trigger, loaded.message)
      const refusal = this.#refusalOf(attempt, loaded)
      return refusal === undefined ? await this.#use(trigger, attempt, loaded) : this.#failed(trigger, refusal)
    } catch (error) {
      return this.#failed(trigger, `internal error: ${String(error)}`)
    }
  }

  /** Why a configuration that has loaded cannot replace the one in use. */
  #refusalOf({ contents }: LoadAttempt, loaded: Valid): string | undefined {
    const { loaded: inUse, contents: before } = this.#files
    const path = this.#path
    // Refuse an emptied YAML file or client.properties of the brokers. The controllers' file may be empty: that means
    // PLAINTEXT, and sends no credentials.
    const ofBrokers = [...(loaded.clusters?.values() ?? [loaded.config])].map(({ kafka }) => kafka.commandConfig)
    const emptied = settingsPaths(loaded)
      .filter((file) => file === path || ofBrokers.includes(file))
      .find((file) => isBlank(contents.get(file)) && !isBlank(before.get(file)))
    if (emptied !== undefined) {
      return emptied === path
        ? `--config.file: ${path} is empty; write {} into it to use no setting from it`
        : `--command-config: ${emptied} is empty; write security.protocol=PLAINTEXT into it to connect without security`
    }
    if (inUse.ok && (inUse.clusters === undefined) !== (loaded.clusters === undefined))
      return 'adding or removing the key `clusters` needs a restart, because it moves all routes'
    return unknownAdminsProblem(loaded.config.web)
  }

  async #use(trigger: Trigger, attempt: LoadAttempt, loaded: Valid): Promise<ReloadResult> {
    const { logger, apply, warningsOf } = this.#deps
    const known = new Set(this.#files.loaded.ok ? warningsOf(this.#files.loaded) : [])
    const applied = await apply(loaded)
    this.#files.use(attempt)
    this.#watched = this.#onlySettings(attempt.contents)
    this.failedAt = undefined
    this.succeededAt = Date.now()
    for (const warning of warningsOf(loaded)) if (!known.has(warning)) logger.warn({}, warning)
    const { needsRestart, ...changes } = applied
    const named = Object.entries(changes)
      .map(([change, names]) => [change, names.map((name) => name || 'the cluster').join(', ')] as const)
      .filter(([, names]) => names !== '')
    logger.info({ trigger, ...Object.fromEntries(named) }, 'the configuration was reloaded')
    const options = needsRestart.join(', ')
    if (options !== '') logger.warn({ options }, 'some changed settings need a restart')
    const lines = [
      `The configuration was reloaded.${named.length === 0 ? ' No cluster has changed.' : ''}`,
      ...named.map(([change, names]) => `${change}: ${names}`),
      ...(options === '' ? [] : [`needs a restart: ${options}`]),
    ]
    return { ok: true, ...applied, text: lines.join('\n') }
  }

  #failed(trigger: Trigger, detail: string): ReloadResult {
    this.failedAt = Date.now()
    this.#deps.logger.error({ trigger, detail }, 'the configuration was not reloaded: the previous one stays in use')
    return { ok: false, text: `The configuration was not reloaded, the old one stays in use.\n${detail}` }
  }

  get #path(): string | undefined {
    const { loaded } = this.#files
    return loaded.ok ? loaded.config.reload.file : undefined
  }

  #onlySettings(contents: Contents): Contents {
    const { loaded } = this.#files
    const paths = new Set(loaded.ok ? settingsPaths(loaded) : [])
    return new Map([...contents].filter(([path]) => paths.has(path)))
  }

  #isShorter(contents: Contents): boolean {
    const inUse = this.#onlySettings(this.#files.contents)
    return [...inUse].some(([path, content]) => contents.has(path) && lengthOf(contents.get(path)) < lengthOf(content))
  }
}

function lengthOf(content: Uint8Array | Error | undefined): number {
  return content instanceof Uint8Array ? content.length : 0
}

/** Whether a file has nothing but comments and document markers. */
function isBlank(content: Uint8Array | Error | undefined): boolean {
  const text = content instanceof Uint8Array ? decoderFor(content).decode(content) : ''
  return text.split('\n').every((line) => /^(#.*|---)?$/.test(line.trim()))
}
