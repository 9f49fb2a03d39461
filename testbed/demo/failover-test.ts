/** The demo's `failover-test`: the real subcommand, with the demo in the place of the user's program. */
import { setTimeout as sleep } from 'node:timers/promises'
import { runFailoverTest } from '../../src/commands/cli/failover-test.ts'
import type { CommandState } from '../../src/commands/cli/fault-command.ts'
import { waitUntil } from '../helpers/wait.ts'
import { NODES, UNDO, type TestedAct } from './commands.ts'
import type { Session } from './session.ts'

const FAILOVER_DEADLINE_MS = 90_000
/** The broker stays away this long after the failover, so that the user sees the cluster serve without it. */
const AWAY_MS = 3_000

export async function failoverTest(act: TestedAct, broker: number, session: Session): Promise<void> {
  const { cluster, exporter, watch, say, signal } = session
  const unit = `kafka${broker}` as const
  const faultAndUndo = async (): Promise<void> => {
    await cluster.act(act, unit)
    const hasFailedOver = (): boolean => (watch.sample?.get('kafka_brokers') ?? NODES) < NODES
    try {
      await waitUntil(`Kafka to remove broker ${broker}`, hasFailedOver, FAILOVER_DEADLINE_MS)
      await sleep(AWAY_MS, undefined, { signal })
    } finally {
      if (!signal.aborted) await cluster.act(UNDO[act], unit)
    }
  }
  const start = (): (() => CommandState) => {
    let state: CommandState = { kind: 'running', pid: undefined }
    faultAndUndo().then(
      () => (state = { kind: 'succeeded' }),
      (error: unknown) => {
        // Keep only the error's first line. For a server that did not start, it names the log file, and the end of that
        // log follows.
        const [reason = ''] = (error instanceof Error ? error.message : String(error)).split('\n')
        state = { kind: 'failed', text: `failed: ${reason.replace(/; the end of (.*):$/, '; see $1')}` }
      },
    )
    return () => state
  }
  // The user may have created a topic with one replica, or have just caused a fault.
  const flags = [String(broker), '--accept=single-replica', '--wait=2m', `--url=${new URL(exporter.url).origin}`]
  say(`On your own cluster: kafka-ha-exporter failover-test ${broker} -- COMMAND`)
  const print = (text: string): void => say(text.trimEnd())
  const command = `${act} ${unit}, then ${UNDO[act]} ${unit}`
  await runFailoverTest([...flags, '--', command], { write: print, warn: print, env: {}, interrupted: signal, start })
}
