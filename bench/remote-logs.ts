/** What the benchmarks of remote logs share. */
import type { Exporter } from '../testbed/exporter/exporter.ts'
import { repeat } from './requests.ts'
import { cpuSeconds, mebibyte, memoryOf } from './usage.ts'

const scrapeEveryMs = 5_000

/** A flood of log lines, of which one in ten is an event. */
export function floodOf(lines: number): string {
  const time = new Date().toISOString().slice(0, -1).replace('T', ' ').replace('.', ',')
  const debug = `[${time}] DEBUG Completed request for the client billing (kafka.request.logger)\n`
  const event = `[${time}] INFO [Partition orders-0 broker=1] Shrinking ISR from 1,2,3 to 1,2. (kafka.cluster.Partition)\n`
  return `${debug.repeat(9)}${event}`.repeat(lines / 10)
}

type Measured = Pick<Exporter, 'name' | 'pid'>

/** Scrapes the exporters in turn, and prints a line for each process. */
export async function measureTogether(
  title: string,
  seconds: number,
  exporters: readonly (Measured & Pick<Exporter, 'text'>)[],
  others: readonly Measured[] = [],
): Promise<void> {
  const runs = new Map(
    [...others, ...exporters].map((each) => [each, { cpu: cpuSeconds(each.pid), times: [] as number[] }]),
  )
  const from = performance.now()
  await repeat(scrapeEveryMs, from + 1_000 * seconds, async () => {
    for (const exporter of exporters) {
      const sentAt = performance.now()
      await exporter.text('/metrics')
      runs.get(exporter)?.times.push(performance.now() - sentAt)
    }
  })
  console.log(title)
  for (const [{ name, pid }, { cpu, times }] of runs) {
    const percent = (100_000 * (cpuSeconds(pid) - cpu)) / (performance.now() - from)
    const median = times.toSorted((a, b) => a - b)[times.length >> 1]
    const scrape = median === undefined ? '' : `, median scrape ${median.toFixed(0)} ms`
    console.log(
      `  ${name}: ${percent.toFixed(2)} % of a core, ${(memoryOf(pid).rssBytes / mebibyte).toFixed(0)} MiB${scrape}`,
    )
  }
}
