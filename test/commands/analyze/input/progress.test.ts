import { PassThrough } from 'node:stream'
import { expect, it } from 'vitest'
import { ProgressBar } from '../../../../src/commands/analyze/input/progress.ts'

/** What is drawn while three chunks of 30 MB arrive, 100 ms apart. */
function drawn(terminal: { isTTY?: boolean; columns?: number }, total: number, step = 30e6): string[] {
  const err = Object.assign(new PassThrough({ encoding: 'utf8' }), terminal)
  let now = 0
  const progress = new ProgressBar(err, total, () => now)
  for (; now < 300; now += 100) progress.add(step, 'kafka\u001b/server.log')
  progress.end()
  const text = (err.read() as string | null) ?? ''
  return text.replaceAll('\u001b[K', '').split('\r').slice(1)
}

it('draws a bar five times a second, and clears it at the end', () => {
  expect(drawn({ isTTY: true }, 120e6)).toEqual([
    '[######..................]  25 % 30 MB kafka?/server.log',
    '[##################......]  75 % 90 MB kafka?/server.log',
    '',
  ])
})

it('counts megabytes of a pipe', () => {
  expect(drawn({ isTTY: true }, 0)).toEqual(['60 MB kafka?/server.log', ''])
})

it('fits into a narrow terminal', () => {
  expect(drawn({ isTTY: true, columns: 50 }, 120e6)[0]).toBe('[######..................]  25 % 30 MB server.log')
})

it('draws nothing without a terminal, or for a small input', () => {
  expect(drawn({}, 120e6)).toEqual([])
  expect(drawn({ isTTY: true }, 3e6, 1e6)).toEqual([])
})
