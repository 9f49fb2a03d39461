/** Lays out a command of wording/commands.ts on several lines. A shell runs the lines as it runs the command. */

/** A separator, or a piece of a quoted word (see `shellWord`), in which a separator is text. */
const token = /'[^']*'|\\.|; do |; then |; else |; | && /g

const lineBreaks: Readonly<Partial<Record<string, string>>> = {
  '; do ': '; do\n',
  '; then ': '; then\n',
  '; else ': '\nelse\n',
  '; ': '\n',
  ' && ': ' &&\n',
}

/** One statement a line, indented within a loop or a condition. */
export function shellLines(command: string): readonly string[] {
  const lines = command.replace(token, (text) => lineBreaks[text] ?? text).split('\n')
  let depth = 0
  return lines.map((line, index) => {
    if (['done', 'else', 'fi'].includes(line)) depth--
    const isContinued = lines[index - 1]?.endsWith('&&') === true
    const indent = '  '.repeat(depth + (isContinued ? 2 : 0))
    if (/(?:; do|; then|^else)$/.test(line)) depth++
    return indent + line
  })
}
