import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'

const lines = 5_000

/** A process that logs 5 MB, runs `then`, and is returned before anything has read its stderr. */
async function flooded(then: string) {
  const script = `import { createLogger } from '${new URL('../../../src/answers/journal/logger.ts', import.meta.url).href}'
    const logger = createLogger({ level: 'info', format: 'json' })
    for (let i = 0; i < ${lines}; i++) logger.info('x'.repeat(1000))
    console.log('not blocked')
    ${then}`
  const child = spawn(process.execPath, ['--input-type=module', '-e', script])
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  return child
}

function tally(log: string) {
  const entries = log
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { msg: string; lines?: number })
  const written = entries.filter(({ msg }) => msg.startsWith('xxx')).length
  const dropped = entries.reduce((sum, entry) => sum + (entry.lines ?? 0), 0)
  return { written, dropped, last: entries.at(-1)?.msg }
}

it('drops lines while stderr is blocked, and counts them once it is read again', async () => {
  const child = await flooded("process.stdin.on('end', () => logger.info('later')).resume()")
  let log = ''
  child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()))
  await expect.poll(() => log.includes('were dropped'), { timeout: 20_000 }).toBe(true)
  child.stdin.end()
  await once(child, 'close')
  const { written, dropped, last } = tally(log)
  expect([written + dropped, last]).toEqual([lines, 'later'])
})

it('writes the last line before an exit, even if the buffer was full', async () => {
  const fatal = 'fatal'.repeat(300)
  const child = await flooded(`logger.error('${fatal}'); process.exit(1)`)
  const { written, dropped, last } = tally(await text(child.stderr))
  expect([written + dropped, last]).toEqual([lines, fatal])
})

it('exits although stderr is never read', async () => {
  const child = await flooded('process.exit(7)')
  expect(await once(child, 'exit')).toEqual([7, null])
})
