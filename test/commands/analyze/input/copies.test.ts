import { basename } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { scratch } from '../scratch.ts'
import { recorded } from '../../../collect/logs/lines.ts'
import { tarOf } from '../archives.ts'
import { analyzeFiles, type AnalyzeJson } from '../../../../testbed/exporter/analyze.ts'

const { directoryWith } = scratch('copies')
const namesOf = ({ files }: AnalyzeJson): string[] => files.map(({ file }) => basename(file))

const text = recorded('2.6.0/G/kafka1')
const compressed = gzipSync(text)
const middle = text.indexOf('\n[2026', text.length / 2) + 1

describe('a compressed file beside a log of the same name', () => {
  it.each([
    ['a whole copy', compressed],
    ['a copy that gzip is still writing', compressed.subarray(0, compressed.length / 2)],
  ])('is ignored, with a note, if it is %s', async (_, copy) => {
    const report = await analyzeFiles(directoryWith({ 'server.log.1': text, 'server.log.1.gz': copy }))
    expect([namesOf(report), report.incomplete]).toEqual([['server.log.1'], null])
    expect(report.notes.join()).toMatch(/ignored as a copy of another log: \S+server\.log\.1\.gz/)
  })
  it('is ignored inside an archive, too', async () => {
    const tar = await tarOf({ 'server.log.1': text, 'server.log.1.gz': compressed })
    expect(namesOf(await analyzeFiles(directoryWith({ 'logs.tar': tar })))).toEqual(['server.log.1'])
  })
  it('is read if it holds an older log', async () => {
    const files = { 'server.log': text.slice(middle), 'server.log.gz': gzipSync(text.slice(0, middle)) }
    expect(namesOf(await analyzeFiles(directoryWith(files)))).toEqual(['server.log', 'server.log.gz'])
  })
  it('is read instead of the log if that is only its beginning', async () => {
    const files = { 'server.log': text.slice(0, middle), 'server.log.gz': compressed }
    expect(namesOf(await analyzeFiles(directoryWith(files)))).toEqual(['server.log.gz'])
  })
})
