import { describe, expect, it } from 'vitest'
import { JsonSplitter, parseJson } from '../../../src/outputs/state-file/json-pieces.ts'

/** Splits the text, and reassembles the object from its pieces. */
function split(text: string, chunkLength: number, freeHeapBytes = Infinity): unknown {
  const splitter = new JsonSplitter(() => freeHeapBytes)
  const found: Record<string, unknown> = {}
  for (let at = 0; at < text.length; at += chunkLength) {
    for (const piece of splitter.take(text.slice(at, at + chunkLength))) {
      if (piece.kind === 'array') found[piece.key] = []
      else if (piece.kind === 'value') found[piece.key] = parseJson(piece.text)
      else (found[piece.key] as unknown[]).push(parseJson(piece.text))
    }
  }
  return splitter.isComplete ? found : 'incomplete'
}

const whole = {
  number: -1.5e3,
  'a "key", with: \\': 'a ] } , : " \\',
  none: [],
  rows: [1, null, 'x]', [[], [2]], { a: { b: ['}'] } }],
  object: { rows: [1, 2] },
}

describe('a JSON object in chunks', () => {
  it.each([undefined, 2, '\t'])('equals the result of JSON.parse for every chunk size, indented by %j', (indent) => {
    const text = `${JSON.stringify(whole, undefined, indent)}\r\n`
    for (let length = 1; length <= text.length; length++) expect(split(text, length)).toEqual(whole)
  })

  it('is incomplete wherever it is cut', () => {
    const text = JSON.stringify(whole)
    for (let length = 0; length < text.length; length++) expect(split(text.slice(0, length), 7)).toBe('incomplete')
  })

  it.each([
    ['[1]', 'not_an_object'],
    ['{}{}', 'trailing_text'],
    ['{"a":1,}', 'syntax'],
    ['{"a":[1,]}', 'syntax'],
    ['{"a":[1 2]}', 'syntax'],
    ['{"a":[1}}', 'syntax'],
    ['{"a":}', 'syntax'],
    ['{"a",1}', 'syntax'],
    ['{1:1}', 'syntax'],
  ])('%s is rejected: %s', (text, fault) => {
    expect(() => split(text, 3)).toThrow(fault)
  })

  it('rejects a piece that would not fit the heap, before the piece has ended', () => {
    expect(() => split(`{"a":{"b":[${'{},'.repeat(1_000)}`, 100, 10_000)).toThrow('too_large')
  })
})
