/** Replaces `@FILE` on the command line with the file's lines, one argument each, as kafka_exporter does. */
import { startedAs } from '../../model/helpers/program.ts'
import { isInvalid, show, type Invalid } from '../values/invalid.ts'
import { isKnownFlag, isValueOf } from './flags.ts'
import { readSecretText, readSmallFile, type ReadFile } from './read-file.ts'

/** The maximum number of files to read. It also stops the recursion of a file that names itself. */
const maxFiles = 16
const maxArguments = 1_000
/** The same as kafka_exporter's. */
const maxLineLength = 65_536

interface Word {
  readonly text: string
  /** The file and the line. Absent for a word of the command line. */
  readonly origin?: string
}

/** Errors never quote a line, because the file may hold a password, or be the wrong file. */
export function expandArgumentFiles(
  argv: readonly string[],
  readFile: ReadFile = readSmallFile,
  { isKafkaExporter } = startedAs(),
): { readonly flags: readonly string[] } | Invalid {
  const pending: Word[] = argv.map((text) => ({ text }))
  const flags: string[] = []
  let files = 0
  for (let word = pending.shift(); word !== undefined; word = pending.shift()) {
    const { text, origin } = word
    const isValue = isValueOf(flags.at(-1) ?? '', text)
    // Under the exporter's own name, `--sasl.password @x` means the password "@x".
    if (text.startsWith('@') && (isKafkaExporter || !isValue)) {
      if (++files > maxFiles) return { problem: `@FILE: more than ${maxFiles} files; does a file name itself?` }
      const read = readWords(text.slice(1), readFile)
      if (isInvalid(read)) return { problem: `${origin ?? '@FILE'}: ${read.problem}` }
      pending.unshift(...read.words)
    } else if (origin === undefined || isValue || isKnownFlag(text)) flags.push(text)
    else return { problem: `${origin}: not a known flag; write one --FLAG=VALUE on each line, and see --help-all` }
  }
  return { flags }
}

function readWords(path: string, readFile: ReadFile): { readonly words: readonly Word[] } | Invalid {
  if (path === '') return { problem: 'needs the name of a file after @' }
  const read = readSecretText(path, readFile)
  if (isInvalid(read)) return read
  const name = show(path)
  const words: Word[] = []
  for (const [index, text] of read.text.split(/\r?\n/).entries()) {
    if (text.startsWith('#') || text.trim() === '') continue
    const origin = `line ${index + 1} of ${name}`
    if (text.length > maxLineLength) return { problem: `${origin} is longer than 64 KiB` }
    if (words.length === maxArguments) return { problem: `${name} has more than ${maxArguments} arguments` }
    words.push({ text, origin })
  }
  return { words }
}
