/** Detects input that mixes several clusters, and assigns each file to its cluster for the error message. */
import { basename, dirname } from 'node:path'
import { fullList } from '../../../model/text/text.ts'
import type { LogFileFacts, ParsedLogs } from '../parsed-logs.ts'
import { withoutGz } from './copies.ts'

interface ClusterFile {
  readonly file: string
  /** The file's lines do not identify the cluster, so it was assigned by its directory. */
  readonly isByDirectory: boolean
}

/** Logs of several clusters. Node ids repeat across clusters, so these logs cannot share a timeline. */
interface MixedClusters {
  /** `name` is undefined if no line has a cluster id. */
  readonly clusters: readonly { readonly name: string | undefined; readonly files: readonly ClusterFile[] }[]
  readonly unassigned: readonly string[]
}

/** The time ranges of a log and its rotated predecessor overlap by less than this. */
const overlapMs = 10_000

/**
 * Returns undefined if all logs appear to be from one cluster. Otherwise assigns the files to clusters:
 * - A file that contains a cluster id belongs to that cluster.
 * - A ZooKeeper log belongs to the cluster of the brokers whose sessions it mentions.
 * - Any other file belongs to the cluster whose files are nearest in the directory tree.
 */
export function findMixedClusters({ files, events }: ParsedLogs): MixedClusters | undefined {
  const parts = new DisjointSets()
  for (const { file, clusters } of files) for (const id of clusters) parts.join(file, `cluster ${id}`)
  for (const [first, ...rotated] of rotationsIn(files)) {
    for (const { file } of rotated) if (first !== undefined) parts.join(first.file, file)
  }
  const sessions = new Set(
    events.flatMap(({ event, fields }) => (event === 'zkc_session_established' ? (fields.session ?? []) : [])),
  )
  for (const { fields, file } of events) {
    if (fields.session !== undefined && sessions.has(fields.session)) parts.join(file, `session ${fields.session}`)
  }
  const named = Map.groupBy(new Set(files.flatMap(({ clusters }) => clusters)), (id) => parts.rootOf(`cluster ${id}`))
  if (named.size < 2) return sameNodeTwice(files)
  const rootOf = (file: string): string => parts.rootOf(file)
  const known = files.map(({ file }) => file).filter((file) => named.has(rootOf(file)))
  const below = clustersBelow(known, rootOf)
  const assigned = files.map(({ file }) => {
    const isByDirectory = !named.has(rootOf(file))
    return { file, isByDirectory, root: isByDirectory ? nearestCluster(file, below) : rootOf(file) }
  })
  return {
    clusters: [...named].map(([root, ids]) => ({
      name: fullList(ids),
      files: assigned.filter((member) => member.root === root),
    })),
    unassigned: assigned.filter(({ root }) => root === undefined).map(({ file }) => file),
  }
}

/** Groups files by node id and by the result of `nameOf`. Skips files whose lines do not state the node id. */
const ofOneLog = (files: readonly LogFileFacts[], nameOf: (file: string) => string): LogFileFacts[][] => [
  ...Map.groupBy(
    files.filter(({ idFrom }) => idFrom === 'lines'),
    ({ file, node, myid, roles }) => [node, myid, roles, nameOf(file)].join(' '),
  ).values(),
]

/**
 * Finds the rotations of each log: consecutive files of one node and directory, such as `server.log` and
 * `server.log.1`.
 */
function rotationsIn(files: readonly LogFileFacts[]): readonly (readonly LogFileFacts[])[] {
  const logOf = (file: string): string => /^.*?\.(?:log|out)(?=$|[.-])/.exec(basename(file))?.[0] ?? basename(file)
  const timed = files.filter(({ firstAt }) => firstAt !== undefined)
  return ofOneLog(timed, (file) => `${dirname(file)}/${logOf(file)}`)
    .map((group) => group.toSorted((a, b) => (a.firstAt ?? 0) - (b.firstAt ?? 0)))
    .filter((group) => {
      let end = Infinity
      return group.every(({ firstAt = 0, lastAt = 0 }, index) => {
        const isAfter = index === 0 || firstAt > end - overlapMs
        end = index === 0 ? lastAt : Math.max(end, lastAt)
        return isAfter
      })
    })
}

/**
 * Detects two clusters without cluster ids. If two logs have the same node id and file name and overlap in time, one
 * node cannot have written both.
 */
function sameNodeTwice(files: readonly LogFileFacts[]): MixedClusters | undefined {
  for (const same of ofOneLog(files, (file) => withoutGz(basename(file)))) {
    /** The log that ends last among those seen so far. */
    let longest: LogFileFacts | undefined
    for (const other of same.toSorted((a, b) => (a.firstAt ?? 0) - (b.firstAt ?? 0))) {
      const earlier = longest
      if ((other.lastAt ?? 0) > (earlier?.lastAt ?? 0)) longest = other
      if (earlier === undefined || overlapOf(earlier, other) <= overlapMs) continue
      // A log and its compressed copy overlap in time, but they come from one node, so skip this pair.
      if (withoutGz(earlier.file) === withoutGz(other.file)) continue
      return {
        clusters: [earlier, other].map(({ file }) => ({ name: undefined, files: [{ file, isByDirectory: false }] })),
        unassigned: files.filter((file) => file !== earlier && file !== other).map(({ file }) => file),
      }
    }
  }
  return undefined
}

/**
 * The length in milliseconds of the period that both logs cover. Zero or negative if they do not overlap or have no
 * timestamps.
 */
function overlapOf(a: LogFileFacts, b: LogFileFacts): number {
  if (a.firstAt === undefined || a.lastAt === undefined || b.firstAt === undefined || b.lastAt === undefined) return 0
  return Math.min(a.lastAt, b.lastAt) - Math.max(a.firstAt, b.firstAt)
}

/** The ancestor directories of a file, nearest first. */
function directoriesOf(file: string): string[] {
  const directories: string[] = []
  for (let path = file; dirname(path) !== path; path = dirname(path)) directories.push(dirname(path))
  return directories
}

/** For each directory, the clusters that have a file in it or below it. */
function clustersBelow(files: readonly string[], clusterOf: (file: string) => string): Map<string, Set<string>> {
  const below = new Map<string, Set<string>>()
  for (const file of files) {
    for (const directory of directoriesOf(file))
      below.getOrInsertComputed(directory, () => new Set()).add(clusterOf(file))
  }
  return below
}

/** The cluster whose files share the longest path with this file. Undefined if there is none, or a tie. */
function nearestCluster(file: string, below: ReadonlyMap<string, ReadonlySet<string>>): string | undefined {
  const nearest = directoriesOf(file).find((directory) => below.has(directory))
  const [cluster, ...others] = nearest === undefined ? [] : (below.get(nearest) ?? [])
  return others.length === 0 ? cluster : undefined
}

/** Sets of names that belong together (union-find). */
class DisjointSets {
  readonly #above = new Map<string, string>()

  rootOf(name: string): string {
    let root = name
    for (let above = this.#above.get(root); above !== undefined; above = this.#above.get(root)) root = above
    return root
  }

  /** Merges the sets of `a` and `b`. Pass the more recently added name as `b`, which keeps the tree shallow. */
  join(a: string, b: string): void {
    const first = this.rootOf(a)
    const second = this.rootOf(b)
    if (first !== second) this.#above.set(second, first)
  }
}

const maxNames = 40

/** The message to the user, line by line. */
export function mixedClustersText({ clusters, unassigned }: MixedClusters): string[] {
  const isNamed = clusters.some(({ name }) => name !== undefined)
  const out = [
    isNamed
      ? `these logs are from ${clusters.length} clusters; analyze one cluster at a time, because node ids repeat across clusters`
      : 'two logs have the same node id and file name and overlap in time: they are copies, or from two clusters; analyze one at a time',
  ]
  for (const { name, files } of clusters) {
    out.push(name === undefined ? 'conflicting log:' : `cluster ${name}:`)
    out.push(...listed(files.map(({ file, isByDirectory }) => (isByDirectory ? `${file} (by its directory)` : file))))
  }
  if (unassigned.length > 0) {
    out.push(isNamed ? 'unknown cluster:' : 'other files:', ...listed(unassigned))
  }
  return out
}

const listed = (names: readonly string[]): string[] => [
  ...names.slice(0, maxNames).map((name) => `  ${name}`),
  ...(names.length > maxNames ? [`  and ${names.length - maxNames} more`] : []),
]
