/**
 * Renews certificates, keys, passwords, tokens and basic-auth users when their files change. That includes the
 * credentials in client.properties. Its other settings, and the configuration file itself, need a reload.
 */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { isSame, isSameExceptIdentity } from '../../config/comparison.ts'
import type { Config, KeyPair, PemFile } from '../../config/config.ts'
import { listenersOf } from '../../config/listeners.ts'
import { unknownAdminsProblem } from '../../config/security/roles.ts'
import { changedPaths, type LoadAttempt, type ConfigFiles, type Contents, type Valid } from './config-files.ts'

interface RenewalOptions {
  /** Puts a renewed configuration to use. */
  readonly apply: (loaded: Valid) => unknown
  readonly info: (message: string, fields: Readonly<Record<string, string>>) => void
  readonly warn: RenewalOptions['info']
}

/** Polling this often is cheap, because the files are few and small. */
export const renewalIntervalMs = 3_000

const webServerGroup = 'TLS of the web server'
const propertiesGroup = 'client.properties'
const otherGroup = 'configuration'

/** Files that must be renewed together, such as a certificate and its key. An invalid file blocks only its own group. */
interface FileGroup {
  /** Log lines show it in the field `what`. */
  readonly what: string
  readonly paths: readonly string[]
  /** The clusters of a fleet that use exactly these files. */
  readonly clusters: readonly string[]
}

function fileGroups(
  { config, clusters }: Valid,
  all: readonly string[],
  changed: ReadonlySet<string>,
): readonly FileGroup[] {
  const groups = new Map<string, FileGroup>()
  const add = (what: string, paths: readonly string[], cluster?: string): void => {
    const key = JSON.stringify([what, paths])
    groups.set(key, {
      what,
      paths,
      clusters: [...new Set([...(groups.get(key)?.clusters ?? []), ...(cluster ? [cluster] : [])])],
    })
  }
  for (const { name, kafka, zookeeper, alerts, remoteLogs } of clusters?.values() ?? [config]) {
    for (const { tls, commandConfig } of listenersOf(kafka)) {
      const stores = filesOf(tls?.ca, tls?.client)
      // If client.properties has changed, renew it together with its stores, because a store and its password change
      // together.
      if (commandConfig !== undefined && changed.has(commandConfig))
        add(propertiesGroup, [commandConfig, ...stores], name)
      add(
        'TLS to Kafka',
        stores.filter((path) => path !== commandConfig),
        name,
      )
    }
    add('TLS to ZooKeeper', filesOf(zookeeper.tls?.ca, zookeeper.tls?.client), name)
    add('TLS to Alertmanager', filesOf(alerts?.access.ca, alerts?.access.client), name)
    add('TLS to the sidecars', filesOf(remoteLogs?.ca, remoteLogs?.client), name)
    add('token for Alertmanager', alerts?.access.token ? [alerts.access.token.file] : [], name)
  }
  add(webServerGroup, filesOf(config.web.tls?.ca, config.web.tls?.pair))
  add('TLS for evictions', filesOf(config.evictions?.tls.ca, config.evictions?.tls.pair))
  const grouped = new Set([...groups.values()].flatMap(({ paths }) => paths))
  for (const path of all) if (!grouped.has(path)) add(otherGroup, [path])
  return [...groups.values()]
}

/** The OAuth token files are left out, because they are read for each authentication. */
function renewablePaths({ config, clusters }: Valid, contents: Contents): readonly string[] {
  const tokens = [...(clusters?.values() ?? [config])]
    .flatMap(({ kafka }) => listenersOf(kafka))
    .map(({ sasl }) => (sasl && 'tokenFile' in sasl ? sasl.tokenFile : undefined))
  return [...contents.keys()].filter((path) => path !== config.reload.file && !tokens.includes(path))
}

const needsReload = 'more than the credentials has changed: reload the configuration to use the file'

/**
 * Whether the Kafka settings differ only in the exporter's identity. A half-written or replaced client.properties must
 * not send the credentials elsewhere, or with less security.
 */
function hasSameSettings(before: Valid, after: Valid): boolean {
  const settingsOf = ({ config, clusters }: Valid) => [...(clusters?.values() ?? [config])].map(({ kafka }) => kafka)
  return isSameExceptIdentity(settingsOf(before), settingsOf(after))
}

/** Validates the configuration again after a file has changed. If that fails, the last valid files stay in use. */
export class Renewal {
  readonly #files: ConfigFiles
  readonly #options: RenewalOptions
  readonly #startedWithUsers: boolean
  /** What the last check read, so that invalid files are not validated again and again. */
  #checked: { readonly read: Contents; readonly inUse: Contents } | undefined
  /** Files that only an invalid renewal refers to. It may become valid when they appear. */
  #awaited: readonly string[] = []
  /** The errors of the last check, which are not logged again. */
  #logged: ReadonlySet<string> = new Set()

  constructor(files: ConfigFiles, options: RenewalOptions) {
    this.#files = files
    this.#options = options
    this.#startedWithUsers = files.loaded.ok && files.loaded.config.web.users !== undefined
  }

  check(): Promise<void> {
    return this.#files.inOrder(async () => {
      const { loaded, contents } = this.#files
      if (!loaded.ok) return
      const paths = renewablePaths(loaded, contents)
      const read = await this.#files.read([...paths, ...this.#awaited])
      if (this.#checked?.inUse === contents && changedPaths(read, this.#checked.read).length === 0) return
      await this.#renew(loaded, paths, read)
      this.#checked = { read, inUse: this.#files.contents }
    })
  }

  async #renew(before: Valid, paths: readonly string[], read: Contents): Promise<void> {
    const changed = new Set(changedPaths(read, this.#files.contents))
    const groups = fileGroups(before, paths, changed).filter((group) => group.paths.some((path) => changed.has(path)))
    const logged = this.#logged
    const errors = new Set<string>()
    this.#logged = errors
    this.#awaited = []
    const renewGroups = async (some: readonly FileGroup[]): Promise<void> => {
      const [first] = some
      if (first === undefined) return
      // Validating a large fleet takes a while, so let the sources run in between.
      await nextIteration()
      const attempt = this.#attempt(some, read)
      const { loaded } = attempt
      if (loaded.ok && (first.what !== propertiesGroup || hasSameSettings(before, loaded))) {
        await this.#use(attempt, loaded, some, changed)
      } else if (some.length > 1) {
        // Retry each half separately. That finds one broken group among hundreds with few validations.
        await renewGroups(some.slice(0, some.length / 2))
        await renewGroups(some.slice(some.length / 2))
      } else {
        this.#awaited = [
          ...this.#awaited,
          ...[...attempt.contents.keys()].filter((path) => !this.#files.contents.has(path)),
        ]
        const fields = { ...fieldsOf(first, changed), detail: loaded.ok ? needsReload : loaded.message }
        errors.add(JSON.stringify(fields))
        const which = first.what === webServerGroup ? 'changed TLS files' : 'changed files'
        if (!logged.has(JSON.stringify(fields)))
          this.#options.warn(`${which} cannot be reloaded: the previous ones stay in use`, fields)
      }
    }
    await renewGroups(groups.filter(({ what }) => what === propertiesGroup))
    await renewGroups(groups.filter(({ what }) => what !== propertiesGroup && what !== otherGroup))
    // Renew the remaining files one at a time, because only a file's effect on the configuration shows whether it holds
    // the basic-auth users.
    for (const group of groups) if (group.what === otherGroup) await renewGroups([group])
  }

  #attempt(groups: readonly FileGroup[], read: Contents): LoadAttempt {
    const renewed = new Set(groups.flatMap(({ paths }) => paths))
    return this.#files.attempt(new Map([...this.#files.contents, ...[...read].filter(([path]) => renewed.has(path))]))
  }

  async #use(attempt: LoadAttempt, loaded: Valid, groups: readonly FileGroup[], changed: ReadonlySet<string>) {
    const before = this.#files.loaded
    this.#files.use(attempt)
    await this.#options.apply(loaded)
    const haveUsersChanged = before.ok && !isSame(before.config.web.users, loaded.config.web.users)
    for (const group of groups) {
      const fields = fieldsOf(group, changed)
      if (haveUsersChanged && group.what === otherGroup) this.#reportUsers(loaded.config, fields)
      else this.#options.info('changed files were reloaded', fields)
    }
  }

  /** A renewal can replace the users, but enabling or disabling basic authentication requires a restart. */
  #reportUsers({ web }: Config, group: Readonly<Record<string, string>>): void {
    const { info, warn } = this.#options
    const fields = { ...group, what: 'users of the pages' }
    const detail = unknownAdminsProblem(web)
    if (detail !== undefined)
      warn('an admin is no longer a user: remove it from --web.admin, or the next start fails', { ...fields, detail })
    const hasUsers = web.users !== undefined
    if (this.#startedWithUsers && hasUsers) {
      info('changed files were reloaded', fields)
    } else if (this.#startedWithUsers) {
      warn(
        'the web configuration has no users any more: the last ones stay in use, and a restart removes the password',
        fields,
      )
    } else if (hasUsers) {
      warn('the web configuration has users now: pages are served without a password until a restart', fields)
    }
  }
}

function fieldsOf(
  { what, paths, clusters }: FileGroup,
  changed: ReadonlySet<string>,
): Readonly<Record<string, string>> {
  const [cluster, ...others] = clusters
  const files = paths.filter((path) => changed.has(path)).join(', ')
  return { what, files, ...(cluster !== undefined && others.length === 0 && { kafka_cluster: cluster }) }
}

function filesOf(ca: PemFile | undefined, pair: KeyPair | undefined): readonly string[] {
  return [...new Set([ca?.path, pair?.cert.path, pair?.keyPath])].flatMap((path) => path ?? [])
}
