import { describe, expect, it } from 'vitest'
import { frameLimit, Framer, unauthenticatedFrameLimit } from '../../../src/collect/net/framer.ts'
import { randomBytes, seeded } from '../../support/random.ts'
import { failureOf, valueOf } from '../../support/results.ts'

function sized(body: Buffer): Buffer {
  return Buffer.concat([sizeOf(body.length), body])
}

function sizeOf(size: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(size)
  return bytes
}

/** Returns all frames that the framer produces from these chunks. */
function framesOf(chunks: readonly Buffer[], framer = new Framer()): readonly Buffer[] {
  return chunks.flatMap((chunk) => valueOf(framer.push(chunk)))
}

const random = seeded(1)
const bodies = [4, 5, 11, 4, 300, 70_000, 4, 6].map((length) => randomBytes(random, length))
const stream = Buffer.concat(bodies.map(sized))

describe('frames', () => {
  it('come out of a single chunk, in order', () => {
    const frames = framesOf([stream])
    expect(frames).toHaveLength(bodies.length)
    expect(Buffer.concat(frames.map(sized)).equals(stream)).toBe(true)
  })

  it('come out of single bytes', () => {
    const short = bodies.filter((body) => body.length < 1_000)
    const bytes = Buffer.concat(short.map(sized))
    expect(framesOf(Array.from(bytes, (byte) => Buffer.from([byte])))).toEqual(short)
  })

  it('come out of a stream split in two anywhere', () => {
    const short = bodies.filter((body) => body.length < 100)
    const bytes = Buffer.concat(short.map(sized))
    for (let at = 0; at <= bytes.length; at++) {
      expect(framesOf([bytes.subarray(0, at), bytes.subarray(at)])).toEqual(short)
    }
  })

  it('come out of a stream split at random', () => {
    for (let round = 0; round < 50; round++) {
      const chunks: Buffer[] = []
      for (let at = 0; at < stream.length;) {
        const length = Math.floor(random() ** 4 * 20_000)
        chunks.push(stream.subarray(at, at + length))
        at += length
      }
      // Compare whole buffers, because a matcher would inspect each of the 70,000 bytes separately.
      const frames = framesOf(chunks)
      expect(frames.map(({ length }) => length)).toEqual(bodies.map(({ length }) => length))
      expect(Buffer.concat(frames.map(sized)).equals(stream)).toBe(true)
    }
  })

  it('are returned exactly when their last byte arrives', () => {
    const framer = new Framer()
    const bytes = sized(Buffer.from('abcd'))
    expect(valueOf(framer.push(bytes.subarray(0, 7)))).toEqual([])
    expect(valueOf(framer.push(bytes.subarray(7)))).toEqual([Buffer.from('abcd')])
    expect(valueOf(framer.push(Buffer.alloc(0)))).toEqual([])
  })
})

describe('invalid sizes', () => {
  it.each([0, 1, 2, 3, -1, -4, -(2 ** 31), 2 ** 31 - 1, unauthenticatedFrameLimit + 1])('%d', (size) => {
    const failure = failureOf(new Framer().push(sizeOf(size)))
    expect(failure).toMatchObject({
      reason: 'protocol',
      detail: `not a Kafka broker: frame of ${size} bytes announced, 4 to ${unauthenticatedFrameLimit} expected`,
    })
  })

  it('below 4 are detected at their fourth byte, also after valid frames', () => {
    const framer = new Framer()
    expect(valueOf(framer.push(Buffer.concat([sized(Buffer.from('abcd')), Buffer.from([0xff, 0xff])])))).toHaveLength(1)
    expect(valueOf(framer.push(Buffer.from([0xff])))).toEqual([])
    expect(failureOf(framer.push(Buffer.from([0xff]))).reason).toBe('protocol')
  })

  it('depend on the limit, which is raised after the handshake', () => {
    const framer = new Framer()
    expect(framer.push(sizeOf(unauthenticatedFrameLimit)).ok).toBe(true)
    const trusted = new Framer()
    trusted.limit = frameLimit
    expect(trusted.push(sizeOf(unauthenticatedFrameLimit + 1)).ok).toBe(true)
    const greedy = new Framer()
    greedy.limit = frameLimit
    expect(failureOf(greedy.push(sizeOf(frameLimit + 1))).detail).toContain(`4 to ${frameLimit} expected`)
  })
})

describe('a response that is too large', () => {
  const first = sized(Buffer.from('abcd'))

  it.each([
    ['the limit', frameLimit + 1],
    ['the budget', 6 * 2 ** 20],
  ])('for %s is refused with its id, wherever the stream is split', (_, bytes) => {
    const head = Buffer.concat([sizeOf(bytes), sizeOf(7)])
    for (let at = 0; at < head.length; at++) {
      const budget = { maxBytes: 5 * 2 ** 20, usedBytes: 0 }
      const framer = Object.assign(new Framer(undefined, frameLimit), { budget })
      expect(framesOf([first, head.subarray(0, at)], framer)).toHaveLength(1)
      expect(failureOf(framer.push(head.subarray(at))).reason).toBe('protocol')
      expect([framer.refused, budget.usedBytes]).toEqual([{ id: 7, bytes }, 0])
    }
  })

  it('is forgotten by clear while its id is awaited', () => {
    const framer = new Framer()
    framesOf([first, sizeOf(frameLimit)], framer)
    expect(framer.hasPart).toBe(true)
    framer.clear()
    expect(framesOf([first], framer)).toEqual([Buffer.from('abcd')])
  })
})

describe('hints', () => {
  const hints: readonly (readonly [string, Buffer, string, string])[] = [
    ['HTTP', Buffer.from('HTTP/1.1 400 Bad Request\r\n'), 'protocol', 'an HTTP server answered, not a Kafka broker'],
    ['a TLS alert', Buffer.from('15030300020246', 'hex'), 'tls', 'received a TLS alert: this listener wants TLS'],
    ['SSH', Buffer.from('SSH-2.0-OpenSSH'), 'protocol', 'not a Kafka broker: frame of 1397966893 bytes announced'],
    ['SMTP', Buffer.from('220 mail'), 'protocol', 'not a Kafka broker'],
  ]
  it.each(hints)('%s', (_, bytes, reason, detail) => {
    const failure = failureOf(new Framer().push(bytes))
    expect(failure.reason).toBe(reason)
    expect(failure.detail).toContain(detail)
  })

  it('an HTTP server is recognized even if its bytes arrive one at a time', () => {
    const framer = new Framer()
    for (const byte of Buffer.from('HTT')) expect(framer.push(Buffer.from([byte])).ok).toBe(true)
    expect(failureOf(framer.push(Buffer.from('P'))).detail).toContain('HTTP server')
  })
})

describe('memory', () => {
  const arrayBuffers = (): number => process.memoryUsage().arrayBuffers

  it('is not allocated for an announced size', () => {
    const before = arrayBuffers()
    const framers = Array.from({ length: 100 }, () => {
      const framer = new Framer()
      framer.limit = frameLimit
      framer.push(sizeOf(frameLimit))
      return framer
    })
    expect(framers).toHaveLength(100)
    expect(arrayBuffers() - before).toBeLessThan(16 * 1024 * 1024)
  })

  it('for a frame that arrives byte by byte is about the size of the frame', () => {
    const framer = new Framer()
    const before = process.memoryUsage()
    framer.push(sizeOf(unauthenticatedFrameLimit))
    // Each chunk has its own allocation, as chunks from a socket do.
    for (let i = 1; i < unauthenticatedFrameLimit; i++) framer.push(Buffer.from(new Uint8Array([i])))
    const after = process.memoryUsage()
    // The limit allows for uncollected garbage. Keeping a Buffer object for each byte would take 250 MiB of heap.
    expect(after.heapUsed - before.heapUsed).toBeLessThan(100 * 1024 * 1024)
    const [frame] = valueOf(framer.push(Buffer.from([0])))
    expect(frame).toHaveLength(unauthenticatedFrameLimit)
    expect(frame?.subarray(0, 4)).toEqual(Buffer.from([1, 2, 3, 4]))
  })

  it('of a large frame is not shared with the next frame', () => {
    const framer = new Framer()
    framer.push(sizeOf(unauthenticatedFrameLimit))
    framer.push(Buffer.alloc(unauthenticatedFrameLimit - 1))
    const [frame, next] = valueOf(framer.push(Buffer.concat([Buffer.alloc(1), sized(Buffer.from('abcd'))])))
    expect([frame?.length, next]).toEqual([unauthenticatedFrameLimit, Buffer.from('abcd')])
    expect(next?.buffer).not.toBe(frame?.buffer)
  })

  it('is freed by clear, and the next bytes start a new frame', () => {
    const framer = new Framer()
    framer.push(Buffer.concat([sizeOf(100), Buffer.alloc(50)]))
    framer.clear()
    expect(valueOf(framer.push(sized(Buffer.from('abcd'))))).toEqual([Buffer.from('abcd')])
  })

  it('for a large frame in many chunks is copied in linear time', () => {
    const framer = new Framer()
    framer.limit = frameLimit
    const chunk = Buffer.alloc(1_024)
    framer.push(sizeOf(64 * 1024 * 1024))
    let frames: readonly Buffer[] = []
    // Copying all collected bytes at each chunk would move 2 TB.
    for (let i = 0; i < 64 * 1024; i++) frames = valueOf(framer.push(chunk))
    expect(frames.map((frame) => frame.length)).toEqual([64 * 1024 * 1024])
  })
})

describe('a budget that connections share', () => {
  const mebibyte = 2 ** 20
  function framers() {
    const budget = { maxBytes: 5 * mebibyte, usedBytes: 0 }
    const framer = (): Framer => Object.assign(new Framer(undefined, frameLimit), { budget })
    return { budget, framer }
  }

  it('refuses a frame that can never fit as too large', () => {
    expect(
      failureOf(
        framers()
          .framer()
          .push(sizeOf(6 * mebibyte)),
      ),
    ).toMatchObject({ isTooLarge: true })
  })

  it('refuses a frame while others hold the room, but never a small one', () => {
    const { framer } = framers()
    valueOf(framer().push(sizeOf(5 * mebibyte)))
    expect(failureOf(framer().push(sizeOf(2 * mebibyte))).isTooLarge).toBeUndefined()
    expect(valueOf(framer().push(sized(Buffer.alloc(100))))).toHaveLength(1)
  })

  it('gets its bytes back from a complete frame and from a closed connection', () => {
    const { budget, framer } = framers()
    const [complete, closed] = [framer(), framer()]
    valueOf(closed.push(sizeOf(2 * mebibyte)))
    valueOf(complete.push(sized(Buffer.alloc(3 * mebibyte))))
    expect(budget.usedBytes).toBe(2 * mebibyte)
    closed.clear()
    closed.clear()
    expect(budget.usedBytes).toBe(0)
  })
})
