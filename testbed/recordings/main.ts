/** `npm run record`: runs a drill or a night with an exporter that records its inputs, and saves the recording. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildRecordingExporter } from './build.ts'
import { pack } from './pack.ts'
import { TAPES } from './tape.ts'

const HELP = `Records what enters the exporter's store, into test/fixtures/recordings/NAME.jsonl.br.

npm run record -- NAME drill ARGUMENTS...   one drill, with the arguments of npm run trial -- drill
npm run record -- NAME night ARGUMENTS...   one night, with the arguments of npm run trial -- nights
npm run record -- NAME run COMMAND...       any command that starts $TESTBED_EXPORTER/dist/main.js

The recording is saved even if a check fails. Then write its expected outputs: npm run replay -- --update NAME`

function commandOf(kind: string | undefined, args: readonly string[], directory: string): readonly string[] {
  const tool = (path: string): string[] => [process.execPath, fileURLToPath(new URL(path, import.meta.url))]
  if (kind === 'drill') return [...tool('../drills/main.ts'), ...args]
  const oracle = [`--out=${join(directory, 'night')}`, `--exporter=${directory}`]
  if (kind === 'night') return [...tool('../nights/main.ts'), ...oracle, ...args]
  return kind === 'run' ? args : []
}

async function main([name = '', kind, ...args]: readonly string[]): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-ha-recording-'))
  try {
    const [program, ...rest] = commandOf(kind, args, directory)
    if (program === undefined || !/^([a-z]+\/)?[a-z][a-z\d-]*$/.test(name)) {
      console.log(HELP)
      return name === '--help' ? 0 : 2
    }
    await buildRecordingExporter(directory)
    const tapes = join(directory, 'tapes')
    mkdirSync(tapes)
    const env = { ...process.env, TESTBED_EXPORTER: directory, [TAPES]: tapes }
    const { status } = spawnSync(program, rest, { stdio: 'inherit', env })
    console.log(`recorded ${name}: ${Math.round(pack(tapes, name) / 1_000)} kB`)
    return status ?? 1
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

process.exitCode = await main(process.argv.slice(2))
