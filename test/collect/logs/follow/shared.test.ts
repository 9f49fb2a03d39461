import { appendFileSync as append, symlinkSync, writeFileSync as write } from 'node:fs'
import { expect, test } from 'vitest'
import { FollowerScene } from './scene.ts'

test.each([
  [['server.log', 'current.log'], false],
  [['current.log', 'server.log'], false],
  [['server.log', 'current.log'], true],
  [['current.log', 'server.log'], true],
])('a file with two names is read once, also after a restart: %s, from start %s', async (files, fromStart) => {
  const scene = new FollowerScene()
  const log = scene.path('server.log')
  write(log, `${'old '.repeat(30)}\n`)
  symlinkSync('server.log', scene.path('current.log'))
  const options = { files, fromStart, positions: scene.path('positions.json') }
  for (const round of [1, 2, 3]) {
    const follower = scene.follow(options)
    await scene.read(follower)
    append(log, `${round}\n`)
    await scene.read(follower)
    await follower.committed(new Set())
    await follower.close()
    append(log, `${round} while it was stopped\n`)
  }
  const whole = ['1', '1 while it was stopped', '2', '2 while it was stopped', '3']
  expect(scene.text.split('\n').filter((line) => /^\d/.test(line))).toEqual(whole)
  scene.clean()
})
