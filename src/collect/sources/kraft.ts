/**
 * The source `quorum`: the state of the KRaft quorum. It queries:
 * - The configured controllers.
 * - The voters that the quorum lists, because the configured controllers may have been replaced.
 * - The brokers, if no controller is configured or none of the controllers is the leader.
 *
 * In ZooKeeper mode only the controllers are queried. During a migration, the brokers' configs name them.
 *
 * A poll waits only briefly, so that a slow server does not delay the report of another server's failure. The requests
 * go on, and a later poll reports their responses.
 */
import type { ConnectionOptions } from '../kafka/connection.ts'
import { answerOfFailure } from '../kafka/describe-quorum.ts'
import { Prober } from '../kafka/prober.ts'
import { addressText, parseAddressText, type Address } from '../../model/helpers/address.ts'
import type { KraftQuorum, QuorumAnswer, QuorumDescription } from '../../model/facts/kraft.ts'
import { responseDeadlineMs, slowResponseMs, stretchedNoticeMs } from '../../model/facts/response-times.ts'
import { modeOf, prevailingCluster } from '../../model/facts/liveness.ts'
import type { OptionName } from '../../model/text/option-names.ts'
import type { View } from '../../model/view.ts'
import { deadline } from '../net/deadline.ts'
import { isListening } from '../net/listening.ts'
import { isConnectableHost, isLoopback } from '../../model/helpers/host.ts'
import type { Poll, Triggers, Source } from './source.ts'
import { answeringBrokers } from './answering-brokers.ts'
import { BrokerSource, type TimedBrokerSetup } from './broker-source.ts'
import { ControllerBackoff } from './controller-backoff.ts'
import {
  loadedMetadataVersion,
  probeController,
  sameControllerView,
  type ControllerView,
  type Identities,
} from './controller-probe.ts'
import { ForwardedQuorum, type ForwardedAnswer } from './forwarded-quorum.ts'
import { KraftDetails } from './kraft-details.ts'
import { listedControllers, MigrationControllers } from './migration/controllers.ts'
import { SettingsOfControllers } from './migration/settings.ts'
import { isLocalLimit, success, type Failure, type Result } from '../../model/helpers/result.ts'
import type { ControllerMigration } from '../../model/facts/migration.ts'

/**
 * The share of the poll's deadline for which a poll waits for responses. It is also the deadline of a prompt
 * controller's probe. A lost quorum must be detected within 8 s, so two failed probes and one normal poll interval have
 * to fit into that time.
 */
export const waitShare = 2 / 3

interface QuorumSetup extends TimedBrokerSetup, Triggers {
  /** The addresses of `--kafka.controller`. If there are none, the quorum is queried through brokers only. */
  readonly controllers: readonly Address[]
  /** How to connect to controllers. Default: `connection`, which is for the brokers. */
  readonly controllerConnection?: ConnectionOptions | undefined
  /**
   * How many times the credentials for the controllers have been renewed. After a renewal, a controller that rejected
   * the old ones is probed at once.
   */
  readonly renewals?: () => number
  /** Spells an option as a flag, or as a key of the cluster's entry in a fleet. */
  readonly option?: OptionName
}

/**
 * If a controller reports no cluster id, its DescribeQuorum response is compared with a broker's response. The two may
 * briefly differ during an election. If they still differ after this long, the controller is assumed to belong to
 * another cluster.
 */
const confirmMs = 5_000

/**
 * Two DescribeQuorum responses are assumed to come from different clusters if their high watermarks differ by more than
 * this, even if leader and epoch match. The value allows for the growth of a busy cluster's metadata log between the
 * two responses.
 */
const maxHighWatermarkGap = 10_000

/** When one controller's response changes, the poll waits this much longer for the other controllers. */
const otherControllersGraceMs = 100

/** A sanity limit: no real quorum has this many voters. */
const maxVoters = 50

/**
 * The list of voters is updated at most this often. Otherwise responses that keep listing new voters could cause new
 * connections in every poll.
 */
const minVoterChangeIntervalMs = 30_000

const foreignQuorum = 'it describes a different quorum than the brokers do'

/**
 * The poll's result in ZooKeeper mode. It is always the same object, so that the store sees that nothing has changed.
 */
const noQuorum: KraftQuorum = { controllers: new Map() }

export class KraftSource extends BrokerSource<QuorumSetup> implements Source<KraftQuorum> {
  readonly apis = ['ApiVersions', 'DescribeQuorum', 'DescribeCluster']
  readonly #configured: ReadonlySet<string>
  /** The addresses that the quorum last listed for its voters. Empty if unknown. */
  #voters: ReadonlySet<string> = new Set()
  /** When `#voters` last changed, in `mono` ms. */
  #votersSince = -Infinity
  readonly #probers = new Map<string, Prober<ControllerView>>()
  /** Address -> the backoff of that controller's probes. There is one for each entry of `#probers`. */
  readonly #backoffs = new Map<string, ControllerBackoff>()
  readonly #controllerSetup = { ...this.setup, connection: this.setup.controllerConnection ?? this.setup.connection }
  readonly #throughBrokers: ForwardedQuorum
  /**
   * Reads the fenced brokers and the metadata version. Its pool is separate from the connections for DescribeQuorum,
   * which hang without a quorum.
   */
  readonly #details = new KraftDetails(this.pool, this.setup.clock)
  readonly #found = new MigrationControllers(this.#controllerSetup)
  readonly #settings = new SettingsOfControllers(this.setup.clock)
  #migration: readonly ControllerMigration[] = []
  #hasDroppedControllers = false
  /** The value of `setup.renewals` in the last poll. */
  #renewals = 0
  #mode: ReturnType<typeof modeOf>
  /** Whether a controller reported itself as the leader in the last poll. */
  #hasLeader = true
  /** Controllers that have responded at least once. */
  readonly #haveAnswered = new Set<string>()
  /**
   * Controllers that are not yet known to belong to the watched cluster. They report no cluster id, and their
   * DescribeQuorum response has not yet matched a broker's. `isForeign` means that the brokers report a different
   * quorum.
   */
  readonly #unconfirmed = new Map<string, { readonly since: number; readonly isForeign: boolean }>()
  readonly #confirmed = new Set<string>()
  /** Ends the current poll early, so that a changed response is not delayed by an unresponsive controller. */
  #pollEnd = new AbortController()

  constructor(setup: QuorumSetup) {
    super(setup)
    this.#configured = new Set(setup.controllers.map(addressText))
    for (const address of setup.controllers) this.#addController(address)
    this.#throughBrokers = new ForwardedQuorum(setup)
  }

  async observe(poll: Poll): Promise<KraftQuorum | undefined> {
    const { view } = poll
    this.#mode = modeOf(view.liveness?.value) ?? this.#mode
    if (this.#configured.size === 0) this.#probeOnly(this.#found.addresses(view, this.#migration))
    if ((this.#mode === 'zookeeper' || !view.service.hasQuorum) && this.#probers.size === 0) return noQuorum
    this.#pollEnd = new AbortController()
    const until = AbortSignal.any([poll.signal, this.#pollEnd.signal])
    const startedAt = this.setup.clock().mono
    const [, forwarded] = await Promise.all([
      this.#probe(until),
      this.#queryBrokers(view, until),
      deadline(this.#lookForMigration(view), this.#waitMs, until),
    ])
    const broker = forwarded?.answer
    const answers = this.#withoutForeign(this.#answers(view), forwarded)
    const confirmed = [...answers].flatMap(([text, answer]) => (this.#unconfirmed.has(text) ? [] : [answer]))
    this.#trackVoters([...confirmed, ...(broker ? [broker] : [])])
    const counted = this.#counted
    // A controller that could not be asked must not count as missing, so the whole quorum is unknown.
    if ([...counted].some((text) => this.#isLocallyLimited(text))) return undefined
    const controllers = new Map([...answers].filter(([text]) => counted.has(text)))
    this.#hasLeader = [...controllers.values()].some(({ kind }) => kind === 'described')
    this.#migration = this.#migrationViews(view, [...answers.values()])
    if (this.#migration.some(({ areSettingsPending }) => areSettingsPending)) this.setup.trigger()
    const hasNobodyToAsk = this.#mode === 'zookeeper' && this.#configured.size === 0
    if (controllers.size === 0 && broker === undefined && !hasNobodyToAsk) return undefined
    const formerControllers = this.#formerControllers(answers)
    return {
      controllers,
      formerControllers,
      broker,
      fenced: this.#details.fenced,
      metadataVersion: this.#details.metadataVersion,
      newerMetadataVersion: this.#details.newerMetadataVersion,
      ...this.#timing(controllers, forwarded, startedAt),
      ...(this.#migration.length > 0 && { migration: this.#migration }),
      ...(this.#hasDroppedControllers && { hasDroppedControllers: true }),
    }
  }

  #isLocallyLimited(text: string): boolean {
    const state = this.#probers.get(text)?.state
    return state?.up === false && isLocalLimit(state.failure)
  }

  get #waitMs(): number {
    return Math.round(this.pace.deadlineMs * waitShare)
  }

  /** The response time of the slowest controller that is not down. */
  get #controllerResponseMs(): number {
    const probers = [...this.#counted].flatMap((text) => this.#probers.get(text) ?? [])
    return Math.max(0, ...probers.map(({ state, responseMs }) => (state?.up === false ? 0 : responseMs)))
  }

  #timing(
    controllers: KraftQuorum['controllers'],
    forwarded: ForwardedAnswer | undefined,
    startedAt: number,
  ): Pick<KraftQuorum, 'describedAt' | 'controllerResponseMs' | 'brokerResponseMs'> {
    const direct = [...controllers].map(([text, answer]) => {
      const state = this.#probers.get(text)?.state
      return { answer, receivedAt: state?.up === true ? state.view.receivedAt : undefined }
    })
    // Find the description that the engine will use: the first one with the highest epoch.
    const [newest] = [...direct, ...(forwarded ? [forwarded] : [])]
      .flatMap(({ answer, receivedAt = startedAt }) =>
        answer.kind === 'described' ? [{ epoch: answer.quorum.leaderEpoch, receivedAt }] : [],
      )
      .sort((a, b) => b.epoch - a.epoch)
    const [controllerResponseMs, brokerResponseMs] = [this.#controllerResponseMs, forwarded?.responseMs ?? 0]
    return {
      ...(newest !== undefined && newest.receivedAt < startedAt && { describedAt: newest.receivedAt }),
      ...(controllerResponseMs > slowResponseMs && { controllerResponseMs }),
      ...(brokerResponseMs > slowResponseMs && { brokerResponseMs }),
    }
  }

  async #lookForMigration(view: View): Promise<void> {
    if (this.#configured.size === 0 && (await this.#found.look(view))) this.setup.trigger()
  }

  #migrationViews(view: View, answers: readonly QuorumAnswer[]): readonly ControllerMigration[] {
    const addresses = [...(this.#counted.size > 0 ? this.#counted : this.#voters)]
    if (addresses.length === 0) return []
    const ids = listedControllers(view)
    this.#settings.learnIds(ids, answers)
    return addresses.map((address) => {
      const state = this.#probers.get(address)?.state
      const id = ids.get(address)
      if (state?.up !== true) return { address, id }
      const { features, clusterId, answer, settings } = state.view
      const isPending = settings === undefined && this.#settings.idsToAsk(address, state.view).length > 0
      return {
        address,
        id,
        isReady: features?.zkMigrationReady,
        metadataVersion: loadedMetadataVersion(features),
        clusterId,
        isLeader: answer.kind === 'described',
        ...(typeof settings === 'object' && { settings }),
        ...(isPending && { areSettingsPending: true as const }),
      }
    })
  }

  /** Starts probing the voters. Their addresses come from the DescribeQuorum response with the highest leader epoch. */
  #trackVoters(answers: readonly QuorumAnswer[]): void {
    const described = answers.flatMap((answer) => (answer.kind === 'described' ? [answer.quorum] : []))
    const [newest] = described.sort((a, b) => b.leaderEpoch - a.leaderEpoch)
    if (newest?.addresses === undefined || this.#configured.size === 0) return
    const { voters, addresses } = newest
    const listed = new Map(
      voters.flatMap(({ id }) => addresses.get(id) ?? []).map((address) => [addressText(address), address]),
    )
    // Ignore the list if voters share an address, such as localhost: that address reaches at most one of them.
    if (listed.size !== voters.length || listed.size > maxVoters) return
    // Validate the hosts, because the exporter will send them its credentials and client certificate.
    const allowsLoopback = this.setup.controllers.some(({ host }) => isLoopback(host))
    if (![...listed.values()].every(({ host }) => isConnectableHost(host) && (allowsLoopback || !isLoopback(host))))
      return
    const now = this.setup.clock().mono
    const areKnown = listed.size === this.#voters.size && this.#voters.isSupersetOf(listed)
    if (areKnown || now - this.#votersSince < minVoterChangeIntervalMs) return
    this.#votersSince = now
    this.#probeOnly(new Set(listed.keys()))
  }

  /** Probes these voters, besides the configured controllers. */
  #probeOnly(listed: ReadonlySet<string>): void {
    this.#hasDroppedControllers = listed.size === 0 && (this.#hasDroppedControllers || this.#voters.size > 0)
    this.#voters = listed
    if (listed.size === 0) this.#migration = []
    for (const [text, prober] of this.#probers) {
      if (listed.has(text) || this.#configured.has(text)) continue
      prober.close()
      this.#probers.delete(text)
      this.#backoffs.delete(text)
      this.#haveAnswered.delete(text)
      this.#confirmed.delete(text)
    }
    for (const text of listed) {
      if (this.#probers.has(text)) continue
      this.#addController(parseAddressText(text))
      // This voter is known to belong to the watched cluster, because that cluster's quorum or brokers listed it.
      this.#confirmed.add(text)
      this.setup.trigger()
    }
  }

  /**
   * The addresses of the controllers that are included in the poll's result. At first these are the configured
   * controllers. Once a majority of the quorum's listed voters has responded, the listed voters are used instead.
   */
  get #counted(): ReadonlySet<string> {
    const reached = this.#voters.intersection(this.#haveAnswered).size
    return reached * 2 > this.#voters.size ? this.#voters : this.#configured
  }

  /**
   * The configured controllers that have left the quorum: they do not respond, and are not listed as voters. While any
   * voter is unresponsive, the result is empty. The unresponsive configured address could then be an alias of that
   * voter.
   */
  #formerControllers(answers: ReadonlyMap<string, QuorumAnswer>): readonly string[] {
    const isUnresponsive = (text: string): boolean => (answers.get(text)?.kind ?? 'silent') === 'silent'
    if (this.#voters.size === 0 || [...this.#voters].some(isUnresponsive)) return []
    return [...this.#configured].filter((text) => !this.#voters.has(text) && answers.get(text)?.kind === 'silent')
  }

  override close(): void {
    for (const prober of this.#probers.values()) prober.close()
    this.#throughBrokers.close()
    this.#found.close()
    super.close()
  }

  /**
   * Probes all controllers. A slow probe continues after the poll has ended, and triggers another poll if it finds a
   * change.
   */
  async #probe(signal: AbortSignal): Promise<void> {
    const counted = this.#counted
    const renewals = this.setup.renewals?.() ?? 0
    if (renewals !== this.#renewals) for (const backoff of this.#backoffs.values()) backoff.reset()
    this.#renewals = renewals
    const probes = [...this.#backoffs].map(([text, backoff]) => [text, backoff.probeIfDue()] as const)
    const awaited = probes.flatMap(([text, probe]) =>
      counted.has(text) || (this.#probers.get(text)?.state === undefined && this.#configured.size === 0) ? [probe] : [],
    )
    await deadline(Promise.all(awaited), this.#waitMs, signal)
  }

  /**
   * Probes one controller, and resolves with the failure, if any. A slow response triggers another poll, which reports
   * it. After an overload, these extra polls also bring the controller's measured response time down at once, and with
   * it the deadline of its probes.
   */
  async #probeOne(prober: Prober<ControllerView>): Promise<Failure | undefined> {
    await prober.probe()
    const { state, responseMs } = prober
    if (state?.up === true && state.view.answer.kind !== 'refused' && responseMs > slowResponseMs) this.setup.trigger()
    return state?.up === false ? state.failure : undefined
  }

  async #queryBrokers(view: View, signal: AbortSignal): Promise<ForwardedAnswer | undefined> {
    const brokers = this.#mode === 'kraft' ? answeringBrokers(view) : []
    // Prefer the broker that supplied the topology, because it has the newest metadata.
    const topologyBroker = view.topology?.value.respondedFrom[0]
    const topologyFirst = brokers.toSorted(
      (a, b) => Number(b.text === topologyBroker) - Number(a.text === topologyBroker),
    )
    const mustAsk = this.#probers.size === 0 || !this.#hasLeader || this.#unconfirmed.size > 0
    if (!mustAsk) this.#throughBrokers.forget()
    const [forwarded] = await Promise.all([
      mustAsk ? this.#throughBrokers.ask(brokers, this.#waitMs, signal) : undefined,
      this.#details.update(topologyFirst, this.#waitMs),
    ])
    return forwarded
  }

  /**
   * Excludes controllers of another cluster, because their epochs could make this cluster's epoch look outdated.
   *
   * A controller reports its cluster id only from Kafka 3.7 on, and only to principals with the Alter ACL on the
   * cluster. Without the id, the controller's DescribeQuorum response is compared with the response that a broker
   * returns.
   */
  #withoutForeign(
    answers: ReadonlyMap<string, QuorumAnswer>,
    forwarded: ForwardedAnswer | undefined,
  ): ReadonlyMap<string, QuorumAnswer> {
    const byBrokers = forwarded?.answer.kind === 'described' ? forwarded.answer.quorum : undefined
    const responseMs = Math.max(this.#controllerResponseMs, forwarded?.responseMs ?? 0)
    const kept = new Map(answers)
    for (const [text, answer] of answers) {
      const state = this.#probers.get(text)?.state
      const reportsClusterId = state?.up === true && state.view.clusterId !== undefined
      if (reportsClusterId) this.#unconfirmed.delete(text)
      if (answer.kind !== 'described' || reportsClusterId || this.#confirmed.has(text)) continue
      const trust = this.#compareWithBrokers(text, answer.quorum, byBrokers, responseMs)
      if (trust === 'foreign') kept.set(text, { kind: 'refused', detail: foreignQuorum })
      else if (trust === 'undecided') kept.set(text, { kind: 'unknown_role' })
    }
    return kept
  }

  /**
   * Decides whether a controller belongs to the watched cluster. If no broker responds to DescribeQuorum within
   * `confirmMs`, the controller is trusted for now, and is compared again in later polls.
   */
  #compareWithBrokers(
    text: string,
    quorum: QuorumDescription,
    byBrokers: QuorumDescription | undefined,
    responseMs: number,
  ): 'trusted' | 'foreign' | 'undecided' {
    if (byBrokers !== undefined && isSameQuorum(quorum, byBrokers)) {
      this.#confirmed.add(text)
      this.#unconfirmed.delete(text)
      return 'trusted'
    }
    const now = this.setup.clock().mono
    const { since, isForeign: wasForeign } = this.#unconfirmed.get(text) ?? { since: now, isForeign: false }
    const hasWaited = now - since >= confirmMs
    // Allow slow servers more time. Their descriptions differ in age, so they disagree for longer after an election.
    const isForeign = wasForeign || (byBrokers !== undefined && now - since >= stretchedNoticeMs(confirmMs, responseMs))
    this.#unconfirmed.set(text, { since, isForeign })
    if (isForeign) return 'foreign'
    return hasWaited ? 'trusted' : 'undecided'
  }

  /** The outcome for each controller whose probe has finished at least once. */
  #answers({ liveness, lastTopology }: View): ReadonlyMap<string, QuorumAnswer> {
    // Fall back to the last topology's cluster id, so that another cluster's controller is still recognized after the
    // last broker has exited.
    const cluster = (liveness && prevailingCluster(liveness.value)) ?? lastTopology?.clusterId
    const answers = new Map<string, QuorumAnswer>()
    for (const [text, prober] of this.#probers) {
      const answer = this.#answer(text, prober, cluster)
      if (answer !== undefined) answers.set(text, answer)
    }
    return answers
  }

  #answer(text: string, { state, unansweredSince }: Prober<ControllerView>, cluster: string | undefined) {
    if (state === undefined) return undefined
    if (!state.up) {
      const { failure } = state
      const rejection = this.#backoffs.get(text)?.answerOf(failure)
      return rejection ?? answerOfFailure(failure, unansweredSince ?? this.setup.clock().mono)
    }
    const { answer, clusterId } = state.view
    if (cluster !== undefined && clusterId !== undefined && clusterId !== cluster) {
      return { kind: 'refused', detail: `it is a controller of cluster ${clusterId}`, isOtherCluster: true } as const
    }
    this.#haveAnswered.add(text)
    return answer
  }

  #addController(address: Address): void {
    const text = addressText(address)
    const prober = this.#prober(address)
    const backoff = new ControllerBackoff({
      clock: this.setup.clock,
      probe: () => this.#probeOne(prober),
      isListening: async (closedAfterMs) => {
        if (!this.#counted.has(text)) return undefined
        const listens = await isListening(address, this.#waitMs, closedAfterMs)
        // A controller that listens is running. Reset its `unansweredSince`, so that a later failure does not appear to
        // have begun with the first rejection.
        if (listens === true) prober.unansweredSince = undefined
        return listens
      },
      hasAnswered: () => this.#haveAnswered.has(text),
      option: this.setup.option,
    })
    this.#probers.set(text, prober)
    this.#backoffs.set(text, backoff)
  }

  #prober(address: Address): Prober<ControllerView> {
    const { alert, clock, counters } = this.setup
    const text = addressText(address)
    const identities: Identities = new WeakMap()
    const prober = new Prober<ControllerView>(address, {
      ...this.#controllerSetup,
      probe: async (connection, deadlineMs): Promise<Result<ControllerView>> => {
        const probed = await probeController(connection, deadlineMs, identities)
        if (!probed.ok) return probed
        const view = { ...probed.value, receivedAt: clock().mono }
        return success(
          await this.#settings.addTo(view, text, connection, responseDeadlineMs(deadlineMs, prober.responseMs)),
        )
      },
      same: sameControllerView,
      deadlineMs: this.#waitMs,
      changed: () => {
        this.#throughBrokers.forgetReported()
        alert()
        const pollEnd = this.#pollEnd
        setTimeout(() => pollEnd.abort(), otherControllersGraceMs).unref()
      },
      sent: (api) => counters.sent(api),
      // Count failures only for the addresses in `#counted`. The exporter may have no route to the other listed voters.
      failed: (failure) => {
        if (!this.#counted.has(text)) return
        const answer = this.#backoffs.get(text)?.answerOf(failure)
        counters.failed(text, answer?.kind === 'refused' ? { ...failure, detail: answer.detail } : failure)
      },
    })
    return prober
  }
}

function isSameQuorum(a: QuorumDescription, b: QuorumDescription): boolean {
  const isNear = Math.abs(a.highWatermark - b.highWatermark) <= maxHighWatermarkGap
  return a.leaderId === b.leaderId && a.leaderEpoch === b.leaderEpoch && isNear
}
