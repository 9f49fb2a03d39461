/** Counts the words and the changes of one phase, and puts them beside what the producer saw. */
import type { Witness } from '../../clients/witness/witness.ts'
import { isSameVerdict } from '../../demo/watched.ts'
import { linksOf, proseOf, type Message } from '../../monitoring/transcripts/message.ts'
import type { Reader, Sample } from './reader.ts'

/** The shortest gap between writes that counts. The producer writes twice a second. */
const MIN_GAP_MS = 3_000

/** Times are milliseconds since 1970. */
export interface Phase {
  readonly name: string
  readonly from: number
  readonly until: number
}

/** What a user has read by the end of a phase. */
export interface Texts {
  readonly status: string
  readonly reports: readonly string[]
  readonly messages: readonly Message[]
}

export const HEADER = [
  '| phase | build | words: first line | words: status | chat: messages | words | links | changes: headline | first step |',
  '|---|---|---|---|---|---|---|---|---|',
]

const wordsIn = (text: string): number => text.match(/\S+/g)?.length ?? 0
const timeIn = ({ from }: Phase, at: number): string => `+${((at - from) / 1_000).toFixed(1)} s`
const isIn = ({ from, until }: Phase, at: number): boolean => from <= at && at < until

/** The changes of the headline, the first step or the alerts during a phase. A countdown is not a change. */
function changesOf(
  phase: Phase,
  samples: readonly Sample[],
  key: 'headline' | 'firstStep' | 'alerts',
): readonly string[] {
  return samples
    .filter((sample, index) => isIn(phase, sample.at) && !isSameVerdict(samples[index - 1]?.[key] ?? '', sample[key]))
    .map((sample) => `  ${timeIn(phase, sample.at)} (${wordsIn(sample[key])} words) ${sample[key]}`)
}

function gapsOf(phase: Phase, { writes }: Witness): readonly string[] {
  const acknowledged = writes
    .flatMap(({ to, offset }) => (to === undefined || offset === undefined ? [] : [performance.timeOrigin + to]))
    .filter((at) => isIn(phase, at))
  return [phase.from, ...acknowledged].flatMap((from, index) => {
    const until = acknowledged[index]
    if ((until ?? phase.until) - from < MIN_GAP_MS) return []
    return [`from ${timeIn(phase, from)} to ${until === undefined ? 'the end' : timeIn(phase, until)}`]
  })
}

export function figuresOf(
  phase: Phase,
  reader: Reader,
  texts: Texts,
  producers: readonly Witness[],
): { readonly row: string; readonly text: string } {
  const { status, reports } = texts
  const [firstLine = ''] = status.split('\n')
  const messages = texts.messages.filter(({ at }) => isIn(phase, at))
  const headlines = changesOf(phase, reader.samples, 'headline')
  const steps = changesOf(phase, reader.samples, 'firstStep')
  const chat = [messages.length, wordsIn(messages.map(proseOf).join(' ')), messages.flatMap(linksOf).length]
  const cells = [phase.name, reader.name, wordsIn(firstLine), wordsIn(status), ...chat, headlines.length, steps.length]
  const lines = [
    `== ${phase.name}, ${reader.name}: from ${new Date(phase.from).toISOString()} to ${timeIn(phase, phase.until)}`,
    `First line (${wordsIn(firstLine)} of ${wordsIn(status)} words): ${firstLine}`,
    'Without acknowledged writes',
    ...producers.map((each, partition) => `  partition ${partition}: ${gapsOf(phase, each).join(', ') || 'never'}`),
    'Headline',
    ...headlines,
    'First step',
    ...steps,
    'Steps at the end',
    ...(reader.samples.findLast(({ at }) => isIn(phase, at))?.steps ?? []).map((step) => `  ${step}`),
    'Alerts of this exporter',
    ...changesOf(phase, reader.samples, 'alerts'),
    'Reports',
    ...reports.map((report) => `  ${report}`),
    'Chat',
    ...messages.map((message) => {
      const size = `to ${message.receiver}, ${wordsIn(proseOf(message))} words, ${linksOf(message).length} links`
      return `  ${timeIn(phase, message.at)} (${size}) ${message.text.replaceAll('\n', '\n    ')}`
    }),
  ]
  return { row: `| ${cells.join(' | ')} |`, text: `${lines.join('\n')}\n` }
}
