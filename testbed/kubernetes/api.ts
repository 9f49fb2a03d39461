/** The testbed's client of the API server. It shares no code with the exporter's, which it helps to judge. */
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { API_PORT, GATEWAY } from './network.ts'
import type { KubeObject } from './objects.ts'

/** The deadline of a request, which is longer than any pause of the API server. */
const REQUEST_DEADLINE_MS = 90_000
const WATCH_DEADLINE_MS = 3_600_000

export interface Reply {
  readonly code: number
  readonly body: string
  readonly warnings: readonly string[]
}

export class Api {
  readonly #agent: Agent
  readonly #token: string
  #isClosed = false

  constructor(ca: string, token: string) {
    this.#agent = new Agent({ ca, keepAlive: true, timeout: 30_000 })
    this.#token = token
  }

  get<T>(path: string): Promise<T> {
    return this.#json('GET', path)
  }

  create<T>(path: string, body: object): Promise<T> {
    return this.#json('POST', path, body)
  }

  /** A strategic merge patch. */
  patch<T>(path: string, body: object): Promise<T> {
    return this.#json('PATCH', path, body)
  }

  /** Also succeeds if the object does not exist. */
  async delete(path: string): Promise<void> {
    const { code, body } = await this.send('DELETE', path)
    if (code >= 300 && code !== 404) throw new Error(`DELETE ${path}: ${code} ${body}`)
  }

  /** Resolves with any status code. */
  async send(method: string, path: string, body?: object): Promise<Reply> {
    const response = await this.#open(method, path, REQUEST_DEADLINE_MS, body)
    return {
      code: response.statusCode ?? 0,
      body: await text(response),
      warnings: response.headersDistinct['warning'] ?? [],
    }
  }

  /** Returns the objects of a collection by UID, and keeps them current until `close`. */
  watch<T extends KubeObject>(
    path: string,
    onChange?: (object: T, isDeleted: boolean) => void,
  ): ReadonlyMap<string, T> {
    const objects = new Map<string, T>()
    const apply = (object: T, isDeleted: boolean): void => {
      if (isDeleted) objects.delete(object.metadata.uid)
      else objects.set(object.metadata.uid, object)
      onChange?.(object, isDeleted)
    }
    const follow = async (): Promise<void> => {
      const { items, metadata } = await this.get<KubeObject & { items: readonly T[] }>(path)
      const listed = new Set(items.map((item) => item.metadata.uid))
      for (const [uid, object] of objects) if (!listed.has(uid)) apply(object, true)
      for (const item of items) apply(item, false)
      const input = await this.#open(
        'GET',
        `${path}?watch=1&resourceVersion=${metadata.resourceVersion}`,
        WATCH_DEADLINE_MS,
      )
      for await (const line of createInterface({ input })) {
        const { type, object } = JSON.parse(line) as { type: string; object: T }
        if (['ADDED', 'MODIFIED', 'DELETED'].includes(type)) apply(object, type === 'DELETED')
      }
    }
    void (async () => {
      while (!this.#isClosed) await follow().catch(() => sleep(200))
    })()
    return objects
  }

  close(): void {
    this.#isClosed = true
    this.#agent.destroy()
  }

  async #json<T>(method: string, path: string, sent?: object): Promise<T> {
    const { code, body } = await this.send(method, path, sent)
    if (code >= 300) throw new Error(`${method} ${path}: ${code} ${body}`)
    return JSON.parse(body) as T
  }

  #open(method: string, path: string, timeout: number, body?: object): Promise<IncomingMessage> {
    const content = body === undefined ? '' : JSON.stringify(body)
    const headers = {
      authorization: `Bearer ${this.#token}`,
      'content-type': method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json',
      'content-length': Buffer.byteLength(content),
    }
    const options = { host: GATEWAY, port: API_PORT, agent: this.#agent, method, path, headers }
    return new Promise((resolve, reject) => {
      request({ ...options, signal: AbortSignal.timeout(timeout) }, resolve)
        .on('error', reject)
        .end(content)
    })
  }
}
