import { mkdirSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { findInputs } from '../../../../src/commands/analyze/input/files.ts'
import { scratch } from '../scratch.ts'

const { directory } = scratch('files')

const read = [
  'broker-sgc.log',
  'gc-kafka-1.log',
  'gcp-kafka.log',
  'kafka-gc-0.log',
  'kafka-gc-1001.log',
  'kafka-gc1-2.log',
  'kafka.out',
  'kafka1.log_1',
  'kafka3.txt',
  'node-logs.tar.gz',
  'server.log',
  'server.log-20240223.gz',
  'server.log.2024-02-23-07',
]
const skipped = ['.server.log', 'export.json', 'kafka-0', 'kafka.err', 'messages.1', 'node1.zip']
const others = [
  '00000000000000000042.log',
  '00000000000000000042.index',
  'leader-epoch-checkpoint',
  'log.100000001',
  'myid',
  'kafkaServer-gc.log.0',
  'gc-2024-02-23_07-00-00.log',
  'kafka_gc_pid42.log.0.current',
  'verbosegc.log',
  'brokergc.log',
  'zookeepergc.log',
  'zgc.log',
  'meta.properties',
  '._server.log',
  '.DS_Store',
  'start.sh',
  'log4j2.xml',
  'logback.xml',
  'version-2/log.1',
]

it('selects the logs of a directory by name, and reports other files that may be logs', async () => {
  mkdirSync(join(directory, 'version-2'))
  writeFileSync(join(directory, 'empty.err'), '')
  for (const name of [...read, ...skipped, ...others]) writeFileSync(join(directory, name), 'x\n')
  mkdirSync(join(directory, '.git'))
  mkdirSync(join(directory, 'z/2/3/4/5/6/7'), { recursive: true })
  const inputs = await findInputs([directory])
  const short = (path: string): string => path.slice(directory.length + 1)
  expect(inputs.found.map(({ path }) => short(path))).toEqual(read)
  expect(inputs.skipped.map(short)).toEqual([...skipped, 'z/2/3/4/5/6/7/'])
  const withNamed = await findInputs([directory, join(directory, 'kafka-0')])
  expect(withNamed.skipped.map(short)).not.toContain('kafka-0')
})

it('reads only the newest of too many logs, plus those given as arguments', async () => {
  const many = join(directory, 'many')
  mkdirSync(many)
  for (let i = 0; i < 23; i++) {
    const path = join(many, `server.log.${i}`)
    writeFileSync(path, 'x\n')
    // A higher number means an older file.
    utimesSync(path, 1_700_000_000 - i, 1_700_000_000 - i)
  }
  const named = join(many, 'server.log.22')
  const { found, leftOut } = await findInputs([named, many], 20)
  expect(leftOut).toEqual([join(many, 'server.log.20'), join(many, 'server.log.21')])
  expect(found).toHaveLength(21)
  expect(found.map(({ path }) => path)).toContain(named)
  expect(found.map(({ path }) => path)).not.toContain(join(many, 'server.log.21'))
})
