/** Plays the faults that close no socket, one after the other, and times each until the exporter logs it. */
import { waitUntil } from '../../testbed/helpers/wait.ts'
import type { Figures } from './measure.ts'
import { options } from './options.ts'
import { loggedAt, type Subject } from './subject.ts'

const shownDeadlineMs = 30_000

export async function timeFurtherFaults(subject: Subject): Promise<Figures> {
  const { cluster } = subject
  const broker = cluster.ports.findIndex((_, i) => !options.kill.includes(i + 1)) + 1
  const time = async (message: RegExp, act: () => unknown): Promise<number> => {
    const since = performance.now()
    await act()
    const shownAt = (): number => loggedAt(subject, message, since)[0] ?? Infinity
    await waitUntil(message.source, () => shownAt() < Infinity, shownDeadlineMs, 50).catch(() => undefined)
    return shownAt() - since
  }
  return {
    'stall shown, ms': await time(/writes with acks=all are stalled/, () => subject.setStalled(true)),
    'end of the stall shown, ms': await time(/no partition is stalled/, () => subject.setStalled(false)),
    'pause shown, ms': await time(/broker does not answer/, () => cluster.send({ do: 'hang', broker })),
    'end of the pause shown, ms': await time(/broker answers/, () => cluster.send({ do: 'release', broker })),
  }
}
