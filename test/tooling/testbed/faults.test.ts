import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { propertiesOf } from '../../../testbed/servers/config-files.ts'
import { FreezableDisk } from '../../../testbed/faults/disks.ts'
import { InterBrokerListeners } from '../../../testbed/faults/inter-broker.ts'

let directory: string

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'faults-'))
  mkdirSync(join(directory, 'kafka1'))
})
afterEach(() => rmSync(directory, { recursive: true }))

// The directory is absent, so that a broken guard cannot freeze the machine's own file system.
test('a disk that is not mounted cannot be frozen', async () => {
  const disk = new FreezableDisk(directory, 1)
  await expect(disk.freeze()).rejects.toThrow('is not mounted')
  expect(disk.isFrozen).toBe(false)
})

test('a wrong inter-broker address changes nothing else, and can be undone', async () => {
  const listeners = await InterBrokerListeners.create(1)
  const settings = listeners.addTo({ listeners: 'SSL://127.0.0.1:9093' }, { id: 1, host: '127.0.0.1', port: 9092 })
  const file = join(directory, 'kafka1', 'server.properties')
  const right = propertiesOf(settings)
  writeFileSync(file, right)

  listeners.advertise(directory, 1, 'wrong')
  const changed = readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => !right.split('\n').includes(line))
  expect(changed).toEqual([
    expect.stringMatching(/^advertised.listeners=PLAINTEXT:\/\/127.0.0.1:9092,SSL:\/\/127.0.0.1:9093,REPLICATION:/),
  ])

  listeners.advertise(directory, 1, 'right')
  expect(readFileSync(file, 'utf8')).toBe(right)
})
