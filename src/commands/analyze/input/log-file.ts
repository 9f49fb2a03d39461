/** Parses one log file, and works out which node wrote it, when, and whether it combines the logs of several nodes. */
import { basename, dirname } from 'node:path'
import { createParser } from '../../../collect/logs/parse/line-parser.ts'
import { owned, printable } from '../../../collect/logs/parse/owned.ts'
import type {
  ParseCoverage,
  LogParser,
  ParserOptions,
  ErrorLine,
  ReadLine,
} from '../../../collect/logs/parse/parser.ts'
import type { LogComponent, LogEvent, LogLevel } from '../../../model/facts/log-event.ts'
import { maxLogGaps, type LogFileFacts, type LogRole, type LogGap } from '../parsed-logs.ts'
import type { AnalyzeOptions } from '../options.ts'
import type { EventStore } from './events.ts'
import { exporterEvent, isJournalEvent, type ClusterChoice } from './exporter-log.ts'
import { withoutSecrets } from '../../../model/text/log-secrets.ts'
import { quietFailureIn } from './quiet-failures.ts'
import type { UnknownErrors } from './unknown-errors.ts'

/** This much of a file is sampled to detect the order of its lines, and whether several nodes wrote them. */
const sampleLength = 256 * 1024
const maxParts = 64
/** Concurrent threads and clock corrections can make timestamps in one log go backward, but by less than this. */
const minJumpBackMs = 200
/**
 * Detects concatenated logs in a file whose first lines were in time order. If a later timestamp jumps back by more
 * than this, the next log begins there. The end of daylight saving time also splits a file in this way. That is
 * harmless, because both parts are assigned to the same node.
 */
const lateJumpBackMs = 10_000

/**
 * Consumes the text of one log file and adds its events to the store. `facts` then summarizes the file, or each of the
 * logs that were combined in it.
 */
export class LogFileReader {
  lines = 0
  /** The number of lines in the requested range. A line without a timestamp counts with the preceding line. */
  linesInWindow = 0
  /** The number of the last line with a timestamp, if that line is in the requested range. */
  #inWindow: number | undefined
  readonly #path: string
  readonly #store: EventStore
  readonly #errors: UnknownErrors
  readonly #choice: ClusterChoice
  readonly #options: AnalyzeOptions
  readonly #parts = new Map<string, LogPart>()
  #sample: Sample | undefined
  #parser: LogParser | undefined
  /** The start of the file, buffered until the sample is complete. */
  #buffered = ''
  /** The number of the log that is being read, if the file has several concatenated logs. The first is 1. */
  #section = 1
  #newestOfSection = -Infinity

  constructor(path: string, options: AnalyzeOptions, store: EventStore, choice: ClusterChoice, errors: UnknownErrors) {
    this.#errors = errors
    this.#path = path
    this.#store = store
    this.#choice = choice
    this.#options = options
  }

  /** Why the file cannot be parsed, if so. */
  get unreadableReason(): string | undefined {
    return this.#parser?.unreadableReason(true)
  }

  /** How much of the file was understood. Undefined if the file is empty. */
  get coverage(): ParseCoverage | undefined {
    return this.#parser?.coverage
  }

  /** The ids of nodes whose lines are interleaved in one log, with no prefix to separate them. */
  get mixedNodes(): readonly number[] {
    return [...new Set([...this.#parts.values()].flatMap(({ owner }) => owner.mixed))].sort((a, b) => a - b)
  }

  take(text: string): void {
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) this.lines++
    if (this.#parser !== undefined) this.#parser.take(text, this.#sink)
    else {
      this.#buffered += text
      if (this.#buffered.length >= sampleLength) this.#begin()
    }
  }

  end(): void {
    if (this.#parser === undefined && this.#buffered !== '') this.#begin()
    this.#parser?.flush(this.#sink)
    this.#countWindow(this.lines + 1, undefined)
  }

  #countWindow(line: number, at: number | undefined): void {
    const { from = -Infinity, to = Infinity } = this.#options
    if (this.#inWindow !== undefined) this.linesInWindow += Math.max(1, line - this.#inWindow)
    this.#inWindow = at !== undefined && at >= from && at <= to ? line : undefined
  }

  facts(bytes: number): LogFileFacts[] {
    const parts = [...this.#parts.values()]
    const whole = parts.length === 0 ? [this.#partOf('')] : parts
    return whole.map((part) => part.facts(whole.length === 1 ? this.lines : part.times.lines, bytes / whole.length))
  }

  #begin(): void {
    const text = this.#buffered
    this.#buffered = ''
    const options: ParserOptions = {
      file: this.#path,
      component: guessComponent(this.#path, text),
      timeZone: this.#options.timeZone,
      noise: true,
      pasted: true,
      others: exporterEvent,
    }
    this.#sample = sampleOf(text, options)
    this.#parser = createParser({ ...options, newestFirst: this.#sample.newestFirst })
    this.#parser.take(text, this.#sink)
  }

  readonly #sink = {
    line: (line: ReadLine): void => {
      if (line.at !== undefined) {
        this.#countWindow(line.line, line.at)
        this.#followSections(line.at)
      }
      this.#partOf(line.source).line(line)
      const failure = quietFailureIn(line)
      if (failure !== undefined) this.#sink.error(failure)
    },
    event: (event: LogEvent, source: string): void => {
      if (!this.#choice.accepts(event)) return
      const part = this.#partOf(source)
      part.event(event)
      this.#store.add(part.name === event.file ? event : { ...event, file: part.name })
    },
    error: (error: ErrorLine): void => this.#errors.add(this.#partOf(error.source).name, error),
  }

  /** A backward jump in time marks the start of the next concatenated log. */
  #followSections(at: number): void {
    const jumpBackMs = this.#sample?.jumpBackMs
    if (jumpBackMs === undefined) return
    const isNewLog = at < this.#newestOfSection - jumpBackMs
    if (isNewLog) this.#section++
    if (isNewLog || at > this.#newestOfSection) this.#newestOfSection = at
  }

  #partOf(source: string): LogPart {
    const { hasSources = false, onlySource = '' } = this.#sample ?? {}
    // Treat a new line prefix as another container's log, even if the start of the file had only one prefix. A
    // container's first line may come much later in the file.
    const isNamed = hasSources || (onlySource !== '' && source !== onlySource)
    const section = this.#section === 1 ? '' : `part ${this.#section}`
    const by = isNamed ? source : section
    const known = this.#parts.get(by) ?? (this.#parts.size < maxParts ? undefined : [...this.#parts.values()].at(-1))
    if (known !== undefined) return known
    const name = by === '' ? this.#path : `${this.#path} (${by})`
    const part = new LogPart(name, by === '' ? [onlySource, this.#path] : [by])
    this.#parts.set(by, part)
    return part
  }
}

interface Sample {
  readonly newestFirst: boolean
  /** The lines have prefixes that identify several nodes or containers. */
  readonly hasSources: boolean
  /** The prefix of the lines, if they all have the same one. */
  readonly onlySource: string
  /**
   * If a timestamp jumps back by more than this, the next concatenated log begins there. Undefined if the file must not
   * be split, because its timestamps are out of order anyway.
   */
  readonly jumpBackMs: number | undefined
}

function sampleOf(text: string, options: ParserOptions): Sample {
  const sources = new Set<string>()
  const owner = new LogOwner()
  let [forward, back, jumps] = [0, 0, 0]
  let before: number | undefined
  const line = ({ at, source, component, text: message }: ReadLine): void => {
    if (sources.size <= maxParts) sources.add(source)
    if (component !== 'exporter') owner.line(message)
    if (at === undefined) return
    if (before !== undefined && at > before) forward++
    if (before !== undefined && at < before) back++
    if (before !== undefined && at < before - minJumpBackMs) jumps++
    before = at
  }
  const parser = createParser(options)
  parser.take(text, { line, event: () => undefined })
  parser.flush({ line, event: () => undefined })
  return {
    newestFirst: back > forward,
    hasSources: sources.size > 1 && sources.size <= maxParts,
    onlySource: sources.size === 1 ? ([...sources][0] ?? '') : '',
    jumpBackMs: back > forward ? undefined : jumpBackOf(jumps, owner.mixed.length > 0),
  }
}

/** `jumps` is the number of backward jumps in time within the sample. */
function jumpBackOf(jumps: number, hasSeveralNodes: boolean): number | undefined {
  if (jumps === 0) return lateJumpBackMs
  // Do not split the file if a single node wrote it, or if its lines are in random order.
  return hasSeveralNodes && jumps < maxParts ? minJumpBackMs : undefined
}

/**
 * If Kafka or ZooKeeper code wrote less than this share of the lines, that code is only a library in the process. An
 * example is a broker's ZooKeeper client.
 */
const minComponentShare = 0.02
const startEvents: ReadonlySet<string> = new Set([
  'kafka_starting',
  'kafka_started',
  'kraft_controller_starting',
  'zk_started',
])
/**
 * The line prefixes of a KRaft server. They identify KRaft mode even in a log that has no quorum event.
 */
const kraftServer =
  /\[(?:(?:Broker|Controller|KafkaRaft|Shared)Server|RaftManager|QuorumController|MetadataLoader) (?:id|nodeId)=/
const maxPeers = 1000
const isAboutPeer = ({ event, severity }: LogEvent): boolean => severity !== 'noise' && /^(kafka|kraft|zk)_/.test(event)

const warnings: ReadonlySet<LogLevel | undefined> = new Set(['warn', 'error', 'fatal'])

/**
 * Matches the logger names of a Kafka server. The packages are listed, because a client's log has other names that begin
 * with `kafka.`, such as hosts, topics and MBeans.
 */
const kafkaServerLogger =
  /(?<![\w./-])(?:(?:org\.apache\.)?kafka\.(?:Kafka\b|(?:authorizer|request)\.logger|(?:cluster|controller|coordinator|image|log|metadata|network|raft|security|server|snapshot|storage|utils|zk|zookeeper)\.(?:[a-z]{1,20}\.){0,4}[A-Z])|state\.change\.)/

/** Matches what producers, consumers, Kafka Connect, MirrorMaker and Kafka Streams log, with full or shortened loggers. */
const kafkaClientMark =
  / clientId=|(?:org\.apache\.kafka|o\.a\.k)\.(?:connect|streams|tools|clients\.(?:producer|consumer|admin))\.|\|(?:worker|task-\d{1,5})\] /

/** The log of one process, or of several that share a file. */
class LogPart {
  readonly name: string
  readonly times = new LogTimes()
  readonly owner = new LogOwner()
  /** Names that may contain the node id, the most reliable first. */
  readonly #labels: readonly string[]
  readonly #counts: Record<LogComponent, number> = { kafka: 0, zookeeper: 0, controller: 0, exporter: 0 }
  readonly #peers = new Set<number>()
  readonly #begins: { kafka?: number | undefined; zookeeper?: number | undefined } = {}
  #hasClientMark = false
  #isKraft = false
  #hasInfo = false
  #logsConnections = false
  #hasJournal = false
  #mentionsZooKeeper = false

  constructor(name: string, labels: readonly string[]) {
    this.name = name
    this.#labels = labels
  }

  line(line: ReadLine): void {
    this.#counts[line.component]++
    this.#hasInfo ||= !warnings.has(line.level)
    this.times.line(line)
    // Do not look for node ids in the exporter's log, because it quotes lines from other nodes.
    if (line.component === 'exporter') return
    // Controller and state-change lines do not show that the file would contain connection errors. By default, Kafka
    // writes those lines to separate files: controller.log and state-change.log.
    this.#logsConnections ||= line.component !== 'controller' && !line.text.includes('(state.change.logger)')
    this.#begins.kafka ??= kafkaServerLogger.test(line.text) ? line.at : undefined
    this.#begins.zookeeper ??= line.text.includes('.zookeeper.server.') ? line.at : undefined
    // Look for evidence of a client application only until a line has shown that this is a server's log.
    if (this.#begins.kafka === undefined) this.#hasClientMark ||= kafkaClientMark.test(line.text)
    this.#mentionsZooKeeper ||= /zookeeper/i.test(line.text)
    this.#isKraft ||= kraftServer.test(line.text)
    this.owner.line(line.text)
  }

  event(event: LogEvent): void {
    if (event.event.startsWith('kraft_')) this.#isKraft = true
    this.#hasJournal ||= isJournalEvent(event)
    const { version, cluster_id: cluster } = event.facts ?? {}
    if (version !== undefined) this.owner.version = version
    if (cluster !== undefined) this.owner.clusters.add(cluster)
    const { peer } = event.fields
    if (peer !== undefined && this.#peers.size < maxPeers && isAboutPeer(event)) this.#peers.add(peer)
    if (event.at !== undefined && startEvents.has(event.event)) this.times.keepGapsBefore(event.at)
  }

  #roles(): LogRole[] {
    const { kafka, zookeeper, controller, exporter } = this.#counts
    const all = Math.max(1, kafka + zookeeper + controller + exporter)
    const roles: LogRole[] = []
    if ((kafka + controller) / all > minComponentShare) roles.push(this.#isKraft ? 'kraft' : 'broker')
    if (zookeeper / all > minComponentShare) roles.push('zookeeper')
    const isClient = this.#hasClientMark && this.#begins.kafka === undefined && this.owner.node === undefined
    if (isClient && roles[0] === 'broker') roles[0] = 'client'
    if (exporter > 0) roles.push('exporter')
    return roles
  }

  facts(lines: number, bytes: number): LogFileFacts {
    const roles = this.#roles()
    const isServer = roles.includes('zookeeper')
    const isKafka = roles.includes('broker') || roles.includes('kraft')
    const node = isKafka ? this.owner.node : undefined
    const myid = isServer ? this.owner.myid : undefined
    const named = this.#labels.map(idFromName).find((id) => id !== undefined)
    const fromName = node === undefined && myid === undefined ? named : undefined
    const { firstAt, lastAt, lastLine } = this.times
    return {
      file: this.name,
      node: node ?? (isKafka ? fromName : undefined),
      myid: myid ?? (isServer ? fromName : undefined),
      idFrom: node !== undefined || myid !== undefined ? 'lines' : fromName === undefined ? undefined : 'name',
      roles,
      version: this.owner.version,
      clusters: [...this.owner.clusters],
      peers: [...this.#peers],
      lines,
      hasInfo: this.#hasInfo,
      logsConnections: this.#logsConnections,
      ...(roles.includes('exporter') && !this.#hasJournal && { lacksJournal: true }),
      ...(this.#mentionsZooKeeper && { mentionsZooKeeper: true }),
      bytes: Math.round(bytes),
      firstAt,
      lastAt,
      ...(roles.length > 1 && { begins: this.#begins }),
      lastLine,
      silences: this.times.silences(),
      shiftMs: 0,
    }
  }
}

/**
 * Guesses whether Kafka or ZooKeeper wrote the file. The guess is used for lines that do not show which of the two
 * wrote them. The file's path can mislead, so it is checked only if the content is inconclusive.
 */
function guessComponent(path: string, text: string): LogComponent {
  const looksLikeZookeeper = text.includes('org.apache.zookeeper.server.') || text.includes('[myid:')
  const looksLikeKafka = text.includes('(kafka.') || text.includes('org.apache.kafka.')
  if (looksLikeZookeeper !== looksLikeKafka) return looksLikeZookeeper ? 'zookeeper' : 'kafka'
  return /zoo|(^|[^a-z])zk/i.test(path) ? 'zookeeper' : 'kafka'
}

/** The shortest time between two lines that counts as a log gap. */
const minLogGapMs = 300
const maxRecentGaps = 256
/** Normally only the longest log gaps are kept. Within this time before a process starts, short gaps are kept too. */
const beforeStartMs = 10_000

/** Tracks the first and last timestamp of a log, and its gaps (periods without a line). */
class LogTimes {
  /** The number of lines with a timestamp. */
  lines = 0
  firstAt: number | undefined
  lastAt: number | undefined
  readonly #longest: LogGap[] = []
  readonly #beforeStarts = new Set<LogGap>()
  readonly #recent: LogGap[] = []
  #last: (ReadLine & { readonly at: number }) | undefined

  /** The last line with a timestamp, in file order. */
  get lastLine(): { readonly line: number; readonly text: string } | undefined {
    return this.#last && { line: this.#last.line, text: withoutSecrets(printable(this.#last.text)) }
  }

  line(line: ReadLine): void {
    const { at } = line
    if (at === undefined) return
    const last = this.#last
    this.lines++
    this.firstAt = Math.min(at, this.firstAt ?? at)
    this.lastAt = Math.max(at, this.lastAt ?? at)
    if (last !== undefined && at - last.at >= minLogGapMs) this.#addGap(last, at)
    this.#last = { ...line, at }
  }

  /** Keeps the log gaps just before a process start at `at`, because the previous process exited during one of them. */
  keepGapsBefore(at: number): void {
    for (const gap of this.#recent) if (gap.to <= at && gap.to > at - beforeStartMs) this.#beforeStarts.add(gap)
    if (this.#beforeStarts.size > maxLogGaps)
      for (const oldest of [...this.#beforeStarts].slice(0, -maxLogGaps)) this.#beforeStarts.delete(oldest)
  }

  silences(): LogGap[] {
    return [...new Set([...this.#longest, ...this.#beforeStarts])]
      .map((gap) => ({ ...gap, text: withoutSecrets(gap.text) }))
      .sort((a, b) => a.from - b.from)
  }

  #addGap(last: ReadLine & { readonly at: number }, to: number): void {
    const gap: LogGap = { from: last.at, to, line: last.line, text: printable(last.text) }
    this.#recent.push(gap)
    if (this.#recent.length > maxRecentGaps) this.#recent.shift()
    this.#longest.push(gap)
    if (this.#longest.length <= maxLogGaps) return
    const shortest = this.#longest.reduce((a, b) => (b.to - b.from <= a.to - a.from ? b : a))
    this.#longest.splice(this.#longest.indexOf(shortest), 1)
  }
}

/** After this many lines, only every `everyNth` line is searched for ids, to save CPU. */
const fullySearched = 5_000
const everyNth = 16
/**
 * The count of the second most frequent node id in a log, divided by the count of the most frequent id. Above this
 * ratio, several nodes are assumed to have written the log.
 */
const maxOtherIdShare = 0.2

const kafkaId =
  /\[(?:KafkaServer id|KafkaRaftServer nodeId|BrokerServer id|ControllerServer id|BrokerLifecycleManager id|RaftManager (?:node)?[iI]d|QuorumController id|Broker id|ReplicaFetcher replicaId|ReplicaManager broker|Partition \S{1,260} broker|GroupMetadataManager brokerId|GroupCoordinator(?: id)?|SocketServer (?:brokerId|nodeId)|ReplicaFetcherManager on broker|ReplicaAlterLogDirsManager on broker|Controller id)[ =](\d{1,10})\b/
const serverId = /\[myid:(\d{1,5})\]|QuorumPeer\[myid=(\d{1,5})\]|\b[Mm]y id ?= {1,2}(\d{1,5})\b|\bmyId: ?(\d{1,5})\b/
const softwareVersion = /\bKafka version: (\d[\w.-]{0,40})|Server environment:zookeeper\.version=(\d[\w.]{0,20})/

/** Anchored to the start of the message, so that a cluster id quoted in other text does not match. */
const clusterId =
  /(?:^| INFO {1,2})(?:[^ ]{1,200} ?[-:] )?(?:Cluster ID = |\[QuorumController id=\d{1,10}\] Creating new QuorumController with clusterId )([\w-]{16,32})(?:[ .]|$)/
const maxClusters = 8

/** Detects from a log's lines the node that wrote it, its version and its cluster. */
class LogOwner {
  version: string | undefined
  readonly clusters = new Set<string>()
  readonly #nodes = new Map<number, number>()
  readonly #servers = new Map<number, number>()
  #searched = 0

  line(text: string): void {
    // The last version wins, because the log may span an upgrade.
    if (text.includes('version')) this.version = foundBy(softwareVersion, text) ?? this.version
    if (text.includes('Cluster ID = ') || text.includes(' with clusterId ')) {
      const id = clusterId.exec(text.slice(0, 1_000))?.[1]
      if (id !== undefined && this.clusters.size < maxClusters) this.clusters.add(owned(id))
    }
    if (this.#searched++ > fullySearched && this.#searched % everyNth !== 0) return
    countId(text, kafkaId, this.#nodes)
    countId(text, serverId, this.#servers)
  }

  get node(): number | undefined {
    return mostVoted(this.#nodes)
  }

  get myid(): number | undefined {
    return mostVoted(this.#servers)
  }

  /** The node ids found in the log, if several nodes appear to have written it. */
  get mixed(): readonly number[] {
    return [this.#nodes, this.#servers].flatMap((votes) => (mostVoted(votes) === undefined ? [...votes.keys()] : []))
  }
}

/** The first capture group that matched. */
const foundBy = (pattern: RegExp, text: string): string | undefined =>
  pattern
    .exec(text)
    ?.slice(1)
    .find((group: string | undefined) => group !== undefined)

function countId(text: string, pattern: RegExp, votes: Map<number, number>): void {
  const found = foundBy(pattern, text)
  if (found === undefined) return
  const id = Number(found)
  // A corrupt or forged log may contain any number of ids, so the map is capped.
  if (votes.size < 1000 || votes.has(id)) votes.set(id, (votes.get(id) ?? 0) + 1)
}

/** The most frequent id. Undefined if another id is also frequent, which suggests that several nodes share the file. */
function mostVoted(votes: ReadonlyMap<number, number>): number | undefined {
  const [first, second] = [...votes].sort(([, a], [, b]) => b - a)
  return first === undefined || (second !== undefined && second[1] > first[1] * maxOtherIdShare) ? undefined : first[0]
}

const nameWithId = /^(?:.*[-_.])?(?:kafka|broker|zookeeper|zoo|zk|node|server|controller|kraft)[-_.]?(\d{1,10})$/i

/** The id at the end of the file or directory name: `zk1.log`, `kafka-2/server.log`, `node3.log.gz`. */
function idFromName(path: string): number | undefined {
  const stem = basename(path).replace(/(\.(gz|log|out|txt)|\.\d{4}-\d\d-\d\d(-\d\d)?|\.\d{1,3})+$/i, '')
  const id = nameWithId.exec(stem)?.[1] ?? nameWithId.exec(basename(dirname(path)))?.[1]
  return id === undefined ? undefined : Number(id)
}
