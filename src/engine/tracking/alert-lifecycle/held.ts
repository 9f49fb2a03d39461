/**
 * Remembers each alert from the decision that it fires until the decision that it is over, because Prometheus' rules
 * have no memory.
 */
import type { AlertSubject } from '../faults/alerts.ts'
import type { Agreement } from '../faults/fault.ts'
import type { Decisions } from './alert-decision.ts'
import { alertKeyOf } from './alerts.ts'
import type { Firing } from './recovery.ts'

export interface HeldAlert extends AlertSubject {
  readonly agreement: Agreement
}

export interface ReportedAlert extends AlertSubject {
  readonly isFiring: boolean
}

interface Entry {
  readonly alert: HeldAlert
  /** `restored`: an earlier process fired it, and this one has no decision yet. */
  readonly phase: 'restored' | 'firing' | 'resolved'
  /** Monotonic ms of the last decision on a firing alert, or else of the phase's start. */
  readonly at: number
}

/** The rules use an alert's last sample for this long, to bridge failed scrapes and restarts. */
export const lookbackMinutes = 5
/**
 * An alert resolves if its subject has had no decision for this long although every subject is checked, because the
 * subject is then gone.
 */
const goneAfterMs = 300_000
/**
 * How long a restored alert is not reported. Its fault may have ended while no exporter ran, and the first polls must
 * have time to show that before the alert pages again.
 */
const firstPollsMs = 30_000

const keyOf = (alert: HeldAlert): string => `${alert.agreement} ${alertKeyOf(alert)}`

export class HeldAlerts {
  readonly #entries = new Map<string, Entry>()
  #restored: readonly HeldAlert[] = []
  #now = 0

  /** The alerts that have not resolved, for the state file. */
  get open(): readonly HeldAlert[] {
    const entries = [...this.#entries.values()].filter(({ phase }) => phase !== 'resolved')
    return [...this.#restored, ...entries.map(({ alert }) => alert)]
  }

  /**
   * The alerts to export, one for each subject. A resolved alert is listed until the rules can no longer see a sample
   * of it as firing.
   */
  get reported(): readonly ReportedAlert[] {
    const bySubject = new Map<string, Entry>()
    const precedence = { resolved: 0, restored: 1, firing: 2 }
    for (const entry of this.#entries.values()) {
      const key = alertKeyOf(entry.alert)
      if (precedence[entry.phase] >= precedence[bySubject.get(key)?.phase ?? 'resolved']) bySubject.set(key, entry)
    }
    return [...bySubject.values()]
      .filter(({ phase, at }) => phase !== 'restored' || this.#now - at >= firstPollsMs)
      .map(({ alert: { name, labels }, phase }) => ({ name, labels, isFiring: phase !== 'resolved' }))
  }

  /** The reported alerts that are firing. One is inherited until this process has decided on it. */
  get firing(): readonly Firing[] {
    const restored = [...this.#entries.values()].filter(({ phase }) => phase === 'restored')
    const inherited = new Set(restored.map(({ alert }) => alertKeyOf(alert)))
    return this.reported
      .filter(({ isFiring }) => isFiring)
      .map((alert) => ({ ...alert, isInherited: inherited.has(alertKeyOf(alert)) }))
  }

  /** Replaces what was restored before, because the state file may turn out to be another cluster's. */
  restore(alerts: readonly HeldAlert[]): void {
    for (const [key, { phase }] of this.#entries) if (phase === 'restored') this.#entries.delete(key)
    this.#restored = alerts
  }

  /** `now` is in monotonic ms. */
  take({ known, unchecked }: Decisions, now: number): void {
    this.#now = now
    for (const alert of this.#restored) if (!this.#entries.has(keyOf(alert))) this.#set(alert, 'restored')
    this.#restored = []

    for (const decision of known) {
      if (decision.state === 'firing') this.#set(decision, 'firing')
      else if (this.#isOpen(decision)) this.#set(decision, decision.state === 'inactive' ? 'resolved' : 'firing')
    }

    for (const [key, { alert, phase, at }] of this.#entries) {
      if (phase === 'resolved') {
        if (now - at >= lookbackMinutes * 60_000) this.#entries.delete(key)
      } else if (now - at >= goneAfterMs && !unchecked.has(alert.name)) this.#set(alert, 'resolved')
    }
  }

  #isOpen(alert: HeldAlert): boolean {
    return this.#entries.size > 0 && (this.#entries.get(keyOf(alert))?.phase ?? 'resolved') !== 'resolved'
  }

  #set({ name, labels, agreement }: HeldAlert, phase: Entry['phase']): void {
    const alert = { name, labels, agreement }
    this.#entries.set(keyOf(alert), { alert, phase, at: this.#now })
  }
}
