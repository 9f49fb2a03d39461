/** Scrapes /metrics continuously during a drill. */
import { spawn } from 'node:child_process'
import { Agent } from 'node:http'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { atExit } from '../helpers/at-exit.ts'
import { fetchText } from '../exporter/fetch-text.ts'
import { Metrics, parseExposition } from './exposition.ts'

const EVERY_MS = 100
const MAX_PAUSE_MS = 500
/** A generous deadline that only ends a scrape that hangs. */
const SCRAPE_DEADLINE_MS = 60_000

export interface Scrape {
  /** performance.now() when the scrape completed or failed. */
  readonly at: number
  readonly tookMs: number
  readonly metrics: Metrics | undefined
  readonly error: string | undefined
}

export interface ScrapeResponse {
  readonly tookMs: number
  readonly text?: string
  readonly error?: string
}

/** Scrapes without overlap. Returns a function that stops scraping. */
export function scrapeContinuously(
  url: string,
  onResponse: (response: ScrapeResponse) => void,
  everyMs = EVERY_MS,
): () => void {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  let isOver = false
  const scrapeOnce = async (): Promise<void> => {
    const began = performance.now()
    const answer = fetchText(url, agent, AbortSignal.timeout(SCRAPE_DEADLINE_MS)).then(
      (text) => ({ text }),
      (failure: unknown) => ({ error: String(failure) }),
    )
    const response = await answer
    if (isOver) return
    const tookMs = performance.now() - began
    onResponse({ tookMs, ...response })
    // On a busy machine, scrapes without a pause would take the CPU from the servers.
    setTimeout(() => void scrapeOnce(), Math.max(everyMs - tookMs, Math.min(tookMs, MAX_PAUSE_MS)))
  }
  void scrapeOnce()
  return () => {
    isOver = true
    agent.destroy()
  }
}

export function scrapeOf({ tookMs, text, error }: ScrapeResponse): Scrape {
  const at = performance.now()
  try {
    return { at, tookMs, metrics: text === undefined ? undefined : new Metrics(parseExposition(text)), error }
  } catch (malformed) {
    return { at, tookMs, metrics: undefined, error: String(malformed) }
  }
}

const RELAY = fileURLToPath(new URL('side-relay.ts', import.meta.url))

/**
 * Scrapes an exporter inside a node's network namespace. A relay process there sends the results through a pipe, which
 * a network cut does not affect.
 */
export function scrapeInNamespace(
  namespace: string,
  url: string,
  onResponse: (response: ScrapeResponse) => void,
): () => void {
  const node = [process.execPath, ...process.execArgv, RELAY, url]
  const child = spawn('ip', ['netns', 'exec', namespace, ...node], { stdio: ['ignore', 'pipe', 'inherit'] })
  const cancelCleanUp = atExit(() => child.kill('SIGKILL'))
  createInterface({ input: child.stdout }).on('line', (line) => onResponse(JSON.parse(line) as ScrapeResponse))
  return () => {
    child.kill('SIGKILL')
    cancelCleanUp()
  }
}
