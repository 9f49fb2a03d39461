import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { analyzeFiles, type AnalyzeJson } from '../../../testbed/exporter/analyze.ts'
import { runs } from '../../support/property-runs.ts'
import { seeded } from '../../support/random.ts'
import { scratch } from './scratch.ts'

// An excerpt may say less than the whole logs of a real cluster, but nothing that they contradict.

const root = join(import.meta.dirname, '../../fixtures/logs')
const recordings = ['2.6.0', '3.9.1', '4.1.1'].flatMap((version) =>
  readdirSync(join(root, version)).map((scenario) => `${version}/${scenario}`),
)
const { directoryWith } = scratch('excerpts')

const linesOf = (path: string): string[] => gunzipSync(readFileSync(path)).toString().trimEnd().split('\n')

/** Each cut gets a log's lines, and the index of one of them. */
const cuts: Readonly<Record<string, (lines: readonly string[], at: number) => readonly string[]>> = {
  'all of it': (lines) => lines,
  'its head': (lines, at) => lines.slice(0, at + 1),
  'its tail': (lines, at) => lines.slice(at),
  '20 lines': (lines, at) => lines.slice(at, at + 20),
  '200 lines': (lines, at) => lines.slice(at, at + 200),
  'the middle of a shutdown': (lines, at) => {
    const signal = lines.findIndex((line) => line.includes('Terminating process'))
    return lines.slice(Math.max(0, signal), signal + 2 + (at % 30))
  },
}

interface Claim {
  readonly text: string
  readonly from: string
  readonly until?: string | null
}

/** These titles leave open whether the server failed. For example, it may not have been started yet. */
const noFailure = /connection refused|may have|or they were down/

const lossesOf = ({ incidents }: AnalyzeJson) =>
  incidents
    .filter(({ title }) => !noFailure.test(title))
    .flatMap(({ losses }) => losses)
    .filter(({ role, id }) => role !== 'client' && id !== null)
const serverOf = ({ role, id }: ReturnType<typeof lossesOf>[number]): string =>
  `${role === 'zookeeper' ? role : 'kafka'} ${id ?? ''}`

/** What a report claims, and for which time. */
function claimsOf(report: AnalyzeJson): Claim[] {
  const { incidentReports: reports, otherChanges } = report
  return [
    ...reports.flatMap(({ impactPeriods }) => impactPeriods.map((span) => ({ ...span, text: 'clients affected' }))),
    ...reports
      .flatMap(({ events }) => events)
      .filter(({ text }) => /^(?:The only|Both|All \d+) brokers? .*down/.test(text))
      .map(({ at }) => ({ text: 'total outage', from: at })),
    ...reports
      .flatMap(({ servers }) => servers)
      .filter(({ cause }) => cause === 'clean_stop')
      .map(({ id, from, until }) => ({ text: `${id} stopped cleanly`, from, until })),
    ...lossesOf(report).flatMap((loss) => [
      { text: `${serverOf(loss)} lost`, from: loss.from, until: loss.backAt },
      ...(loss.backAt === null ? [] : [{ text: `${serverOf(loss)} back`, from: loss.backAt }]),
    ]),
    ...otherChanges.flatMap(({ at, text }) => {
      const id = /^broker (\d+) left the ISR/.exec(text)?.[1]
      return id === undefined ? [] : { text: `kafka ${id} lost`, from: at }
    }),
  ]
}

/** One server learns of an event up to a session timeout after another. */
const toleranceMs = 20_000

function isSupported(claim: Claim, truths: readonly Claim[]): boolean {
  const startOf = ({ from }: Claim): number => Date.parse(from)
  const endOf = ({ from, until = from }: Claim): number => (until === null ? Infinity : Date.parse(until))
  return truths.some(
    (truth) =>
      truth.text === claim.text &&
      startOf(claim) <= endOf(truth) + toleranceMs &&
      startOf(truth) <= endOf(claim) + toleranceMs,
  )
}

it.each(recordings)('excerpts of %s claim nothing that the whole logs contradict', async (recording) => {
  const directory = join(root, recording)
  const truths = claimsOf(await analyzeFiles(directory))
  const { seed, numRuns } = runs(1)
  const random = seeded(seed)
  const contradicted: string[] = []
  for (const name of readdirSync(directory).filter((file) => file.endsWith('.log.gz'))) {
    const lines = linesOf(join(directory, name))
    for (const [cutName, cut] of Object.entries(cuts)) {
      for (let run = 0; run < numRuns; run++) {
        const at = Math.floor(random() * lines.length)
        const excerpt = cut(lines, at).join('\n')
        if (!/^\[?\d{4}-/m.test(excerpt)) continue
        const report = await analyzeFiles(directoryWith({ 'pasted.log': `${excerpt}\n` }))
        const wrong = claimsOf(report).filter((claim) => !isSupported(claim, truths))
        const invented = report.files.slice(1).map(({ file }) => ({ text: `a second log, ${file}`, from: '' }))
        for (const { text, from } of [...wrong, ...invented])
          contradicted.push(`${name}, ${cutName} (${at}): ${text} ${from}`)
      }
    }
  }
  expect(contradicted).toEqual([])
})

it.each([
  ['2.6.0/B', 'kafka3', 653, Infinity],
  ['2.6.0/D', 'zk2', 52, Infinity],
  ['3.9.1/C', 'zk3', 69, 20],
  ['4.1.1/A', 'kafka2', 1081, 200],
  ['4.1.1/A', 'kafka2', 1269, Infinity],
  ['4.1.1/H', 'kafka1', 1874, Infinity],
])('%s: %s from line %d claims nothing that the whole logs contradict', async (recording, server, at, length) => {
  const truths = claimsOf(await analyzeFiles(join(root, recording)))
  const excerpt = linesOf(join(root, recording, `${server}.log.gz`)).slice(at, at + length)
  const report = await analyzeFiles(directoryWith({ 'pasted.log': `${excerpt.join('\n')}\n` }))
  expect(claimsOf(report).filter((claim) => !isSupported(claim, truths))).toEqual([])
})
