/**
 * Sends ZooKeeper's four-letter words, such as `mntr` and `srvr`.
 */
import type tls from 'node:tls'
import type { Address } from '../../model/helpers/address.ts'
import { failed, success, type Result } from '../../model/helpers/result.ts'
import { blameOwnCertificate } from '../net/certificate-chain.ts'
import { deadline, unblockedNow } from '../net/deadline.ts'
import { networkFailure } from '../net/network-failure.ts'
import { openSocket } from '../net/socket.ts'

/**
 * The four-letter commands that the exporter may send. `crst` and `srst` are left out because they reset statistics.
 * `wchc` and `wchp` are left out because they can keep a server busy for minutes.
 */
export type FourLetterWord = 'mntr' | 'srvr' | 'conf' | 'ruok' | 'dump' | 'cons'

/** Response size limits in bytes. `dump` takes about 100 bytes per session, and `cons` about 200. */
const maxResponseBytes: Readonly<Partial<Record<FourLetterWord, number>>> = {
  dump: 8 << 20,
  cons: 16 << 20,
  mntr: 1 << 20,
}
const defaultMaxResponseBytes = 64 * 1024

export interface WordRequest {
  readonly address: Address
  readonly word: FourLetterWord
  /** Options for `tls.connect`, or undefined for plain TCP. */
  readonly tls: tls.ConnectionOptions | undefined
  /** Covers connecting, the TLS handshake and the whole response. */
  readonly deadlineMs: number
  /** An optional shorter timeout for connecting, without the TLS handshake. */
  readonly connectMs?: number
  /** Called when the server has accepted the connection. */
  readonly connected?: () => void
  readonly signal?: AbortSignal
}

/**
 * Sends one four-letter word over a new connection, and returns the raw response, which `replyKind` classifies. Failure
 * reasons:
 *
 * - `timeout`: the connection was not established in time.
 * - `hung`: the server accepted the connection, but did not finish its response in time.
 * - `closed`: the server closed the connection without sending anything.
 * - `protocol`: the response is too large.
 */
export async function sendWord(request: WordRequest): Promise<Result<string>> {
  const { address, word, deadlineMs, connectMs = deadlineMs, signal, connected } = request
  const maxBytes = maxResponseBytes[word] ?? defaultMaxResponseBytes
  const until = unblockedNow() + deadlineMs
  const isAborted = (): boolean => signal?.aborted === true
  if (isAborted()) return cancelled()
  const opening = openSocket(address, request.tls, Math.min(connectMs, deadlineMs), {
    handshakeMs: deadlineMs,
    accepted: connected,
  })
  // The extra 10 ms let `openSocket` time out first, which gives a more specific reason.
  const opened = await deadline(opening, deadlineMs + 10, signal)
  if (opened === undefined) {
    void opening.then((late) => late.ok && late.value.destroy())
    return cancelled()
  }
  if (!opened.ok) return blameOwnCertificate(opened, request.tls)
  const socket = opened.value
  const chunks: Buffer[] = []
  let length = 0
  const text = (): Result<string> => success(Buffer.concat(chunks).toString())
  const response = new Promise<Result<string>>((resolve) => {
    const onEnd = (): void => resolve(length === 0 ? failed('closed', `${word}: closed without an answer`) : text())
    socket.on('data', (chunk: Buffer) => {
      length += chunk.length
      if (length > maxBytes) resolve(failed('protocol', `${word}: a response of more than ${maxBytes} bytes`))
      else chunks.push(chunk)
    })
    socket.once('end', onEnd)
    socket.once('close', onEnd)
    // A server may reset the connection after it has sent a complete response.
    socket.on('error', (error) => resolve(length === 0 ? networkFailure(error) : text()))
    socket.write(word)
  })
  const inTime = await deadline(response, Math.max(0, until - unblockedNow()), signal)
  socket.destroy()
  if (inTime !== undefined) return blameOwnCertificate(inTime, request.tls)
  if (isAborted()) return cancelled()
  const progress = length === 0 ? 'connected, but no response' : `only ${length} bytes of the response`
  return failed('hung', `${word}: ${progress} within ${Math.round(deadlineMs)} ms`)
}

function cancelled(): Result<never> {
  return failed('closed', 'the request was cancelled')
}

/**
 * Classifies the response to a four-letter command. `refused` means that the command is not in the whitelist.
 * `not_serving` means that the server has no quorum, or is a leader with `leaderServes=no`.
 */
export function replyKind(word: FourLetterWord, text: string): 'text' | 'refused' | 'not_serving' | 'http' {
  if (text.startsWith(`${word} is not executed because it is not in the whitelist`)) return 'refused'
  if (text.startsWith('This ZooKeeper instance is not currently serving requests')) return 'not_serving'
  return text.startsWith('HTTP/') ? 'http' : 'text'
}
