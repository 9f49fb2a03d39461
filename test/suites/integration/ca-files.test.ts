/** Holds the table of CA files against real Java and Go clients, and against the built `status` command. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { STATUS } from '../../../testbed/scenes/web-deps.ts'
import { caFiles, serveChain } from '../../collect/net/ca-files.ts'

const scratch = mkdtempSync(join(tmpdir(), 'ca-files-'))
const [file, goClient] = [join(scratch, 'ca.pem'), join(scratch, 'handshake')]
const run = async (program: string, ...args: readonly string[]): Promise<string> =>
  (await promisify(execFile)(program, args, { timeout: 240_000 })).stdout

beforeAll(async () => {
  await run('java', '-m', 'jdk.compiler/com.sun.tools.javac.Main', '-d', scratch, 'test/fixtures/java/Handshake.java')
  await run('go', 'build', '-o', goClient, 'test/fixtures/go/handshake.go')
})
afterAll(() => rmSync(scratch, { recursive: true }))

it.for(caFiles)('%s', async ([, presented, ca, outcome, inJava = outcome]) => {
  writeFileSync(file, ca)
  const port = String(await serveChain(presented, JSON.stringify({ ...STATUS, level: 'ok' })))
  const java = await run('java', '-XX:TieredStopAtLevel=1', '-cp', scratch, 'Handshake', file, port)
  expect(java).toMatch(inJava === 'connects' ? /^connects$/ : /SSLHandshakeException/)
  expect(await run(goClient, file, port)).toMatch(outcome === 'connects' ? /^connects$/ : /x509/)
  const ours = await run(
    process.execPath,
    'dist/main.js',
    'status',
    `--ca-file=${file}`,
    `https://127.0.0.1:${port}`,
  ).catch((error: unknown) => (error as { readonly stdout: string }).stdout)
  expect(ours).toMatch(outcome === 'connects' ? /^OK/ : /^UNKNOWN.*certificate/)
})
