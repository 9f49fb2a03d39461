/**
 * Resolves localhost and the names in /etc/hosts without the system resolver. The resolver is avoided because Node runs
 * only two lookups at a time. If two lookups were stuck on a dead name server, even local names would not resolve.
 */
import { readFile } from 'node:fs/promises'
import net from 'node:net'
import { deadline } from './deadline.ts'

export class HostsFile {
  readonly #read: () => Promise<string>
  /** Only one read runs at a time, because on a hung disk each read would occupy one of Node's few worker threads. */
  #reading: Promise<void> | undefined
  #text = ''
  /** Lower-case name -> its addresses. */
  #addresses: ReadonlyMap<string, readonly string[]> = new Map()

  constructor(read: () => Promise<string> = () => readFile('/etc/hosts', 'utf8')) {
    this.#read = read
  }

  /**
   * Returns an empty list if the name is not local. If reading the file takes longer than `timeoutMs`, its last content
   * is used.
   */
  async addressesOf(host: string, timeoutMs: number): Promise<readonly string[]> {
    this.#reading ??= this.#refresh().finally(() => (this.#reading = undefined))
    await deadline(this.#reading, timeoutMs)
    const name = host.toLowerCase().replace(/\.$/, '')
    // Names under `localhost` always resolve to the loopback address (RFC 6761, section 6.3).
    const isLoopback = name === 'localhost' || name.endsWith('.localhost')
    return this.#addresses.get(name) ?? (isLoopback ? ['127.0.0.1', '::1'] : [])
  }

  async #refresh(): Promise<void> {
    // If the file cannot be read, names are left to the system resolver.
    const text = await this.#read().catch(() => '')
    if (text === this.#text) return
    this.#text = text
    this.#addresses = parse(text)
  }
}

function parse(text: string): ReadonlyMap<string, readonly string[]> {
  const byName = new Map<string, Set<string>>()
  for (const line of text.split('\n')) {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/)
    if (net.isIP(address) === 0) continue
    for (const name of names) byName.getOrInsertComputed(name, () => new Set()).add(address)
  }
  return new Map([...byName].map(([name, addresses]) => [name, [...addresses]]))
}
