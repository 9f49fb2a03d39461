/** Lets a stopped broker fail to start once. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Cluster } from '../types.ts'

/** Resolves when the process has exited, and the setting is right again. */
export async function startWithWrongSetting(cluster: Cluster, broker: number): Promise<void> {
  const file = join(cluster.directory, `kafka${broker}`, 'server.properties')
  const settings = readFileSync(file, 'utf8')
  writeFileSync(file, `${settings}\nlog.retention.hours=7d\n`)
  await cluster.act('start', `kafka${broker}`).catch(() => undefined)
  writeFileSync(file, settings)
}
