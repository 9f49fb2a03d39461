/** `npm run replay`: replays the recordings, and prints how the outputs differ from the expected ones or a commit's. */
import { spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { recordingNames } from '../../../testbed/recordings/recording.ts'
import { bundleProduct, loadProduct, thisCheckout, unpackCommit } from './bundle.ts'
import { coverageReport, measureCoverage } from './coverage.ts'
import { expectedFileOf, replay } from './replay.ts'

const help = `npm run replay -- [options] [NAME...]

Replays the recordings whose names contain a NAME, by default all, and prints how the outputs differ from the expected ones.

  --update           Write the outputs as the expected ones.
  --against COMMIT   Compare with the outputs of this commit's src/ instead.
  --commit COMMIT    Replay with this commit's src/, and not with the working tree's.
  --stat             Print only the number of differing lines.
  --witness          Compare the verdicts with those that the real exporter gave while it was recorded.
  --coverage         Print the lines that no recording reaches.
  --folder DIR       A folder for --coverage; can be repeated. Default: the engine and the advice, may-stop, incidents and status.

Exit code: 1 if something differs.`

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    update: { type: 'boolean', short: 'u' },
    against: { type: 'string' },
    commit: { type: 'string' },
    stat: { type: 'boolean' },
    witness: { type: 'boolean' },
    coverage: { type: 'boolean' },
    folder: {
      type: 'string',
      multiple: true,
      default: [
        'src/engine',
        'src/answers/advice',
        'src/answers/may-stop',
        'src/answers/incidents',
        'src/answers/status',
      ],
    },
    help: { type: 'boolean' },
  },
})
const names = recordingNames().filter(
  (name) => positionals.length === 0 || positionals.some((part) => name.includes(part)),
)
const print = (text: string): void => void process.stdout.write(`${text}\n`)

/** Without a commit: the working tree. */
function bundleOf(commit: string | undefined, directory: string): Promise<string> {
  if (commit === undefined) return bundleProduct(thisCheckout, directory)
  const checkout = mkdtempSync(join(directory, 'checkout-'))
  unpackCommit(commit, checkout)
  return bundleProduct(checkout, checkout)
}

async function writeTimelines(bundle: string, fileOf: (name: string) => string): Promise<void> {
  const product = loadProduct(bundle)
  for (const name of names) writeFileSync(fileOf(name), (await replay(name, product)).timeline)
}

async function printWitnesses(bundle: string): Promise<number> {
  const product = loadProduct(bundle)
  let code = 0
  for (const name of names) {
    const { witnesses, disagreements } = await replay(name, product, true)
    print([`${name}: ${witnesses - disagreements.length} of ${witnesses} verdicts agree`, ...disagreements].join('\n'))
    if (disagreements.length > 0) code = 1
  }
  return code
}

async function printDifferences(bundle: string, directory: string): Promise<number> {
  const into = (side: string): ((name: string) => string) => {
    mkdirSync(join(directory, side))
    return (name) => join(directory, side, `${name}.txt`)
  }
  const [before, after] = [into('before'), into('after')]
  if (flags.against === undefined) {
    for (const name of names) if (existsSync(expectedFileOf(name))) copyFileSync(expectedFileOf(name), before(name))
  } else {
    await writeTimelines(await bundleOf(flags.against, directory), before)
  }
  await writeTimelines(bundle, after)
  // The attribute puts the time into the header of each hunk.
  writeFileSync(join(directory, 'attributes'), '*.txt diff=timeline\n')
  const settings = ['-c', `core.attributesFile=${join(directory, 'attributes')}`, '-c', 'diff.timeline.xfuncname=^@.*']
  const diff = ['diff', '--no-index', '--exit-code', flags.stat === true ? '--stat' : '--unified=0', 'before', 'after']
  const { status } = spawnSync('git', ['--no-pager', ...settings, ...diff], { cwd: directory, stdio: 'inherit' })
  if (status === 0) print(`no difference in ${names.length} recordings`)
  return status ?? 1
}

async function main(directory: string): Promise<number> {
  if (flags.help === true || names.length === 0) {
    print(`${help}\n\nRecordings: ${recordingNames().join(', ')}`)
    return flags.help === true ? 0 : 2
  }
  const bundle = await bundleOf(flags.commit, directory)
  if (flags.witness === true) return printWitnesses(bundle)
  if (flags.coverage === true) {
    const coverage = await measureCoverage(bundle, () => writeTimelines(bundle, (name) => join(directory, name)))
    print(coverageReport(coverage, flags.folder).join('\n'))
  } else if (flags.update === true) await writeTimelines(bundle, expectedFileOf)
  else return printDifferences(bundle, directory)
  return 0
}

const directory = realpathSync(mkdtempSync(join(tmpdir(), 'kafka-ha-replay-')))
try {
  process.exitCode = await main(directory)
} finally {
  rmSync(directory, { recursive: true, force: true })
}
