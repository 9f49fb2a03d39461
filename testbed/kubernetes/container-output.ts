/** The output of one instance of a container, served as the kubelet does. */
import { EventEmitter } from 'node:events'
import type { ServerResponse } from 'node:http'

/**
 * The number of lines at which the log rotates. A new request cannot read the earlier lines, while an open stream goes
 * on.
 */
const ROTATE_AT_LINES = 100_000
const MAX_UNSENT_BYTES = 16 << 20

export class ContainerOutput {
  readonly #events = new EventEmitter()
  #lines: string[] = []
  #rest = ''
  #hasEnded = false
  #written = { ms: 0, lines: 0 }

  write(text: string): void {
    const lines = (this.#rest + text).split('\n')
    this.#rest = lines.pop() ?? ''
    const ms = Date.now()
    if (ms !== this.#written.ms) this.#written = { ms, lines: 0 }
    const time = new Date(ms).toISOString().slice(0, -1)
    const stamped = lines.map((line) => `${time}${String(this.#written.lines++).padStart(6, '0')}Z ${line}\n`)
    if (this.#lines.length > ROTATE_AT_LINES) this.rotate()
    for (const line of stamped) this.#lines.push(line)
    this.#events.emit('text', stamped.join(''))
  }

  rotate(): void {
    this.#lines = []
  }

  end(): void {
    this.#hasEnded = true
    this.#events.emit('end')
  }

  /** `tailLines` applies before `sinceTime`. The lines always have timestamps. */
  read(query: URLSearchParams): string {
    const since = query.get('sinceTime')?.slice(0, -1) ?? ''
    return this.#lines
      .slice(-Number(query.get('tailLines')))
      .filter((line) => line >= since)
      .join('')
  }

  serve(query: URLSearchParams, response: ServerResponse): void {
    response.flushHeaders()
    response.write(this.read(query))
    const end = (): void => void response.end()
    if (this.#hasEnded || query.get('follow') !== 'true') {
      end()
      return
    }
    const send = (text: string): void => {
      if (response.writableLength > MAX_UNSENT_BYTES) response.destroy()
      else response.write(text)
    }
    this.#events.on('text', send).on('end', end)
    response.on('close', () => this.#events.off('text', send).off('end', end))
  }
}
