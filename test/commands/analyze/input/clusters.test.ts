import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { scratch } from '../scratch.ts'
import { recorded } from '../../../collect/logs/lines.ts'
import { run, analyzeFiles } from '../../../../testbed/exporter/analyze.ts'

const root = join(import.meta.dirname, '../../../fixtures/logs')
// The directory name mentions ZooKeeper, to show that it does not affect how Kafka's logs are read.
const { directory, written } = scratch('zookeeper-and-kafka')

describe('logs of two clusters', () => {
  const ofTwo = ['2.6.0/A', '2.6.0/G'].map((name) => join(root, name))
  it.each(['text', 'json', 'html'])('are rejected with a list of the files of each cluster: %s', async (format) => {
    const { code, out, err } = await run([`--format=${format}`, ...ofTwo])
    expect({ code, out }).toEqual({ code: 2, out: '' })
    expect(err).toContain('these logs are from 2 clusters; analyze one cluster at a time')
    const lines = err.replaceAll('kafka-ha-exporter analyze: ', '').replaceAll(`${root}/`, '').split('\n')
    const parts = lines.flatMap((line, index) => (line.startsWith('cluster ') ? index : []))
    expect(parts).toHaveLength(2)
    const files = (from = 0, to = lines.length): string[] => lines.slice(from + 1, to).filter((line) => line !== '')
    const names = ['kafka1', 'kafka2', 'kafka3', 'zk1', 'zk2', 'zk3'].map((name) => `${name}.log.gz`)
    for (const [scenario, listed] of [
      ['A', files(parts[0], parts[1])],
      ['G', files(parts[1])],
    ] as const) {
      expect(listed.map((line) => line.trim().replace(' (by its directory)', ''))).toEqual(
        names.map((name) => `2.6.0/${scenario}/${name}`),
      )
    }
  })
  it('list a file whose cluster is unknown', async () => {
    const files = ['kafka1', 'kafka2', 'zk1'].map((name) =>
      written(`mixed-${name}.log`, recorded(`2.6.0/${name === 'kafka2' ? 'A' : 'G'}/${name}`)),
    )
    const { code, err } = await run(files)
    expect(code).toBe(2)
    const [, unassigned = ''] = err.split('unknown cluster:')
    // Server 1 mentions none of these brokers' sessions, and all files are in one directory.
    expect(unassigned).toContain('mixed-zk1.log')
    expect(unassigned).not.toContain('mixed-kafka')
  })
  it('without cluster ids are rejected if two logs of one broker overlap', async () => {
    const silent = (text: string): string => text.replace(/^.*(Cluster ID = |clusterId).*\n/gm, '')
    mkdirSync(join(directory, 'a'))
    mkdirSync(join(directory, 'b'))
    const files = ['a', 'b'].map((name) => written(`${name}/server.log`, silent(recorded('2.6.0/A/kafka1'))))
    const { code, out, err } = await run(files)
    expect({ code, out }).toEqual({ code: 2, out: '' })
    expect(err).toContain('two logs have the same node id and file name')
    for (const file of files) expect(err).toContain(file)
  })
  it('get a warning as rotations of one log, and are rejected if they overlap in time', async () => {
    mkdirSync(join(directory, 'anew'))
    const files = [
      written('anew/server.log.2', recorded('2.6.0/A/kafka1')),
      written('anew/server.log', recorded('2.6.0/G/kafka1')),
    ]
    expect((await analyzeFiles(...files)).warnings).toEqual([expect.stringContaining('the ids of 2 clusters')])
    const text = recorded('2.6.0/A/kafka1')
    const id = /Cluster ID = ([\w-]+)/.exec(text)?.[1] ?? ''
    const other = text.replaceAll(id, `${id.slice(1)}${id.slice(0, 1)}`).replace(/0x[0-9a-f]{9}/g, '0x123456789')
    written('anew/server.log', other)
    const { code, err } = await run(files)
    expect([code, err]).toEqual([2, expect.stringContaining('these logs are from 2 clusters')])
  })
  it('assign a file by its directory if its lines do not show the cluster', async () => {
    const { err } = await run(ofTwo)
    expect(err).toContain('2.6.0/G/zk1.log.gz (by its directory)')
  })
  it('in one file get a warning: the cluster may have been recreated', async () => {
    const text = recorded('2.6.0/A/kafka1') + recorded('2.6.0/G/kafka1')
    expect((await analyzeFiles(written('made-anew.log', text))).warnings).toEqual([
      expect.stringContaining('the ids of 2 clusters'),
    ])
  })
  it.each(['2.6.0/G', '3.9.1/H', '4.1.1/H'])('are not suspected in the logs of one cluster: %s', async (name) => {
    expect((await analyzeFiles(join(root, name))).warnings).toEqual([])
  })
})
