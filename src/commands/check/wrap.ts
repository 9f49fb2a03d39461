/** Breaks sentences and shell commands into lines of a given width. A word is never split. */

/**
 * Matches a command in backticks, as `code` in wording/sentences.ts writes it. Only known commands match, because a
 * consumer group's name can have backticks too.
 */
const commandInText = /`((?=[^`]*kafka-[\w-]+\.sh |--zookeeper\.server=)[^`]+)`[.,]?/g

/** `first` begins the first line, and `indent` the others. */
export function wrapText(text: string, width: number, first = '', indent = ' '.repeat(first.length)): string[] {
  return fill(text.match(/\S+/g) ?? [], width, first, indent)
}

export type Part = { readonly text: string } | { readonly command: string }

/** Takes the commands out of sentences. A shell would misread a backtick or a full stop that is copied with one. */
export function splitCommands(sentences: string): readonly Part[] {
  const parts: Part[] = []
  let from = 0
  for (const match of sentences.matchAll(commandInText)) {
    parts.push({ text: sentences.slice(from, match.index).trim() }, { command: match[1] ?? match[0] })
    from = match.index + match[0].length
  }
  const rest = sentences.slice(from).trim()
  return rest === '' ? parts : [...parts, { text: rest }]
}

/** Continues the lines with a backslash. A flag stays with its value. */
export function wrapCommand(command: string, width: number, indent: string): string[] {
  if (indent.length + command.length <= width) return [indent + command]
  const lines = fill(shellPieces(command), width - 2, indent, `${indent}  `)
  return lines.map((line, i) => (i < lines.length - 1 ? `${line} \\` : line))
}

/** Splits only at spaces that a shell ignores: outside quotes, or in a command substitution. */
function shellPieces(command: string): readonly string[] {
  const pieces: string[] = []
  const closers: string[] = []
  let piece = ''
  for (let at = 0; at < command.length; at++) {
    const [character, closer] = [command.charAt(at), closers.at(-1)]
    const isQuoted = closer === "'" || closer === '"'
    const isBeforeValue = /^--[\w.-]+$/.test(piece) && command[at + 1] !== '-'
    if (character === ' ' && !isQuoted && !isBeforeValue && !piece.startsWith('#')) {
      pieces.push(piece)
      piece = ''
      continue
    }
    piece += character
    if (character === closer) closers.pop()
    else if (closer === "'") continue
    else if (character === '\\') piece += command.charAt(++at)
    else if (character === '(' && (!isQuoted || command[at - 1] === '$')) closers.push(')')
    else if (!isQuoted && `'"`.includes(character)) closers.push(character)
  }
  return [...pieces, piece]
}

function fill([word = '', ...words]: readonly string[], width: number, first: string, indent: string): string[] {
  const lines: string[] = []
  let line = first + word
  for (const next of words) {
    if (line.length + 1 + next.length <= width) {
      line += ` ${next}`
    } else {
      lines.push(line)
      line = indent + next
    }
  }
  return [...lines, line]
}
