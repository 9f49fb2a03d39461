/** Replays one exporter of each trial in testbed/migration. It reads only the status, which keeps the replay cheap. */
import { expect, it } from 'vitest'
import type { StopAnswer } from '../../../src/answers/may-stop/answers.ts'
import type { Status } from '../../../src/answers/status/status-json.ts'
import { firing, nameOf } from '../../../testbed/migration/judge.ts'
import type { Delivery } from '../../../testbed/monitoring/webhook.ts'
import { importProduct } from './bundle.ts'
import type { Routes } from './exporter.ts'
import { feed } from './replay.ts'

const startExporter = await importProduct()

function endOf(routes: Routes): object {
  const { level, turns } = routes.status() as Status
  const incidents = routes.incidents() as readonly { readonly until: string | null }[]
  return { level, turns, openIncidents: incidents.filter(({ until }) => until === null) }
}

async function observe(name: string) {
  const phases: string[] = []
  const problems = new Set<string>()
  const alerts: Delivery[] = []
  const refusals: string[] = []
  /** The last answer at each gate that the producer has shown to be safe. */
  const gates = new Map<string | null, string>()
  let end: object | undefined
  await feed(`migration/${name}`, (setup) => {
    const exporter = startExporter({
      ...setup,
      webhook: (body) => alerts.push(...(body as { alerts: Delivery[] }).alerts),
    })
    return {
      ...exporter,
      saveStateFile: () => Promise.resolve(),
      async timer() {
        await exporter.timer()
        const { migration } = exporter.read((routes) => routes.status() as Status)
        const phase = migration === undefined ? 'none' : (migration.phase ?? 'unknown')
        if (phase !== (phases.at(-1) ?? 'none')) phases.push(phase)
        for (const problem of migration?.problems ?? []) problems.add(problem)
      },
      async takeTurn(query, caller, refreshed) {
        // Some recordings have their first report of the disks only after the first stops.
        const stop = (await exporter.takeTurn(`${query}&accept=disk-filling`, caller, refreshed)) as StopAnswer
        const reason = new URLSearchParams(query).get('reason')
        if (reason === 'harmful') refusals.push(stop.answer)
        else gates.set(reason, stop.answer === 'yes' ? 'yes' : `${query}: ${stop.text}`)
        return stop
      },
      stop() {
        end = { ...exporter.read(endOf), firing: firing(alerts) }
        return exporter.stop()
      },
    }
  })
  return {
    phases,
    problems: [...problems],
    alerts: [...new Set(alerts.map(nameOf))],
    refusals,
    gates: [...gates.values()],
    end,
  }
}

it.each([
  {
    name: 'forward-old',
    phases: ['initial', 'hybrid', 'dual_write', 'finalized'],
    problems: ['zookeeper_lost'],
    alerts: [],
    refusals: ['no', 'no'],
    safeStops: 11,
  },
  {
    name: 'rollback-both',
    phases: ['initial', 'metadata_load', 'hybrid', 'rollback', 'none'],
    problems: ['protocol_mismatch', 'stale_controller_epoch'],
    alerts: ['stale_controller_epoch'],
    refusals: ['no', 'no'],
    safeStops: 5,
  },
  {
    name: 'revert-bare',
    phases: ['dual_write', 'hybrid', 'rollback', 'none'],
    problems: [],
    alerts: [],
    refusals: [],
    safeStops: 6,
  },
  {
    name: 'again-old',
    phases: ['initial', 'rollback', 'none', 'initial', 'hybrid'],
    problems: ['leftover_znode'],
    alerts: ['leftover_znode'],
    refusals: ['no'],
    safeStops: 5,
  },
  {
    name: 'stuck-bare',
    phases: ['initial', 'none', 'initial', 'hybrid'],
    problems: ['wrong_cluster_id', 'controller_not_ready'],
    alerts: ['wrong_cluster_id'],
    refusals: [],
    safeStops: 6,
  },
  {
    name: 'faults-bare',
    phases: ['hybrid', 'finalized'],
    problems: ['finalized_early'],
    alerts: ['KafkaQuorumLost', 'finalized_early'],
    refusals: ['no', 'no', 'no', 'no'],
    // The first stop comes while the page for the lost quorum outlasts its fault.
    waits: [expect.stringContaining('KafkaQuorumLost is still firing') as string],
    safeStops: 2,
  },
])('guards the migration in $name', async ({ name, safeStops, waits = [], ...expected }) => {
  expect(await observe(name)).toEqual({
    ...expected,
    gates: [...waits, ...Array<string>(safeStops).fill('yes')],
    end: { level: 'ok', turns: [], openIncidents: [], firing: [] },
  })
})
