/**
 * Splits a byte stream into the frames that Kafka and ZooKeeper use: an int32 size, followed by that many bytes.
 */
import { failed, failedWith, success, tooLarge, type Failure, type Result } from '../../model/helpers/result.ts'

/** The largest frame accepted before the handshake is complete. */
export const unauthenticatedFrameLimit = 1024 * 1024

/** Enough for a Metadata response with several million partitions. */
export const frameLimit = 256 * 1024 * 1024

/** Frames up to this size need no budget, so that probes still work while other responses have used it up. */
const smallFrameBytes = unauthenticatedFrameLimit

/**
 * An incomplete frame's buffer grows to this many times the bytes received. A socket delivers up to 64 KiB at a time,
 * so a frame of 1 MiB usually needs one buffer, and a frame of 16 MiB two.
 */
const growth = 16

/** Limits the memory that the incomplete frames of many connections take together. */
export interface FrameBudget {
  readonly maxBytes: number
  usedBytes: number
}

/** Without a budget, allocates memory only in proportion to the bytes that have arrived, whatever size the peer announces. */
export class Framer {
  limit: number
  budget: FrameBudget | undefined
  /**
   * The announced size of a frame that was refused, and the four bytes after it. In a response they are the request's
   * id, which distinguishes a response that is too large from stray bytes.
   */
  refused: { readonly id: number; readonly bytes: number } | undefined
  /** Why the current frame is refused. The failure is held back until the four bytes after the size have arrived. */
  #refusal: Result<never> | undefined
  /** The bytes that the current frame has taken from `budget`. */
  #reservedBytes = 0
  readonly #peer: string
  /** The first `#length` bytes of this buffer hold the incomplete frame, or its incomplete size prefix. */
  #part = Buffer.alloc(0)
  #length = 0
  /** The size of the current frame. Undefined until all four bytes of the size prefix have arrived. */
  #size: number | undefined
  /** Whether a complete frame has arrived, which proves that the peer uses this protocol. */
  #hasReceivedFrame = false

  constructor(peer = 'a Kafka broker', limit = unauthenticatedFrameLimit) {
    this.#peer = peer
    this.limit = limit
  }

  get hasPart(): boolean {
    return this.#size !== undefined
  }

  /** Returns the frames that this chunk completes, without their size prefixes. */
  push(chunk: Buffer): Result<readonly Buffer[]> {
    const frames: Buffer[] = []
    for (let rest = chunk; ;) {
      const wanted = this.#refusal === undefined ? (this.#size ?? 4) : 4
      const missing = wanted - this.#length
      const whole = this.#join(rest.subarray(0, missing), wanted)
      if (whole === undefined) return success(frames)
      rest = rest.subarray(missing)
      if (this.#size === undefined) {
        const size = whole.readInt32BE(0)
        const refusal =
          size < 4 || size > this.limit
            ? invalidSize(whole, this.limit, this.#peer, this.#hasReceivedFrame ? undefined : 'no_kafka')
            : this.#reserve(size)
        if (refusal?.ok === false) {
          const mayBeResponse = this.#hasReceivedFrame && size >= 4 && refusal.failure.reason === 'protocol'
          if (!mayBeResponse) return refusal
          this.#refusal = refusal
        }
        this.#size = size
      } else if (this.#refusal !== undefined) {
        this.refused = { id: whole.readInt32BE(0), bytes: this.#size }
        return this.#refusal
      } else {
        frames.push(whole)
        this.#release()
        this.#size = undefined
        this.#hasReceivedFrame = true
      }
    }
  }

  /** Discards the incomplete frame and frees its memory. */
  clear(): void {
    this.#part = Buffer.alloc(0)
    this.#length = 0
    this.#size = undefined
    this.#refusal = undefined
    this.#release()
  }

  /** Returns a failure if the budget has no room for the frame. */
  #reserve(size: number): Result<never> | undefined {
    const { budget } = this
    if (budget === undefined || size <= smallFrameBytes) return undefined
    const limit = `the limit of ${mebibytes(budget.maxBytes)} for the responses of one cluster`
    if (size > budget.maxBytes) return tooLarge(`a response of ${mebibytes(size)} exceeds ${limit}`)
    if (budget.usedBytes + size > budget.maxBytes) return failed('protocol', `concurrent responses exceed ${limit}`)
    budget.usedBytes += size
    this.#reservedBytes = size
    return undefined
  }

  #release(): void {
    if (this.budget !== undefined) this.budget.usedBytes -= this.#reservedBytes
    this.#reservedBytes = 0
  }

  /**
   * Appends `bytes`, and returns the collected bytes once there are `wanted` of them. Copies only data that spans
   * chunks.
   */
  #join(bytes: Buffer, wanted: number): Buffer | undefined {
    if (bytes.length === wanted) return bytes
    const length = this.#length + bytes.length
    if (length > this.#part.length) {
      // A frame that the budget has room for is allocated at once, which saves copying it again and again.
      const larger = Buffer.allocUnsafe(Math.min(wanted, Math.max(growth * length, this.#reservedBytes)))
      this.#part.copy(larger, 0, 0, this.#length)
      this.#part = larger
    }
    bytes.copy(this.#part, this.#length)
    this.#length = length
    if (length < wanted) return undefined
    const whole = this.#part
    this.#part = Buffer.alloc(0)
    this.#length = 0
    return whole
  }
}

function mebibytes(bytes: number): string {
  return `${Math.ceil(bytes / 2 ** 20)} MiB`
}

/** Explains an invalid frame size. The four bytes often reveal that the peer is an HTTP server or a TLS listener. */
function invalidSize(head: Buffer, limit: number, peer: string, found: Failure['found']): Result<never> {
  const size = head.readInt32BE(0)
  const text = head.toString('latin1')
  if (text === 'HTTP') return failed('protocol', `an HTTP server answered, not ${peer}`, found)
  if (head[0] === 0x15 && head[1] === 3)
    return failedWith('wants_tls', 'tls', 'received a TLS alert: this listener wants TLS')
  return failed('protocol', `not ${peer}: frame of ${size} bytes announced, 4 to ${limit} expected`, found)
}
