/** One real case for each kind of fault that no drill plays. Each hits broker 2, or the exporter's way to it. */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import type { BrokerProxy } from '../../faults/broker-proxy.ts'
import { Overload } from '../../faults/overload.ts'
import { delayAuthorizer } from '../../faults/slow-authorizer.ts'
import { withDeadline } from '../../helpers/wait.ts'
import { unitDirectoryOf } from '../../servers/layout.ts'
import type { Cluster } from '../../types.ts'

export const VICTIM = 2
const UNIT = `kafka${VICTIM}`

export interface Site {
  readonly cluster: Cluster
  /** Between the exporter and the victim. */
  readonly proxy: BrokerProxy
  /** The victim's second log directory, in a case with two. */
  readonly secondDisk: string
}

export interface Case {
  readonly about: string
  /** Plays the fault, and resolves once it is repaired. */
  readonly play: (site: Site) => Promise<void>
  /** The alerts that must fire, in this order. No other may. */
  readonly alerts: readonly string[]
  /** Every write succeeds, so no step may take a server down, and no incident may report an impact. */
  readonly isHarmless?: true
  /** The slow authorizer does not work on such a broker, because it finds its settings beside the one directory. */
  readonly hasTwoDisks?: true
}

const seconds = (count: number): Promise<void> => sleep(count * 1_000)

async function pause({ cluster }: Site, forSeconds: number): Promise<void> {
  await cluster.act('pause', UNIT)
  await seconds(forSeconds)
  await cluster.act('resume', UNIT)
}

export const cases = {
  pause: {
    about: 'the broker is paused for 60 s',
    play: (site) => pause(site, 60),
    alerts: ['KafkaBrokerDown 2'],
  },
  pauses: {
    about: 'it is paused for 6 s in every 20, seven times',
    async play(site) {
      // Five would add up to exactly the 30 s from which a broker is unstable.
      for (let count = 0; count < 7; count++) await pause(site, 6).then(() => seconds(14))
    },
    alerts: ['KafkaBrokerUnstable 2'],
  },
  overload: {
    about: 'other clients keep its handlers busy for 70 s, so that each request waits 2.5 s',
    async play({ cluster }) {
      const overload = new Overload(cluster, [VICTIM], 2_500)
      await seconds(70)
      overload.end()
      if (overload.medianResponseMs < 2_000) throw new Error(`requests waited only ${overload.medianResponseMs} ms`)
    },
    alerts: ['KafkaBrokerDegraded 2'],
    isHarmless: true,
  },
  'slow-authorizer': {
    about: 'for 70 s, every authorizer needs a second for each topic of a Metadata request',
    async play({ cluster }) {
      delayAuthorizer(cluster, 1_000)
      await seconds(70)
      delayAuthorizer(cluster, 0)
    },
    alerts: [],
    isHarmless: true,
  },
  'lost-request': {
    about: "the network loses one ListOffsets, and later one of the canary's writes",
    async play({ proxy }) {
      for (const api of ['ListOffsets', 'Produce'] as const) {
        await withDeadline(`a ${api} to lose`, proxy.loseNext(apiKeys[api]), 90_000)
        await seconds(35)
      }
    },
    alerts: [],
    isHarmless: true,
  },
  'own-connection': {
    about: 'only the exporter is refused by the broker, for 70 s',
    async play({ proxy }) {
      proxy.close()
      await seconds(70)
      await proxy.listen()
    },
    alerts: ['KafkaHaCannotConnect 2'],
    isHarmless: true,
  },
  'failed-disk': {
    about: 'one of its two log directories fails, and the broker is restarted after 100 s',
    async play({ cluster, secondDisk }) {
      renameSync(secondDisk, `${secondDisk}.away`)
      writeFileSync(secondDisk, '')
      await seconds(100)
      await cluster.act('stop', UNIT)
      rmSync(secondDisk)
      renameSync(`${secondDisk}.away`, secondDisk)
      await cluster.act('start', UNIT)
    },
    alerts: ['KafkaLogDirOffline 2'],
    hasTwoDisks: true,
  },
  'failed-starts': {
    about: 'it is stopped, and for 70 s a wrong setting makes every start fail',
    async play({ cluster }) {
      await cluster.act('stop', UNIT)
      const file = join(unitDirectoryOf(cluster.directory, UNIT), 'server.properties')
      const settings = readFileSync(file, 'utf8')
      writeFileSync(file, `${settings}\nlog.retention.hours=7d\n`)
      const until = performance.now() + 70_000
      while (performance.now() < until) await Promise.allSettled([cluster.act('start', UNIT), seconds(10)])
      writeFileSync(file, settings)
      await cluster.act('start', UNIT)
    },
    alerts: ['KafkaBrokerDown 2', 'KafkaBrokerCrashLooping 2'],
  },
} as const satisfies Record<string, Case>
