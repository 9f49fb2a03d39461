/** Reads a broker's heap figures through HeapMeter.java. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { deadline } from '../../src/collect/net/deadline.ts'
import { compileClient } from '../../testbed/clients/java-client.ts'
import { javaCommand } from '../../testbed/helpers/java.ts'

const deadlineMs = 120_000

export interface Meter {
  readonly read: (figure: 'allocated' | 'live') => Promise<number>
  readonly close: () => void
}

export async function attachMeter(pid: number, version: string): Promise<Meter> {
  const args = await compileClient(join(import.meta.dirname, 'HeapMeter.java'), { version })
  const child = spawn(javaCommand(), [...args, String(pid)], { stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  return {
    async read(figure) {
      child.stdin.write(`${figure}\n`)
      const line = await deadline(lines.next(), deadlineMs)
      if (line === undefined || line.done === true) throw new Error('HeapMeter does not respond')
      return Number(line.value)
    },
    close: () => void child.kill(),
  }
}
