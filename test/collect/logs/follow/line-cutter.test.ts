import { describe, expect, test } from 'vitest'
import { LineCutter, maxLineBytes } from '../../../../src/collect/logs/follow/line-cutter.ts'
import { Prng, seeds } from '../../../../testbed/helpers/prng.ts'

const start = { offset: 0, isInCutLine: false }

function cut(chunks: readonly Buffer[], cutter = new LineCutter(start)): readonly string[] {
  const given: string[] = []
  for (const chunk of chunks) cutter.take(chunk, (text) => given.push(text))
  return given
}

/** Splits the bytes into chunks of random size. */
function pieces(bytes: Buffer, random: Prng): readonly Buffer[] {
  const cuts: Buffer[] = []
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + 1 + random.below(random.chance(0.2) ? 100_000 : 40))
    cuts.push(bytes.subarray(at, end))
    at = end
  }
  return cuts
}

describe('lines', () => {
  test('are intact however the bytes are chunked', () => {
    const text = 'Übergabe an 控制器 🦓\r\n\nключ\n'.repeat(50)
    for (const seed of seeds) {
      expect(cut(pieces(Buffer.from(text), new Prng(seed))).join(''), `seed ${seed}`).toBe(text)
    }
  })

  test('that are incomplete are held until a flush, and emitted once', () => {
    const cutter = new LineCutter(start)
    expect(cut([Buffer.from('one\nhal')], cutter)).toEqual(['one\n'])
    const given: string[] = []
    cutter.flush((text) => given.push(text))
    cutter.flush((text) => given.push(text))
    expect(given).toEqual(['hal\n'])
  })

  test('of 64 KiB are intact, and longer ones are truncated and counted', () => {
    const cutter = new LineCutter(start)
    const whole = 'a'.repeat(maxLineBytes)
    expect(cut([Buffer.from(`${whole}\n${whole}b\nc\n`)], cutter)).toEqual([`${whole}\n`, `${whole}\n`, 'c\n'])
    expect(cutter.cutLines).toBe(1)
  })

  test('NULs are dropped, and a hole does not make a line too long', () => {
    const cutter = new LineCutter(start)
    const hole = Buffer.alloc(3 * maxLineBytes)
    expect(cut([Buffer.from('one\n'), hole, hole, Buffer.from('ha\0lf\nnext\n')], cutter).join('')).toBe(
      'one\nhalf\nnext\n',
    )
    expect(cutter.cutLines).toBe(0)
  })

  test('bytes that are not UTF-8 are replaced, within their line', () => {
    expect(cut([Buffer.from([0x61, 0xff, 0xc3, 0x0a, 0x62, 0x0a])]).join('')).toBe('a\ufffd\ufffd\nb\n')
  })
})

describe('saved positions', () => {
  test('resuming at one yields the same lines as reading without interruption', () => {
    for (const seed of seeds.slice(0, 8)) {
      const random = new Prng(seed)
      const bytes = hostile(random)
      const whole = cut([bytes]).join('')
      const cutter = new LineCutter(start)
      let given = ''
      for (const chunk of pieces(bytes, random)) {
        cutter.take(chunk, (text) => (given += text))
        const resumed = new LineCutter(cutter.given)
        expect(given + cut([bytes.subarray(cutter.given.offset)], resumed).join(''), `seed ${seed}`).toBe(whole)
        const lines = given.split('\n')
        const again = cut([bytes.subarray(cutter.lastLine.offset)], new LineCutter(cutter.lastLine)).join('')
        if (given !== '')
          expect(
            lines
              .slice(0, -2)
              .map((line) => `${line}\n`)
              .join('') + again,
          ).toBe(whole)
      }
      expect(cutter.offset).toBe(bytes.length)
    }
  })
})

/** Lines of any length, some overlong, with holes and invalid UTF-8. The last line is incomplete. */
function hostile(random: Prng): Buffer {
  const parts = Array.from({ length: 6 }, () => {
    const length = random.chance(0.2) ? maxLineBytes + random.below(100_000) : random.below(200)
    const fill = random.chance(0.2) ? '\0' : random.chance(0.2) ? 'ä' : 'x'
    return Buffer.concat([Buffer.alloc(length, fill), Buffer.from(random.chance(0.1) ? [0xff, 0x0a] : [0x0a])])
  })
  return Buffer.concat([...parts, Buffer.from('the rest')])
}
