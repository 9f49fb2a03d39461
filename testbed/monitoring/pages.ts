/** Saves the status page during an outage, so that its wording can be reviewed afterwards. */
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { statusText } from '../../src/answers/status/text.ts'
import { readStatus } from '../demo/watch.ts'
import { isSameVerdict } from '../demo/watched.ts'

const EVERY_MS = 1_000
const PAGE_DEADLINE_MS = 2_000

/**
 * Polls the status once a second until the signal aborts. Whenever more than a countdown changes, appends the text to
 * `status.txt` and saves the page, for example as `12.html` after 12 s.
 */
export async function keepPages(metricsUrl: string, directory: string, signal: AbortSignal): Promise<void> {
  mkdirSync(directory, { recursive: true })
  const began = performance.now()
  let before = ''
  while (!signal.aborted) {
    const second = Math.round((performance.now() - began) / 1_000)
    const text = await readStatus(metricsUrl).then(statusText, (error: unknown) => `${String(error)}\n`)
    if (!isSameVerdict(before, text)) {
      const time = new Date().toISOString().slice(11, 19)
      appendFileSync(join(directory, 'status.txt'), `===== ${time} UTC, after ${second} s\n${text}\n`)
      const page = await fetch(new URL('/', metricsUrl), { signal: AbortSignal.timeout(PAGE_DEADLINE_MS) })
        .then((response) => response.text())
        .catch(() => undefined)
      if (page !== undefined) writeFileSync(join(directory, `${second}.html`), page)
    }
    before = text
    await sleep(EVERY_MS, undefined, { signal }).catch(() => undefined)
  }
}
