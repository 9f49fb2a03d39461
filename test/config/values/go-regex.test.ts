import { expect, it } from 'vitest'
import { parseGoRegex } from '../../../src/config/values/go-regex.ts'

/** A pattern, the names that it matches in Go, and the names that it does not match. */
const MEANINGS: [string, string[], string[]][] = [
  ['', ['', 'a'], []],
  ['.*', ['', 'a'], []],
  ['^$', [''], ['a']],
  ['orders', ['orders', 'my-orders-v2'], ['order']],
  ['^orders$', ['orders'], ['my-orders', 'orders2']],
  ['^(?:a|b)$', ['a', 'b'], ['ab']],
  ['(?i)^ORDERS', ['orders.eu'], ['x-orders']],
  ['(?is)a.b', ['A\nB'], ['ab']],
  [String.raw`\Aab\z`, ['ab'], ['ab\n', 'xab', 'A']],
  [String.raw`a\-b\_c\:d\.e`, ['a-b_c:d.e'], ['a-b_c:dxe']],
  [String.raw`a\ b\/c`, ['a b/c'], ['ab/c']],
  [String.raw`^[a\-z\]]+$`, ['a-z]'], ['b']],
  ['^[]a]+$', [']a'], ['b']],
  ['^[^]a]+$', ['b'], [']', 'a']],
  ['^[[a]+$', ['[a'], ['b']],
  ['^[[:alpha:]_]+$', ['Ab_'], ['a1', ':']],
  ['^[^[:digit:]]+$', ['ab'], ['a1']],
  [String.raw`^[\w.]+$`, ['a_1.b'], ['a-b']],
  [String.raw`^\d{2,3}$`, ['12', '123'], ['1', '1234']],
  ['^a{,2}$', ['a{,2}'], ['aa']],
  ['^{a}]$', ['{a}]'], ['a']],
  [String.raw`^\Qa.b*\E+$`, ['a.b*', 'a.b**'], ['axb']],
  [String.raw`\Q(`, ['('], ['a']],
  ['^(?P<name>a)$', ['a'], ['b']],
  [String.raw`^\x{e9}\x41$`, ['éA'], ['e']],
  [String.raw`^\pL+$`, ['é'], ['1']],
  ['^é+$', ['éé'], ['e']],
  ['^(?i:A)b$', ['ab'], ['aB']],
  ['a$?', ['ab'], ['b']],
  ['^*a', ['ba'], ['b']],
  ['a(?i)b', ['aB'], ['AB']],
]

it.each(MEANINGS)('%j matches the right names', (text, found, notFound) => {
  const pattern = parseGoRegex(text)
  if (!('test' in pattern)) throw new Error(pattern.problem)
  expect(found.filter((name) => !pattern.test(name))).toEqual([])
  expect(notFound.filter((name) => pattern.test(name))).toEqual([])
})

const REJECTED: [string, string][] = [
  ['a(', 'missing closing ): `a(`'],
  ['a)', 'unexpected ): `a)`'],
  ['*a', 'missing argument to repetition operator: `*`'],
  ['a**', 'invalid nested repetition operator: `**`'],
  ['[a', 'missing closing ]: `[a`'],
  ['[z-a]', 'invalid character class range: `z-a`'],
  ['[[:nope:]]', 'invalid character class range: `[:nope:]`'],
  ['a(?=b)', 'Go regexes have no lookahead or lookbehind (use --topic.exclude or --group.exclude)'],
  ['(?!b)', 'Go regexes have no lookahead or lookbehind (use --topic.exclude or --group.exclude)'],
  ['(?<=b)a', 'Go regexes have no lookahead or lookbehind (use --topic.exclude or --group.exclude)'],
  [String.raw`(a)\1`, 'Go regexes have no backreferences'],
  [String.raw`\u0041`, 'invalid escape sequence: `\\u`'],
  ['a{1,2000}', 'invalid repeat count: `{1,2000}`'],
  [String.raw`\y`, 'invalid escape sequence: `\\y`'],
]

it.each(REJECTED)('%j is rejected', (text, reason) => {
  expect(parseGoRegex(text)).toEqual({ problem: `${JSON.stringify(text)} is not a valid regex: ${reason}` })
})
