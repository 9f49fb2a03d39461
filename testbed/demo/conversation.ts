/** The demo's interactive prompt. */
import { clearLine, createInterface, cursorTo, type Interface } from 'node:readline'
import type { ReadStream } from 'node:tty'
import { parseCommand, type Command } from './commands.ts'
import { perform, type Session } from './session.ts'

const FIRST_COMMAND_MS = 5_000

export interface Terminal {
  readonly input: NodeJS.ReadableStream & Partial<Pick<ReadStream, 'isTTY'>>
  readonly output: NodeJS.WritableStream
}

export interface Conversation {
  /** Prints a line above the prompt, and keeps what the user has typed. */
  readonly say: (line: string) => void
  /** Takes commands until `quit`, the end of the input, or Ctrl-C. */
  hold(session: Session): Promise<void>
  close(): void
}

/**
 * Commands are queued and run one at a time. At a terminal, `status`, `help` and `quit` skip the queue. From a pipe all
 * commands run in order, and the demo exits when the queue is empty. A pipe without commands gets the tour, which a
 * later `quit` interrupts.
 */
export function openConversation({ input, output }: Terminal, run = perform): Conversation {
  const isTerminal = input.isTTY === true
  // The line reader is opened only by `hold`, because before that it would swallow input and Ctrl-C.
  let opened: Interface | undefined
  let silence: NodeJS.Timeout | undefined
  const say = (line: string): void => {
    if (isTerminal) {
      cursorTo(output, 0)
      clearLine(output, 0)
    }
    output.write(`${line}\n`)
    if (isTerminal) opened?.prompt(true)
  }
  const hold = (session: Session): Promise<void> =>
    new Promise((resolve, reject) => {
      const lines = createInterface({ input, output, prompt: 'demo> ', terminal: isTerminal })
      opened = lines
      let queue = Promise.resolve()
      let hasCommands = false
      let hasToured = false
      const done = async (command: Command): Promise<void> => {
        try {
          if (!(await run(command, session))) resolve()
        } catch (error) {
          if (!session.signal.aborted) say(messageOf(error))
        }
      }
      const tourIfSilent = (): void => {
        if (hasCommands || hasToured || session.signal.aborted) return
        hasToured = true
        say('There is no terminal and no command, so the demo runs the tour and exits.')
        queue = run({ kind: 'tour', text: 'tour' }, session).then(() => {
          if (!hasCommands) resolve()
        }, reject)
      }
      lines.on('line', (line) => {
        const command = parseOrExplain(line, session)
        if (isTerminal) lines.prompt()
        if (command === undefined) return
        const isAct = 'text' in command
        // A script's commands run in order, but its `quit` need not wait for a tour that it did not ask for.
        const endsTour = hasToured && !hasCommands && command.kind === 'quit'
        hasCommands = true
        if ((isTerminal && !isAct) || endsTour) void done(command)
        else queue = queue.then(() => (session.signal.aborted ? undefined : done(command)))
      })
      lines.on('SIGINT', resolve)
      lines.on('close', () => {
        opened = undefined
        if (isTerminal) {
          output.write('\n')
          resolve()
          return
        }
        tourIfSilent()
        // Wait for the verdict on the last command, which comes only after that command is done.
        void queue.then(() => session.watch.settle()).then(resolve)
      })
      if (isTerminal) lines.prompt()
      else silence = setTimeout(tourIfSilent, FIRST_COMMAND_MS)
    })
  const close = (): void => {
    clearTimeout(silence)
    opened?.close()
  }
  return { say, hold, close }
}

function parseOrExplain(line: string, { cluster, say }: Session): Command | undefined {
  try {
    return parseCommand(line, cluster.roles)
  } catch (error) {
    say(messageOf(error))
    return undefined
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
