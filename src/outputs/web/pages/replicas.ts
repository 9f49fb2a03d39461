/** Draws a replica as a chip with its broker's id. The overview and the page of a topic share it. */
import type { Replica } from '../../../answers/status/overview-partitions.ts'
import { markup, type Html, type HtmlValue } from '../../../model/text/html.ts'

export const replicaCss = `
.replica { display: inline-block; min-width: 1.45rem; margin-right: 2px; padding: 0 .25rem; border: 1px solid transparent; border-radius: 4px; background: var(--ok-soft); color: var(--text); text-align: center; white-space: nowrap }
.replica.leader { border-color: var(--text); font-weight: 700 }
.replica.out_of_sync { background: var(--warning-soft); color: var(--warning) }
.replica.degraded { background: var(--critical-soft); color: var(--critical); font-weight: 700 }
.replica.down { background: var(--critical-soft); color: var(--critical); text-decoration: line-through 1px }
.replica.unknown { background: var(--unknown-soft) }
.replica b { display: inline-block; margin-left: .15rem; color: var(--text) }
`

const replicaTexts: Readonly<Record<Replica['state'], string>> = {
  leader: 'leader',
  in_sync: 'in sync',
  out_of_sync: 'out of sync',
  degraded: 'degraded',
  down: 'down',
  unknown: 'unknown',
}

const marks: Readonly<Partial<Record<string, string>>> = { out_of_sync: '▲', degraded: '!', unknown: '?' }
const awaitedText = 'has all records'

export function chip({ broker, state, isAwaited }: Replica): Html {
  const text = `${replicaTexts[state]}${isAwaited ? `, ${awaitedText}` : ''}`
  return markup`<span class="replica ${state}" role="img" aria-label="broker ${broker}: ${text}" title="Broker ${broker}: ${text}">${marks[state]}${broker}${isAwaited && markup`<b>★</b>`}</span>`
}

/** Explains only the marks that these replicas have. */
export function replicaLegend(replicas: readonly Replica[]): HtmlValue {
  if (replicas.length === 0) return undefined
  const used = Object.entries(replicaTexts).filter(([state]) => replicas.some((replica) => replica.state === state))
  return [
    used.map(([state, text]) => markup`<span class="replica ${state}">${marks[state]}${text}</span>`),
    replicas.some(({ isAwaited }) => isAwaited) && ` ★ ${awaitedText}`,
  ]
}
