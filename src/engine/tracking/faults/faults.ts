/**
 * Answers "what is wrong?": the list of faults, from the table in kinds.ts. An output asks only for the kinds that it
 * presents, so that a scrape does not pay for the detection of a note.
 */
import type { Stop } from '../../../model/records/turns.ts'
import { serversInMaintenance } from '../turn-phases.ts'
import type { Situation, Watched } from '../../situation.ts'
import type { FaultContext, Detection, Row, TimedRow } from './fault.ts'
import { allKinds, faultKinds, type FaultKind, type FaultKinds, type KindWith } from './kinds.ts'
import type { Severity, FaultSubject } from '../../records/faults.ts'

type DetailOf<Kind extends FaultKind> = FaultKinds[Kind] extends {
  readonly detect: (...input: never) => readonly Detection<infer Detail>[]
}
  ? Detail
  : undefined

export interface Fault<Kind extends FaultKind = FaultKind> extends Pick<
  Detection,
  'brokers' | 'allowsStops' | 'begins' | 'waitMs' | 'forecast'
> {
  readonly kind: Kind
  readonly subject: FaultSubject
  readonly severity: Severity
  /** undefined: unknown. */
  readonly holds: boolean | undefined
  /** When the fault began (`mono` ms). It stays while `holds` is unknown. Only for timed kinds. */
  readonly since: number | undefined
  /** The fault has lasted longer than its wait. Only for timed kinds, and only while `holds` is known. */
  readonly isOverdue: boolean | undefined
  /** Maintenance explains the fault, so it raises no alert. */
  readonly isPlanned: boolean
  readonly detail: DetailOf<Kind>
}

/** A fault that gets steps or a finding of its own: it holds, or did when last seen, and no other fault covers it. */
export interface ShownFault<Kind extends FaultKind = FaultKind> extends Fault<Kind> {
  /** The brokers that the fault is about. */
  readonly brokers: readonly number[]
}

/** A shown fault of any kind, whose detail only its own row can read. */
export type AnyShownFault = Omit<ShownFault, 'detail'> & { readonly detail: unknown }

/** The kinds that are about the cluster alone. The others also need to know the exporter's sources. */
type ClusterKind = KindWith<
  { readonly waitSeconds: number } | { readonly detect: (situation: Situation, context: FaultContext) => unknown }
>

type InputOf<Kind extends FaultKind> = [Kind] extends [ClusterKind] ? Situation : Watched

/** The faults of these kinds, in that order. Timed kinds and margins are also listed if they do not hold. */
export function faultsOf<Kind extends FaultKind>(
  situation: InputOf<Kind>,
  kinds: readonly Kind[],
  maintenance: Stop = serversInMaintenance(situation),
): readonly Fault<Kind>[] {
  const detector = new Detector(situation, maintenance)
  return kinds.flatMap((kind) => detector.all(kind)) as readonly Fault[] as readonly Fault<Kind>[]
}

/** The faults from `faultsOf` that the status and the next steps present. */
export function shownFaults<Kind extends FaultKind>(
  situation: InputOf<Kind>,
  kinds: readonly Kind[],
): readonly ShownFault<Kind>[] {
  return new Detector(situation, serversInMaintenance(situation)).shown(kinds) as readonly ShownFault<Kind>[]
}

export function hasOutage(situation: Situation): boolean {
  return new Detector(situation, serversInMaintenance(situation)).shown(outageKinds).length > 0
}

/** Whether the metadata and the probes show an outage. Failures of the canary are then its effect. */
export function isOutageInMetadata(situation: Situation): boolean {
  return new Detector(situation, serversInMaintenance(situation)).shown(metadataOutageKinds).length > 0
}

/** A test for the partitions that an outage affects. undefined for other kinds. */
export function affectedRows(situation: Situation, kind: FaultKind): ((row: number) => boolean) | undefined {
  const { health } = situation.judgement
  return health && rowOf(kind).rows?.(situation, health)
}

/** The severity of a kind with steps, if its fault is about these brokers. */
export function severityAbout(situation: Situation, kind: FaultKind, brokers: readonly number[]): Severity {
  const row = rowOf(kind)
  return ('read' in row ? row.severityOf?.(situation, brokers) : undefined) ?? row.severity
}

const rowOf = (kind: FaultKind): Row => faultKinds[kind]

const outageKinds = allKinds.filter((kind) => rowOf(kind).outage !== undefined)
const metadataOutageKinds = outageKinds.filter((kind) => rowOf(kind).outage === 'in_metadata')

/** `InputOf` and `DetailOf` tie each kind to its row. The compiler cannot follow that through a loop over the kinds. */
type Untyped = Omit<Fault, 'detail'> & Pick<Detection<unknown>, 'detail' | 'isShown'>

class Detector {
  readonly #situation: Watched
  readonly #context: FaultContext
  /**
   * Caches the shown faults by kind, because several kinds depend on the outages, and some outages scan the partitions.
   */
  readonly #shown = new Map<FaultKind, readonly Untyped[]>()

  constructor(situation: Situation, maintenance: Stop) {
    this.#situation = situation as Watched
    this.#context = { maintenance, isOutageInMetadata: () => this.shown(metadataOutageKinds).length > 0 }
  }

  all(kind: FaultKind): readonly Untyped[] {
    const row = rowOf(kind)
    if ('read' in row) return this.#timed(kind, row)
    const found = this.#applies(row) ? row.detect(this.#situation, this.#context) : []
    const usual = {
      kind,
      subject: {},
      severity: row.severity,
      since: undefined,
      isOverdue: undefined,
      isPlanned: false,
    }
    return found.map((detection) => ({ ...usual, ...detection }))
  }

  shown(kinds: readonly FaultKind[]): readonly Untyped[] {
    return kinds.flatMap((kind) => this.#shown.getOrInsertComputed(kind, () => this.#select(kind)))
  }

  #applies({ withoutBrokers }: Row): boolean {
    return this.#situation.judgement.reachable === true || withoutBrokers === true
  }

  #timed(name: FaultKind, { severity }: TimedRow): readonly Untyped[] {
    const conditions = this.#situation.conditions.filter(({ condition }) => condition === name)
    return conditions.map(({ broker, kind, holds, since, isOverdue, plannedAt }) => ({
      kind: name,
      subject: { ...(broker !== '' && { broker }), ...(kind !== '' && { kind }) },
      severity,
      holds,
      since,
      isOverdue,
      isPlanned: plannedAt !== undefined,
      brokers: broker === '' ? [] : [Number(broker)],
      detail: undefined,
    }))
  }

  #select(kind: FaultKind): readonly Untyped[] {
    const row = rowOf(kind)
    if (row.shows === 'nothing' || !this.#applies(row)) return []
    const { isShown, brokers, severityOf }: Partial<TimedRow> = 'read' in row ? row : {}
    const faults = this.all(kind).filter(
      (fault) => isShown?.(this.#situation, fault, this.#context) ?? fault.isShown ?? fault.holds === true,
    )
    if (faults.length === 0 || this.#yields(row)) return []
    return faults.map((fault) => {
      const ids = brokers?.(this.#situation) ?? fault.brokers ?? []
      return { ...fault, brokers: ids, severity: severityOf?.(this.#situation, ids) ?? fault.severity }
    })
  }

  #yields({ yieldsTo }: Row): boolean {
    return (
      yieldsTo !== undefined && this.shown(outageKinds).some(({ isPlanned }) => yieldsTo === 'outage' || !isPlanned)
    )
  }
}
