/** Presents a risk that planned work has left behind: as a step in the list of fixes, and as a note in the status. */
import type { KafkaTools } from './commands.ts'
import { code, type RiskText } from './sentences.ts'

/** `commandsOf` returns the commands that remove the leftover, or undefined if those of another risk remove it too. */
export function asLeftover<Detail>(
  text: (detail: Detail) => RiskText,
  commandsOf: (detail: Detail, tools: KafkaTools) => readonly string[] | undefined,
) {
  const step = (detail: Detail, tools: KafkaTools) => {
    const commands = commandsOf(detail, tools)
    return commands && { text: text(detail).fix, commands }
  }
  const note = (detail: Detail, tools: KafkaTools) => {
    const { effect, fix } = text(detail)
    const commands = commandsOf(detail, tools)
    return commands && { text: effect, advice: `${fix} Command: ${code(commands.join('; '))}.` }
  }
  // A leftover such as an old throttle is removed before the reassignment, which sets a throttle of its own.
  return { text, fix: { stage: 'before_moves', step }, note } as const
}
